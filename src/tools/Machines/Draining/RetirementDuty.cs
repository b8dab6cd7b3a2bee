using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Keeps the list of the cluster's machines in a file. When this machine has been taken out, also as a lost one that is back, it deletes
/// the secrets and stops the service. That needs a committed goal from another machine: silence or an error proves nothing.
/// </summary>
internal sealed class RetirementDuty(MachineDirectory machine) : IDisposable
{
    private const int ConfirmationMs = 15_000;
    private const string RetiredMark = "retired";

    private readonly NodeSession _node = new(machine, machine.Nodes);
    private long _questionCount, _confirmedUntilMs;

    public Duty Duty => new("list of machines", 1000, Run) { Resources = this };

    /// <summary>Whether another machine's goal and CLUSTER NODES show that a machine is out.</summary>
    public static bool IsOut(string address, ClusterGoal goal, IReadOnlyList<NodeView> views) =>
        goal.Find(address) is null && views.All(view => view.Host != address);

    /// <summary>A former member may have joined another region, which has the same secrets, and a goal without this machine.</summary>
    public static bool IsInSameCluster(MachineDirectory machine, string address) =>
        Peers.Call(machine, machine.Settings.ServiceAt(address), "CLUSTER") is [var name] && name == machine.Settings.Cluster;

    /// <summary>Leaves the nodes' data and log files, in a directory that <c>join</c> may use again.</summary>
    public static void DeleteSecrets(MachineDirectory machine)
    {
        // CONFIG REWRITE saves passwords in the nodes' configuration files.
        string[] files =
        [
            machine.Certificates.Files.KeyFile, machine.Certificates.NodeFiles.KeyFile,
            .. Enumerable.Range(0, machine.Settings.NodeCount).Select(new NodeConfigs(machine).FileOf),
        ];
        MachineDirectory.Write(machine.PathOf(NewMachine.IncompleteMark), "");
        MachineDirectory.Write(machine.PathOf(RetiredMark), "");
        foreach (string file in files.Where(Files.Exists)) MachineDirectory.Delete(file);
        if (Files.FolderExists(machine.SecretsFolder)) Files.DeleteFolder(machine.SecretsFolder, recursive: true);
        MachineDirectory.Delete(machine.SettingsFile);
    }

    public static bool HasRetired(MachineDirectory machine) => Files.Exists(machine.PathOf(RetiredMark));

    /// <summary>Finishes a deletion of the secrets that was interrupted, and then throws.</summary>
    public static void RequireNotRetired(MachineDirectory machine)
    {
        if (!HasRetired(machine)) return;
        DeleteSecrets(machine);
        throw new MachineException("This machine has been taken out of its cluster, and has deleted its secrets. It can join again.");
    }

    public void Dispose() => _node.Dispose();

    private void Run(DutyContext context)
    {
        // A node forgets the others when it is reset, so this file has their addresses.
        (string self, string file) = (machine.Settings.Address, machine.PathOf("members"));
        if (TryRead(_node.KnownGoal) is { } goal && goal.Find(self) is { } own)
        {
            MachineDirectory.Write(file, string.Concat(goal.Machines.Select(static it => $"{it.Name}\n")));
            // A node that the others have forgotten keeps an old goal, and cannot read the committed one.
            if (Ambient.NowMs >= _confirmedUntilMs && Committed(_node)?.Find(self) is not null)
                _confirmedUntilMs = Ambient.NowMs + ConfirmationMs;
            if (own.Stays && Ambient.NowMs < _confirmedUntilMs) return;
        }

        // Its own nodes cannot know: they have been reset, or the others have forgotten them.
        string[] others = Files.Exists(file) ? [.. Files.ReadAllLines(file).Except([self])] : [];
        if (others.Length == 0 || !ConfirmsRemoval(others[_questionCount++ % others.Length])) return;
        DeleteSecrets(machine);
        context.Log("This machine has been taken out of its cluster. It has deleted its secrets, and stops.");
        context.StopMachine();
    }

    private bool ConfirmsRemoval(string address)
    {
        using var other = new NodeSession(machine, [machine.Settings.NodesAt(address)[0]]);
        return Committed(other) is { } goal && NodeView.TryParse(other.Call("CLUSTER", "NODES").Text, out List<NodeView> views)
            && IsOut(machine.Settings.Address, goal, views) && IsInSameCluster(machine, address);
    }

    private static ClusterGoal? Committed(NodeSession node) => TryRead(() => ClusterGoal.Parse(node.Facts.Get(ClusterGoal.Entry)));

    // Null if it is unknown. Outages are reported by the manager and by "hexad status".
    private static ClusterGoal? TryRead(Func<ClusterGoal?> read)
    {
        try
        {
            return read();
        }
        catch (MachineException)
        {
            return null;
        }
    }
}
