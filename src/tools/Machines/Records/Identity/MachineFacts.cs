using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The entries of the shared document that name this cluster's machines. They change in one amendment.</summary>
internal sealed record MachineFacts(ClusterGoal Goal, Roster Roster, string? Backup)
{
    /// <summary>Begins the names of all these entries.</summary>
    public const string Prefix = "manager";

    private static readonly string[] Names = [ClusterGoal.Entry, Roster.Entry, BackupAssignment.Entry];

    /// <summary>Null if the cluster is not managed.</summary>
    public static MachineFacts? Of(Dictionary<string, string> entries) =>
        ClusterGoal.Parse(entries.GetValueOrDefault(ClusterGoal.Entry)) is not { } goal ? null
            : new(goal, Roster.Parse(entries.GetValueOrDefault(Roster.Entry)), entries.GetValueOrDefault(BackupAssignment.Entry));

    /// <summary>Null also if the node does not return them. Outages are reported by the manager and by <c>hexad status</c>.</summary>
    public static MachineFacts? TryRead(Func<string, Dictionary<string, string>> read)
    {
        try
        {
            return Of(read(Prefix));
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
        // The number stays, since the same machine continues the same files.
        string? backup = BackupAssignment.Parse(Backup) is { } present ? (present with { Machine = Host(present.Machine) }).Encode() : null;
        return new MachineFacts(Goal with { Machines = [.. listed] }, roster, backup);
    }

    /// <summary>The machines of the goal for those members of the roster that match.</summary>
    public IEnumerable<ManagedMachine> MachinesOf(Func<KnownMachine, bool> matches) =>
        Roster.Members.Where(matches).Select(member => Goal.Find(member.Address)).OfType<ManagedMachine>();

    public bool IsSameAs(MachineFacts other) => Roster.Encode() == other.Roster.Encode() && Goal.Encode() == other.Goal.Encode();

    /// <summary>Replaces the entries that were read; false if another change has come first.</summary>
    public bool TryCommit(ClusterFacts facts, Dictionary<string, string> read, Credentials login)
    {
        Dictionary<string, string?> values = new() { [Roster.Entry] = Roster.Encode() };
        if (Goal.Encode() != Of(read)?.Goal.Encode())
        {
            if ((Goal.WhyNotUnderstood ?? GoalAmendment.Add(values, read[ClusterGoal.Entry], Goal, login)) is { } refusal)
                throw new MachineException(refusal);
            GoalAmendment.VoidStep(values, read, Ambient.UnixMs);
            values[BackupAssignment.Entry] = Backup;
        }

        return facts.TryAmend(values, Names.ToDictionary(static name => name, name => read.GetValueOrDefault(name)));
    }
}
