using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Text;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Wire.Bus;

namespace Hexad.Calls;

/// <summary>A message for the handler of a topic, at another node or at this one.</summary>
public sealed record RpcRequest(string Topic, byte[] Body)
{
    /// <summary>The client that it is asked for; null for the node itself.</summary>
    public Session? Client { get; init; }

    /// <summary>Whether it may be sent again when it may have run. Otherwise only if it was refused, or has never left.</summary>
    public bool IsRepeatable { get; init; }

    /// <summary>Whether a refusal ends it.</summary>
    public bool IsTriedOnce { get; init; }

    /// <summary>Whether the owner of a slot also takes it while the slot moves key by key.</summary>
    public bool AllowsMoving { get; init; }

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

/// <summary>An RPC as it travels: five fields, each after its length in 32 bits.</summary>
internal sealed record RpcMessage(string Topic, ClientName Client, ClientSettings Settings, SlotSet? Slots, byte[] Body)
{
    public static RpcMessage? Read(ReadOnlySpan<byte> bytes)
    {
        if (!TryField(ref bytes, out ReadOnlySpan<byte> topic)
            || !TryField(ref bytes, out ReadOnlySpan<byte> name) || ClientName.Read(name) is not { } client
            || !TryField(ref bytes, out ReadOnlySpan<byte> given) || ClientSettings.Read(given) is not { } settings
            || !TryField(ref bytes, out ReadOnlySpan<byte> bits) || bits.Length is not (0 or SlotSet.Bytes)
            || !TryField(ref bytes, out ReadOnlySpan<byte> body))
            return null;
        SlotSet? slots = bits.IsEmpty ? null : SlotSets.Of(bits);
        return new RpcMessage(Encoding.Latin1.GetString(topic), client, settings, slots, body.ToArray());
    }

    public byte[] ToBytes()
    {
        byte[] topic = Encoding.Latin1.GetBytes(Topic), name = Client.ToBytes(), settings = Settings.ToBytes();
        ReadOnlySpan<byte> bits = Slots is null ? default : Slots.Bits;
        var bytes = new byte[5 * sizeof(int) + topic.Length + name.Length + settings.Length + bits.Length + Body.Length];
        Span<byte> rest = bytes;
        AddField(ref rest, topic);
        AddField(ref rest, name);
        AddField(ref rest, settings);
        AddField(ref rest, bits);
        AddField(ref rest, Body);
        return bytes;
    }

    private static void AddField(ref Span<byte> rest, scoped ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(rest, value.Length);
        value.CopyTo(rest[sizeof(int)..]);
        rest = rest[(sizeof(int) + value.Length)..];
    }

    private static bool TryField(scoped ref ReadOnlySpan<byte> rest, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (!BinaryPrimitives.TryReadInt32LittleEndian(rest, out int length) || (uint)length > rest.Length - sizeof(int)) return false;
        value = rest.Slice(sizeof(int), length);
        rest = rest[(sizeof(int) + length)..];
        return true;
    }
}
