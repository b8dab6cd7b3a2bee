using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>The part of <c>hexad backup</c> that only a bucket needs.</summary>
internal static class BucketSetup
{
    public static readonly Flag InstanceRole = new("--instance-role", "", "Uses the IAM role of the EC2 instance for the bucket");

    public static readonly Flag[] Flags =
    [
        new("--key-file", "FILE", "The key for the bucket (default: as before, or a new one)"), InstanceRole,
    ];

    /// <summary>The age to which this cluster has last kept its backup in a bucket; null if none is found there.</summary>
    public static long? FindAgeMs(CommandLine line, string target)
    {
        MachineDirectory machine = line.Machine;
        // This refuses a missing login before the command announces the end of the present backup.
        BucketOptions options = BackupTarget.GivenOrStored(machine, BackupTarget.LoginInEnvironment(line.Has(InstanceRole.Name)));
        if (machine.FindSecret(BackupTarget.KeySecret) is null) return null;
        using IObjectStore store = S3Store.Open(target, options.Variables!, options.UsesInstanceRole);
        try
        {
            var objects = new Envelope(store, KeyRing.Read(machine.SecretFile(BackupTarget.KeySecret)));
            return BackupChain.LastIndexUpTo(objects, new ChainLink(machine.Settings.Cluster, long.MaxValue))?.MaxAgeMs;
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            line.Print($"*** This command cannot tell which backup is in {target}: {e.Message}");
            return null;
        }
    }

    /// <summary>Tries the bucket, and gives its login and key to all machines.</summary>
    public static void Run(CommandLine line, NodeSession node, string target)
    {
        MachineDirectory machine = line.Machine;
        // The new keys include the stored ones, of which this machine may have missed the last.
        var change = SecretChange.ForRegion(machine, node);
        change.Begin();
        line.Print(SavedSecrets.Notice);
        Dictionary<string, string> secrets =
            BackupTarget.CheckBucket(machine, target, line.Value("--key-file"), line.Has(InstanceRole.Name), line.Print);
        change.Store(secrets.Concat(node.IsStandby() ? SourceBucket.ToKeep(machine) : []).ToDictionary());
        if (line.Value("--key-file") is { } file && SavedKeys.IsOutside(file)) SavedKeys.Add(node, KeyRing.Read(file));
        foreach (string warning in change.AbsenceWarnings(line.Commands)) line.Warn(warning);
        new BlueprintWriter(machine, node).WriteFirst(target, line.Print);
    }

    /// <summary>Follows once the backup is assigned.</summary>
    public static void PrintNotice(CommandLine line, NodeSession node, BackupAssignment assignment)
    {
        if (SavedKeys.AreComplete(line.Machine, node)) return;
        line.Print(BackupTarget.KeyNotice(line.Machine));
        line.Print($"'{line.Typed("status")}' fails until this has passed with your copy: "
            + SavedKeys.Proof(assignment, node.IsStandby(), line.Commands).Text);
    }

    /// <summary>Says that this command's login names another server than the stored one; null if it does not.</summary>
    public static string? ServerChange(CommandLine line) =>
        BackupTarget.LoginInEnvironment(line.Has(InstanceRole.Name)).TryGetValue(BackupTarget.LoginSecret, out string? given)
        && line.Machine.FindSecret(BackupTarget.LoginSecret) is { } stored && BucketServer.Of(stored) != BucketServer.Of(given)
            ? $"The bucket has been at {BucketServer.Of(stored)}, and this login is for {BucketServer.Of(given)}." : null;
}
