using System.Collections.Generic;

using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary><c>hexad backup --list</c>. With a directory or a bucket, it needs no machine that is set up.</summary>
internal static class BackupListing
{
    public static int Run(CommandLine line)
    {
        string place = line.Argument ?? OwnTarget(line);
        var request = new ClusterRequest { Command = "backup-check", Bucket = RestoreVerb.AccessTo(place, line) };
        List<string> restore = ["restore"];
        if (line.Argument is not null) restore.Add(Invocation.Word(place));
        if (line.Value("--key-file") is { } keyFile) restore.AddRange("--key-file", Invocation.Word(keyFile));
        if (line.Has(BucketSetup.InstanceRole.Name)) restore.Add(BucketSetup.InstanceRole.Name);
        ClusterLog log = line.Log(RestoreVerb.CommandsAfterRestore(line));
        return new RestorableTimes(request, log, options => line.Typed($"{string.Join(' ', restore)} {options}")).Run(place);
    }

    private static string OwnTarget(CommandLine line)
    {
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        return RestoreVerb.OwnBackup(line, node).Target;
    }
}
