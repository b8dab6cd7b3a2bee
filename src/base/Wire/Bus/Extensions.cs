using System;
using System.Buffers.Binary;
using System.Text;
using Hexad.Core;

namespace Hexad.Wire.Bus;

/// <summary>
/// The types of extensions of PING, PONG and MEET. Type 4 is the client address in Valkey (a string, at most 24 bytes in total), but an
/// internal secret in Redis 8 (40 bytes of data), which is ignored. They are distinguished by length.
/// </summary>
public enum ExtensionType
{
    Hostname = 0,
    HumanName = 1,
    ForgottenNode = 2,
    ShardId = 3,
    ClientAddressV4 = 4,
    ClientAddressV6 = 5,
    ClientPort = 6,
    ClientTlsPort = 7,

    /// <summary>As in Valkey 9.1: the sender's availability zone.</summary>
    Zone = 8,

    /// <summary>Only between Hexad nodes: the list of voters, as text.</summary>
    Voters = 0x4858,

    /// <summary>Only from a Hexad primary to its replicas: the slots that are being moved, as text.</summary>
    SlotMoves = 0x4859,

    /// <summary>Only from the primary of a durable shard to nodes that know records: its term and generations, as text.</summary>
    DurableClaim = 0x485A,

    /// <summary>Only between Hexad nodes: the name of the sender's machine.</summary>
    Machine = 0x485B,

    /// <summary>Only from a node of a single shard: what its nodes have in common, and what the sender offers, as text.</summary>
    SingleShard = 0x485C,

    /// <summary>Only to nodes that know records: the generations of slots whose durable shards have ended, as text.</summary>
    EndedGenerations = 0x485D,

    /// <summary>Only between Hexad nodes: the secret with which the sender opens connections for calls.</summary>
    CallToken = 0x485E,

    /// <summary>Only from a node that has had key groups: these, and how far their change is, as text.</summary>
    KeyGroups = 0x485F,
    InternalSecret = 0x1_0004,
    Unknown = 0x1_FFFF,
}

/// <summary>
/// An extension: 32 bits for the total length, which is a multiple of 8, 16 bits for the type, 16 unused bits, and the data.
/// </summary>
public readonly ref struct Extension(ExtensionType type, ReadOnlySpan<byte> data)
{
    /// <summary>The type.</summary>
    public ExtensionType Type { get; } = type;

    /// <summary>The data, with padding.</summary>
    public ReadOnlySpan<byte> Data { get; } = data;

    /// <summary>The data as text up to a zero byte: hostname, human name, client address.</summary>
    public string Text
    {
        get
        {
            int end = Data.IndexOf((byte)0);
            return Encoding.Latin1.GetString(end < 0 ? Data : Data[..end]);
        }
    }

    /// <summary>The node id or shard id at the start of the data; none if it is invalid.</summary>
    public HexId Id => Data.Length >= HexId.TextLength && HexId.TryParse(Data[..HexId.TextLength], out HexId id) ? id : default;

    /// <summary>The port at the start of the data.</summary>
    public int Port => BinaryPrimitives.ReadUInt16BigEndian(Data);

    /// <summary>The number of seconds for which other nodes must ignore a forgotten node.</summary>
    public ulong ForgetSeconds => Data.Length >= 48 ? BinaryPrimitives.ReadUInt64BigEndian(Data[40..]) : 0;
}

/// <summary>Enumerates the extensions of a packet that <see cref="BusPacket.TryRead"/> has validated.</summary>
public ref struct ExtensionReader(ReadOnlySpan<byte> rest, int count)
{
    private ReadOnlySpan<byte> _rest = rest;
    private int _left = count;

    /// <summary>The current extension.</summary>
    public Extension Current { get; private set; }

    public readonly ExtensionReader GetEnumerator() => this;

    /// <summary>Moves to the next extension; false at the end.</summary>
    public bool MoveNext()
    {
        if (_left == 0) return false;
        _left--;
        int length = (int)BinaryPrimitives.ReadUInt32BigEndian(_rest);
        int type = BinaryPrimitives.ReadUInt16BigEndian(_rest[4..]);
        ReadOnlySpan<byte> data = _rest[PacketLayout.ExtensionHeader..length];
        _rest = _rest[length..];
        Current = new Extension(TypeOf(type, data.Length), data);
        return true;
    }

    private static ExtensionType TypeOf(int type, int dataLength) => type switch
    {
        0 or 1 or 5 or 8 => (ExtensionType)type,
        6 or 7 => dataLength == 8 ? (ExtensionType)type : ExtensionType.Unknown,
        2 => dataLength == 48 ? ExtensionType.ForgottenNode : ExtensionType.Unknown,
        3 => dataLength == 40 ? ExtensionType.ShardId : ExtensionType.Unknown,
        4 => dataLength == 40 ? ExtensionType.InternalSecret : dataLength <= 16 ? ExtensionType.ClientAddressV4 : ExtensionType.Unknown,
        >= (int)ExtensionType.Voters and <= (int)ExtensionType.KeyGroups => (ExtensionType)type,
        _ => ExtensionType.Unknown,
    };
}
