// Carries the requests of transactions as RPCs, and keeps one sick shard from holding the locks of the others.
//
// A node that lets a step time out is silent until it has answered a probe. Meanwhile no transaction waits for it with locks in hand.
// Transactions that wait for locks share one probe of each node, and judge for themselves how long it may take.
using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

internal sealed class TransactionTransport(NodeState node, CallsModule calls)
{
    public const string Topic = "txn";

    /// <summary>That of requests with a predecessor.</summary>
    public const string TakeOverTopic = "txn.take-over";

    private const int ShortMs = 1_000, MaxRoundTripMs = 300;

    // No transaction has this id. An inquiry about it changes nothing, and its response passes the commit point.
    private static readonly TransactionId ProbeId = new(0, 0);

    private readonly HashSet<ClusterNode> _silent = [];

    // When the probes were sent that have had no answer yet.
    private readonly Dictionary<ClusterNode, MonotonicMs> _probedAt = [];

    // The moving averages that are a millisecond or more. One slow sync of a log must not make all locks last longer.
    private readonly Dictionary<ClusterNode, int> _roundTripMs = [];

    private readonly Dictionary<ClusterNode, long> _fastestStepMs = [];

    /// <summary>The number of nodes whose times it keeps.</summary>
    public int TimedNodeCount => Math.Max(_fastestStepMs.Count, _roundTripMs.Count);

    /// <summary>Whether the owner of a slot has not been heard since this node has started.</summary>
    public bool IsUnheard(int slot) => calls.OwnerOf(slot) is { TakesCalls: false, RefusesCalls: false };

    public bool IsSilent(int slot) => _silent.Count > 0 && calls.OwnerOf(slot) is { } owner && _silent.Contains(owner);

    /// <summary>How long the recent steps at the owner of a slot have taken, on average.</summary>
    public int RoundTripMs(int slot) =>
        _roundTripMs.Count > 0 && calls.OwnerOf(slot) is { } owner ? _roundTripMs.GetValueOrDefault(owner) : 0;

    /// <summary>The shortest time that a step at the owner of a slot has taken: about that of the network alone.</summary>
    public long FastestStepMs(int slot) => calls.OwnerOf(slot) is { } owner ? _fastestStepMs.GetValueOrDefault(owner) : 0;

    /// <summary>For how long the owner of a slot has left the shared probe unanswered; 0 if none is under way.</summary>
    public long UnansweredMs(int slot) =>
        _probedAt.Count > 0 && calls.OwnerOf(slot) is { } owner && _probedAt.TryGetValue(owner, out MonotonicMs sentAt)
            ? node.Now.Monotonic - sentAt
            : 0;

    /// <summary>Sends the shared probe to the owner of a slot, unless it is under way.</summary>
    public void SendSharedProbe(int slot)
    {
        if (calls.OwnerOf(slot) is { } owner) SendSharedProbe(owner, slot);
    }

    public static Response NotServed(int slot) => Response.Later($"hash slot {slot} is being moved, or has no primary that serves");

    public static Response NoAnswer(int slot) => Response.Unknown($"the primary of hash slot {slot} has not answered");

    /// <summary>
    /// Delivers a request. A Confirm of the client's node is the last step at its shard, and holds no locks elsewhere. It has more time,
    /// unless it is that of a batch, whose members may not need this shard.
    /// </summary>
    public void Send(Request request, bool isFromCoordinator, Action<Response> done, bool isOfBatch = false)
    {
        (int slot, ClusterNode? owner) = (request.Id.Slot, calls.OwnerOf(request.Id.Slot));
        // While locks are held elsewhere, a step has little time, and is not tried again. After the decision there is nothing else to do.
        bool isStep = request.Verb is Verb.Lock or Verb.Read or Verb.Prepare
            || (request.Verb == Verb.Confirm && (isFromCoordinator || isOfBatch));
        bool insists = request.Verb is Verb.Commit or Verb.Inquire;
        if (isStep && IsSilent(slot))
        {
            calls.Soon(() => done(NoAnswer(slot)));
            return;
        }

        long timeoutMs = isStep ? (long)request.WaitMs + request.StepTimeoutMs
            : request.Verb is Verb.Abort or Verb.Release ? ShortMs
            : (long)request.WaitMs + request.StepTimeoutMs + calls.TimeoutMs;
        var rpc = new RpcRequest(request.Predecessor is null ? Topic : TakeOverTopic, request)
        {
            IsRepeatable = insists,
            IsTriedOnce = !insists,
            TimeoutMs = (int)Math.Clamp(timeoutMs, 1, int.MaxValue - 1),
        };
        (MonotonicMs sentAt, bool mayWait) = (node.Now.Monotonic, request.MayWait);
        // An RPC to a slot ends with the term as unknown. The coordinator knows better, and the rules check the slot themselves.
        if (request.Verb == Verb.Coordinate && owner is not null) calls.RequestFromNode(owner, rpc, Ended);
        else calls.RequestFromSlot(slot, rpc, Ended);

        void Ended(RpcResponse response)
        {
            long tookMs = node.Now.Monotonic - sentAt;
            if (isStep && owner is not null && response.Fault != CallFault.None && tookMs >= timeoutMs) Suspect(owner, slot);
            if (isStep && response.Fault == CallFault.None && !mayWait) NoteRoundTrip(slot, tookMs);
            done(ResponseOf(response, slot));
        }
    }

    /// <summary>Asks a coordinator for the results of the parts that have committed.</summary>
    public void AskForReport(ClusterNode coordinator, PartId id, Action<byte[][]> done) => calls.RequestFromNode(
        coordinator, new RpcRequest(Topic, new Request(Verb.Report, id, [])), response => done(ResponseOf(response, id.Slot).Results));

    /// <summary>Calls back when the owner of a slot serves it and can commit, or with the reason why it has not in time.</summary>
    public PendingRpc Probe(int slot, int timeoutMs, Action<Response> done) => calls.RequestFromSlot(
        slot, ProbeOf(slot) with { IsRepeatable = true, TimeoutMs = timeoutMs }, response => done(ResponseOf(response, slot)));

    private static RpcRequest ProbeOf(int slot) => new(Topic, new Request(Verb.Inquire, new PartId(ProbeId, slot), []));

    private static Response ResponseOf(RpcResponse response, int slot) => response.Fault switch
    {
        CallFault.None => Response.Decode(response.Body),
        CallFault.Refused => NotServed(slot),
        CallFault.Error => Response.Refused(response.Error!),
        _ => NoAnswer(slot),
    };

    private void Suspect(ClusterNode owner, int slot)
    {
        _silent.Add(owner);
        SendSharedProbe(owner, slot);
    }

    // The probe also ends when the connection does. Requests then fail at once.
    private void SendSharedProbe(ClusterNode owner, int slot)
    {
        if (!_probedAt.TryAdd(owner, node.Now.Monotonic)) return;
        calls.RequestFromNode(owner, ProbeOf(slot) with { TimeoutMs = int.MaxValue }, _ =>
        {
            _probedAt.Remove(owner);
            _silent.Remove(owner);
        });
    }

    /// <summary>Notes how long a step at the owner of a slot has taken.</summary>
    public void NoteRoundTrip(int slot, long tookMs)
    {
        if (calls.OwnerOf(slot) is not { } owner) return;
        bool isNew = !_fastestStepMs.TryGetValue(owner, out long fastestMs);
        if (isNew) DropForgottenNodes();
        if (isNew || tookMs < fastestMs) _fastestStepMs[owner] = tookMs;
        int ms = ((int)Math.Min(tookMs, MaxRoundTripMs) + 3 * _roundTripMs.GetValueOrDefault(owner)) / 4;
        if (ms == 0) _roundTripMs.Remove(owner);
        else _roundTripMs[owner] = ms;
    }

    private void DropForgottenNodes()
    {
        foreach (ClusterNode peer in _fastestStepMs.Keys)
        {
            if (calls.Find(peer.Id) == peer) continue;
            _fastestStepMs.Remove(peer);
            _roundTripMs.Remove(peer);
        }
    }
}
