using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The block of a consumer group, followed by its name.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct GroupBlock
{
    public NamedBlock Named;
    public StreamId LastId;
    public long EntriesRead;
    public IdTree Pending;
    public NameList Consumers;
    public uint NextConsumer;
    public long Released;
}

/// <summary>The block of a consumer, followed by its name.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ConsumerBlock
{
    public NamedBlock Named;
    public long SeenMs;
    public long ActiveMs;
    public IdTree Pending;
}

/// <summary>The value of a pending entry in the tree of its group.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct PendingValue
{
    public const int Bytes = 24;

    /// <summary>The consumer of an entry that was released. It has no delivery time: that field has the order of the releases.</summary>
    public const nint Nobody = 1;

    public long DeliveredMs;
    public long Deliveries;
    public nint Consumer;
}

/// <summary>
/// A consumer group, for reading; <see cref="StreamGroups"/> changes it. Valid while the group exists and nothing is relocated.
/// </summary>
public readonly unsafe struct StreamGroup
{
    /// <summary>The value of <see cref="EntriesRead"/> if it is not known.</summary>
    public const long UnknownEntriesRead = -1;

    /// <summary>The value of <see cref="EntriesRead"/> from RDB files that are too old to have it: it must be computed.</summary>
    public const long UncountedEntriesRead = long.MinValue;

    internal StreamGroup(nint block) => Address = block;

    public bool Found => Address != 0;

    public ReadOnlySpan<byte> Name => NamedBlock.NameOf(Address);

    /// <summary>The last ID that was delivered to the group.</summary>
    public StreamId LastId => Block->LastId;

    /// <summary>
    /// The number of entries that the group has read since the creation of the stream, or <see cref="UnknownEntriesRead"/>.
    /// </summary>
    public long EntriesRead => Block->EntriesRead;

    /// <summary>The number of entries that were delivered and not acknowledged.</summary>
    public long PendingCount => Block->Pending.Count;

    /// <summary>The number of pending entries that were released (XNACK), and belong to no consumer.</summary>
    public long ReleasedCount => Block->Released;

    public int ConsumerCount => Block->Consumers.Count;

    /// <summary>The smallest pending ID; there must be one.</summary>
    public StreamId FirstPending => IdTrees.First(Block->Pending).Id;

    /// <summary>The greatest pending ID; there must be one.</summary>
    public StreamId LastPending => IdTrees.Last(Block->Pending).Id;

    internal nint Address { get; }

    internal GroupBlock* Block => (GroupBlock*)Address;

    /// <summary>The consumer at this index in the order of names.</summary>
    public StreamConsumer ConsumerAt(int index) => new(Block->Consumers[index]);

    /// <summary>Finds a consumer by name.</summary>
    public StreamConsumer FindConsumer(ReadOnlySpan<byte> name)
    {
        int index = Block->Consumers.IndexOf(name);
        return index < 0 ? default : new StreamConsumer(Block->Consumers[index]);
    }

    /// <summary>Finds the pending entry with this ID.</summary>
    public bool TryFindPending(StreamId id, out StreamPending pending)
    {
        IdPosition position = IdTrees.Find(Block->Pending, id);
        pending = position.Found ? new StreamPending(position) : default;
        return position.Found;
    }

    /// <summary>Finds the first pending entry from this ID on.</summary>
    public bool TryPendingFrom(StreamId id, out StreamPending pending)
    {
        IdPosition position = IdTrees.AtOrAfter(Block->Pending, id);
        pending = position.Found ? new StreamPending(position) : default;
        return position.Found;
    }

    /// <summary>Finds the first entry from this ID on that is pending for a consumer.</summary>
    public bool TryPendingFrom(StreamConsumer consumer, StreamId id, out StreamPending pending)
    {
        IdPosition position = IdTrees.AtOrAfter(consumer.Block->Pending, id);
        pending = default;
        return position.Found && TryFindPending(position.Id, out pending);
    }
}

/// <summary>A consumer of a group, for reading; <see cref="StreamGroups"/> changes it. Valid while the consumer exists.</summary>
public readonly unsafe struct StreamConsumer
{
    /// <summary>The value of <see cref="ActiveMs"/> before the first entry was delivered.</summary>
    public const long NeverActive = -1;

    internal StreamConsumer(nint block) => Address = block;

    public bool Found => Address != 0;

    public ReadOnlySpan<byte> Name => NamedBlock.NameOf(Address);

    /// <summary>The time of the last attempt to read or claim, in Unix milliseconds.</summary>
    public long SeenMs => Block->SeenMs;

    /// <summary>The time of the last successful read or claim, in Unix milliseconds, or <see cref="NeverActive"/>.</summary>
    public long ActiveMs => Block->ActiveMs;

    /// <summary>The number of entries that were delivered and not acknowledged.</summary>
    public long PendingCount => Block->Pending.Count;

    /// <summary>The number of pending entries from this ID on, up to <paramref name="most"/>.</summary>
    public long CountPendingFrom(StreamId id, long most)
    {
        long count = 0;
        for (IdPosition position = IdTrees.AtOrAfter(Block->Pending, id); position.Found && count < most; position = position.Next) count++;
        return count;
    }

    internal nint Address { get; }

    internal ConsumerBlock* Block => (ConsumerBlock*)Address;

    public static bool operator ==(StreamConsumer a, StreamConsumer b) => a.Address == b.Address;

    public static bool operator !=(StreamConsumer a, StreamConsumer b) => a.Address != b.Address;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is StreamConsumer other && this == other;

    /// <inheritdoc/>
    public override int GetHashCode() => Address.GetHashCode();
}

/// <summary>A copy of what is known about a pending entry.</summary>
public readonly unsafe struct StreamPending
{
    internal StreamPending(IdPosition position)
    {
        var value = (PendingValue*)position.Value;
        Id = position.Id;
        Deliveries = value->Deliveries;
        if (value->Consumer == PendingValue.Nobody) ReleaseOrder = value->DeliveredMs;
        else (DeliveredMs, Consumer) = (value->DeliveredMs, new StreamConsumer(value->Consumer));
    }

    /// <summary>The ID of the entry, which may have been deleted from the stream.</summary>
    public StreamId Id { get; }

    /// <summary>The time of the last delivery, in Unix milliseconds; 0 if the entry was released.</summary>
    public long DeliveredMs { get; }

    /// <summary>The number of deliveries.</summary>
    public long Deliveries { get; }

    /// <summary>The number of deliveries after one more. It stops at the greatest number, which marks a fatal failure.</summary>
    public long NextDeliveries => Deliveries == long.MaxValue ? Deliveries : Deliveries + 1;

    /// <summary>The consumer that it was delivered to; none if the entry was released.</summary>
    public StreamConsumer Consumer { get; }

    /// <summary>The name of the consumer; empty if the entry was released.</summary>
    public ReadOnlySpan<byte> ConsumerName => IsReleased ? default : Consumer.Name;

    /// <summary>Whether the entry was released (XNACK), so that any consumer can claim it at once.</summary>
    public bool IsReleased => ReleaseOrder != 0;

    /// <summary>A positive number that grows from one release to the next; 0 if the entry has a consumer.</summary>
    public long ReleaseOrder { get; }
}
