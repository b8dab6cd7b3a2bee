using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A machine's changes of the <see cref="Roster"/>.</summary>
/// <param name="machine">This machine.</param>
/// <param name="node">A member of the cluster.</param>
internal sealed class Registration(MachineDirectory machine, NodeSession node)
{
    private const int MaxAttempts = 20;

    // Any entry may name a machine.
    private const string AllEntries = "";

    private readonly MachineIdentity _identity = new(machine);

    private string Address => machine.Settings.Address;

    // It changes only with a start of the service.
    private string Name => field ??= ContainerSettings.Of(machine)?.Name ?? "";

    /// <summary>The duty that keeps the roster, and this machine's copy of it, current.</summary>
    public static Duty DutyOf(MachineDirectory machine)
    {
        var own = new NodeSession(machine, machine.Nodes);
        return new Duty("registration", 2000, new Registration(machine, own).Maintain) { Resources = own };
    }

    /// <summary>
    /// Adds this machine to the goal and the roster at once. That happens only once for an id, so no repetition takes a drain back.
    /// </summary>
    /// <param name="nodes">What the goal gets; null if the nodes are members already.</param>
    /// <returns>False if the cluster has removed this machine.</returns>
    public bool Enter(ManagedMachine? nodes)
    {
        MachineFacts entered = Commit(facts => facts.Roster.Find(_identity.Id) switch
        {
            { State: RosterState.Removed } => facts,
            null when nodes is not null => WithSelf(facts with { Goal = Succession.Enter(WithoutPredecessor(facts), nodes, machine) }),
            _ => WithSelf(facts),
        });
        if (entered.Roster.Find(_identity.Id) is { State: RosterState.Removed }) return false;
        if (entered.Goal.Find(Address) is not null) return true;
        throw new MachineException($"The cluster does not have {Address} among its machines. See 'hexad status' on another.");
    }

    /// <summary>Declares the members with the name of a container lost, since that has started with an empty volume.</summary>
    public void GiveUp(string name) => Commit(facts => facts with { Goal = WithLost(facts, member => member.Name == name) });

    // A container whose volume was empty takes the place of the member with its name at once. That member's data is gone.
    private ClusterGoal WithoutPredecessor(MachineFacts facts)
    {
        if (Name.Length == 0) return facts.Goal;
        if (Enrollment.WhyAddressIsTaken(facts, Name, Address) is { } reason) throw new MachineException(reason);
        return WithLost(facts, member => member.Name == Name && member.Address != Address);
    }

    private static ClusterGoal WithLost(MachineFacts facts, Func<KnownMachine, bool> isLost) =>
        facts.MachinesOf(isLost)
            .Aggregate(facts.Goal, static (goal, predecessor) => goal.With(predecessor with { State = MachineState.Lost }));

    private void Maintain(DutyContext context)
    {
        if (SetupMarks.IsPending(machine) || Retirement.HasRetired(machine)) return;
        if (MachineFacts.TryRead(node.Facts.ReadCopy, AllEntries) is not { } copy)
        {
            if (!_identity.IsRegistered && machine.Nodes.All(machine.IsUnsound)) ReportThroughOthers();
            return;
        }

        // The node's copy may be from before this machine has entered or moved.
        if (copy.Roster.Find(_identity.Id) is { } own && (own.Address == Address || !_identity.IsRegistered))
            Remember(copy.Roster);
        if (Updated(copy).IsSameAs(copy) || MachineFacts.TryRead(node.Facts.Read) is not { } committed) return;
        if (HasIdOfOther(committed)) _identity.Create();
        Commit(Updated);
        if (committed.Roster.FindMember(_identity.Id) is { } former && former.Address != Address)
            context.Log($"The cluster now has this machine at {Address}.");
    }

    // Nodes that have lost their records know no cluster, and the manager looks for them at the former address.
    private void ReportThroughOthers()
    {
        foreach (string address in PeerSearch.Named(machine).Union(MemberList.Read(machine)).Except([Address]))
        {
            using var other = new NodeSession(machine, machine.Settings.NodesAt(address));
            if (MachineFacts.TryRead(other.Facts.Read)?.Roster.FindMember(_identity.Id) is not { } known) continue;
            // While those nodes run, this directory is only a copy of that machine's.
            if (other.Views().Exists(view => known.NodeIds.Contains(view.Id) && !view.IsGone)) return;
            new Registration(machine, other).Commit(facts => facts.Roster.FindMember(known.Id) is null ? facts : WithSelf(facts));
            return;
        }
    }

    private MachineFacts Commit(Func<MachineFacts, MachineFacts> change)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            Dictionary<string, string> entries = node.Facts.Read(AllEntries);
            MachineFacts present = MachineFacts.Of(entries)
                ?? throw new MachineException("The cluster is not managed. See 'hexad status'.");
            MachineFacts next = change(present);
            if (!next.IsSameAs(present) && !next.TryCommit(node.Facts, entries, machine.Login)) continue;
            Remember(next.Roster);
            return next;
        }

        throw new MachineException("Other machines keep changing the list of machines.");
    }

    private void Remember(Roster roster)
    {
        Roster before = _identity.Roster;
        _identity.Remember(roster);
        foreach (KnownMachine member in roster.Members.Where(it => before.Find(it.Id) is null && before.MemberAt(it.Address) is null))
            AuditLog.Write(machine, "learned that a machine has joined", member.Address);
    }

    private MachineFacts Updated(MachineFacts facts)
    {
        facts = WithSelf(facts with { Roster = WithPresumed(facts) });
        Roster roster = facts.Roster;
        Ledger ledger = new SecretStore(machine).Read();
        foreach (KnownMachine member in facts.Roster.Members)
        {
            ManagedMachine? listed = facts.Goal.Find(member.Address);
            if (listed is null && !node.Views().Any(view => view.Host == member.Address || member.NodeIds.Contains(view.Id)))
                roster = roster.Remove(member);
            // A rotation leaves lost and absent machines out, so they keep the key that they can check.
            else if (listed is { State: not MachineState.Lost } && HasSameSecrets(member, ledger))
                roster = roster.With(member with { NoticeKey = RemovalNotice.KeyFor(machine, member.Id, member.NoticeKey) });
        }

        return (facts with { Roster = roster }).WithPresentAddresses();
    }

    private static bool HasSameSecrets(KnownMachine member, Ledger ledger) =>
        !ledger.IsInUseEverywhere || ledger.Pins.Any(pin => pin.Id == member.Id && pin.SharedDigest == ledger.DigestOf(""));

    private Roster WithPresumed(MachineFacts facts)
    {
        Roster roster = facts.Roster;
        foreach (string address in facts.Goal.Machines.Select(static listed => listed.Name).Where(JoinToken.IsAddress))
        {
            if (roster.MemberAt(address) is not null) continue;
            string id = _identity.PresumedId(address);
            if (roster.FindMember(id) is null)
                roster = roster.With(new KnownMachine(id, RosterState.Presumed, address, RemovalNotice.KeyFor(machine, id), []));
        }

        return roster;
    }

    private MachineFacts WithSelf(MachineFacts facts)
    {
        (string id, string[] nodeIds) = (_identity.Id, _identity.NodeIds);
        KnownMachine? known = facts.Roster.FindMember(id);
        // A machine that has lost its id is recognized by its nodes.
        string former = (known ?? facts.Roster.Members.FirstOrDefault(it => nodeIds.Length > 0 && it.NodeIds.SequenceEqual(nodeIds)))
            ?.Address ?? Address;
        // The first machine may have moved between storing the goal and its first registration.
        if (SetupMarks.IsFounding(machine) && facts.Goal is { StartsAlone: true, Machines: [var founder] }) former = founder.Name;
        if (former != Address && facts.Goal.Find(former) is not null) facts = facts.Move(former, Address);
        if (facts.Goal.Find(Address) is null) return facts;
        var own = new KnownMachine(id, RosterState.Registered, Address, known?.NoticeKey ?? RemovalNotice.KeyFor(machine, id), nodeIds);
        return facts with { Roster = facts.Roster.Register(own with { Name = Name }) };
    }

    // Two machines have the same presumed id if one has moved, and the other was set up at its former address.
    private bool HasIdOfOther(MachineFacts facts) =>
        facts.Roster.FindMember(_identity.Id) is { State: RosterState.Registered } other
        && other.Address != Address && !other.NodeIds.Intersect(_identity.NodeIds).Any();
}
