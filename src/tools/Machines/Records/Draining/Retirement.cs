using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The state of a machine that has been taken out of its cluster. It keeps its data, and deletes its secrets.</summary>
internal static class Retirement
{
    private const int WritePauseMs = 3_600_000;
    private const string RetiredMark = "retired";

    public static bool HasRetired(MachineDirectory machine) => Files.Exists(machine.PathOf(RetiredMark));

    /// <summary>Whether another machine's goal and CLUSTER NODES show that a machine is out.</summary>
    public static bool IsOut(string address, ClusterGoal goal, IReadOnlyList<NodeView> views) =>
        goal.Find(address) is null && views.All(view => view.Host != address);

    /// <summary>A former member may have joined another region, which has the same secrets, and a goal without this machine.</summary>
    public static bool IsInSameCluster(MachineDirectory machine, string address) =>
        Peers.Call(machine, machine.Settings.ServiceAt(address), "CLUSTER") is [var name] && name == machine.Settings.Cluster;

    /// <summary>The message of the log and of every verb on a retired machine.</summary>
    public static string Explanation(MachineDirectory machine) =>
        $"This machine has been taken out of its cluster, and has deleted its secrets. Its data stays in {machine.Root}, and may have keys "
        + "that the cluster lacks. To use it again, run 'hexad join TOKEN', which sets that data aside and says how to get keys from it.";

    /// <summary>Ends all writes at once, and for good. The running service or its next start does the rest.</summary>
    public static void Begin(MachineDirectory machine)
    {
        // This comes first, since it also works on a full disk.
        Task<bool>[] pauses = [.. machine.Nodes.Select(node => Ambient.Start(() => TryPauseWrites(machine, node)))];
        foreach (Task<bool> pause in pauses) Ambient.ResultOf(pause);
        Mark(machine);
    }

    /// <summary>Leaves the nodes' data and log files, in a directory that <c>join</c> may use again.</summary>
    public static void DeleteSecrets(MachineDirectory machine)
    {
        // CONFIG REWRITE saves passwords in the nodes' configuration files.
        string[] files =
        [
            machine.Certificates.Files.KeyFile, new MachineIdentity(machine).RosterFile,
            .. Enumerable.Range(0, machine.Settings.NodeCount).Select(new NodeConfigs(machine).FileOf),
        ];
        Mark(machine);
        machine.Certificates.Own.Remove();
        foreach (SpoolFolder spool in SpoolFolder.AllOf(machine)) spool.NoteLogin(null);
        foreach (string file in files.Where(Files.Exists)) MachineDirectory.Delete(file);
        if (Files.FolderExists(machine.SecretsFolder)) Files.DeleteFolder(machine.SecretsFolder, recursive: true);
        MachineDirectory.Delete(machine.SettingsFile);
    }

    /// <summary>Finishes a deletion of the secrets that was interrupted, and then throws.</summary>
    public static void RequireNotRetired(MachineDirectory machine)
    {
        if (!HasRetired(machine)) return;
        DeleteSecrets(machine);
        throw new MachineException(Explanation(machine));
    }

    private static void Mark(MachineDirectory machine)
    {
        MachineDirectory.Write(machine.PathOf(SetupMarks.IncompleteMark), "");
        MachineDirectory.Write(machine.PathOf(RetiredMark), "");
    }

    private static bool TryPauseWrites(MachineDirectory machine, Endpoint node)
    {
        using var session = new NodeSession(machine, [node]);
        try
        {
            session.Call("CLIENT", "PAUSE", $"{WritePauseMs}", "WRITE");
            return true;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            // The node does not serve, and the service stops it next.
            return false;
        }
    }
}
