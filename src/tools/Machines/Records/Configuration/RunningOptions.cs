using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What the nodes of this machine run with. They are asked once, when the first value is needed.</summary>
internal sealed class RunningOptions(MachineDirectory machine)
{
    private const int TimeoutMs = 2000;

    /// <summary>Whether the cluster stores the users and options, as it does unless the operator has switched that off.</summary>
    public bool AreShared => Answers.Values.All(static replies => InfoText.Number(replies[1].Text, "facts_shared_settings") == 1);

    /// <summary>Null if no node has answered with one.</summary>
    public ClusterGoal? Goal =>
        Answers.Values.Select(static replies => ClusterGoal.Parse(replies[2].Find(ClusterGoal.Entry)?.Text)).FirstOrDefault();

    /// <summary>The number of databases up to the last one with keys.</summary>
    public int DatabasesInUse => Answers.Values.SelectMany(static replies => InfoText.Databases(replies[1].Text)).Append(-1).Max() + 1;

    private IReadOnlyList<Endpoint> Nodes => field ??= machine.Settings.NodesAt((machine.AcceptedSettings ?? machine.Settings).Address);

    private Dictionary<Endpoint, Reply[]> Answers => field ??= QuickCalls.Ask(machine, Nodes, TimeoutMs,
        ["CONFIG", "GET", "*"], ["INFO", "facts", "keyspace"], ["CLUSTER", "FACTS", "COPY", ClusterGoal.Entry]);

    /// <summary>Null if the node has not answered, or does not show the option.</summary>
    public string? ValueOf(int index, string option) => Answers.GetValueOrDefault(Nodes[index])?[0].Find(option)?.Text;
}
