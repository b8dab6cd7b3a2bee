// Calls between nodes. There are two kinds, on the same connections, and both work alike when the target is this node:
//
//   a client's commands   ClientCalls ─▶ Channel ═══════▶ ForwardedSession: a session at the owner of the slot
//   a module's RPCs       PendingRpc ═════════════════▶ IncomingRpc: the handler of its topic
//
// A call names its slots. A node that does not serve them refuses it, and the caller tries again until a deadline. What may have run is
// sent again only if it changes nothing.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Access;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>Changes when this node may have gained or lost a slot, or the right to serve.</summary>
internal readonly record struct OwnershipVersion(long MapVersion, long Term, bool IsServing);

/// <summary>Runs calls on other nodes, and theirs on this one. No handler or callback runs inside a command or a script.</summary>
public sealed class CallsModule : IModule
{
    private const int MaxSpareCalls = 2048, MaxRounds = 5;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly UserTable _users;
    private readonly ClusterModule _cluster;
    private readonly Dictionary<string, (Action<IncomingRpc> Run, bool PassesScripts)> _handlers = [];
    private readonly Dictionary<Session, ClientCalls> _clients = [];
    private readonly Queue<ClientCalls> _awaitingCommit = new();
    private readonly ReservedConnections _reserved;
    private ForwardedCall? _spare;
    private int _spareCount;
    private OwnershipVersion _seen;
    private bool _isUsed;

    public CallsModule(NodeState node, ServingModule serving, UserTable users, ClusterModule cluster)
    {
        (_node, _serving, _users, _cluster, Map) = (node, serving, users, cluster, cluster.Machine.Slots);
        Scheduler = new Scheduler(node, serving);
        Access = new CallAccess(node, users);
        Peers = new Peers(node, serving, cluster, this);
        _reserved = new ReservedConnections(node, serving, this);
        serving.Sessions.TakesSurplus = _reserved.TryTake;
        cluster.Sources = new SlotSources(cluster, this);
        cluster.WhyNoCalls = () => Access.RefusesItself ? CallAccess.Advice : null;
        serving.Sessions.Ended += session => _clients.GetValueOrDefault(session)?.Close();
        serving.Sessions.Drained += TakeMoreReplies;
        serving.Sessions.InputStopped += TakeMoreReplies;
        Memory = serving.ClientMemory.Transit;
    }

    /// <summary>The function from key to slot.</summary>
    public KeySlots KeySlots => _node.KeySlots;

    /// <summary>For how long a call is tried.</summary>
    public int TimeoutMs => _node.Options.ClusterCallTimeoutMs;

    /// <inheritdoc cref="NodeState.SharesSettings"/>
    public bool SharesSettings => _node.SharesSettings;

    /// <summary>Who may call this node.</summary>
    public CallAccess Access { get; }

    /// <summary>Where the buffers of calls are charged.</summary>
    public TransitMemory Memory { get; }

    /// <summary>Whether another node has a connection for calls to this one.</summary>
    public bool HasCallers => Peers.InboundCount > 0;

    /// <summary>Number of callers that have proved a secret other than cluster-bus-secret.</summary>
    public int OtherSecretCount => Peers.OtherSecretCount;

    /// <summary>This node.</summary>
    public ClusterNode Myself => _cluster.Machine.Myself;

    /// <summary>Grows whenever a slot gets an owner.</summary>
    public long OwnerChanges => Map.Assignments;

    /// <summary>All nodes that are known, with this one.</summary>
    public IReadOnlyList<ClusterNode> Nodes => _cluster.Machine.Nodes.All;

    /// <summary>Whether this node has no slots and knows no other: it is new, or has been removed.</summary>
    public bool IsAlone => IsStarted && Nodes.Count == 1 && Myself.Slots.Count == 0;

    /// <summary>Whether the next primary may be that of a single shard. That holds until a conversion has ended.</summary>
    public bool HasSingleShardMembers => _cluster.Machine.Layout is not null;

    /// <summary>Whether this node is a primary that may serve its slots now.</summary>
    public bool IsServing => _cluster.IsServingPrimary && !_node.IsLoading && _serving.Commit.Gate.MayServe;

    /// <summary>A slot for a call that any primary can run: one of this shard, or else of one that is up.</summary>
    public int AnySlot
    {
        get
        {
            ClusterNode? owner = (Myself.Primary ?? Myself) is { ServesSlots: true, IsMissing: false } own ? own
                : Nodes.FirstOrDefault(static node => node is { ServesSlots: true, IsMissing: false, TakesCalls: true });
            return owner?.Slots.Next(0, present: true) ?? 0;
        }
    }

    /// <inheritdoc/>
    public MonotonicMs NextWake => !_isUsed ? Scheduler.Never
        : Peers.HasOutput ? _node.Now.Monotonic : new MonotonicMs(Math.Min(Scheduler.NextWake.Value, Peers.NextCheck.Value));

    /// <summary>The number of this node's published messages that are known to have reached the other nodes.</summary>
    public long DeliveredMessages { get; set; }

    internal bool IsStarted => _cluster.IsStarted;

    internal Scheduler Scheduler { get; }

    internal Peers Peers { get; }

    internal CommitHolds Holds => field ??= new CommitHolds(_node, _serving);

    internal SlotMap Map { get; }

    internal OwnershipVersion OwnershipVersion => new(Map.Version, _serving.Commit.Gate.EndedTerms, IsServing);

    /// <summary>The primary that has a slot, as far as this node knows.</summary>
    public ClusterNode? OwnerOf(int slot) => Map.Owner(slot);

    /// <summary>Whether this node has a slot, which is not moving, and may serve it.</summary>
    public bool Serves(int slot) => Map.IsMine(new SlotIndex((ushort)slot)) && IsServing;

    /// <summary>The same while no key is closed. Otherwise this node forwards calls to itself, so that they wait for their keys.</summary>
    public bool ServesAtOnce(int slot) => Serves(slot) && _node.KeySlots.ClosedFor is null;

    /// <summary>Begins the time for which a call may wait for closed keys.</summary>
    public KeyMoveWait NewMoveWait() => new(_node, this);

    /// <summary>Whether a node has refused the last connection of this one, for its login or for the lack of one.</summary>
    public bool IsDeniedBy(ClusterNode peer) => Peers.IsDeniedBy(peer);

    /// <summary>Announces the token now and not at the first call. Other nodes see from a new one that this node has restarted.</summary>
    public void AnnounceToken() => Peers.AnnounceToken();

    /// <summary>The node is about to exit: it returns the calls that have not run, and asks their nodes to disconnect.</summary>
    public void HandBack() => Peers.HandBack();

    /// <summary>
    /// Holds the reply to the running call of a forwarded session until <see cref="DeliveredMessages"/> has reached a number. Returns what
    /// to call then; null for any other session.
    /// </summary>
    public static Action? HoldReply(Session session, long messages) => (session.Link?.Carrier as ForwardedSession)?.HoldReply(messages);

    /// <summary>The node with this id, or null.</summary>
    public ClusterNode? Find(NodeId id) => _cluster.Machine.Nodes.Find(id);

    /// <summary>
    /// Sets the handler of a topic. With <paramref name="passesScripts"/> it touches no data, and also runs while clients get BUSY.
    /// </summary>
    public void Handle(string topic, Action<IncomingRpc> handler, bool passesScripts = false) =>
        _handlers.Add(topic, (handler, passesScripts));

    /// <summary>Sends a request to the owner of a slot.</summary>
    public PendingRpc RequestFromSlot(int slot, RpcRequest request, Action<RpcResponse> done) =>
        Begin(new PendingRpc(_node, this, request, done) { Slot = slot });

    /// <summary>Sends a request to a node, whatever its role is. It is not tried again.</summary>
    public PendingRpc RequestFromNode(ClusterNode node, RpcRequest request, Action<RpcResponse> done) =>
        Begin(new PendingRpc(_node, this, request, done) { Target = node });

    /// <summary>Sends a request to the owners of all slots. A node may get it more than once, each time for other slots.</summary>
    public PendingRpc RequestFromAllSlots(RpcRequest request, Action<RpcResponses> done) =>
        Begin(new PendingRpc(_node, this, request, done) { Unsent = SlotSets.All() });

    /// <summary>The same for some slots.</summary>
    public PendingRpc RequestFromSlots(SlotSet slots, RpcRequest request, Action<RpcResponses> done) =>
        Begin(new PendingRpc(_node, this, request, done) { Unsent = SlotSets.Of(slots.Bits) });

    /// <summary>
    /// Waits at the commit point as a response does, for an RPC that reports this node's state. The action learns whether all writes so
    /// far are committed; false if that is unknown, since the term or the log has ended.
    /// </summary>
    public void WhenCommitted(Action<bool> then)
    {
        _isUsed = true;
        var callback = new CommitCallback(Scheduler, then);
        if (_serving.Commit.Gate.MayServe) Holds.Add(callback);
        else callback.CommitEnded(isCommitted: false);
    }

    /// <summary>Runs an action when callbacks run: at the end of the batch.</summary>
    public void Soon(Action action)
    {
        _isUsed = true;
        Scheduler.Soon(action);
    }

    /// <summary>Begins the calls of a client. They are closed when its session ends.</summary>
    public ClientCalls Open(Session client, ICallReceiver receiver)
    {
        _isUsed = true;
        var calls = new ClientCalls(_node, this, client, receiver);
        _clients.Add(client, calls);
        if (client.IsClosing) calls.Close();
        return calls;
    }

    /// <summary>The session that runs the calls of another node's client here, or null.</summary>
    public Session? SessionOf(NodeId origin, long clientId) =>
        Find(origin) is { } peer ? Peers.From(peer)?.SessionOf(clientId)?.Session : null;

    /// <summary>The client that a session runs calls for, and whether it tracks keys; null for any other session.</summary>
    public static (ClusterNode Node, long ClientId, bool Tracks)? OriginOf(Session? session) =>
        session?.Link?.Carrier is ForwardedSession forwarded ? (forwarded.From, forwarded.ClientId, forwarded.Tracks) : null;

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        Peers.Tick();
        _reserved.Tick();
    }

    /// <summary>Time passes in the middle of a script: other nodes must not give their calls up.</summary>
    public void TickInScript()
    {
        if (!_isUsed) return;
        Peers.Tick();
        if (_serving.LongScripts.IsBusy) Scheduler.RunWhileBusy();
    }

    /// <summary>Runs the calls that have arrived, and delivers results.</summary>
    public void Run()
    {
        if (!_isUsed || !Scheduler.MayRun) return;
        if (OwnershipVersion is var now && now != _seen)
        {
            _seen = now;
            Peers.CheckRpcs();
            Scheduler.RetryNow();
        }

        // What a handler or a callback asks of this node needs no further iteration.
        for (int round = 0; round < MaxRounds && Scheduler.MayRun; round++)
        {
            Peers.DeliverOwn();
            if (!Scheduler.Run()) return;
        }
    }

    /// <summary>The commit point has released what it can: frames leave.</summary>
    public void Flush()
    {
        if (!_isUsed) return;
        for (int left = _awaitingCommit.Count; left > 0; left--) _awaitingCommit.Dequeue().CheckOwnWrites();
        Scheduler.EndIteration();
        Peers.Flush();
    }

    internal void Accept(ClusterNode peer, Link link, Credentials shown)
    {
        _isUsed = true;
        Peers.Accept(peer, link, shown);
    }

    internal void Arrived(IncomingRpc call)
    {
        _node.Statistics.CallsReceived++;
        Scheduler.Soon(call);
    }

    internal Action<IncomingRpc>? HandlerOf(string topic) => _handlers.GetValueOrDefault(topic).Run;

    internal bool PassesScripts(string topic) => _handlers.GetValueOrDefault(topic).PassesScripts;

    /// <summary>Finds the user of a call; returns an error if this node lacks that user or the database.</summary>
    internal string? Resolve(ClientSettings settings, out SessionUser? user)
    {
        user = settings.User is null ? null : _users.Find(settings.User);
        if (settings.User is not null && user is null) return $"NOPERM {CallErrors.NameOf(Myself)} does not know the user {settings.User}";
        return (uint)settings.Database < _node.Databases.VisibleCount ? null : $"ERR {CallErrors.NameOf(Myself)} lacks this database";
    }

    internal void AwaitCommit(ClientCalls client) => _awaitingCommit.Enqueue(client);

    internal void Forget(ClientCalls client) => _clients.Remove(client.Client);

    internal ForwardedCall RentCall()
    {
        if (_spare is not { } call) return new ForwardedCall();
        (_spare, call.Next) = (call.Next, null);
        _spareCount--;
        return call;
    }

    internal void Return(ForwardedCall call)
    {
        if (!call.Reset() || _spareCount == MaxSpareCalls) return;
        (call.Next, _spare) = (_spare, call);
        _spareCount++;
    }

    private void TakeMoreReplies(Session session)
    {
        if (_clients.TryGetValue(session, out ClientCalls? client)) Scheduler.Soon(client);
    }

    private PendingRpc Begin(PendingRpc rpc)
    {
        _isUsed = true;
        return rpc.Begin();
    }

    private sealed class CommitCallback(Scheduler scheduler, Action<bool> then) : ScheduledTask, ICommitWaiter
    {
        private bool _isCommitted;

        public void CommitEnded(bool isCommitted)
        {
            _isCommitted = isCommitted;
            scheduler.Soon(this);
        }

        internal override void Continue() => then(_isCommitted);
    }
}
