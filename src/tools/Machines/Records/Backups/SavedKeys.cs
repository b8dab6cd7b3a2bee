using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The keys of the bucket of which a copy is known to exist outside the machines, whose loss the backup is for. Their ids are an entry of
/// the shared document. Each stored key counts, since a snapshot needs the one that was the first at its time.
/// </summary>
internal static class SavedKeys
{
    public const string Entry = "manager-saved-keys";

    /// <summary>Whether a file would outlive the directory of a machine.</summary>
    public static bool IsOutside(string file)
    {
        for (string? folder = Above(file); folder is not null; folder = Above(folder))
            if (new MachineDirectory(folder).Exists) return false;
        return true;

        static string? Above(string path) => Path.GetDirectoryName(Files.Resolve(path));
    }

    /// <summary>Notes that the operator has the keys of a file.</summary>
    public static void Add(NodeSession node, KeyRing keys)
    {
        if (!keys.Ids.Except(IdsIn(node.Known(Entry))).Any()) return;
        node.Facts.Update(Entry, text => string.Join(' ', IdsIn(text).Union(keys.Ids)));
    }

    /// <summary>Whether each key of the machine has a copy. A mounted secret is one.</summary>
    public static bool AreComplete(MachineDirectory machine, NodeSession node)
    {
        string? mounted = ContainerSettings.Of(machine)?.Secrets is { } secrets && secrets.Has(MountedSecrets.BackupKeyFile)
            ? secrets.PathOf(MountedSecrets.BackupKeyFile) : null;
        return !IdsInFile(machine.SecretFile(BackupTarget.KeySecret)).Except([.. IdsIn(node.Known(Entry)), .. IdsInFile(mounted)]).Any();
    }

    /// <summary>A standby has written nothing that a check could open.</summary>
    public static AdvisedCommand Proof(BackupAssignment backup, bool isStandby, CommandText commands) =>
        commands.ForMachine("backup", isStandby ? commands.Quoted(backup.Target) : "--check", "--key-file", Placeholder.File)
            .If(Precondition.Chosen);

    private static string[] IdsIn(string? entry) => entry?.Split(' ') ?? [];

    private static string[] IdsInFile(string? file)
    {
        try
        {
            return Files.Exists(file) ? [.. KeyRing.Read(file).Ids] : [];
        }
        catch (IOException)
        {
            // A damaged key has a finding of its own.
            return [];
        }
    }
}
