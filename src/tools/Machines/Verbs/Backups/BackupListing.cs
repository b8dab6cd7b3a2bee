using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary><c>hexad backup --list</c> and <c>--check --all</c>. With a directory or a bucket, they need no cluster.</summary>
internal static class BackupListing
{
    public static int Run(CommandLine line)
    {
        (string place, FailedCheck[] failures) = Find(line);
        var request = new ClusterRequest { Command = "backup-check", Bucket = RestoreVerb.AccessTo(place, line) };
        List<string> restore = ["restore"];
        if (line.Argument is not null) restore.Add(Invocation.Word(place));
        if (line.Value("--key-file") is { } keyFile) restore.AddRange("--key-file", Invocation.Word(keyFile));
        if (line.Has(BucketSetup.InstanceRole.Name)) restore.Add(BucketSetup.InstanceRole.Name);
        ClusterLog log = line.Log(line.Commands);
        return new RestorableTimes(request, log, options => line.Typed($"{string.Join(' ', restore)} {options}"))
        {
            FailedChecks = [.. failures.Select(static it => (it.UnixMs, it.Reason))],
        }.Run(place);
    }

    public static int CheckAll(CommandLine line)
    {
        string place = Find(line).Place;
        var request = new ClusterRequest { Command = "backup-check", Bucket = RestoreVerb.AccessTo(place, line), Rehearses = true };
        return new TransferCommands(request, line.Log(line.Commands)).CheckBackup(place);
    }

    private static (string Place, FailedCheck[] Failures) Find(CommandLine line)
    {
        if (line.Argument is { } place) return (place, []);
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        BackupAssignment own = RestoreVerb.OwnBackup(line, node);
        return (own.Target, [.. PastFailures.Of(own, node.Known(PastFailures.Entry))]);
    }
}
