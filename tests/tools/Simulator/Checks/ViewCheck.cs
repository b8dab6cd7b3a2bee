using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving.Seam;
using Hexad.Simulator.Virtual;
using Hexad.Wire.Bus;

namespace Hexad.Simulator.Checks;

/// <summary>
/// Judges every node's view of the cluster after each of its steps: epochs never fall, neither its own nor those it knows
/// of others, and a message that is older than the last one from the same sender changes nothing about that sender. Messages count
/// while the receiver has an entry for their sender: it keeps nothing of a node that it does not know yet, or has forgotten.
/// </summary>
public sealed class ViewCheck(Verdict verdict)
{
    private const int ValidateEvery = 512;
    private readonly Dictionary<NodeId, Dictionary<uint, int>> _incarnations = [];

    /// <summary>A message leaves: the incarnations of a sender are numbered in the order in which they first speak.</summary>
    public void Sent(in BusPacket packet, NodeId sender)
    {
        if (packet.Badge is not { Incarnation: uint incarnation }) return;
        if (!_incarnations.TryGetValue(sender, out Dictionary<uint, int>? known)) _incarnations.Add(sender, known = []);
        known.TryAdd(incarnation, known.Count);
    }

    /// <summary>A message is given to a node in the step that runs.</summary>
    public void Came(Process process, Link link, in BusPacket packet, NodeId sender)
    {
        if (packet.Badge is not { Incarnation: uint incarnation, Sequence: ulong sequence } || IsForAnother(process, link, sender)) return;
        Observer observer = Of(process);
        observer.Messages++;
        if (!PacketTypes.IsGossip(packet.Type)) return;
        if (!_incarnations.TryGetValue(sender, out Dictionary<uint, int>? known) || !known.TryGetValue(incarnation, out int order)) return;
        if (EntryOf(process, link, sender) is not { } entry) return;
        (int, ulong) stamp = (order, sequence);

        // Between two starts of one node nothing on the wire tells which was first; within one, the sequence does.
        bool stale = observer.Newest.TryGetValue(entry, out (int Order, ulong Sequence) newest) && newest.Order == order
            && sequence < newest.Sequence;
        if (stale)
        {
            observer.StaleStamp = stamp;
            observer.StaleType = packet.Type;
            observer.StaleFrom = observer.StaleMessages++ == 0 || observer.StaleFrom == sender ? sender : default;
        }
        else
        {
            observer.Newest[entry] = stamp;
        }
    }

    /// <summary>
    /// Whether a node answers at an address that the receiver has of another one. The receiver only learns that, and reads no further.
    /// </summary>
    private static bool IsForAnother(Process process, Link link, NodeId sender)
    {
        if (link.Kind != LinkKind.BusOutbound || process.Occupant is not ClusterOccupant { Cluster: { } cluster }) return false;
        IReadOnlyList<ClusterNode> all = cluster.Nodes.All;
        for (int i = 0; i < all.Count; i++)
        {
            ClusterNode node = all[i];
            if (node.Id != sender && !node.InHandshake && LeadsTo(link, node)) return true;
        }

        return false;
    }

    /// <summary>
    /// The receiver's entry for a sender. In a handshake, the entry gets the sender's id from its first answer. Null if the sender has
    /// another one by then: the handshake is dropped with its answer.
    /// </summary>
    private static ClusterNode? EntryOf(Process process, Link link, NodeId sender)
    {
        if (process.Occupant is not ClusterOccupant { Cluster: { } cluster }) return null;
        ClusterNode? known = cluster.Nodes.Find(sender);
        ClusterNode? unnamed = cluster.Nodes.All.FirstOrDefault(node => node.InHandshake && LeadsTo(link, node));
        return known is null ? unnamed : unnamed is null ? known : null;
    }

    private static bool LeadsTo(Link link, ClusterNode node) =>
        link.Kind == LinkKind.BusOutbound && node.Address == link.Remote.Address && node.BusPort == link.Remote.Port;

    /// <summary>A node has done a step.</summary>
    public void Stepped(Process process)
    {
        if (process.Occupant is not ClusterOccupant { Cluster: { } cluster } occupant) return;
        // CLUSTER RESET HARD makes another node of it.
        if (Of(process).Id is { } id && id != cluster.Myself.Id) process.Notes = null;
        Observer observer = Of(process);
        observer.Id = cluster.Myself.Id;
        CheckOwn(process, observer, cluster, occupant);
        CheckOthers(process, observer, cluster);
        observer.Messages = observer.StaleMessages = 0;
        if (++observer.Steps % ValidateEvery == 0) cluster.Validate();
    }

    private void CheckOwn(Process process, Observer observer, ClusterMachine cluster, ClusterOccupant occupant)
    {
        if (cluster.CurrentEpoch < observer.CurrentEpoch)
            verdict.Violated($"the current epoch of {process.Name} fell from {observer.CurrentEpoch} to {cluster.CurrentEpoch}");
        if (cluster.LastVoteEpoch < observer.LastVoteEpoch)
            verdict.Violated($"the epoch of the last vote of {process.Name} fell from {observer.LastVoteEpoch} to {cluster.LastVoteEpoch}");
        (observer.CurrentEpoch, observer.LastVoteEpoch) = (cluster.CurrentEpoch, cluster.LastVoteEpoch);
        bool isLinkUp = occupant.Replication.PrimaryLinkUp;
        if (isLinkUp && !observer.WasLinkUp) CheckSource(process, cluster);
        observer.WasLinkUp = isLinkUp;
    }

    /// <summary>A replica has its data from its primary, not from another node that has the primary's address now.</summary>
    private void CheckSource(Process process, ClusterMachine cluster)
    {
        foreach (Link link in process.Links)
        {
            if (link is { Kind: LinkKind.Primary, HostState: Socket { Peer.Owner: Process { Occupant: ClusterOccupant source } there } }
                && source.Cluster is { } other && cluster.Myself.Primary is { } primary && other.Myself.Id != primary.Id)
                verdict.Violated($"{process.Name} copies the data of {there.Name}, which is not its primary");
        }
    }

    private void CheckOthers(Process process, Observer observer, ClusterMachine cluster)
    {
        IReadOnlyList<ClusterNode> all = cluster.Nodes.All;
        int count = all.Count;
        // A node can take slots, or follow a record, in the step in which a stale message comes, but not because of it.
        ShardRecord? record = ((ClusterOccupant)process.Occupant).Shards is { Shard.IsNone: false } member
            ? member.Leading ?? member.Record : null;
        bool hasOtherCause = cluster.Myself.Slots.Count > observer.OwnSlots || !ReferenceEquals(record, observer.Record);
        (observer.OwnSlots, observer.Record) = (cluster.Myself.Slots.Count, record);
        for (int i = 0; i < count; i++)
        {
            ClusterNode node = all[i];
            if (node.InHandshake) continue;
            View view = observer.ViewOf(node, i);
            bool changed = view.IsPrimary != node.IsPrimary || view.Primary != node.Primary
                || (node.IsPrimary && view.Epoch != node.ConfigEpoch) || view.Slots != node.Slots.Count;
            if (!changed) continue;
            if (view.IsPrimary && node.IsPrimary && node.ConfigEpoch < view.Epoch)
                verdict.Violated($"in the view of {process.Name} the config epoch of {node.Id} " +
                    $"fell from {view.Epoch} to {node.ConfigEpoch}");
            if (view.IsKnown && !hasOtherCause && observer.Messages == observer.StaleMessages && observer.StaleMessages > 0
                && observer.StaleFrom == node.Id)
                verdict.Violated($"a stale {observer.StaleType} changed the view that {process.Name} has of {node.Id}: from {view} to " +
                    $"{(node.IsPrimary ? "primary" : "replica of " + node.Primary?.Id)}, epoch {node.ConfigEpoch}, {node.Slots.Count} " +
                        $"slots; it is {observer.StaleStamp}, the newest was {observer.Newest[node]}");
            (view.IsKnown, view.IsPrimary, view.Primary, view.Epoch, view.Slots) =
                (true, node.IsPrimary, node.Primary, node.ConfigEpoch, node.Slots.Count);
        }
    }

    private static Observer Of(Process process) => (Observer)(process.Notes ??= new Observer());

    private sealed class Observer
    {
        public readonly Dictionary<ClusterNode, (int, ulong)> Newest = [];
        private readonly Dictionary<ClusterNode, View> _seen = [];
        private readonly List<(ClusterNode Node, View View)> _byPlace = [];
        public NodeId? Id;
        public ulong CurrentEpoch;
        public ulong LastVoteEpoch;
        public int OwnSlots;
        public ShardRecord? Record;
        public bool WasLinkUp;
        public int Messages;
        public int StaleMessages;
        public NodeId StaleFrom;
        public (int Incarnation, ulong Sequence) StaleStamp;
        public PacketType StaleType;
        public int Steps;

        /// <summary>What was last seen of a node; most nodes stay at their place in the table, which saves the look-up.</summary>
        public View ViewOf(ClusterNode node, int place)
        {
            if (place < _byPlace.Count && _byPlace[place].Node == node) return _byPlace[place].View;
            if (!_seen.TryGetValue(node, out View? view)) _seen.Add(node, view = new View());
            if (place < _byPlace.Count) _byPlace[place] = (node, view);
            else if (place == _byPlace.Count) _byPlace.Add((node, view));
            return view;
        }
    }

    private sealed class View
    {
        public bool IsKnown;
        public bool IsPrimary;
        public ClusterNode? Primary;
        public ulong Epoch;
        public int Slots;

        public override string ToString() => $"{(IsPrimary ? "primary" : "replica of " + Primary?.Id)}, epoch {Epoch}, {Slots} slots";
    }
}
