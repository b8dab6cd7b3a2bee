using System;
using System.Linq;
using Hexad.Calls;
using Hexad.Wire;

namespace Hexad.OneServer;

[Flags]
internal enum EventKinds : byte
{
    None = 0,
    Notifications = 1,
    ShardMessages = 2,
    Invalidations = 4,

    /// <summary>The lines of MONITOR.</summary>
    Commands = 8,

    /// <summary>The keys that scripts read.</summary>
    ScriptReads = 16,
    Tracking = Invalidations | ScriptReads,
}

/// <summary>What the clients of a node's port have to hear from other nodes. The prefixes are those of CLIENT TRACKING BCAST.</summary>
internal sealed record Interest(EventKinds Kinds, byte[][] Prefixes)
{
    public static readonly Interest None = new(EventKinds.None, []);

    // Each write is compared with each prefix. Beyond these, a node hears of more keys than its clients need.
    private const int MaxPrefixes = 16, MaxPrefixBytes = 256;

    // In RESP: the version, the kinds, and an array of the prefixes.
    public static Interest Read(ReadOnlySpan<byte> bytes, out long version)
    {
        var reader = new RespReader(bytes);
        version = reader.Number();
        Interest interest = None.With((EventKinds)reader.Number());
        for (reader.Number(); !reader.IsAtEnd;) interest = interest.With(reader.Text());
        return interest;
    }

    public byte[] ToBytes(long version) =>
        [.. BroadcastCommand.Ascii($":{version}\r\n:{(int)Kinds}\r\n"), .. BroadcastCommand.Encode(Prefixes)];

    public bool Has(EventKinds kinds) => (Kinds & kinds) == kinds;

    public bool Has(ReadOnlySpan<byte> key)
    {
        foreach (byte[] prefix in Prefixes)
            if (key.StartsWith(prefix)) return true;
        return false;
    }

    public bool Includes(Interest other) => Has(other.Kinds) && other.Prefixes.All(prefix => Has(prefix));

    public Interest With(EventKinds kinds) => Has(kinds) ? this : this with { Kinds = Kinds | kinds };

    public Interest With(ReadOnlySpan<byte> prefix) => Has(prefix) ? this : this with
    {
        Prefixes = Prefixes.Length == MaxPrefixes ? [[]] : [.. Prefixes, prefix[..Math.Min(prefix.Length, MaxPrefixBytes)].ToArray()],
    };
}

internal enum NewsKind : byte
{
    /// <summary>From here on, the interest with this number is served.</summary>
    Serving,
    Notification,
    ShardMessage,

    /// <summary>The number is the id of the listener's client that has changed the key, or 0.</summary>
    KeyChanged,
    EverythingChanged,
    Command,

    /// <summary>The number is the id of the listener's client whose script has read the key, or 0 for the part of a transaction.</summary>
    ScriptRead,
}

/// <summary>The header of an event on its way to a listener. A channel or a key follows, and then a message.</summary>
internal readonly record struct NewsHeader(NewsKind Kind, long Number, uint NameBytes, uint MessageBytes)
{
    public const int Bytes = 17;

    public long TotalBytes => (long)Bytes + NameBytes + MessageBytes;

    public static NewsHeader Read(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        return new NewsHeader((NewsKind)fields.Byte(), fields.Int64(), (uint)fields.Int32(), (uint)fields.Int32());
    }

    public FieldWriter Write(FieldWriter fields) => fields.Byte((byte)Kind).Int64(Number).Int32((int)NameBytes).Int32((int)MessageBytes);
}
