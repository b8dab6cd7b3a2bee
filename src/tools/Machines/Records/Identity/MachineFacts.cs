using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>This cluster's machines, and the records that name them. They change in one amendment.</summary>
/// <param name="Goal">Lists the machines by their addresses.</param>
/// <param name="Roster">Has the address for each id.</param>
/// <param name="Records">The entries that were read with these. A change of an address needs all that the document has.</param>
internal sealed record MachineFacts(ClusterGoal Goal, Roster Roster, IReadOnlyDictionary<string, string> Records)
{
    /// <summary>Begins the names of the goal, the roster, and the other entries that need no right to change users.</summary>
    public const string Prefix = "manager";

    /// <summary>Null if the cluster is not managed.</summary>
    public static MachineFacts? Of(Dictionary<string, string> entries) =>
        ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)) is not { } goal ? null
            : new(goal, Roster.Parse(entries.GetValueOrDefault(Roster.Entry)), entries);

    /// <summary>Null also if the node does not return them. Outages are reported by the manager and by <c>hexad status</c>.</summary>
    public static MachineFacts? TryRead(Func<string, Dictionary<string, string>> read, string prefix = Prefix)
    {
        try
        {
            return Of(read(prefix));
        }
        catch (MachineException)
        {
            return null;
        }
    }

    /// <summary>
    /// Moves a machine. If another is still listed at the new address, that one has moved too, and is listed at the vacated address until
    /// it reports its own. So machines can take each other's addresses in any order, and no two ever have the same.
    /// </summary>
    public MachineFacts Move(string from, string to)
    {
        string Host(string host) => host == from ? to : host == to ? from : host;
        string Node(string node) => node.LastIndexOf(':') is > 0 and var colon ? Host(node[..colon]) + node[colon..] : node;

        IEnumerable<ManagedMachine> listed = Goal.Machines.Select(machine => machine with
        {
            Name = Host(machine.Name),
            Addresses = [.. machine.Addresses.Select(Node)],
            Successor = machine.Successor is { } successor ? Host(successor) : null,
        });
        Roster roster = Roster.Members.Aggregate(Roster, (all, member) => all.With(member with { Address = Host(member.Address) }));
        return new MachineFacts(Goal with { Machines = [.. listed] }, roster, new AddressCopies(roster, Host).Update(Records));
    }

    /// <summary>Corrects the records that have missed a move, such as one that a command has stored just afterwards.</summary>
    public MachineFacts WithPresentAddresses() =>
        this with { Records = new AddressCopies(Roster, static address => address).Update(Records) };

    /// <summary>The machines of the goal for those members of the roster that match.</summary>
    public IEnumerable<ManagedMachine> MachinesOf(Func<KnownMachine, bool> matches) =>
        Roster.Members.Where(matches).Select(member => Goal.Find(member.Address)).OfType<ManagedMachine>();

    public bool IsSameAs(MachineFacts other) =>
        Roster.Encode() == other.Roster.Encode() && Goal.Encode() == other.Goal.Encode() && !Records.Except(other.Records).Any();

    /// <summary>Replaces the entries that were read; false if another change has come first.</summary>
    public bool TryCommit(ClusterFacts facts, Dictionary<string, string> read, Credentials login)
    {
        Dictionary<string, string?> values = Records.Except(read).ToDictionary(static it => it.Key, static string? (it) => it.Value);
        values[Roster.Entry] = Roster.Encode();
        var conditions = values.Keys.Append(ClusterGoal.Entry).ToDictionary(static name => name, name => read.GetValueOrDefault(name));
        if (Goal.Encode() != Of(read)?.Goal.Encode())
        {
            if ((Goal.WhyNotUnderstood ?? GoalAmendment.Add(values, read[ClusterGoal.Entry], Goal, login)) is { } refusal)
                throw new MachineException(refusal);
            GoalAmendment.VoidStep(values, read, Ambient.UnixMs);
        }

        return facts.TryAmend(values, conditions);
    }
}
