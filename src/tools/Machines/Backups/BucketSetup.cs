using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The part of <c>hexad backup</c> that only a bucket needs.</summary>
internal static class BucketSetup
{
    public static readonly Flag InstanceRole = new("--instance-role", "", "Takes the bucket's login from the role of the EC2 instance");

    public static readonly Flag[] Flags =
    [
        new("--key-file", "FILE", "The key for the bucket (default: as before, or a new one)"), InstanceRole,
    ];

    /// <summary>Tries the bucket, and gives its login and key to all machines.</summary>
    public static void Run(CommandLine line, NodeSession node, string target)
    {
        MachineDirectory machine = line.Machine;
        // The new keys include the stored ones, of which this machine may have missed the last.
        var change = SecretChange.ForRegion(machine, node);
        change.Begin();
        line.Print(SavedSecrets.Notice);
        change.Store(BackupTarget.CheckBucket(machine, target, line.Value("--key-file"), line.Has(InstanceRole.Name), line.Print));
        change.WarnOfAbsent(line);
        // The service would follow soon, but the bucket must have all when this command succeeds.
        var backup = BackupAssignment.After(BackupAssignment.Parse(node.Known(BackupAssignment.Entry)), machine.Settings.Address, target);
        var blueprint = new BlueprintWriter(machine, node);
        blueprint.Write(blueprint.Draft(backup, SavedSecrets.Of(machine)), backup);
    }

    /// <summary>Follows once the backup is assigned.</summary>
    public static void PrintNotice(CommandLine line) => line.Print(BackupTarget.KeyNotice(line.Machine));
}
