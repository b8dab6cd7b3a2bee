// A blocking call with keys in several slots, at the client's node. It tries its form that does not block: at first, at each sign
// (KeyQueues.cs), and when it has lost a place. It ends with the first try that finds something, or when all places have timed out.
//
// A pop tries only the keys up to that of its sign, and at first only one. So a worker that is idle, or whose jobs are in its first list,
// takes no locks on the others.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;
using Hexad.Structures;

namespace Hexad.OneServer;

/// <summary>A client that waits for keys in several slots.</summary>
internal sealed class BlockedCall(OneServerModule port, Pipeline pipeline, ClientCall request, KeyWait wait, byte[]? group)
    : ISessionWait
{
    public const int MaxKeys = 10_000;

    // No key changes when a pending entry becomes old enough for CLAIM, so such a call looks at intervals.
    private const long ShortestClaimIntervalMs = 20, LongestClaimIntervalMs = 1000;
    private const long NoPlace = 0, TimedOut = -1;

    private readonly AcrossSlots _kind = request.Row.AcrossSlots;
    private readonly MonotonicMs _began = port.Now;
    private readonly long[] _places = new long[wait.KeyCount];
    private readonly PriorityQueue<IncomingRpc, int> _signs = new();
    private readonly List<IncomingRpc> _usedSigns = [];
    private int _openCount, _timedOutCount;
    private bool _isTrying, _hasLostPlace, _hasTriedAll;
    private KeyMoveWait? _moveWait;

    // The reply if the try that is under way finds nothing.
    private byte[]? _ending;

    public Session Session => pipeline.Session;

    /// <summary>Whether an element may be on its way to this call.</summary>
    public bool IsTrying => _isTrying;

    public static void Begin(OneServerModule port, Pipeline pipeline, ClientCall request)
    {
        if (Of(port, pipeline, request) is not { } call)
        {
            pipeline.RunAlone(request, port.PlanOf(request));
            return;
        }

        pipeline.BeginAlone(call);
        call.Try(pipeline.PopsFromLaterKeys ? request.Keys.Count : 1);
    }

    /// <summary>Continues a forwarded call whose keys have been split; false if that cannot wait in several slots.</summary>
    public static bool TryTakeOver(OneServerModule port, Pipeline pipeline, ClientCall request)
    {
        if (ClosedKeys.RefusalOf(port, request) is not null || Of(port, pipeline, request) is not { } call) return false;
        pipeline.Calls.EndRedirected();
        pipeline.Session.Wait(call, replaced: pipeline);
        call.Try(request.Keys.Count);
        return true;
    }

    public bool HasKeyAt(ClusterNode owner) => request.Keys.Exists(key => port.Calls.OwnerOf(key.Slot) == owner);

    public void Unblock(Session session, bool withError)
    {
        _ending = withError ? RawReply.Error("UNBLOCKED client unblocked via CLIENT UNBLOCK") : RawReply.NullArray(request.IsResp3);
        GoOn();
    }

    /// <summary>Gives up all places and signs.</summary>
    public void Leave()
    {
        port.Attempts.End(this);
        foreach (long id in _places) port.Queues.Leave(id);
        ReturnUsedSigns(stays: false);
        ReturnUnusedSigns();
    }

    private static BlockedCall? Of(OneServerModule port, Pipeline pipeline, ClientCall request) =>
        request.Row.AcrossSlots == AcrossSlots.ReadStreams ? OfStreams(port, pipeline, request)
        : port.Scratch.WaitOf(request) is { } wait ? new BlockedCall(port, pipeline, request, wait, null) : null;

    private static BlockedCall OfStreams(OneServerModule port, Pipeline pipeline, ClientCall request)
    {
        var options = StreamOptions.Of(request.Whole.Arguments);
        long againInMs = options.ClaimMs < 0 ? long.MaxValue : Math.Clamp(options.ClaimMs, ShortestClaimIntervalMs, LongestClaimIntervalMs);
        var wait = new KeyWait(ObjectType.Stream, request.Keys[0].At, request.Keys.Count, options.BlockMs, options.GroupAt > 0, againInMs);
        return new BlockedCall(port, pipeline, request, wait, options.GroupAt > 0 ? request.Words[options.GroupAt] : null);
    }

    private void Try(int keyCount)
    {
        bool isPaused = port.Attempts.DefersForPause(this, request);
        if (isPaused || (request.Row.MayWrite && !port.Attempts.TryBegin(this)))
        {
            // A sign holds up the other clients of its key, which may not be paused.
            if (isPaused) ReturnUnusedSigns();
            _hasLostPlace = true;
            pipeline.NoteBlocked();
            return;
        }

        if (_kind != AcrossSlots.PopFirst) keyCount = request.Keys.Count;
        while (_signs.TryPeek(out _, out int index) && index < keyCount) _usedSigns.Add(_signs.Dequeue());
        (_isTrying, _hasLostPlace) = (true, false);
        _hasTriedAll |= keyCount == request.Keys.Count;
        Plan plan = _kind switch
        {
            AcrossSlots.PopFirst => ConditionalPlans.Pop(request, keyCount),
            AcrossSlots.ReadStreams => StreamReads.PlanOf(request, port.Scratch, fixesIds: true),
            _ => ConditionalPlans.PlanOf(request, port.Scratch),
        };
        if (port.Redelivery.MayCover(request.Row))
            pipeline.OpenSessions(request.Keys[..keyCount], () => pipeline.Submit(request, plan, Tried));
        else pipeline.Submit(request, plan, Tried);
    }

    private void Tried(Outcome outcome)
    {
        port.Attempts.End(this);
        if (ClosedKeys.HaveRefused(outcome) && ClosedKeys.TryWait(port, ref _moveWait, GoOnAfterKeyMove))
        {
            ReturnUsedSigns(stays: false);
            return;
        }

        (_isTrying, _moveWait) = (false, null);
        // What a lost pop may have taken is put back, so it can be repeated.
        bool isRepeated = outcome.Kind == OutcomeKind.Unknown && port.Redelivery.Covers(request.Row, request.Whole.Arguments);
        if (isRepeated || (outcome.Kind == OutcomeKind.Done && RawReply.IsNull(outcome.Reply[0].Span)))
        {
            _hasLostPlace |= isRepeated;
            ReturnUsedSigns(stays: true);
            GoOn();
            return;
        }

        Leave();
        if (_kind == AcrossSlots.PopFirst && outcome is { Kind: OutcomeKind.Done, Reply: [{ Span: [(byte)'*', ..] reply }] })
            Popped(reply);
        pipeline.End(outcome);
    }

    private void GoOnAfterKeyMove()
    {
        request = ClosedKeys.Regrouped(port, request);
        (_isTrying, _hasLostPlace) = (false, true);
        GoOn();
    }

    private void ReturnUsedSigns(bool stays)
    {
        foreach (IncomingRpc sign in _usedSigns) KeyQueues.Return(sign, stays);
        _usedSigns.Clear();
    }

    private void ReturnUnusedSigns()
    {
        while (_signs.TryDequeue(out IncomingRpc? sign, out _)) KeyQueues.Return(sign, stays: false);
    }

    // One server would not have given a job to a worker that has left.
    private void Popped(ReadOnlySpan<byte> reply)
    {
        var reader = new RespReader(reply);
        reader.Number();
        ReadOnlySpan<byte> key = reader.Text();
        pipeline.PopsFromLaterKeys = !key.SequenceEqual(request.Keys[0].Name);
        if ((pipeline.Session.IsClosing || pipeline.Session.HasLostLink) && PortRedelivery.TakesJobs(request.Row))
        {
            bool atHead = request.Row.Has(Traits.TakesFirstJob);
            port.Redelivery.PutBackLater(request.Database, key.ToArray(), atHead, reader.Text().ToArray(), expiry: null);
        }
    }

    /// <summary>Takes the next step, unless a try is under way.</summary>
    public void GoOn()
    {
        if (_isTrying || pipeline.Session.IsClosing) return;
        if (_ending is not null || _timedOutCount == _places.Length)
        {
            Leave();
            pipeline.PopsFromLaterKeys = false;
            pipeline.End(_ending ?? RawReply.NullArray(request.IsResp3));
        }
        else if (_hasLostPlace) Try(request.Keys.Count);
        else if (_signs.TryPeek(out _, out int index)) Try(index + 1);
        // Requests behind it are dropped if it blocks and the client has left, so it must not block while a later key has an element.
        else if (!_hasTriedAll && pipeline.Session.PendingBytes > 0) Try(request.Keys.Count);
        else JoinMissing();
    }

    private void JoinMissing()
    {
        long leftMs = wait.TimeoutMs == 0 ? long.MaxValue : Math.Max(1, wait.TimeoutMs - (port.Now - _began));
        for (int i = 0; _openCount + _timedOutCount < _places.Length; i++)
        {
            // One place is enough to end an interval.
            if (_places[i] == NoPlace) Join(i, i == 0 ? Math.Min(leftMs, wait.AgainInMs) : leftMs, leftMs);
        }

        pipeline.NoteBlocked();
    }

    private void Join(int index, long timeoutMs, long leftMs)
    {
        CallKey key = request.Keys[index];
        byte[] position = group ?? (_kind == AcrossSlots.ReadStreams ? StreamReads.IdOf(request, key) : []);
        var place = new Place(0, timeoutMs == long.MaxValue ? 0 : timeoutMs, wait.Type, group is not null, key.Name, position);
        _places[index] = port.Queues.Join(pipeline.Session, place, Signed, Ended);
        _openCount++;

        void Signed(IncomingRpc sign)
        {
            _signs.Enqueue(sign, index);
            GoOn();
        }

        // A try on all keys waits until each of their slots is served again.
        void Ended(RpcResponse answer)
        {
            _openCount--;
            if (answer.Fault == CallFault.Error) _ending = RawReply.Error(answer.Error!);
            if (answer.Fault == CallFault.None && timeoutMs == leftMs) (_places[index], _timedOutCount) = (TimedOut, _timedOutCount + 1);
            else (_places[index], _hasLostPlace) = (NoPlace, true);
            GoOn();
        }
    }
}
