// primary-port of a sharded cluster: there, any node is a standalone server with all keys.
//
//   CommandRouting  where each command runs, by its declaration
//   Clients/        the requests of one connection: their order, MULTI, WATCH and WAIT
//   Plans/          a call or a script with keys in several slots, as the plan of a transaction
//   Blocking/       such a call that waits for its keys
//   Broadcast/      calls on all shards or nodes
//   Restarts/       what lets clients outlast a planned stop: jobs that arrive, and shared scripts. A single shard uses it too
//   Administration/ those about the clients, subscribers and logs of all nodes
//
// Calls are transactions also where one node has all the slots, so that a reshard changes no behaviour. Every node of a sharded cluster
// has this module, since it serves the clients of the others.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Messaging;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>Shows a sharded cluster as one server.</summary>
public sealed class OneServerModule : IModule, IDisposable
{
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly StorageModule _storage;
    private readonly ClusterModule _cluster;
    private readonly CommandEncoder _encoder = new();
    private readonly PrefixSizes _prefixSizes;
    private ScratchKeyspace? _scratch;

    public OneServerModule(
        ServingModule serving, Scripts scripts, StorageModule storage, ClusterModule cluster, CallsModule calls,
        CrossShardModule crossShard, PubSubModule pubSub, KeyTracking tracking)
    {
        (_node, _serving, _storage, _cluster, Calls, CrossShard) = (serving.State, serving, storage, cluster, calls, crossShard);
        Scripts = new KnownScripts(serving, scripts);
        MissingSources = new MissingSources(scripts, Scripts, calls);
        ScriptFailures = new ScriptFailures(scripts, calls);
        ScriptSampling = new ScriptSampling(_node, scripts.CrossSlot.Samples, calls);
        scripts.Guard.NewOverlay = () => new DataOverlay(new OverlayStore(serving, Scratch, storage.Persistence));
        Strains = new CallStrains(_node, crossShard);
        _prefixSizes = new PrefixSizes(_node, calls);
        Copies = new ScriptsOnCopies(this, serving, scripts, pubSub, storage.Persistence);
        Broadcasts = new BroadcastRouting(serving, calls, scripts.Functions, pubSub, tracking);
        Messages = new MessageOrder(_node, cluster, calls, pubSub, Broadcasts.Subscribers);
        Queues = new KeyQueues(serving, calls);
        DrainingSessions = new DrainingSessions(_node, serving);
        Attempts = new PopAttempts(serving, calls);
        serving.ApplicationPause.Narrowed += Attempts.RetryDeferred;
        Redelivery = new PortRedelivery(serving, cluster, calls, crossShard);
        serving.Sessions.Accepted += session =>
        {
            if (session.Link!.Listener is { LeadsToPrimary: true }) session.Port = new PortClient(this, serving, session);
        };
        cluster.Machine.Slots.Released += serving.Watches.SlotChanged;
        cluster.Machine.Slots.MoveEnded = serving.Watches.SlotChanged;
        serving.Sessions.LinkLost += DrainingSessions.GoOnWithoutLink;
        serving.Sessions.Ended += static session => (session.Port as PortClient)?.Pipeline.Close();
    }

    /// <inheritdoc/>
    public MonotonicMs NextWake => new(Math.Min(Queues.NextWake.Value, Math.Min(Broadcasts.NextWake.Value, Messages.NextWake.Value)));

    /// <summary>The number of list elements that this node has put back.</summary>
    public long RedeliveredCount => Redelivery.Count;

    internal PortRedelivery Redelivery { get; }

    /// <summary>The list elements that workers have taken from this node.</summary>
    public SingleShard.Redelivery Taken => Redelivery.Taken;

    internal PopAttempts Attempts { get; }

    internal CallsModule Calls { get; }

    internal CrossShardModule CrossShard { get; }

    internal KnownScripts Scripts { get; }

    internal ScriptFailures ScriptFailures { get; }

    internal MissingSources MissingSources { get; }

    internal ScriptSampling ScriptSampling { get; }

    internal CallStrains Strains { get; }

    internal ScriptsOnCopies Copies { get; }

    internal BroadcastRouting Broadcasts { get; }

    internal MessageOrder Messages { get; }

    internal ExecRoles Roles => Broadcasts.Roles;

    internal KeyQueues Queues { get; }

    internal DrainingSessions DrainingSessions { get; }

    internal ScratchKeyspace Scratch => _scratch ??= ScratchKeyspace.For(_node);

    /// <summary>The route of each command, by its id.</summary>
    internal Route[] RouteById => field ??= AllRoutes();

    internal MonotonicMs Now => _node.Now.Monotonic;

    internal bool IsServingPrimary => _cluster.IsServingPrimary;

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        Queues.Tick();
        Broadcasts.Tick();
        Messages.Tick();
        Redelivery.Tick();
        ScriptSampling.Tick();
        _prefixSizes.Tick();
    }

    /// <summary>All inputs of an iteration have been taken: follows the node's role, and puts jobs back.</summary>
    public void EndBatch()
    {
        DrainingSessions.Poll();
        Redelivery.EndBatch();
        Attempts.Resume();
    }

    /// <summary>Frees the memory in which values are computed.</summary>
    public void Dispose() => _scratch?.Databases.Dispose();

    /// <summary>Begins a call on all shards or nodes; false if it is to run on this node alone.</summary>
    internal bool TryBroadcast(Session session, CommandRow row, in Arguments call, CallEnded done) =>
        Broadcasts.TryRun(session, row, call, done);

    internal Plan PlanOf(ClientCall request)
    {
        if (request.Whole.Slot >= 0) return Plan.Of(request.Whole);
        return RouteById[request.Row.Id] switch
        {
            Route.SplitByKey => request.Row.HasAllValues(request.Whole.Ranges.Length)
                ? Plan.Of(request.Whole)
                : Plan.Answer(RawReply.Error(ErrorReplies.WrongArity(request.Row.FullName))),
            Route.Conditional => ConditionalPlans.PlanOf(request, Scratch),
            _ => Computation.PlanOf(request, Copies, _storage.Persistence),
        };
    }

    /// <summary>Calls as a client would send them. The bytes are valid until the next time.</summary>
    internal ReadOnlySpan<byte> Encode(params ReadOnlySpan<TransactionCall> calls)
    {
        _encoder.Clear();
        foreach (TransactionCall call in calls)
        {
            Arguments arguments = call.Arguments;
            _encoder.Begin(arguments.Count);
            _encoder.Add(_node.Names.Configured(arguments[0]));
            for (int i = 1; i < arguments.Count; i++) _encoder.Add(arguments[i]);
        }

        return _encoder.Bytes;
    }

    /// <summary>The same between MULTI and EXEC.</summary>
    internal ReadOnlySpan<byte> EncodeTransaction(IEnumerable<TransactionCall> calls) =>
        Encode([ClientCall.WithoutKeys("multi"), .. calls, ClientCall.WithoutKeys("exec")]);

    private Route[] AllRoutes()
    {
        var routes = new Route[_node.Commands.Count];
        foreach (CommandRow row in _node.Commands.All) routes[row.Id] = CommandRouting.Of(row);
        return routes;
    }
}
