// Brings the configuration files of release 0.6.0 into the layout of ConfigLayout, which is the only one that other code knows.
//
// A file must be migrated exactly once: a second time, the release's lines would count as deleted. So a migrated file says so itself, and
// the release.conf beside it, which is written afterwards, says so again. Either is enough, since one may be edited or damaged. After a
// power failure between two files, the next start migrates the others. So does a node's start, if its disk has been mounted late.
using System;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>Runs under the service's lock, before the files are checked.</summary>
internal static class MachineMigration
{
    /// <summary>Whether the next start migrates common.conf. A check before that would take the release's lines for edits.</summary>
    public static bool IsDue(MachineDirectory machine) =>
        !Files.Exists(machine.PathOf(ReleaseOptions.FileName)) && Read(machine, onlyNode: null) is { } stored && HasOldCommon(stored);

    /// <param name="machine">The machine.</param>
    /// <param name="onlyNode">Leaves the files of the other nodes out.</param>
    /// <param name="nodeFailed">Gets the error of a node's file, and the other nodes get theirs regardless; null to throw it.</param>
    public static void Run(MachineDirectory machine, int? onlyNode, Action<string>? nodeFailed = null)
    {
        using (machine.ConfigWriting.Enter())
        {
            if (Read(machine, onlyNode) is not { } stored) return;
            bool isOld = HasOldCommon(stored);
            // Each missing line would become an edit, and the restored file would not be migrated.
            if (isOld && !ConfigText.Lines(stored.Common!).Any(static line => ConfigText.Words(line) is ["cluster-enabled", _]))
                throw new MachineException($"{machine.CommonConfigFile} lacks cluster-enabled yes. Restore the whole file.");
            string? formerAddress = isOld ? ConfigMigration.AddressIn(stored.Common!) : machine.AcceptedSettings?.Address;
            string common = stored.Relocate(stored.Common ?? "", formerAddress);
            if (isOld) Write(machine.CommonConfigFile, ConfigLayout.CommonHead + ConfigMigration.EditsOfCommon(machine, common));
            foreach ((int index, string? text) in stored.Nodes)
            {
                if (text is null || !stored.AwaitsMigration(index)) continue;
                string edits = ConfigMigration.EditsOfNode(machine, index, stored.Relocate(text, formerAddress), common);
                try
                {
                    Write(stored.NodeFile(index), stored.WithIncludes(edits, index));
                }
                catch (Exception e) when (nodeFailed is not null && e is IOException or UnauthorizedAccessException)
                {
                    nodeFailed(e.Message);
                }
            }
        }
    }

    private static StoredConfigs? Read(MachineDirectory machine, int? onlyNode)
    {
        try
        {
            return new StoredConfigs(machine, onlyNode);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The check that follows meets the same error, and refuses the start with it.
            return null;
        }
    }

    private static bool HasOldCommon(StoredConfigs stored) => stored.Common is { } common && !Files.Exists(stored.ReleaseFile)
        && !common.Contains(ConfigLayout.CommonTitle, StringComparison.Ordinal) && !stored.Nodes.Values.Any(StoredConfigs.IncludesRelease);

    private static void Write(string file, string text) => PrivateFiles.Replace(file, LosslessUtf8.GetBytes(text));
}
