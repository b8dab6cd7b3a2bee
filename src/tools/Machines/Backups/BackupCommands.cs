using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad backup</c> changes the <see cref="BackupAssignment"/>. <c>hexad restore</c> runs the cluster tool.</summary>
internal static class BackupCommands
{
    private const int LookEveryMs = 250, FailureMs = 30_000, CatchUpMs = 8000;

    private static readonly Flag InstanceRole = new("--instance-role", "", "Takes the bucket's login from the role of the EC2 instance");

    private static readonly Flag[] ToolFlags =
    [
        new("--until", "TIME", "The data just before this time, such as 14:03 or 15m (default: latest)"),
        new("--before-flush", "", "The data just before the last flush"),
        new("--pattern", "GLOB", "Puts only these keys back, and first shows what would change"),
        new("--delete-keys", "", "With a pattern, also deletes the matching keys that the backup lacks"),
        new("--only-missing", "", "Copies only the keys that the cluster lacks"),
        new("--only-slots", "SLOTS", "Copies only the keys of these slots, such as 0-5460,7000"),
        new("--only-definitions", "", "Copies no keys, only search indexes and function libraries"),
        new("--replace", "", "Overwrites existing keys"),
        new("--with-settings", "", "Also replaces the users and options with those of the backup"),
        new("--dry-run", "", "Shows the plan, and changes nothing"),
        new("--yes", "", "Asks no questions"),
    ];

    public static readonly MachineCommand Backup = new("backup", "DIRECTORY|s3://BUCKET/PREFIX|off", """
        Lets the cluster keep a continuous backup, and waits until it can be restored. A directory is on this machine.
        For a bucket, all machines get AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL and AWS_CA_BUNDLE
        from this command, so that another can take over. To change the login or the key, run it again.
        """,
        [
            new("--max-age", "DURATION", "How far back it reaches (default: as before, or 7d)"),
            new("--key-file", "FILE", "The key for the bucket (default: as before, or a new one)"), InstanceRole,
        ],
        Assign);

    public static readonly MachineCommand Restore = new("restore", "[DIRECTORY|s3://BUCKET/PREFIX]",
        "Copies the data of a backup into this cluster. The default is the cluster's own backup.",
        [.. ToolFlags, new("--key-file", "FILE", "The key for the bucket (default: this cluster's)"), InstanceRole], RunRestore);

    public static CommandText CommandsAfterRestore(CommandLine line) =>
        line.Commands with { Form = CommandLineForm.RedisTrib, MachineRestore = arguments => line.Typed($"restore {arguments}") };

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
        if (assignment.IsBucket) line.Print(BackupTarget.KeyNotice(machine));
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
            // The new keys include the stored ones, of which this machine may have missed the last.
            var change = SecretChange.ForRegion(machine, node);
            change.Begin();
            change.Store(BackupTarget.CheckBucket(machine, target, line.Value("--key-file"), line.Has(InstanceRole.Name)));
            change.WarnOfAbsent(line);
            return;
        }

        if (line.Has("--key-file") || line.Has(InstanceRole.Name)) throw new MachineException("Only a bucket has a key and a login.");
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

    private static string OwnTarget(CommandLine line, NodeSession node)
    {
        if (BackupAssignment.Parse(node.Known(BackupAssignment.Entry)) is not { IsOn: true } own)
            throw new MachineException("This cluster keeps no backup. Name a directory or a bucket.");
        if (!own.IsBucket && own.Machine != line.Machine.Settings.Address)
            throw new MachineException($"The backup is in {own.Target} on {own.Machine}. Run this command there.");
        // The mistake may be seconds old. After the timeout, the restore itself reports a time or a flush that the backup lacks.
        long nowMs = Ambient.UnixMs;
        if (line.Has("--until") || line.Has("--before-flush"))
            Polling.Until(() => own.RestorableUntilMs(node.Readers()) >= nowMs, CatchUpMs, LookEveryMs);
        return own.Target;
    }

    private static int RunRestore(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        using NodeSession node = NodeSession.ToCluster(machine);
        node.RequireCluster();
        string place = line.Argument ?? OwnTarget(line, node);
        if (SetAside.LogIn(place) is { } setAside) place = setAside;
        var request = new ClusterRequest
        {
            Command = "restore",
            Arguments = [$"{node.Node}", place],
            Credentials = machine.Login,
            DefaultsToLatest = true,
            MachineUsers = ["default", MachineDirectory.User],
            Theft = TheftRecord.Of(machine),
            StateFolder = StateFile.FolderOf(ProcessArguments.Variable),
            Bucket = !S3Store.IsAddress(place) ? new()
                : BackupTarget.ForRestore(machine, line.Value("--key-file"), line.Has(InstanceRole.Name)) with
                {
                    Chain = line.Argument is null ? machine.Settings.Cluster : null,
                },
        };
        foreach (string flag in ToolFlags.Select(static flag => flag.Name).Where(line.Has))
            request = ClusterOptions.Flag(request, flag[2..]) ?? ClusterOptions.Valued(request, flag[2..], line.Value(flag)!)!;
        var log = new ClusterLog(line.Console, CommandsAfterRestore(line));
        string[] sizes = [.. node.Call("CONFIG", "GET", "maxmemory", "repl-backlog-size").Elements.Select(static word => word.Text)];
        int exitCode = new TransferCommands(request, log).Restore(node.Node, place);
        if (request is not { WithSettings: true, DryRun: false } || exitCode != 0) return exitCode;
        // They belong to the machines, and the backup may be of others.
        node.Call(["CONFIG", "SET", .. sizes]);
        line.Print($"The cluster keeps its own maxmemory, and its passwords of default and {MachineDirectory.User}.");
        return 0;
    }
}
