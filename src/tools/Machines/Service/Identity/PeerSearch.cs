using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Finds the other machines after a change of addresses: at those that the operator has named, and at all former ones, which they may
/// have exchanged. Once two nodes have met, gossip corrects the <c>nodes.conf</c> of all others. In a container, the names of the peers
/// take the place of the operator, and are resolved for as long as a machine is missing.
/// </summary>
internal sealed class PeerSearch(MachineDirectory machine) : IDisposable
{
    private const string PeersFile = "peers";

    private readonly LocalNodes _nodes = new(machine);
    private readonly MachineIdentity _identity = new(machine);
    private readonly ContainerSettings? _container = ContainerSettings.Of(machine);

    public Duty Duty => new("search for machines", 2000, Run) { Resources = this };

    /// <summary>The addresses that the operator has named, and at which no machine has been found yet.</summary>
    public static string[] Named(MachineDirectory machine) => AddressList.Read(machine.PathOf(PeersFile));

    public static void Name(MachineDirectory machine, IEnumerable<string> addresses) =>
        AddressList.Write(machine.PathOf(PeersFile), addresses);

    /// <summary>The present addresses of the other containers, whether they are in the list of peers or only in the roster.</summary>
    public static string[] AddressesOfPeers(MachineDirectory machine, ContainerSettings container)
    {
        IEnumerable<string> members = new MachineIdentity(machine).Roster.Members.Select(static member => member.Name);
        return [.. PeerList.AddressesOf([.. container.Peers.Union(members).Except([container.Name, ""])]).Except([machine.Settings.Address])
            .Order(StringComparer.Ordinal)];
    }

    public void Dispose() => _nodes.Dispose();

    private void Run(DutyContext context)
    {
        bool isRegistered = _identity.IsRegistered;
        if (_container is not null) Name(machine, isRegistered && !MissesMachine() ? [] : AddressesOfPeers(machine, _container));
        string[] named = Named(machine);
        if (named.Length == 0 && (isRegistered || SetupMarks.IsPending(machine))) return;
        IEnumerable<string> former = isRegistered ? [] : MemberList.Read(machine);
        string[] addresses = [.. named.Union(former).Union([machine.Settings.Address])];
        var searches = addresses.ToDictionary(static address => address, address => Ambient.Start(() => Introduce(address)));
        string[] found = Array.FindAll(addresses, address => Ambient.ResultOf(searches[address]));
        if (isRegistered && !SetupMarks.IsPending(machine) && _container is null)
            Name(machine, named.Except(found).Where(address => !MeetsRegion(address)));
    }

    private bool MissesMachine() => SetupMarks.IsPending(machine) || (_identity.Roster.Members.Skip(1).Any()
        && _nodes.ViewsOf(machine.SoundNode) is var views && (views.Count < 2 || views.Exists(static view => !view.Connected)));

    // True if a node of this machine knows a node there under that address already.
    private bool Introduce(string address)
    {
        bool isKnown = false;
        foreach (Endpoint other in machine.Settings.NodesAt(address))
        {
            List<NodeView> theirs = _nodes.ViewsOf(other);
            if (theirs.Find(static view => view.IsMyself) is not { } peer) continue;
            foreach (Endpoint own in machine.Nodes.Except([other]))
            {
                List<NodeView> ours = _nodes.ViewsOf(own);
                // Each must still be a member for the other. Otherwise MEET would bring a removed node back.
                if (ours.Find(view => view.Id == peer.Id) is not { } known
                    || !ours.Exists(self => self.IsMyself && theirs.Exists(view => view.Id == self.Id))) continue;
                if (known.Host == address) isKnown = true;
                else _nodes.Call(own, "CLUSTER", "MEET", address, $"{other.Port}");
            }
        }

        return isKnown;
    }

    private bool MeetsRegion(string address)
    {
        using var regions = new Regions(machine);
        return regions.TryMeet(address);
    }
}
