using System;
using System.Buffers.Binary;

namespace Hexad.Wire.Bus;

/// <summary>The type of a bus packet (header bytes 12 and 13, without the bit for Valkey's light packets).</summary>
public enum PacketType : ushort
{
    Ping = 0,
    Pong = 1,
    Meet = 2,
    Fail = 3,
    Publish = 4,
    VoteRequest = 5,
    Vote = 6,
    Update = 7,
    ManualFailoverStart = 8,
    Module = 9,
    PublishShard = 10,
}

/// <summary>Properties of packet types.</summary>
public static class PacketTypes
{
    /// <summary>The number of types.</summary>
    public const int Count = 11;

    /// <summary>The name of the type in the counters of CLUSTER INFO.</summary>
    public static string CounterName(PacketType type) => type switch
    {
        PacketType.Ping => "ping",
        PacketType.Pong => "pong",
        PacketType.Meet => "meet",
        PacketType.Fail => "fail",
        PacketType.Publish => "publish",
        PacketType.VoteRequest => "auth-req",
        PacketType.Vote => "auth-ack",
        PacketType.Update => "update",
        PacketType.ManualFailoverStart => "mfstart",
        PacketType.Module => "module",
        PacketType.PublishShard => "publishshard",
        _ => "unknown",
    };

    /// <summary>The type of a packet.</summary>
    public static PacketType Of(ReadOnlySpan<byte> packet) =>
        (PacketType)(BinaryPrimitives.ReadUInt16BigEndian(packet[PacketLayout.Type..]) & ~PacketLayout.LightBit);

    /// <summary>Whether packets of this type exist with the light header.</summary>
    internal static bool MayBeLight(PacketType type) =>
        type is PacketType.Ping or PacketType.Pong or PacketType.Publish or PacketType.PublishShard or PacketType.Module;

    /// <summary>Whether packets of this type have gossip entries and extensions.</summary>
    public static bool IsGossip(PacketType type) => type <= PacketType.Meet;
}

/// <summary>What is wrong with a bus packet.</summary>
public enum PacketFault
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>More data is needed.</summary>
    Incomplete,

    /// <summary>It does not start with "RCmb": the peer uses another protocol. Close the connection.</summary>
    BadSignature,

    /// <summary>The total length is too small or too large. Close the connection.</summary>
    BadLength,

    /// <summary>The protocol version is not 1. Skip the packet.</summary>
    BadVersion,

    /// <summary>The total length does not match the content. Skip the packet.</summary>
    LengthMismatch,

    /// <summary>The length of an extension is invalid. Skip the packet.</summary>
    BadExtension,

    /// <summary>The type is unknown. Skip the packet.</summary>
    UnknownType,
}

/// <summary>The flags of a node in packets (header bytes 2250 and 2251, gossip entries).</summary>
[Flags]
public enum NodeFlags : ushort
{
    None = 0,
    Primary = 1,
    Replica = 2,

    /// <summary>PFAIL: it does not respond to one node.</summary>
    Suspected = 4,

    /// <summary>FAIL: it does not respond to a majority of the primaries.</summary>
    Failed = 8,
    Myself = 16,

    /// <summary>The handshake is not complete. Until then, the id is a random one.</summary>
    Handshake = 32,

    /// <summary>The address is unknown.</summary>
    NoAddress = 64,

    /// <summary>The first packet to it has to be MEET.</summary>
    Meet = 128,

    /// <summary>A primary that has or had replicas: if it loses all of them, a replica of another primary may migrate to it.</summary>
    MigrateTo = 256,

    /// <summary>A replica that never starts an automatic failover.</summary>
    NoFailover = 512,

    /// <summary>It supports extensions, as its packets show.</summary>
    Extensions = 1024,

    /// <summary>It supports Valkey's light packets.</summary>
    LightHeaders = 2048,
}

/// <summary>The flags of one message (header byte 2253).</summary>
[Flags]
public enum MessageFlags : byte
{
    None = 0,

    /// <summary>The sender is a primary that has paused writes for a manual failover.</summary>
    Paused = 1,

    /// <summary>Vote even if the primary has not failed: this is a manual failover.</summary>
    ForceVote = 2,

    /// <summary>The packet may have extensions, and the sender supports them.</summary>
    ExtensionData = 4,
}
