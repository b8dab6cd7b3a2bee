using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.SingleShard;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>
/// <c>redelivery-window</c> for the clients of the port. Each shard remembers what has been taken from it, as a single shard does. It
/// learns that a worker is lost from the end of the session that it has for that worker.
/// </summary>
internal sealed class PortRedelivery : IRedeliveryAcrossNodes
{
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly ClusterModule _cluster;
    private readonly CallsModule _calls;
    private readonly CrossShardModule _crossShard;
    private readonly Redelivery _taken;
    private Session? _session;
    private bool _isPrimary, _hasLostNode;
    private long _laterCount;

    public PortRedelivery(ServingModule serving, ClusterModule cluster, CallsModule calls, CrossShardModule crossShard)
    {
        (_node, _serving, _cluster, _calls, _crossShard) = (serving.State, serving, cluster, calls, crossShard);
        _taken = new Redelivery(_node, serving, this);
        Losses = new NodeLosses(_taken);
    }

    public long Count => _taken.Count + _laterCount;

    public Redelivery Taken => _taken;

    public NodeLosses Losses { get; }

    /// <summary>Whether a command is BLPOP or BRPOP.</summary>
    public static bool TakesJobs(CommandRow row) => row.Has(Traits.TakesFirstJob | Traits.TakesLastJob);

    /// <summary>Whether the element that a command takes may be remembered.</summary>
    public bool MayCover(CommandRow row) => _node.Options.RedeliveryWindowMs > 0 && TakesJobs(row);

    /// <summary>Whether it is, from whichever of the call's lists it comes.</summary>
    public bool Covers(CommandRow row, in Arguments call)
    {
        if (!MayCover(row)) return false;
        for (int i = 1; i < call.Count - 1; i++)
            if (!_taken.Covers(call[i])) return false;
        return true;
    }

    public void Tick()
    {
        if (_node.Options.RedeliveryWindowMs > 0 && _cluster.IsStarted && _calls.Myself.CallToken is null) _calls.AnnounceToken();
        if (_calls.IsServing && !_hasLostNode) _taken.Tick();
    }

    // A primary that only waits for the rest of the cluster has not lost its workers.
    public void EndBatch()
    {
        bool isServing = _calls.IsServing, isPrimary = isServing || (_isPrimary && _calls.Myself.IsPrimary);

        // A worker's next write, which notes its job, may have gone to or through any node.
        if (_node.Options.RedeliveryWindowMs > 0 && _cluster.IsStarted)
            _hasLostNode |= Losses.Poll(_calls, _node.Now.Monotonic, _node.Options.ClusterNodeTimeoutMs);
        if (isPrimary != _isPrimary || (_hasLostNode && isServing)) _taken.RoleChanged(_isPrimary = isPrimary);
        _hasLostNode &= !isServing;
        if (isServing) _taken.PutBackDue();
    }

    public (ClusterNode Origin, long ClientId, Session? Forwarded)? WorkerOf(Session running, bool mayBlock)
    {
        if (_node.Options.RedeliveryWindowMs == 0) return null;
        if (mayBlock) return CallsModule.OriginOf(running) is { } from ? (from.Node, from.ClientId, running) : null;
        return _serving.LongScripts.Running is null && _crossShard.RunningFor is var (id, client) && _calls.Find(id) is { } origin
            ? (origin, client, _calls.SessionOf(id, client))
            : null;
    }

    public bool MayWrite(byte[] key) =>
        _node.KeySlots.Of(key).Value is var slot && _calls.Serves(slot) && _serving.Locks?.Since(slot, key) is null
        && !_node.KeySlots.IsClosed(key);

    public void PutBackLater(int database, byte[] key, bool atHead, byte[] element, UnixMs? expiry)
    {
        var push = TransactionCall.Of(_node.KeySlots.Of(key).Value, database, ClientCall.Word(atHead ? "LPUSH" : "RPUSH"), key, element);
        Plan plan = expiry is { } at ? WithExpiry(push, database, key, at) : Plan.Of(push);
        _crossShard.Begin(_session ??= _serving.Sessions.AddInternal(), plan, [], outcome =>
        {
            if (outcome.Kind == OutcomeKind.Unknown) PutBackLater(database, key, atHead, element, expiry);
            else if (outcome.Kind == OutcomeKind.Done && outcome.Reply[0].Span is not [(byte)'-', ..]) _laterCount++;
            else _node.Host.Log(LogLevel.Warning, $"Could not redeliver a list element: {outcome.Error ?? "its key holds another type"}");
        });
    }

    private Plan WithExpiry(TransactionCall push, int database, byte[] key, UnixMs expiry)
    {
        int slot = _node.KeySlots.Of(key).Value;
        var exists = TransactionCall.Of(slot, database, ClientCall.Word("EXISTS"), key);
        var expire = TransactionCall.Of(slot, database, ClientCall.Word("PEXPIREAT"), key, ClientCall.Word(expiry.Value));
        return Plan.Read([new KeyLock(_node.Commands["LPUSH"u8], slot, key, isExclusive: true)], [exists],
            seen => seen[0] is [(byte)':', (byte)'0', ..] ? Plan.Of(push, expire) : Plan.Of(push));
    }
}
