using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using static Hexad.Wire.Bus.PacketLayout;

namespace Hexad.Wire.Bus;

/// <summary>An extension of a new packet.</summary>
public readonly struct ExtensionData
{
    private ExtensionData(ExtensionType type, byte[] data) => (Type, Data) = (type, data);

    internal ExtensionType Type { get; }
    internal byte[] Data { get; }

    /// <summary>Its length in the packet.</summary>
    internal int Length => ExtensionHeader + (Data.Length + 7) / 8 * 8;

    /// <summary>The hostname that the sender announces.</summary>
    public static ExtensionData Hostname(string name) => new(ExtensionType.Hostname, Terminated(name));

    /// <summary>The human-readable name that the sender announces.</summary>
    public static ExtensionData HumanName(string name) => new(ExtensionType.HumanName, Terminated(name));

    /// <summary>The address that the sender announces to clients that have connected over IPv4.</summary>
    public static ExtensionData ClientAddressV4(string address) => new(ExtensionType.ClientAddressV4, Terminated(address));

    /// <summary>The address that the sender announces to clients that have connected over IPv6.</summary>
    public static ExtensionData ClientAddressV6(string address) => new(ExtensionType.ClientAddressV6, Terminated(address));

    /// <summary>A port that the sender announces to clients.</summary>
    public static ExtensionData ClientPort(ExtensionType type, int port)
    {
        var data = new byte[8];
        BinaryPrimitives.WriteUInt16BigEndian(data, (ushort)port);
        return new ExtensionData(type, data);
    }

    /// <summary>The list of voters that the sender goes by.</summary>
    public static ExtensionData Voters(string list) => new(ExtensionType.Voters, Terminated(list));

    /// <summary>The slots that the sender moves.</summary>
    public static ExtensionData SlotMoves(string moves) => new(ExtensionType.SlotMoves, Terminated(moves));

    /// <summary>The claim of a durable shard's primary.</summary>
    public static ExtensionData DurableClaim(string claim) => new(ExtensionType.DurableClaim, Terminated(claim));

    /// <summary>The generations of slots whose durable shards have ended.</summary>
    public static ExtensionData EndedGenerations(string slots) => new(ExtensionType.EndedGenerations, Terminated(slots));

    /// <summary>The layout of a single shard.</summary>
    public static ExtensionData SingleShard(string text) => new(ExtensionType.SingleShard, Terminated(text));

    /// <summary>The secret with which the sender opens connections for calls.</summary>
    public static ExtensionData CallToken(string token) => new(ExtensionType.CallToken, Terminated(token));

    /// <summary>The key groups of the sender.</summary>
    public static ExtensionData KeyGroups(string status) => new(ExtensionType.KeyGroups, Terminated(status));

    /// <summary>The machine that the sender runs on.</summary>
    public static ExtensionData Machine(string name) => new(ExtensionType.Machine, Terminated(name));

    /// <summary>The availability zone that the sender runs in.</summary>
    public static ExtensionData Zone(string name) => new(ExtensionType.Zone, [.. LosslessUtf8.GetBytes(name), 0]);

    /// <summary>A forgotten node, which other nodes must ignore for some seconds.</summary>
    public static ExtensionData Forgotten(NodeId node, ulong seconds)
    {
        var data = new byte[HexId.TextLength + 8];
        node.Value.Write(data);
        BinaryPrimitives.WriteUInt64BigEndian(data.AsSpan(HexId.TextLength), seconds);
        return new ExtensionData(ExtensionType.ForgottenNode, data);
    }

    /// <summary>The shard of the sender.</summary>
    public static ExtensionData Shard(HexId shard)
    {
        var data = new byte[HexId.TextLength];
        shard.Write(data);
        return new ExtensionData(ExtensionType.ShardId, data);
    }

    private static byte[] Terminated(string text)
    {
        var data = new byte[text.Length + 1];
        Encoding.Latin1.GetBytes(text, data);
        return data;
    }
}

/// <summary>
/// Creates bus packets. Each packet is a new array: it has a few kilobytes, and there are only a few per second.
/// </summary>
public static class PacketWriter
{
    /// <summary>PING, PONG or MEET: header, gossip entries, extensions.</summary>
    public static byte[] Gossip(
        PacketType type, in PacketHeader header, IReadOnlyList<GossipEntry> gossip, IReadOnlyList<ExtensionData> extensions)
    {
        Invariant.That(PacketTypes.IsGossip(type));
        int length = BusPacket.HeaderLength + gossip.Count * BusPacket.GossipLength;
        for (int i = 0; i < extensions.Count; i++) length += extensions[i].Length;
        byte[] bytes = Start(type, header, length);

        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(GossipCount), (ushort)gossip.Count);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(ExtensionCount), (ushort)extensions.Count);
        Span<byte> rest = bytes.AsSpan(BusPacket.HeaderLength);
        for (int i = 0; i < gossip.Count; i++, rest = rest[BusPacket.GossipLength..]) PutGossip(rest, gossip[i]);
        for (int i = 0; i < extensions.Count; i++, rest = rest[extensions[i - 1].Length..]) PutExtension(rest, extensions[i]);
        return bytes;
    }

    /// <summary>A short PING or PONG. <paramref name="basis"/> is the sequence number of the packet whose description holds.</summary>
    public static byte[] ShortGossip(PacketType type, in PacketHeader header, ulong basis, IReadOnlyList<GossipEntry> gossip)
    {
        Invariant.That(type is PacketType.Ping or PacketType.Pong);
        byte[] bytes = StartLight(type, ShortHeader + gossip.Count * BusPacket.GossipLength);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(GossipCount), (ushort)gossip.Count);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(CurrentEpoch), header.CurrentEpoch);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(ShortBasis), basis);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(Offset), header.Offset.Value);
        header.Badge!.Value.Write(bytes.AsSpan(ShortStatus, ReservedLength));
        bytes[ShortState] = header.ClusterDown ? (byte)1 : (byte)0;
        for (int i = 0; i < gossip.Count; i++) PutGossip(bytes.AsSpan(ShortHeader + i * BusPacket.GossipLength), gossip[i]);
        return bytes;
    }

    /// <summary>Writes all that a short packet leaves out into <paramref name="buffer"/>, which grows if necessary.</summary>
    public static ReadOnlySpan<byte> Describe(in PacketHeader header, IReadOnlyList<ExtensionData> extensions, ref byte[] buffer)
    {
        int length = BusPacket.HeaderLength;
        for (int i = 0; i < extensions.Count; i++) length += extensions[i].Length;
        if (buffer.Length < length) buffer = new byte[length];
        Span<byte> bytes = buffer.AsSpan(0, length);
        bytes.Clear();
        (header with { CurrentEpoch = 0, Offset = default, ClusterDown = false, Badge = null }).Write(bytes, PacketType.Ping);
        Span<byte> rest = bytes[BusPacket.HeaderLength..];
        for (int i = 0; i < extensions.Count; i++, rest = rest[extensions[i - 1].Length..]) PutExtension(rest, extensions[i]);
        return bytes;
    }

    /// <summary>FAIL: according to a majority, a node has failed.</summary>
    public static byte[] Fail(in PacketHeader header, NodeId failed)
    {
        byte[] bytes = Start(PacketType.Fail, header, BusPacket.HeaderLength + HexId.TextLength);
        failed.Value.Write(bytes.AsSpan(BusPacket.HeaderLength));
        return bytes;
    }

    /// <summary>PUBLISH or PUBLISHSHARD: 32 bits for the length of the channel, 32 bits for that of the message, and both.</summary>
    public static byte[] Publish(PacketType type, in PacketHeader header, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        byte[] bytes = Start(type, header, BusPacket.HeaderLength + 8 + channel.Length + message.Length);
        PutPublished(bytes.AsSpan(BusPacket.HeaderLength), channel, message);
        return bytes;
    }

    /// <summary>The same as a light packet, for a peer that supports it.</summary>
    public static byte[] LightPublish(PacketType type, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        byte[] bytes = StartLight(type, LightHeader + 8 + channel.Length + message.Length);
        PutPublished(bytes.AsSpan(LightHeader), channel, message);
        return bytes;
    }

    /// <summary>A message about the record of a durable shard: a light MODULE packet with the ids of sender and receiver.</summary>
    public static byte[] Record(NodeId sender, NodeId receiver, ReadOnlySpan<byte> message)
    {
        byte[] bytes = StartLight(PacketType.Module, RecordHeader + message.Length);
        sender.Value.Write(bytes.AsSpan(LightHeader));
        receiver.Value.Write(bytes.AsSpan(RecordReceiver));
        message.CopyTo(bytes.AsSpan(RecordHeader));
        return bytes;
    }

    private static byte[] StartLight(PacketType type, int length)
    {
        var bytes = new byte[length];
        "RCmb"u8.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(Total), (uint)bytes.Length);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(PacketLayout.Version), 1);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(PacketLayout.Type), (ushort)((ushort)type | LightBit));
        return bytes;
    }

    /// <summary>A packet without data: a vote request, a vote, the start of a manual failover.</summary>
    public static byte[] Bare(PacketType type, in PacketHeader header)
    {
        Invariant.That(type is PacketType.VoteRequest or PacketType.Vote or PacketType.ManualFailoverStart);
        return Start(type, header, BusPacket.HeaderLength);
    }

    /// <summary>UPDATE: 64 bits for the config epoch, the id of the owner, and its slots.</summary>
    public static byte[] Update(in PacketHeader header, NodeId owner, ulong configEpoch, ReadOnlySpan<byte> slots)
    {
        byte[] bytes = Start(PacketType.Update, header, BusPacket.HeaderLength + 8 + HexId.TextLength + SlotSet.Bytes);
        Span<byte> body = bytes.AsSpan(BusPacket.HeaderLength);
        BinaryPrimitives.WriteUInt64BigEndian(body, configEpoch);
        owner.Value.Write(body[8..]);
        slots.CopyTo(body[(8 + HexId.TextLength)..]);
        return bytes;
    }

    private static byte[] Start(PacketType type, in PacketHeader header, int length)
    {
        var bytes = new byte[length];
        header.Write(bytes, type);
        return bytes;
    }

    private static void PutPublished(Span<byte> body, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        BinaryPrimitives.WriteUInt32BigEndian(body, (uint)channel.Length);
        BinaryPrimitives.WriteUInt32BigEndian(body[4..], (uint)message.Length);
        channel.CopyTo(body[8..]);
        message.CopyTo(body[(8 + channel.Length)..]);
    }

    private static void PutGossip(Span<byte> bytes, in GossipEntry entry)
    {
        entry.Node.Value.Write(bytes[GossipNode..]);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[GossipPingSent..], entry.PingSentSeconds);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[GossipPongReceived..], entry.PongReceivedSeconds);
        PacketHeader.PutText(bytes.Slice(GossipAddress, AddressLength), entry.Address);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[GossipPort..], entry.Port);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[GossipBusPort..], entry.BusPort);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[GossipFlags..], (ushort)entry.Flags);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[GossipOtherPort..], entry.OtherPort);
    }

    private static void PutExtension(Span<byte> bytes, ExtensionData extension)
    {
        BinaryPrimitives.WriteUInt32BigEndian(bytes, (uint)extension.Length);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[4..], (ushort)extension.Type);
        extension.Data.CopyTo(bytes[ExtensionHeader..]);
    }
}
