// Group commit for hot keys. The locks of a write across shards last through two commits, so transactions on the same keys would share no
// sync. While one is under way, its node therefore collects the next ones in a HotKeyQueue, and runs them as one.
//
// They must have exactly the same keys. A member then waits for no lock and no shard that it would not have needed by itself.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.TransactionRules;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>The queues of this node's transactions that only write, by their keys.</summary>
internal sealed class HotKeys(NodeState node, CallsModule calls, CrossShardModule module)
{
    private const int MaxKeys = 64, MaxRequestBytes = 64 * 1024;

    private readonly Dictionary<QueueName, HotKeyQueue> _queues = [];
    private readonly LockSet.Builder _keys = new();

    /// <summary>False if it has to run by itself.</summary>
    public bool TryAdd(Submission submission)
    {
        Plan plan = submission.Plan;
        if (plan.Next is not null || plan.IsPipelined || submission.Retries != Retries.UntilTimeout) return false;
        long bytes = plan.Bytes;
        if (bytes > MaxRequestBytes || KeysOf(plan) is not { } keys || !SpansShards(keys)) return false;

        var kind = new MemberKind(submission.Caller with { ClientId = 0 }, IsPipelined: false, Writes: true);
        var member = new Member(submission with { Deadline = node.Now.Monotonic + calls.TimeoutMs }, kind, keys.Count, bytes);
        QueueOf(new QueueName(kind, keys)).Add(member);
        return true;
    }

    // Null unless all calls are bounded writes whose owners check the rights to them.
    private LockSet? KeysOf(Plan plan)
    {
        _keys.Clear();
        for (int i = 0; i < plan.Calls.Count; i++)
        {
            TransactionCall call = plan.Calls[i];
            Arguments arguments = call.Arguments;
            if (call.IsTrusted || call.User is not null) return null;
            if (node.Commands.Find(arguments) is not { NamesAllKeys: true } row || !BoundedWrites.Include(row, arguments)) return null;
            for (var keys = new CallKeys(row, arguments); keys.MoveNext();)
            {
                if (_keys.Count == MaxKeys) return null;
                _keys.Add(Resource.OfKey(keys.SlotBy(node.KeySlots), arguments[keys.Position]), isExclusive: true);
            }
        }

        return _keys.Count > 1 ? _keys.Build() : null;
    }

    // Within one shard, no lock lasts through a commit.
    private bool SpansShards(LockSet keys)
    {
        ClusterNode? first = calls.OwnerOf(keys[0].Resource.Slot);
        for (int i = 1; i < keys.Count; i++)
            if (calls.OwnerOf(keys[i].Resource.Slot) != first) return true;
        return false;
    }

    private HotKeyQueue QueueOf(QueueName name) => _queues.TryGetValue(name, out HotKeyQueue? queue)
        ? queue
        : _queues[name] = new HotKeyQueue(node, calls, module, closed: () => _queues.Remove(name));

    private readonly record struct QueueName(MemberKind Kind, LockSet Keys)
    {
        public bool Equals(QueueName other) => Kind == other.Kind && Keys.IsSameAs(other.Keys);

        public override int GetHashCode()
        {
            var hash = new HashCode();
            for (int i = 0; i < Keys.Count; i++) hash.Add(Keys[i].Resource);
            return hash.ToHashCode();
        }
    }
}
