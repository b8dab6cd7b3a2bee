using Hexad.Client;

namespace Hexad.Life;

/// <summary>Operations on the bucket of a region that does not write its backup yet.</summary>
internal static class StandbyBuckets
{
    private const int NoticeMs = 70_000;

    /// <summary>The bucket stops taking the standby's login. That must be a finding before a promotion.</summary>
    public static void RevokeStandbyLogin(ManagedLife life)
    {
        Region standby = life.Standby!;
        if (!standby.Backup!.IsBucket) life.Backups.Assign(standby, life.Backups.NewBucket());
        life.ComeToRest();
        VirtualBucket bucket = life.Backups[standby.Backup!.Target];
        string[] logins = [.. bucket.AccessKeys];
        bucket.AccessKeys.Clear();
        using var repair = new Undo(() => bucket.AccessKeys.UnionWith(logins));
        Ambient.Sleep(NoticeMs);
        ClusterLife.Require(life.Operator.Type(standby.Any, "status").Output.Contains("could not upload"),
            Rule.NoFalseOk, "status does not report the standby's login");
    }
}
