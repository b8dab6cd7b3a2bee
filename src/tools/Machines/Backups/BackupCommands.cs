using System.Linq;

using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad backup</c> changes the <see cref="BackupAssignment"/>.</summary>
internal static class BackupCommands
{
    private const int LookEveryMs = 250, FailureMs = 30_000;

    public static readonly MachineCommand Backup = new("backup", "DIRECTORY|s3://BUCKET/PREFIX|off", """
        Lets the cluster keep a continuous backup, and waits until it can be restored. A directory is on this machine.
        For a bucket, all machines get AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL and AWS_CA_BUNDLE
        from this command, so that another can take over. To change the login or the key, run it again.
        """,
        [
            new("--max-age", "DURATION", "How far back it reaches (default: as before, or 7d)"),
            .. BucketSetup.Flags,
        ],
        Assign);

    private static int Assign(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        string target = BackupTarget.Normalize(line.Argument ?? "");
        string? age = line.DurationMs("--max-age") is null ? null : line.Value("--max-age");
        using var node = new NodeSession(machine, machine.Nodes);
        node.RequireCluster();
        if (target != BackupAssignment.Off) Prepare(line, node, target);
        BackupAssignment assignment = BackupAssignment.Parse(node.Facts.Update(BackupAssignment.Entry, text =>
        {
            var next = BackupAssignment.After(BackupAssignment.Parse(text), machine.Settings.Address, target);
            return (next with { MaxAge = age ?? next.MaxAge }).Encode();
        }))!;
        if (assignment.IsBucket) BucketSetup.PrintNotice(line);
        if (!assignment.IsOn) line.Print("The backup is off. What it has written stays.");
        else if (node.IsStandby()) line.Print("This cluster is a standby. Its backup begins when it is promoted.");
        else AwaitSnapshot(line, node, assignment);
        return 0;
    }

    private static void Prepare(CommandLine line, NodeSession node, string target)
    {
        MachineDirectory machine = line.Machine;
        if (!node.IsStandby() && InfoText.Field(node.Call("INFO", "changes").Text, "changes_stream") is null)
            throw new MachineException($"A backup needs the log of changes: {line.Commands.Tool($"changes {node.Node} on")}");
        if (S3Store.IsAddress(target))
        {
            BucketSetup.Run(line, node, target);
            return;
        }

        if (BucketSetup.Flags.Any(flag => line.Has(flag.Name))) throw new MachineException("Only a bucket has a key and a login.");
        if (node.KnownGoal()?.Find(machine.Settings.Address) is { Stays: false })
            throw new MachineException("This machine is leaving the cluster, and its backup would end with it. Choose another machine.");
        // The service may have other rights than this command.
        Peers.CallOwn(machine, "CHECK-FOLDER", target);
    }

    // A snapshot takes as long as it takes, so only a lasting failure ends the wait.
    private static void AwaitSnapshot(CommandLine line, NodeSession node, BackupAssignment assignment)
    {
        line.Print("Waiting until the backup can be restored. It goes on if you interrupt this command.");
        long startMs = Ambient.UnixMs - (assignment.IsBucket ? ChangeFindings.UploadToleranceMs : 0);
        for (long healthyAtMs = Ambient.NowMs; !(assignment.RestorableUntilMs(node.Readers()) >= startMs); Ambient.Sleep(LookEveryMs))
        {
            var health = ServiceHealth.Of(line.Machine, assignment.Machine);
            string? failure = node.Known(BackupAssignment.Entry) != assignment.Encode() ? "Another machine or command has changed it."
                : health.Silence ?? (health.Failures is [var first, ..] ? first : null);
            if (failure is null) healthyAtMs = Ambient.NowMs;
            if (Ambient.NowMs - healthyAtMs > FailureMs) throw new MachineException($"The backup cannot be restored yet: {failure}");
        }

        line.Print($"The cluster is backed up to {assignment.Target}.");
    }
}
