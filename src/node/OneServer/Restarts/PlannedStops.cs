// A planned stop must neither repeat a job nor lose one. So no further element is handed out, and those on their way get time to arrive.
// All other commands go on meanwhile.
//
//   a primary hands over,   defer pops ─▶ the other nodes defer their tries, and elements are settled ─▶ the hand-over begins
//   or is sealed
//
//   a node exits            notify all nodes ─────────────────────────────────────────▶ dismiss its own clients ─▶ exit
//     each other node          └─▶ defer the pops of its clients ─▶ settle their elements ─▶ dismiss those that it relays ─▶ respond
//
// Both also wait for the copies of loaded scripts.
// Each wait is bounded. An element that is not known to have arrived by then is put back, as after a crash.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.SingleShard;
using Hexad.Wire;

namespace Hexad.OneServer;

/// <inheritdoc cref="IPlannedStops"/>
public sealed class PlannedStops : IModule, IPlannedStops
{
    /// <summary>Time for a slow commit, a lost packet or an overloaded machine. The wait ends with the last proof.</summary>
    internal const int MaxArrivalMs = 2000;

    // A client's machine may delay its acknowledgement by 200 ms. SENTINEL FAILOVER asks the next replica after a second.
    private const int MinArrivalMs = 500;

    private const string HandOverTopic = "stop.hand-over", ExitTopic = "stop.exit";
    private const int PollMs = 2, RepliesMs = 300, ResponseMs = RepliesMs + 100;

    // A reply that has left late gets only this long for its recording. Putting it back would certainly repeat its job.
    private const int LeastRecordingMs = 30;

    // Pops go on after these times if the announced change has not come.
    private const int HandOverMs = 1000, ExitMs = 2000;

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule _calls;
    private readonly ScriptSharing _scripts;
    private readonly IRelay? _relay;
    private readonly OneServerModule? _port;
    private readonly Redelivery _taken;
    private readonly Arrivals _arrivals;
    private readonly List<Wait> _waits = [];
    private readonly List<ClusterNode> _exiting = [];
    private Stage _handOver, _exit;
    private MonotonicMs _pollAt;

    public PlannedStops(ServingModule serving, CallsModule calls, ScriptSharing scripts, Redelivery taken, IRelay? relay,
        OneServerModule? port)
    {
        (_node, _serving, _calls, _relay, _port, _taken) = (serving.State, serving, calls, relay, port, taken);
        _scripts = scripts;
        _arrivals = new Arrivals(serving, calls, _taken, relay);
        serving.PlannedStops = this;
        calls.Handle(HandOverTopic, PrimaryHandsOver);
        calls.Handle(ExitTopic, NodeExits);
    }

    private enum Stage { None, Preparing, Ready }

    /// <inheritdoc/>
    public MonotonicMs NextWake => _waits.Count > 0 ? _pollAt : new MonotonicMs(long.MaxValue);

    // A node that stops can spare a fifth of shutdown-timeout.
    private int ArrivalMs => _node.IsStopping ? Bounded(_node.Options.ShutdownTimeoutSeconds * 1000L / 5) : MinArrivalMs;

    private IEnumerable<Session> PortClients => _serving.Sessions.All.Where(static session => session.Port is not null);

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        if (_waits.Count == 0 || _node.Now.Monotonic < _pollAt) return;
        _pollAt = _node.Now.Monotonic + PollMs;
        for (int i = 0; i < _waits.Count; i++)
        {
            Wait wait = _waits[i];
            if (!wait.IsOver() && _node.Now.Monotonic < wait.Deadline) continue;
            _waits.RemoveAt(i--);
            wait.Then();
        }
    }

    /// <inheritdoc/>
    public bool TryPrepareHandOver()
    {
        if ((_node.Options.RedeliveryWindowMs == 0 && !_scripts.IsSending) || !_calls.IsServing) return true;
        if (_handOver != Stage.None) return _handOver == Stage.Ready;
        _handOver = Stage.Preparing;
        int arrivalMs = ArrivalMs;
        Func<bool> haveAllResponded = _port is null ? static () => true : NotifyAll(HandOverTopic, arrivalMs);
        Await(() => TrySettle(static _ => true, RecordingMsOf(arrivalMs)) && haveAllResponded() && !_scripts.IsSending, arrivalMs, () =>
        {
            _handOver = Stage.Ready;
            EndSettling(static _ => true, "this node hands over");
            Await(() => !_calls.IsServing, HandOverMs, () =>
            {
                _handOver = Stage.None;
                ResumePops();
            });
        });
        return false;
    }

    /// <inheritdoc/>
    public void PrepareHandOver(Action done) => Await(TryPrepareHandOver, HandOverMs, done);

    /// <inheritdoc/>
    public bool TryLeave()
    {
        if (_exit != Stage.None) return _exit == Stage.Ready;
        // Also without clients, an exit that is not announced would put elements back.
        bool isWatched = _node.Options.RedeliveryWindowMs > 0 && _calls.Myself.CallToken is not null;
        if (!isWatched && !_scripts.IsSending && _relay is not { HasClients: true } && !PortClients.Any()) return true;
        _exit = Stage.Preparing;
        _port?.Attempts.Close();
        Await(() => _port is not { Attempts.AnyRuns: true }, RepliesMs, Announce);
        return false;

        void Announce()
        {
            int limitMs = ArrivalMs + ResponseMs;
            Func<bool> haveAllResponded = NotifyAll(ExitTopic, limitMs);
            Await(() => haveAllResponded() && !_scripts.IsSending, limitMs, () => Dismiss([.. PortClients], AwaitRelayedClients));
        }

        void AwaitRelayedClients() => Await(() => _relay is not { HasClients: true }, RepliesMs, () => _exit = Stage.Ready);
    }

    /// <inheritdoc/>
    public bool DefersPop(Session session) => (_handOver != Stage.None && (_port is null || session.IsForwarded)) || IsLeaving(session);

    /// <inheritdoc/>
    public bool IsLeaving(Session session)
    {
        if (_exiting.Count == 0) return false;
        (ClusterNode Node, long ClientId, bool Tracks)? origin = CallsModule.OriginOf(session);
        if (origin is { Node: var entry } && _exiting.Contains(entry)) return true;
        long clientId = origin is { Node.IsMyself: true, ClientId: var own } ? own : session.Id;
        return _taken.RelayedClientOf(clientId) is { } client && _exiting.Contains(client.Relay);
    }

    private static int Bounded(long arrivalMs) => (int)Math.Clamp(arrivalMs, MinArrivalMs, MaxArrivalMs);

    // Celery and RQ record a job with further commands before they run it, and drop it if those fail. A busy machine delays them.
    private static int RecordingMsOf(int arrivalMs) => arrivalMs / 4;

    private static int ArrivalMsOf(IncomingRpc notice) => Bounded(new FieldReader(notice.Body).Number());

    private void PrimaryHandsOver(IncomingRpc notice)
    {
        int arrivalMs = ArrivalMsOf(notice);
        _port?.Redelivery.Losses.ExpectHandOver(notice.From, _node.Now.Monotonic);
        _port?.Attempts.Avoid(notice.From, _node.Now.Monotonic + arrivalMs + HandOverMs);
        Await(() => _port?.Attempts.AnyRunsAt(notice.From) != true, arrivalMs, () => notice.RespondAtOnce([]));
    }

    private void NodeExits(IncomingRpc notice)
    {
        (ClusterNode node, string? run) = (notice.From, notice.From.CallToken);
        int arrivalMs = ArrivalMsOf(notice), recordingMs = RecordingMsOf(arrivalMs);
        _port?.Redelivery.Losses.ExpectExit(node);
        _exiting.Add(node);
        Await(() => node.IsFailed || node.CallToken != run, arrivalMs + ExitMs, () =>
        {
            _exiting.Remove(node);
            ResumePops();
        });
        Await(() => TrySettle(PassesNode, recordingMs) && _port is not { Attempts.AnyRunsForLeavingClient: true }, arrivalMs, () =>
        {
            EndSettling(PassesNode, $"{node.Address}:{node.Port} stops");
            _taken.PutBackSoon(PassesNode);
            Dismiss([.. _serving.Sessions.All.Where(session => _taken.RelayedClientOf(session.Id)?.Relay == node)], Respond);
        });

        bool PassesNode(TakenElement element) => element.Origin == node || element.Client?.Relay == node;

        // The replies that wait for a commit leave first, also those with elements that are not remembered.
        void Respond() => _calls.WhenCommitted(_ => notice.RespondAtOnce([]));
    }

    // Returns the condition that all have responded, or cannot.
    private Func<bool> NotifyAll(string topic, int timeoutMs)
    {
        HashSet<ClusterNode> open = [.. _calls.Nodes.Where(Arrivals.CanAnswer)];
        byte[] body = new FieldWriter().Number(ArrivalMs).ToArray();
        foreach (ClusterNode node in open)
            _calls.Soon(() => _calls.RequestFromNode(node, new RpcRequest(topic, body) { TimeoutMs = timeoutMs }, _ => open.Remove(node)));
        return () => !open.Any(Arrivals.CanAnswerSoon);
    }

    // Returns whether no element is left that is worth waiting for.
    private bool TrySettle(Func<TakenElement, bool> isConcerned, int recordingMs)
    {
        if (!_calls.IsServing) return true;
        _taken.SettleArrived(element =>
            isConcerned(element) && _arrivals.HasArrived(element) && _node.Now.Monotonic - element.SentAt >= recordingMs);
        return !_taken.HandedOut.Where(isConcerned).Any(Arrivals.IsProvable);
    }

    private void EndSettling(Func<TakenElement, bool> isConcerned, string occasion)
    {
        TrySettle(isConcerned, LeastRecordingMs);
        if (_taken.HandedOut.Count(isConcerned) is not (> 0 and var count)) return;
        _node.Host.Log(LogLevel.Warning,
            $"{count} list elements are not known to have reached their clients. They are put back when {occasion}, and may run twice.");
    }

    // A client cannot know whether a command without a reply has run, and would send it again.
    private void Dismiss(List<Session> clients, Action then)
    {
        foreach (Session client in clients) client.Link!.SetReading(_node.Host, ReadingStop.Dismissal, reading: false);
        Await(() =>
        {
            foreach (Session client in clients)
                if (!client.IsAnswering) _serving.Sessions.Dismiss(client);
            return clients.TrueForAll(static client => client.IsClosing);
        }, RepliesMs, () =>
        {
            foreach (Session client in clients) _serving.Sessions.Dismiss(client);
            then();
        });
    }

    // In a single shard, the clients of a former primary are sent away instead.
    private void ResumePops()
    {
        if (_calls.IsServing || _port is not null) _serving.KeyWaits.DatabaseChanged(null);
        _port?.Attempts.RetryDeferred();
    }

    private void Await(Func<bool> isOver, int limitMs, Action then) => _waits.Add(new Wait(isOver, _node.Now.Monotonic + limitMs, then));

    private sealed record Wait(Func<bool> IsOver, MonotonicMs Deadline, Action Then);
}
