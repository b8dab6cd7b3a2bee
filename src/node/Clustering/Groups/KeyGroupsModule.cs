// This node's key groups: gives them to the keyspace, and takes part in their changes by the rules of GroupChange.
//
//   the next status ─▶ nodes.conf ─▶ on disk ─▶ the keyspace and the router follow it ─▶ the bus announces it ─▶ the next status
//
// No step is taken within a script.
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Replicating;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.Clustering;

/// <summary>The key groups of a node in cluster mode.</summary>
public sealed class KeyGroupsModule : IModule
{
    private const int TickMs = 20, RenewAgainMs = 10_000;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly ReplicationModule _replication;
    private readonly ClusterModule _cluster;
    private readonly GroupChange _rules = new();
    private GroupCheck? _check;
    private FileRenewal? _renewal;
    private MonotonicMs _renewAt;
    private (long Version, string Why) _calledOff = (-1, "");
    private long _seenNews;
    private Session? _mover;

    // The version whose change may end without the nodes that are down.
    private long _settledVersion = -1;

    internal KeyGroupsModule(
        NodeState node, ServingModule serving, StorageModule storage, ReplicationModule replication, ClusterModule cluster)
    {
        (_node, _serving, _storage, _replication, _cluster) = (node, serving, storage, replication, cluster);
        storage.PlacesFreely = PlacesFreely;
    }

    /// <inheritdoc/>
    public MonotonicMs NextWake => _check is { IsSearching: true } ? _node.Now.Monotonic
        : IsChanging || Membership.NewsCount != _seenNews ? _node.Now.Monotonic + TickMs : new MonotonicMs(long.MaxValue);

    /// <summary>The log of changes sets this when the node is built.</summary>
    public IGroupLog Log { get; set; } = null!;

    private GroupMembership Membership => _cluster.Machine.KeyGroups;

    public bool IsChanging => Membership.Stored.Stage != GroupStage.Open || !ReferenceEquals(Membership.Stored, Membership.Active);

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        if (!_cluster.IsStarted) return;
        RenewFiles();
        if (!Membership.IsOnDisk || (!IsChanging && Membership.NewsCount == _seenNews)) return;
        if (!ReferenceEquals(Membership.Stored, Membership.Active)) Activate();
        _seenNews = Membership.NewsCount;
        GroupStatus own = Membership.Active;
        ClusterNode[] members = [.. _cluster.Machine.Nodes.All.Where(static member => !member.InHandshake)];
        GroupStatus[] others = [.. members.Where(static member => !member.IsMyself).Select(StatusOf)];
        _check = own.Stage == GroupStage.Closed ? _check ?? new GroupCheck(_node, _serving, _storage, _cluster) : null;
        _check?.Tick(_rules.MayCheck(own, others, primary: null),
            _rules.MayCheck(own, others, _cluster.Machine.Myself.Primary is { } primary ? StatusOf(primary) : null));
        GroupStatus[] awaited = [.. members.Where(member => !member.IsMyself && !IsLost(member)).Select(StatusOf)];
        int lostCount = others.Length - awaited.Length;
        long? barrier = _rules.MayEnd(own, awaited, lostCount) ? BarrierOf(own) : null;
        GroupStatus next = _rules.Next(own, awaited, DigestOf(members), _check?.Finding ?? GroupFinding.Pending, barrier, lostCount);
        if (next == own) LookForNewer(own, others);
        else Step(own, next, _check?.Obstacle ?? (_rules.HasRival(own, others) ? "another change was begun at the same time" : null));
    }

    /// <summary>The lines of INFO cluster. A cluster that has never had a group has none.</summary>
    public void AddInfo(InfoText text)
    {
        GroupStatus own = Membership.Active;
        if (Membership.Move is { } move) text.Line("cluster_key_groups_move", KeyGroup.Escape(Encoding.ASCII.GetBytes($"{move}")));
        if (_mover is { IsClosing: false } mover)
        {
            text.Line("cluster_key_groups_mover", mover.Id);
            text.Line("cluster_key_groups_mover_idle_ms", _node.Now.Monotonic - mover.LastActive);
        }

        if (own == GroupStatus.Initial && !IsChanging) return;
        // The commas of the usual text can break a client's parser of plain INFO.
        string usual = own.InUse.ToString();
        if (text.HasOneSection || InfoText.IsParseable(usual)) text.VerbatimLine("cluster_key_groups", usual);
        else text.Line("cluster_key_groups", KeyGroupsField.WithoutCommas(own.InUse));
        text.Line("cluster_key_groups_version", own.Version);
        text.Line("cluster_key_groups_changing", IsChanging);
        if (IsChanging) text.Line("cluster_key_groups_stage", own.Stage.ToString().ToLowerInvariant());
        if (IsChanging) text.Line("cluster_key_groups_settling", _settledVersion == own.Version);
        if (_calledOff.Version == own.Version) text.Line("cluster_key_groups_called_off", _calledOff.Why);
        foreach (GroupUse use in Uses())
            text.Line($"key_group_{use.Group.Name}", $"slot={use.Group.Slot.Value},keys={use.Keys},bytes={use.Bytes},calls={use.Calls}");
    }

    /// <summary>The groups whose slots this primary has.</summary>
    public IEnumerable<GroupUse> Uses() => _node.KeySlots.Groups.All
        .Where(group => _node.Options.IsSharded && _cluster.Machine.Slots.Owner(group.Slot.Value) is { IsMyself: true })
        .Select(group => new GroupUse(group, _node.Databases.CountInSlot(group.Slot), _node.Databases.BytesInSlot(group.Slot),
            _cluster.Router.CallsIn(group.Slot)));

    /// <summary>A standby begins the change that its source has made. Returns what is in the way, or null.</summary>
    public string? FollowSource(KeyGroups target) => IsChanging ? null : GroupCheck.WhyNotNow(_node, _cluster)
        ?? _cluster.Machine.Operate(_node.Now, op => op.StoreKeyGroups(GroupChange.Begin(Membership.Stored, target)));

    /// <summary>The data of this node is being replaced, so no key of a move is left.</summary>
    public void ForgetMove()
    {
        if (Membership.Move is not null) _cluster.Machine.Operate(_node.Now, static op => op.SetKeyMove(null));
    }

    /// <summary>Closes the keys of a move for all clients but one; null opens them. Returns the error, or null.</summary>
    internal string? SetMove(Operator op, Session session, GroupMove? move)
    {
        if (_mover is { IsClosing: false } other && other != session)
            return FaultCode.Add($"Another client is moving keys. If it hangs, send CLIENT KILL ID {other.Id} here", FaultCode.NotNow);
        _mover = move is null ? null : session;
        return op.SetKeyMove(move);
    }

    /// <summary>Lets the open change end without the nodes that are down. All others must know this command.</summary>
    internal void Settle()
    {
        if (IsChanging) _settledVersion = Membership.Active.Version;
    }

    /// <summary>Whether a client may use closed keys.</summary>
    internal bool IsMover(Session session) => session == _mover && _node.KeySlots.Rival is null;

    /// <summary>Begins a change to these groups, unless the cluster has them or is getting them. Returns the error, or null.</summary>
    internal string? Begin(Operator op, KeyGroups target)
    {
        GroupStatus own = Membership.Stored;
        if (target.Equals(own.Stage == GroupStage.Open ? own.Groups : own.Target)) return null;
        return WhyNotNow() ?? (Membership.IsAlone && Membership.IsEmpty
            ? op.AdoptKeyGroups(GroupStatus.Settled(own.Version + 1, target)) : op.StoreKeyGroups(GroupChange.Begin(own, target)));
    }

    /// <summary>The error with which this node would refuse to begin a change, or null.</summary>
    internal string? WhyNotNow()
    {
        if (_node.IsStandby) return "A standby gets its key groups from its source";
        if (IsChanging) return "Another change of the key groups has not ended yet";
        return !(Membership.IsAlone && Membership.IsEmpty) && GroupCheck.WhyNotNow(_node, _cluster) is { } obstacle
            ? FaultCode.Add($"The key groups cannot be changed now: {obstacle}", FaultCode.NotNow) : null;
    }

    /// <summary>The node acts on another status from now on.</summary>
    internal void Use(GroupStatus status)
    {
        bool isNew = !status.InUse.Equals(_node.KeySlots.Groups);
        (_node.KeySlots.Groups, _node.KeySlots.HaveGroupsChanged) = (status.InUse, status.Version > 0);
        _cluster.Router.CountCalls(!status.InUse.IsEmpty);
        if (isNew && _storage.Persistence.IsReady) (_renewal, _storage.GroupsOfFiles) = (null, null);
        (_node.KeySlots.History, _node.KeySlots.AwaitsBarrier) = (Membership.History, status.Stage == GroupStage.Switched);
        Close(status.Rival);
    }

    private bool IsLost(ClusterNode member) => _settledVersion == Membership.Active.Version && (member.IsSuspected || member.IsFailed);

    // A replica that the change has not waited for would put keys into wrong slots. Its handshake fails until it has followed.
    private void Activate()
    {
        (GroupStatus former, GroupStatus next) = (Membership.Active, Membership.Stored);
        _cluster.Machine.Operate(_node.Now, static op => op.ActivateKeyGroups());
        if (former.Stage < GroupStage.Clean || next.Stage != GroupStage.Open || !_node.Options.IsSharded) return;
        if (!_cluster.Machine.Myself.Replicas.Select(StatusOf).All(PlacesAlike)) _replication.Primary.DropAll();

        bool PlacesAlike(GroupStatus replica) => replica.Version >= next.Version
            || (replica.HasReached(GroupStage.Withdrawn, former) && replica.InUse.Equals(next.Groups));
    }

    // The owner of slot 0 ends a change, and the others follow its version: a node without slots may not know that the log is on.
    private long? BarrierOf(GroupStatus change) =>
        _cluster.Machine.Slots.Owner(0) is { IsMyself: false } || _node.IsLoading ? null : Log.WriteBarrier(change);

    private static GroupStatus StatusOf(ClusterNode member) => member.KeyGroups ?? GroupStatus.Initial;

    private static ulong DigestOf(ClusterNode[] members) => Crc64.Continue(0,
        Encoding.ASCII.GetBytes(string.Concat(members.Select(static member => member.Id).Order())));

    // A client that watches or caches a key would not hear from the key's new shard.
    private void Close(KeyGroups? rival)
    {
        if (!_node.Options.IsSharded || (Equals(rival, _node.KeySlots.Rival) && Membership.Move == _node.KeySlots.Move)) return;
        (_node.KeySlots.Rival, _node.KeySlots.Move) = (rival, Membership.Move);
        if (_node.KeySlots.ClosedFor is null) return;
        _serving.Watches.EndThoseOfClosedKeys();
        if (_serving.IsTracking) _serving.Tracker.DatabaseChanged();
    }

    private void Step(GroupStatus own, GroupStatus next, string? obstacle)
    {
        if (next.Stage == GroupStage.Open && own.Stage == GroupStage.Closed && obstacle is not null)
        {
            _calledOff = (next.Version, obstacle);
            _cluster.Warn($"The key groups stay as they are: {obstacle}");
        }
        else if (!next.Groups.Equals(own.Groups))
        {
            _cluster.Notice(next.Groups.IsEmpty ? "The cluster has no key groups now" : $"The key groups are now {next.Groups}");
        }

        if (next.Version != own.Version) _check = null;
        _cluster.Machine.Operate(_node.Now, op => op.StoreKeyGroups(next));
    }

    // This node has missed a change, as with a nodes.conf from an old copy.
    private void LookForNewer(GroupStatus own, GroupStatus[] others)
    {
        if (own.Stage != GroupStage.Open || others.FirstOrDefault(other => other.Version > own.Version) is not { } newer) return;
        if (Membership.IsEmpty || !_node.Options.IsSharded)
        {
            _cluster.Machine.Operate(_node.Now, op => op.AdoptKeyGroups(GroupStatus.Settled(newer.Version, newer.Groups)));
        }
        else if (!newer.Groups.Equals(_node.KeySlots.Rival))
        {
            Close(newer.Groups);
            _cluster.Warn($"This node has missed a change of the key groups: it has '{own.Groups}', and the cluster has '{newer.Groups}'. "
                + $"It refuses the keys that these place differently. Is {_cluster.ConfigPath} an old copy?");
        }
    }

    // Files name their groups, so that no node loads them with others.
    private void RenewFiles()
    {
        if (_node.KeySlots.Groups.Equals(_storage.GroupsOfFiles) || !_storage.Persistence.IsReady || _node.Now.Monotonic < _renewAt) return;
        (_renewal ??= new FileRenewal(_node, _storage)).Tick();
        if (_renewal.Progress == FileRenewal.Stage.Done) _storage.GroupsOfFiles = _node.KeySlots.Groups;
        if (_renewal.Progress == FileRenewal.Stage.Failed) _renewAt = _node.Now.Monotonic + RenewAgainMs;
        if (_renewal.Progress >= FileRenewal.Stage.Done) _renewal = null;
    }

    // A node that has lost its nodes.conf takes the groups of its files, unless it has placed keys by then.
    private bool PlacesFreely(KeyGroups ofFile)
    {
        if (!_storage.Persistence.IsReady && _node.Databases.KeyCount == 0 && Membership.IsAlone
            && Membership.Stored == GroupStatus.Initial)
            _cluster.Machine.Operate(_node.Now, op => op.AdoptKeyGroups(GroupStatus.Settled(1, ofFile)));
        return !_node.Options.IsSharded || ofFile.Equals(_node.KeySlots.Groups)
            || _cluster.Machine.Myself.Root.Slots.Count == SlotIndex.Count;
    }
}

/// <summary>What the slot of a group has on this node, and the calls on it that this node has run since its start.</summary>
public readonly record struct GroupUse(KeyGroup Group, long Keys, long Bytes, long Calls);
