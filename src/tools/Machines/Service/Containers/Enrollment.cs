using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A member's side of the <see cref="PeerProtocol"/>: it decides whether an empty container may join now.</summary>
internal sealed class Enrollment(MachineDirectory machine, MachineSetup setup)
{
    private const int TokenLifetimeMs = 300_000;

    private string Authorities => Files.ReadAllText(machine.Certificates.Files.AuthorityFile);

    /// <summary>
    /// Null unless a member of another name is listed at this address. That member has yet to report its new one, and would be taken for
    /// replaced. One that is lost never will.
    /// </summary>
    public static string? WhyAddressIsTaken(MachineFacts facts, string name, string address) =>
        facts.Roster.MemberAt(address) is not { } other || other.Name == name || facts.Goal.Find(address)?.State == MachineState.Lost ? null
            : $"{facts.Roster.HostAt(address)} is still listed at this container's address {other.Address}. Start it. If it is gone for "
                + $"good, run 'hexad drain {address} --lost' on a member.";

    public string[] Describe(string nonce) =>
        new PeerAnswer(ContainerSettings.Of(machine)?.Name ?? "", VolumeState.Member, Authorities: Authorities)
            .Encode(JoinKey.Of(machine), nonce);

    public bool IsProof(string proof) =>
        JoinKey.Of(machine) is { } key && JoinToken.AreSameSecret(proof, PeerProtocol.ProofOf(key, Authorities));

    /// <summary>Returns a token, or throws the reason to wait.</summary>
    public string[] Admit(string name, string address)
    {
        if (setup.State.Phase == SetupPhase.Member) RequirePlace(name, address);
        else if (SetupMarks.IsFounding(machine) && !machine.Settings.StartsAlone) RequireListed(name);
        else throw new MachineException(setup.State.Text);
        Endpoint own = machine.Settings.ServiceAt(machine.Settings.Address);
        return [$"{AuditLog.Issued(machine, JoinToken.Issue(machine, [own], Ambient.UnixMs + TokenLifetimeMs))}"];
    }

    private void RequirePlace(string name, string address)
    {
        using var node = new NodeSession(machine, machine.Nodes);
        Dictionary<string, string> entries = ReadCommitted(node);
        MachineFacts facts = MachineFacts.Of(entries) ?? throw new MachineException("The cluster is not managed. See 'hexad status'.");
        ManagedMachine[] predecessors = [.. facts.MachinesOf(member => member.Name == name)];
        if (!Array.Exists(predecessors, static it => it.Stays) && IdleNames.In(entries.GetValueOrDefault(IdleNames.Entry)).Contains(name))
            throw new MachineException($"{name} was drained, and stays idle. To let it join again, run 'hexad apply' on a member.");
        if (predecessors is []) RequireListed(name);
        foreach (ManagedMachine predecessor in predecessors.Where(static it => it.State != MachineState.Lost))
        {
            ManagedState state = ClusterObserver.StateAt(node, machine, CommandText.Verbs);
            if (state.NodesOf(predecessor).Any())
                throw new MachineException($"A machine with the name {name} runs at {predecessor.Name}. Stop one of the two.");
            if (state.WhyNotLost(predecessor, CommandText.Verbs) is { } need) throw new MachineException(need);
        }

        if (WhyAddressIsTaken(facts, name, address) is not { } reason) return;
        // Empty containers may have each other's former addresses. None could join if each waited to replace its predecessor.
        new Registration(machine, node).GiveUp(name);
        throw new MachineException(reason);
    }

    private static Dictionary<string, string> ReadCommitted(NodeSession node)
    {
        try
        {
            return node.Facts.Read(ClusterGoal.Prefix);
        }
        catch (MachineException e)
        {
            throw new MachineException("The cluster does not serve now. If it has lost most of its volumes, run 'hexad recover' "
                + $"on a member that has its data, and leave this container running. ({e.Message.TrimEnd('.')})");
        }
    }

    // If the first container loses its volume, it asks only the peers in its own list before it forms a new cluster.
    private void RequireListed(string name)
    {
        ContainerSettings container = ContainerSettings.Of(machine) ?? throw new MachineException("This machine is no container.");
        string[] peers = container.Peers;
        if (peers[0] != container.Name && peers[0] != name)
        {
            throw new MachineException($"Only {peers[0]} admits new containers. If it is down, start it, with an empty volume if its own "
                + "is lost.");
        }

        if (!peers.Contains(name)) throw new MachineException($"The list of peers of {container.Name} does not have {name} yet.");
    }
}
