using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Durability;

namespace Hexad.Transfer;

/// <summary>Observes a source once: the given address, the stored members, and then the servers that those list.</summary>
internal sealed class SourceObserver(SourceServer source, SourceCopy copy, int timeoutMs)
{
    private const int MaxChain = 8;
    private const string Foreign = "the server that answers there has no copy of the source";

    private readonly List<SourceInfo> _servers = [];
    private readonly List<AbsentMember> _silent = [];

    public SourceView Run()
    {
        Ask(copy.Members.Select(static member => member.Address).Append(source.Typed));
        HashSet<string> ids = [.. copy.Members.Select(static member => member.NodeId).Where(static id => id.Length > 0)];
        // A node that has left the cluster knows few of its members.
        SourceInfo? guide = _servers.Where(server => Known(server) > 0).MaxBy(Known) ?? At(source.Typed);
        bool isServer = ids.Count == 0 && _servers.Exists(it => it.Myself is null && HistoryAt(it) != CopiedHistory.Lost);
        return (guide?.Myself is null || isServer ? OfServer() : OfCluster(guide)) with { Servers = _servers };

        int Known(SourceInfo server) => server.Nodes.Count(node => ids.Contains(node.Id));
    }

    private static Endpoint AddressOf(NodeView node) => new(node.Host, node.Port);

    private static SlotRanges SlotsOf(NodeView node) => SlotRanges.Of(slot => node.Slots.Has(slot) ? 1 : 0);

    private void Ask(IEnumerable<Endpoint> addresses)
    {
        Endpoint[] unasked = [.. addresses.Except(_silent.Select(static it => it.Address)).Where(address => At(address) is null)];
        foreach ((Endpoint address, var answer) in unasked.Select(it => (it, Ambient.Start(() => Describe(it)))).ToArray())
        {
            (SourceInfo? server, string problem) = Ambient.ResultOf(answer);
            if (server is null) _silent.Add(new AbsentMember(address, problem));
            else _servers.Add(server);
        }
    }

    private (SourceInfo? Server, string Problem) Describe(Endpoint address)
    {
        try
        {
            using Connection connection = source.Connect(address, timeoutMs);
            return (SourceServer.Describe(connection), "");
        }
        catch (ConnectionException e)
        {
            return (null, e.Message);
        }
    }

    private SourceInfo? At(Endpoint address) => _servers.Find(server => server.Address == address);

    private AbsentMember Absence(Endpoint address) => _silent.Find(it => it.Address == address) ?? new AbsentMember(address, Foreign);

    private CopiedHistory HistoryAt(SourceInfo server) => copy.Shards is [var one] ? one.HistoryAt(server) : CopiedHistory.Lost;

    private SourceView OfServer()
    {
        SourceInfo? sentinel = At(source.Typed) is { IsSentinel: true } typed ? typed : null;
        SourceKind kind = sentinel is null ? SourceKind.Server : SourceKind.Sentinel;
        Endpoint[] stored = [.. copy.Members.Select(static member => member.Address)];
        Endpoint[] named = [.. sentinel?.Watched ?? [source.Typed]];
        if (named.Length > 1 && named.Intersect(stored).Any()) named = [.. named.Intersect(stored)];
        if (named is not [var entrance])
        {
            string problem = $"this sentinel watches {named.Length} primaries, so name one instead: {string.Join<Endpoint>(' ', named)}";
            return new(kind, [new SourceShard(SourceShard.AllSlots, Primary: null) { Absent = [new(source.Typed, problem)] }]);
        }

        SourceInfo? behind = PrimaryBehind(entrance);
        if (sentinel is not null && At(entrance) is { Myself: not null } node) return OfCluster(node);
        SourceInfo? successor = stored.Select(PrimaryBehind).Append(behind)
            .OfType<SourceInfo>().Where(it => HistoryAt(it) != CopiedHistory.Lost).MaxBy(HistoryAt);
        // A primary without the history is still named, so that the operator can decide.
        SourceInfo? other = stored.Select(At).FirstOrDefault(it => it is { IsPrimary: true, Myself: null }
            && (it.Address == stored[0] || copy.Members.Any(member => member.RunId == it.RunId)));
        // Clients go where the sentinel sends them.
        SourceInfo? primary = sentinel is not null ? behind : successor ?? behind ?? other;
        return new(kind, [primary is null ? new(SourceShard.AllSlots, Primary: null) { Absent = _silent } : ShardOf(primary, stored)]);
    }

    private SourceInfo? PrimaryBehind(Endpoint address)
    {
        for (int i = 0; i < MaxChain; i++)
        {
            Ask([address]);
            SourceInfo? server = At(address);
            if (server?.Primary is null) return server is { IsPrimary: true, Myself: null } ? server : null;
            address = server.Primary;
        }

        return null;
    }

    // An address is as the primary sees it. From here, a loopback or translated one can lead to any server.
    private SourceShard ShardOf(SourceInfo primary, Endpoint[] stored)
    {
        for (int i = 0; i < MaxChain; i++) Ask(Listed());
        SourceInfo[] others = [.. _servers.Where(it => IsMember(it) && it.RunId != primary.RunId).DistinctBy(static it => it.RunId)];
        return new SourceShard(SourceShard.AllSlots, primary)
        {
            Replicas = [.. others.Where(static it => !it.IsPrimary)],
            Rivals = [.. others.Where(static it => it.IsPrimary)],
            Absent = [.. Listed().Union(stored).Where(address => At(address) is not { } it || !IsMember(it)).Select(Absence)],
        };

        bool IsMember(SourceInfo it) => it.RunId == primary.RunId || it.SharesHistoryWith(primary) || it.Primary == primary.Address;

        IEnumerable<Endpoint> Listed() => _servers.Where(IsMember).SelectMany(static member => member.Replicas);
    }

    // Each node knows its own role and slots best. Of two claims to a slot, the cluster lets the later epoch win.
    private SourceView OfCluster(SourceInfo guide)
    {
        NodeView[] listed = [.. guide.Nodes.Where(static node => !node.InHandshake)];
        Ask(listed.Where(static node => node.Port > 0 && node.Host.Length > 0).Select(AddressOf));
        NodeView[] nodes = [.. listed.Select(node => ServerOf(node)?.Myself ?? node)];
        List<SourceShard> shards = [];
        SlotRanges taken = SlotRanges.Empty;
        string? conflict = null;
        foreach (NodeView owner in nodes.Where(static it => !it.IsSlave && it.Slots.Count > 0).OrderByDescending(static it => it.Epoch))
        {
            SlotRanges claimed = SlotsOf(owner), slots = claimed.Without(taken);
            if (claimed.Overlaps(taken)) conflict = $"{owner.Address} claims slots that another primary has";
            taken = taken.With(slots);
            NodeView[] replicas = [.. nodes.Where(node => node.MasterId == owner.Id)];
            if (!slots.IsEmpty) shards.Add(ShardOf(slots, owner, replicas, nodes));
        }

        SlotRanges orphans = SourceShard.AllSlots.Without(taken);
        if (!orphans.IsEmpty)
            shards.Add(new(orphans, Primary: null) { Absent = [new(guide.Address, $"slot {orphans.Ranges[0].First} has no primary")] });
        if (nodes.Select(ServerOf).FirstOrDefault(static it => it is { MovesSlots: true }) is { } moving)
            conflict ??= new SourceShard(SlotRanges.Empty, moving).Problem;
        return new(SourceKind.Cluster, [.. shards.OrderBy(static shard => shard.Slots.Ranges[0].First)]) { Conflict = conflict };
    }

    // A primary that has failed is listed without slots and without its shard.
    private SourceShard ShardOf(SlotRanges slots, NodeView owner, NodeView[] replicas, NodeView[] nodes)
    {
        IEnumerable<NodeView> former = nodes.Where(node => !node.IsSlave && node.Slots.Count == 0
            && copy.Shards.Any(shard => shard.Slots.Overlaps(slots) && shard.Members.Any(member => member.NodeId == node.Id)));
        return new SourceShard(slots, ServerOf(owner) is { IsPrimary: true } primary ? primary : null)
        {
            Replicas = [.. replicas.Select(ServerOf).OfType<SourceInfo>()],
            Absent = [.. replicas.Prepend(owner).Concat(former).Where(node => ServerOf(node) is null).Select(AddressOf).Select(Absence)],
        };
    }

    // The typed name may lead to another node each time, so the announced address comes first.
    private SourceInfo? ServerOf(NodeView node) =>
        _servers.Where(server => server.Myself?.Id == node.Id).MaxBy(server => server.Address == AddressOf(node));
}
