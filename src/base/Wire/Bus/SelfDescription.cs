using System;
using System.Buffers.Binary;
using Hexad.Core;
using static Hexad.Wire.Bus.PacketLayout;

namespace Hexad.Wire.Bus;

/// <summary>
/// What a node has said about itself in its last full PING, PONG or MEET on a connection: id, addresses, role, slots, config epoch and
/// extensions. While that stays the same, it sends short packets, which have only the rest:
///
///      0  light header, with the number of gossip entries at 14     40  status, 30 bytes
///     16  current epoch                                             70  cluster state of the sender
///     24  basis: the sequence number of the full packet             72  gossip entries
///     32  replication offset
///
/// The receiver expands a short packet to the full one that it stands for, so no rule of the cluster has to know both forms. The slots are
/// kept without the zero bytes at both ends: a description of one range takes about 300 bytes.
/// </summary>
public sealed class SelfDescription
{
    private const int Tail = BusPacket.HeaderLength - Primary;

    // The header before the slots, the header after them, the slots, the extensions.
    private readonly byte[] _bytes;
    private readonly int _slotsFrom;
    private readonly int _slotBytes;
    private readonly uint _incarnation;
    private readonly ulong _sequence;

    private SelfDescription(in BusPacket full, HexadStatus status)
    {
        _slotsFrom = Math.Max(0, full.Slots.IndexOfAnyExcept((byte)0));
        _slotBytes = full.Slots.LastIndexOfAnyExcept((byte)0) + 1 - _slotsFrom;
        ReadOnlySpan<byte> extensions = full.Bytes[(BusPacket.HeaderLength + full.GossipCount * BusPacket.GossipLength)..];
        _bytes = new byte[Slots + Tail + _slotBytes + extensions.Length];
        full.Bytes[..Slots].CopyTo(_bytes);
        full.Bytes.Slice(Primary, Tail).CopyTo(_bytes.AsSpan(Slots));
        full.Slots.Slice(_slotsFrom, _slotBytes).CopyTo(_bytes.AsSpan(Slots + Tail));
        extensions.CopyTo(_bytes.AsSpan(Slots + Tail + _slotBytes));
        (_incarnation, _sequence) = (status.Incarnation, status.Sequence);
    }

    /// <summary>The description in a full PING, PONG or MEET; null if its sender does not use short packets.</summary>
    public static SelfDescription? Of(in BusPacket full) =>
        full.Badge is { } status && (status.HexadFlags & HexadFlags.ReadsShortPackets) != 0 ? new SelfDescription(full, status) : null;

    /// <summary>
    /// Writes the full packet for a short one into <paramref name="buffer"/>, which grows if necessary. False if the short packet has
    /// another basis than this description.
    /// </summary>
    public bool TryExpand(scoped in BusPacket shortPacket, scoped ref byte[] buffer, out BusPacket full)
    {
        Invariant.That(shortPacket.IsShort);
        full = default;
        ReadOnlySpan<byte> given = shortPacket.Bytes, status = given.Slice(ShortStatus, ReservedLength), gossip = given[ShortHeader..];
        if (BinaryPrimitives.ReadUInt64BigEndian(given[ShortBasis..]) != _sequence || HexadStatus.Read(status)?.Incarnation != _incarnation)
            return false;

        ReadOnlySpan<byte> extensions = _bytes.AsSpan(Slots + Tail + _slotBytes);
        int length = BusPacket.HeaderLength + gossip.Length + extensions.Length;
        if (buffer.Length < length) buffer = new byte[length];
        Span<byte> bytes = buffer.AsSpan(0, length);
        _bytes.AsSpan(0, Slots).CopyTo(bytes);
        bytes.Slice(Slots, SlotSet.Bytes).Clear();
        _bytes.AsSpan(Slots + Tail, _slotBytes).CopyTo(bytes[(Slots + _slotsFrom)..]);
        _bytes.AsSpan(Slots, Tail).CopyTo(bytes[Primary..]);
        gossip.CopyTo(bytes[BusPacket.HeaderLength..]);
        extensions.CopyTo(bytes[(BusPacket.HeaderLength + gossip.Length)..]);

        BinaryPrimitives.WriteUInt32BigEndian(bytes[Total..], (uint)length);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[PacketLayout.Type..], (ushort)shortPacket.Type);
        given.Slice(GossipCount, sizeof(ushort)).CopyTo(bytes[GossipCount..]);
        given.Slice(CurrentEpoch, sizeof(ulong)).CopyTo(bytes[CurrentEpoch..]);
        given.Slice(Offset, sizeof(long)).CopyTo(bytes[Offset..]);
        status.CopyTo(bytes[Reserved..]);
        bytes[State] = given[ShortState];
        return BusPacket.TryRead(bytes, out full) == PacketFault.None;
    }
}
