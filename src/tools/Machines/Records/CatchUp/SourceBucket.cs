using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>A standby's copy of the <see cref="BucketSecrets"/> of its source, with which a promotion catches up.</summary>
internal static class SourceBucket
{
    private const string Prefix = "source-";

    /// <summary>The secrets to store for the source's values of <see cref="BucketSecrets.Names"/>; none if the machine has them.</summary>
    public static Dictionary<string, string> ToStore(MachineDirectory machine, string[] values)
    {
        string prefix = PrefixOn(machine);
        return BucketSecrets.Names.Select(name => machine.FindSecret(prefix + name) ?? "").SequenceEqual(values) ? []
            : BucketSecrets.Names.Select(static name => Prefix + name).Zip(values).ToDictionary();
    }

    /// <summary>What a standby stores with the secrets of a bucket of its own, which replace those that it has begun with.</summary>
    public static Dictionary<string, string> ToKeep(MachineDirectory machine) =>
        IsStoredOn(machine) || machine.FindSecret(BackupTarget.LoginSecret) is null ? []
        : BucketSecrets.Names.ToDictionary(static name => Prefix + name, name => machine.FindSecret(name) ?? "");

    /// <summary>Null if the machine has no login for it.</summary>
    public static BucketOptions? StoredOptions(MachineDirectory machine) => BackupTarget.StoredOptions(machine, PrefixOn(machine));

    public static bool IsStoredOn(MachineDirectory machine) => machine.FindSecret(Prefix + BackupTarget.LoginSecret) is not null;

    // A standby begins with the secrets of its source as its own.
    private static string PrefixOn(MachineDirectory machine) => IsStoredOn(machine) ? Prefix : "";
}
