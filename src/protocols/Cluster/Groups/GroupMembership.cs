using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>The key groups in nodes.conf and on the bus. Keeps nodes with other groups out; an empty one takes the groups.</summary>
public sealed class GroupMembership
{
    /// <summary>The first word of the line in nodes.conf.</summary>
    internal const string LineName = "key-groups";

    private readonly ClusterState _state;
    private long _storedIn;
    private string _activeText = "";

    internal GroupMembership(ClusterState state) => _state = state;

    /// <summary>The status that nodes.conf has, or is getting.</summary>
    public GroupStatus Stored { get; private set; } = GroupStatus.Initial;

    /// <summary>The status that this node acts on, and announces.</summary>
    public GroupStatus Active { get; private set; } = GroupStatus.Initial;

    /// <summary>The change whose keys are closed until a tool has moved them, or null.</summary>
    public GroupMove? Move { get; private set; }

    public GroupHistory History { get; private set; } = GroupHistory.Empty;

    public bool IsOnDisk => _state.Outbox.SavedVersion >= _storedIn;

    /// <summary>Grows when another node announces a new status.</summary>
    public long NewsCount { get; private set; }

    /// <summary>Whether this node has no key, and is loading none.</summary>
    public bool IsEmpty => _state.Neighbours.HasNoKeys && !_state.Neighbours.Replication.IsLoading;

    /// <summary>Whether this node knows no other.</summary>
    public bool IsAlone
    {
        get
        {
            foreach (ClusterNode node in _state.Nodes.Each)
                if (!node.IsMyself && !node.InHandshake) return false;
            return true;
        }
    }

    /// <summary>Why keys must not come to this node from another shard now, or null.</summary>
    public string? WhyFrozen => Move is not null
        ? "Keys are being moved for a change of the key groups. To finish: " + _state.Options.Advice.FinishKeyMove("HOST:PORT")
        : WhyChanging;

    private string? WhyChanging => Stored.Stage == GroupStage.Open && Active.Stage == GroupStage.Open ? null
        : "The key groups of the cluster are being changed. Try again later; if a node is lost for good, forget it first";

    /// <summary>Why this node must not follow another primary now, or null. A clean one has no key that a change concerns.</summary>
    internal string? WhyNotFollow(ClusterNode primary) => Active.Stage >= GroupStage.Clean && primary.KeyGroups is { } other
        && other.HasReached(GroupStage.Clean, Active) && other.InUse.Equals(Active.InUse) ? null : WhyChanging;

    /// <summary>Why slots cannot pass between this node and another, or null.</summary>
    internal string? WhyNoMove(ClusterNode other) => WhyFrozen
        ?? (other.KeyGroups?.InUse.Equals(Active.InUse) == false ? $"{ClusterState.Name(other)} has other key groups" : null);

    internal void Store(GroupStatus status)
    {
        if (!status.Groups.Equals(Stored.Groups)) History = History.After(status.Barrier, Stored.Groups);
        (Stored, _storedIn) = (status, _state.Outbox.Version + 1);
        _state.Save(sync: true);
    }

    internal void SetMove(GroupMove? move)
    {
        Move = move;
        _state.Save(sync: true);
        Use(Active);
    }

    internal void Activate()
    {
        Use(Stored);
        _state.Packets.BroadcastPong();
    }

    /// <summary>Takes groups at once, on a node that has no key.</summary>
    internal void Adopt(GroupStatus status)
    {
        Invariant.That(status.Stage == GroupStage.Open);
        Store(status);
        (Move, History) = (null, GroupHistory.Empty);
        Activate();
    }

    /// <summary>The line of nodes.conf. Releases that know no groups refuse it, and print it.</summary>
    internal string DescribeLine() => Stored.IsPlain ? "" : $"{LineName} {Stored} Remove all key groups before a downgrade\n";

    /// <summary>The variables of nodes.conf. The first is left when all groups have been removed.</summary>
    internal string DescribeVersion() => (Stored is { IsPlain: true, Version: > 0 } ? $" keyGroups {Stored}" : "")
        + (History == GroupHistory.Empty ? "" : $" formerKeyGroups {History}") + (Move is null ? "" : $" keyMove {Move}");

    /// <summary>Takes any variable of nodes.conf; false if it is one of the key groups, and damaged.</summary>
    internal bool TryLoad(string name, string text)
    {
        switch (name)
        {
            case "keyGroups": return TryLoad(text);
            case "keyMove" when GroupMove.Parse(text) is { } move: Move = move; break;
            case "formerKeyGroups" when GroupHistory.Parse(text) is { } history: History = history; break;
            default: return name is not ("keyMove" or "formerKeyGroups");
        }

        Use(Active);
        return true;
    }

    internal bool TryLoad(string text)
    {
        if (GroupStatus.Parse(text) is not { } status) return false;
        Use(Stored = status);
        return true;
    }

    /// <summary>The extension for a packet to a node, or null. Other servers log an extension that they do not know.</summary>
    internal ExtensionData? ExtensionFor(ClusterNode? to) =>
        !Active.IsPlain || (Active.Version > 0 && to?.Badge is not null) ? ExtensionData.KeyGroups(_activeText) : null;

    /// <summary>A member has sent its extension; empty if it has none.</summary>
    internal void Heard(ClusterNode sender, string text)
    {
        if (sender.KeyGroups is not null && sender.KeyGroupsText == text) return;
        (sender.KeyGroupsText, sender.KeyGroups) = (text, GroupStatus.Parse(text) ?? GroupStatus.Initial);
        NewsCount += text.Length > 0 ? 1 : 0;
    }

    /// <summary>Why the sender of a handshake may not join, or null. A new node takes the groups of the sender here.</summary>
    internal string? WhyForeign(in BusPacket packet)
    {
        GroupStatus other = StatusIn(packet);
        if (WhyFrozen is not null || other.Stage != GroupStage.Open) return "the key groups are being changed";
        if (other.Groups.Equals(Active.Groups)) return null;
        if (Active.Groups.IsEmpty && IsAlone && IsEmpty)
        {
            _state.Notice($"This node takes the key groups of the cluster that it joins: {other.Groups}");
            Adopt(other);
            return null;
        }

        return $"it has {Describe(other.Groups)}, and this node has {Describe(Active.Groups)}. Only an empty Hexad node that "
            + "knows no other takes the groups of a cluster. CLUSTER RESET removes those of a node";
    }

    /// <summary>Whether the sender of a handshake may be about to take the groups of this node.</summary>
    internal bool MayAdopt(in BusPacket packet) => WhyFrozen is null && !Active.IsPlain && StatusIn(packet).IsPlain
        && packet.Badge is { HexadFlags: var flags } && flags.HasFlag(HexadFlags.HasVersion08Features | HexadFlags.Empty);

    private static string Describe(KeyGroups groups) => groups.IsEmpty ? "no key groups" : $"the key groups {groups}";

    private static GroupStatus StatusIn(in BusPacket packet) =>
        GroupStatus.Parse(SingleShardRules.TextIn(packet, ExtensionType.KeyGroups)) ?? GroupStatus.Initial;

    private void Use(GroupStatus status)
    {
        (Active, _activeText) = (status, status.ToString());
        _state.Effects.UseKeyGroups(status);
    }
}
