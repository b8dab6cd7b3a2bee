// What a closed node does before it is clean:
//
//   waits for all nodes ─▶ for its transactions, or its primary's stream ─▶ looks at every key ─▶ writes its files anew
//
// The old files could have keys that are deleted by now. And a log that drops slots would drop other keys under the new groups.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.Clustering;

/// <summary>Finds out whether this node has a key that a change of the key groups would give another slot.</summary>
internal sealed class GroupCheck(NodeState node, ServingModule serving, StorageModule storage, ClusterModule cluster)
{
    private const int KeysPerTick = 2000, ShownKeyBytes = 100, LeastPatienceMs = 5000;

    private readonly ClusterNode? _primary = cluster.Machine.Myself.Primary;
    private readonly FileRenewal _files = new(node, storage);
    private readonly KeyBuffer _keys = new();
    private MonotonicMs _waitingSince = node.Now.Monotonic;
    private Stage _stage;
    private List<byte[]> _transactions = [];
    private ReplicationOffset _offset;
    private (int Database, ulong Cursor, long SwapCount) _place;

    private enum Stage
    {
        AwaitingNodes,
        AwaitingWrites,
        Searching,
        Renewing,
    }

    /// <summary>Why the change has to be called off, or null.</summary>
    public string? Obstacle { get; private set; }

    public GroupFinding Finding => Obstacle is not null ? GroupFinding.Obstacle
        : _files.Progress == FileRenewal.Stage.Done ? GroupFinding.NoKey : GroupFinding.Pending;

    public bool IsSearching => _stage == Stage.Searching && Obstacle is null;

    private bool IsOverdue =>
        node.Now.Monotonic - _waitingSince > Math.Max(LeastPatienceMs, node.Options.ClusterNodeTimeoutMs);

    /// <summary>Why no change can be made now, as far as this node knows; or null.</summary>
    public static string? WhyNotNow(NodeState node, ClusterModule cluster)
    {
        ClusterMachine machine = cluster.Machine;
        if (node.IsLoading) return "a node is loading its data";
        if (cluster.KeyGroups.Log.WhyNoBarrier() is { } reason) return reason;
        if (machine.Layout is { Stage: not ShardStage.Lasting }) return "the single shard is being converted";
        if (cluster.Routing.Obstacle?.Invoke() is not null || machine.IsDecidingSlots || cluster.View.HasOpenMoves)
            return "hash slots are being moved";
        if (machine.Myself.IsReplica && !cluster.IsInTouchWithPrimary) return "a replica does not follow its primary";
        return machine.Nodes.All.FirstOrDefault(static other => !other.InHandshake && (other.IsMissing || !other.IsHexad))
            is { } unfit ? $"{unfit.Address}:{unfit.Port} does not answer, or is another server" : null;
    }

    /// <param name="areClosed">Whether all nodes have closed.</param>
    /// <param name="mayCheck">See <see cref="GroupChange.MayCheck"/>.</param>
    public void Tick(bool areClosed, bool mayCheck)
    {
        Obstacle ??= cluster.Machine.Myself.Primary != _primary ? "a node has changed its role" : WhyNotNow(node, cluster);
        if (Obstacle is not null) return;
        switch (_stage)
        {
            case Stage.AwaitingNodes when mayCheck:
                _transactions = _primary is null ? serving.OpenTransactions?.EncodeRecords() ?? [] : [];
                (_stage, _offset, _waitingSince) = (Stage.AwaitingWrites, _primary?.Offset ?? default, node.Now.Monotonic);
                break;
            case Stage.AwaitingNodes when !areClosed && IsOverdue:
                Obstacle = "not all nodes take part";
                break;
            case Stage.AwaitingWrites when cluster.Offset >= _offset && !HasEarlierTransaction():
                // The keys of a single shard get their slots at its conversion.
                _stage = node.Options.IsSharded ? Stage.Searching : Stage.Renewing;
                break;
            case Stage.AwaitingWrites when IsOverdue:
                Obstacle = _primary is null ? "a transaction across shards does not end" : "a replica is too far behind its primary";
                break;
            case Stage.Searching:
                Search();
                break;
            case Stage.Renewing:
                _files.Tick();
                if (_files.Progress == FileRenewal.Stage.Failed) Obstacle = "a node cannot write its files";
                break;
        }
    }

    private bool HasEarlierTransaction() => _transactions.Count > 0 && serving.OpenTransactions!.EncodeRecords()
        .Exists(record => _transactions.Exists(earlier => earlier.SequenceEqual(record)));

    private void Search()
    {
        Databases all = node.Databases;
        if (_place.SwapCount != all.SwapCount) _place = (0, 0, all.SwapCount);
        for (int work = 0; work < KeysPerTick && _place.Database < all.All.Length; work += 1 + _keys.Count)
        {
            _keys.Clear();
            _place.Cursor = all.All[_place.Database].Scan(_place.Cursor, _keys);
            if (_place.Cursor == 0) _place.Database++;
            for (int i = 0; i < _keys.Count; i++)
            {
                if (!node.KeySlots.HasRivalSlot(_keys[i])) continue;
                string shown = KeyGroup.Escape(_keys[i][..Math.Min(_keys[i].Length, ShownKeyBytes)]);
                Obstacle = FaultCode.Add($"there are keys that would get another hash slot, such as {shown}", FaultCode.KeysExist);
                return;
            }
        }

        if (_place.Database == all.All.Length) _stage = Stage.Renewing;
    }
}
