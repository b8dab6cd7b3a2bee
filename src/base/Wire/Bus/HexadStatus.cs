using System;
using System.Buffers.Binary;

namespace Hexad.Wire.Bus;

/// <summary>The state of a Hexad node, in each of its packets.</summary>
[Flags]
public enum HexadFlags : uint
{
    None = 0,

    /// <summary>A replica that can start an election: its data is recent enough and not empty, and its failover is not disabled.</summary>
    IsEligible = 1,

    /// <summary>A replica that has synchronized and is connected to its primary.</summary>
    InSync = 2,

    /// <summary>A node that has never had data.</summary>
    Empty = 4,

    /// <summary>It is shutting down: do not hand the primary role over to it.</summary>
    Stopping = 8,

    /// <summary>In a PING to a replica: take over from me. I have paused writes at the offset of this packet.</summary>
    TakeOver = 16,

    /// <summary>In FAIL: the failure was detected by refused connections, not by the timeout. It may be cleared at once.</summary>
    FastFailure = 32,

    /// <summary>A primary that was elected by a majority in its config epoch.</summary>
    Elected = 64,

    /// <summary>
    /// In PONG: this answer does not extend the receiver's lease, since a majority may have replaced the receiver, or the sender.
    /// </summary>
    NoLease = 128,

    /// <summary>A primary that is being elected the owner of slots: what voters have promised it still holds.</summary>
    Claiming = 256,

    /// <summary>In UPDATE: no news, but a request to vote for the sender as the next owner of these slots of that node.</summary>
    SlotRequest = 512,

    /// <summary>A replica that lost its primary, and was refused when it connected to it again: nobody listens on that port.</summary>
    PrimaryRefuses = 1024,

    /// <summary>In UPDATE: no news, but a request to let the sender change the list of voters that has this epoch.</summary>
    VoterRequest = 2048,

    /// <summary>
    /// A primary that has started, and does not know yet whether it still owns slots that it had taken. It does not claim them, but it has
    /// not given them up either.
    /// </summary>
    InDoubt = 4096,

    /// <summary>
    /// A primary that was elected the owner of slots, and does not serve them yet: the keys must stay where they came from until a
    /// majority has noted its claim.
    /// </summary>
    Unconfirmed = 8192,

    /// <summary>A replica that has asked for votes, and would still count them.</summary>
    CountsVotes = 16384,

    /// <summary>A replica that cannot write its files. As a primary, it would refuse writes.</summary>
    DiskFails = 32768,

    /// <summary>A primary that has started, and may yet hand over to a replica that has newer data.</summary>
    ComingBack = 65536,

    /// <summary>A replica that has started and is still loading its files: its offset is not known yet.</summary>
    Loading = 131072,

    /// <summary>A replica that was asked to store the keys that its primary imports, and does not have them in its files yet.</summary>
    StoringImport = 1 << 18,

    /// <summary>It knows durable shards, and takes messages about their records.</summary>
    KnowsRecords = 1 << 19,

    /// <summary>A member of a durable shard: the record decides its role and its slots.</summary>
    Member = 1 << 20,

    /// <summary>It can parse the record of a durable shard that has a floor.</summary>
    HasVersion09Features = 1 << 21,

    /// <summary>It reads short PINGs and PONGs (<see cref="SelfDescription"/>), and needs them only as often as its peers do.</summary>
    ReadsShortPackets = 1 << 24,

    /// <summary>In PONG: the receiver has asked for a vote in an epoch that another request has taken or overtaken.</summary>
    EpochTaken = 1 << 25,

    /// <summary>It runs release 0.8.0 or later.</summary>
    HasVersion08Features = 1 << 27,

    /// <summary>It takes calls from other nodes (CLUSTER CALLS).</summary>
    TakesCalls = 1 << 28,

    /// <summary>It has the log of changes, the role of a standby, or the shared document.</summary>
    KeepsFacts = 1u << 31,
}

/// <summary>
/// Additional status with which Hexad nodes recognize each other. It uses 30 reserved bytes of the header, which Redis and Valkey set to
/// zero and never read. It is not an extension, because Redis 7 logs a warning for each unknown one, and vote requests have none. See
/// docs/formats/bus.md.
///
///     0  "Hexad"     8  first 8 bytes of the replication id: the history to which the offset belongs
///     5  version 1  16  incarnation: a random number for each start of the node
///     6  flags      20  sequence number: increases with every packet of the node, on all connections
///                   28  the upper 16 bits of the flags
///
/// The sequence number orders all packets of a sender, although there are two connections between two nodes.
/// </summary>
public readonly record struct HexadStatus(HexadFlags HexadFlags, ulong History, uint Incarnation, ulong Sequence)
{
    /// <summary>What every node announces. The bits without a name are reserved: 0.8.0 refuses writes beside a node without them.</summary>
    public const HexadFlags Capabilities = HexadFlags.ReadsShortPackets | HexadFlags.TakesCalls | HexadFlags.HasVersion08Features
        | HexadFlags.HasVersion09Features | (HexadFlags)(1 << 22 | 1 << 26 | 1 << 29 | 1 << 30);

    private static ReadOnlySpan<byte> Magic => "Hexad\x01"u8;

    /// <summary>Reads the reserved bytes; null if they have no status.</summary>
    public static HexadStatus? Read(ReadOnlySpan<byte> reserved)
    {
        if (!reserved.StartsWith(Magic)) return null;
        return new HexadStatus(
            (HexadFlags)(BinaryPrimitives.ReadUInt16BigEndian(reserved[6..]) | BinaryPrimitives.ReadUInt16BigEndian(reserved[28..]) << 16),
            BinaryPrimitives.ReadUInt64BigEndian(reserved[8..]),
            BinaryPrimitives.ReadUInt32BigEndian(reserved[16..]),
            BinaryPrimitives.ReadUInt64BigEndian(reserved[20..]));
    }

    /// <summary>Writes the 30 reserved bytes.</summary>
    public void Write(Span<byte> reserved)
    {
        Magic.CopyTo(reserved);
        BinaryPrimitives.WriteUInt16BigEndian(reserved[6..], (ushort)HexadFlags);
        BinaryPrimitives.WriteUInt64BigEndian(reserved[8..], History);
        BinaryPrimitives.WriteUInt32BigEndian(reserved[16..], Incarnation);
        BinaryPrimitives.WriteUInt64BigEndian(reserved[20..], Sequence);
        BinaryPrimitives.WriteUInt16BigEndian(reserved[28..], (ushort)((uint)HexadFlags >> 16));
    }
}
