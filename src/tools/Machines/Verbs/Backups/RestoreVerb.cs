using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad restore</c> finds the backup, and leaves the rest to a <see cref="RestoreSubmission"/>.</summary>
internal static class RestoreVerb
{
    private const int PollEveryMs = 250, CatchUpMs = 8000;

    // An idle stream names its progress every ten seconds.
    private const int IdleCatchUpMs = 13_000;

    private static readonly Flag[] ToolFlags =
    [
        new("--until", "TIME", "The data just before this time, such as 14:03 or 15m (default: latest)"),
        new("--before-flush", "", "The data just before the last flush"),
        new("--merge", "", "Copies the missing keys into a cluster in use, and keeps both versions of those that differ"),
        new("--keep-conflicts", "", "The same as --merge"),
        ConflictsVerb.PutBack,
        new("--exact", "", "Undoes all later writes, and deletes later keys"),
        new("--database", "N", "Only these databases, such as 1, 0,2 or all (default: all, or the flushed one)") { IsRepeatable = true },
        new("--pattern", "GLOB", "Puts only these keys back, and first shows what would change; can be repeated") { IsRepeatable = true },
        new("--delete-keys", "", "With a pattern, also deletes the matching keys that the backup lacks"),
        new("--only-missing", "", "Copies only the keys that the cluster lacks"),
        new("--only-slots", "SLOTS", "Copies only the keys of these slots, such as 0-5460,7000"),
        new("--only-regrouped", "", "Copies only the keys that a change of the key groups has given another slot"),
        new("--regrouped-by", "GROUPS", "Copies only the keys to which these key groups would give another slot"),
        new("--only-definitions", "", "Copies no keys, only search indexes and function libraries"),
        new("--replace", "", "Overwrites existing keys"),
        new("--with-settings", "", "Also replaces the users and options with those of the backup"),
        new("--revive-logins", "", "With --with-settings: also users and passwords that have been revoked since"),
        new("--allow-eviction", "", "Goes on although a cache has to evict keys"),
        RepeatedRestore.Again,
        PauseChoice.Pause,
        PauseChoice.NoPause,
        new("--dry-run", "", "Shows the plan, and changes nothing"),
        Consent.Yes,
    ];

    public static readonly MachineCommand Command = new("restore", "[DIRECTORY|FILE.rdb|s3://BUCKET/PREFIX]",
        "Restores a backup into this cluster, up to a point in time. The default is the cluster's own backup.",
        [
            .. ToolFlags, new("--key-file", "FILE", "The key for the bucket (default: this cluster's)"), BucketSetup.InstanceRole,
            RestoreSubmission.InTerminal, VerbRun.Json,
        ],
        RunRestore)
    { Example = "--before-flush --merge\ns3://backups/shop --key-file backup.key" };

    /// <summary>The cluster's backup, if this machine can read it.</summary>
    public static BackupAssignment OwnBackup(CommandLine line, NodeSession node)
    {
        if (BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is not { IsOn: true } own)
            throw new MachineException("This cluster keeps no backup. Name a directory or a bucket.", ErrorCode.NoBackup);
        if (own.IsBucket || own.Machine == line.Machine.Settings.Address) return own;
        const string Elsewhere = "mount or copy that directory here, and add its path to this command.";
        throw new MachineException(node.KnownGoal()?.Find(own.Machine) is null
            ? $"The backup was written to {own.Target} on {own.Machine}, which has left the cluster. If you have its disk, {Elsewhere}"
            : $"The backup is in {own.Target} on {own.Machine}. Run this command there. If that machine is lost, {Elsewhere}");
    }

    /// <summary>The key and the login for reading a backup.</summary>
    public static BucketOptions AccessTo(string place, CommandLine line) => !S3Store.IsAddress(place) ? new()
        : BackupTarget.ForRestore(line.Directory, line.Value("--key-file"), line.Has(BucketSetup.InstanceRole.Name)) with
        {
            Chain = line.Argument is null ? line.Machine.Settings.Cluster : null,
        };

    private static string OwnTarget(CommandLine line, NodeSession node, long? untilMs)
    {
        BackupAssignment own = OwnBackup(line, node);
        // The mistake may be seconds old. If the backup stands still, the restore reports the time or the flush that it lacks.
        long nowMs = Ambient.UnixMs;
        if (untilMs <= nowMs) Await(untilMs.Value, IdleCatchUpMs);
        else if (line.Has("--until") || line.Has("--before-flush")) Await(nowMs, CatchUpMs);
        return own.Target;

        // After a burst of writes, a healthy backup can be minutes behind.
        void Await(long wantedMs, int patienceMs) =>
            Polling.WhileAdvancing(() => own.RestorableUntilMs(node.Readers()), wantedMs, patienceMs, PollEveryMs,
                reachedMs => line.Log(line.Commands).Step($">>> Waiting for the backup, which has reached {TimeText.Of(reachedMs)}"));
    }

    private static int RunRestore(CommandLine line)
    {
        if (line.Has(PauseChoice.Pause.Name) && line.Has(PauseChoice.NoPause.Name))
            throw MachineException.Usage($"Choose either {PauseChoice.Pause.Name} or {PauseChoice.NoPause.Name}.");
        MachineDirectory machine = line.Machine;
        // A time such as "15s" must not move while the command waits for the backup.
        long? untilMs = line.Value("--until") is { } time ? TimeText.UnixMsOf(time) : null;
        line.ShowProgress(line.Has("--dry-run") ? "Reading the backup" : "Restoring");
        using NodeSession node = NodeSession.ToCluster(machine);
        node.RequireCluster();
        string place = line.Argument ?? OwnTarget(line, node, untilMs);
        if (SetAside.LogIn(place) is { } setAside) place = setAside;
        var options = RestoreOptions.Read([.. line.Values("--pattern").Distinct()], name =>
            name == "database" && line.Has("--database") ? string.Join(',', line.Values("--database")) : line.Value($"--{name}"));
        return new RestoreSubmission(line, node, place, options) { UntilUnixMs = untilMs }.Run();
    }
}
