using System;
using System.Collections.Generic;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>A message for the handler of a topic, at another node or at this one.</summary>
public sealed record RpcRequest(string Topic, byte[] Body)
{
    /// <summary>A request whose body is encoded only for another node: see <see cref="IncomingRpc.OwnMessage"/>.</summary>
    public RpcRequest(string topic, IMessage message) : this(topic, Body: []) => Message = message;

    internal IMessage? Message { get; }

    /// <summary>The client that it is asked for; null for the node itself.</summary>
    public Session? Client { get; init; }

    /// <summary>Whether it may be sent again when it may have run. Otherwise only if it was refused, or has never left.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Whether a refusal ends it.</summary>
    public bool IsTriedOnce { get; init; }

    /// <summary>Whether the owner of a slot also takes it while the slot moves key by key.</summary>
    public bool AllowsMoving { get; init; }

    /// <summary>
    /// For all slots: whether it waits while keys move to other key groups. A repeatable one begins again if a move has overlapped it.
    /// </summary>
    public bool WaitsForKeyMove { get; init; }

    /// <summary>The time for all attempts and the response; 0: <c>cluster-call-timeout</c>; <see cref="int.MaxValue"/>: no limit.</summary>
    public int TimeoutMs { get; init; }

    /// <summary>Whether it ends when attempts have failed for <c>cluster-call-timeout</c>, however long a response may take.</summary>
    public bool GivesUpEarly { get; init; }

    /// <summary>Gets what the handler writes to its <see cref="ResponseStream"/>, in order and cut anywhere.</summary>
    public Action<ReadOnlySpan<byte>>? OnData { get; init; }
}

/// <summary>The result of an RPC to one node. <paramref name="Error"/> is for a client, and null without a fault.</summary>
public sealed record RpcResponse(CallFault Fault, string? Error, byte[] Body, ClusterNode? Node, SlotSet? Slots);

/// <summary>
/// The result of an RPC about several slots, in the order of the lowest slots. Without a fault, each slot is in exactly one part.
/// </summary>
public sealed record RpcResponses(CallFault Fault, string? Error, IReadOnlyList<RpcResponse> Parts);
