using System;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>
/// Changes the consumer groups of streams. A pending entry is in two trees: that of the group, with the time and number of deliveries and
/// the consumer, and that of the consumer, which has only IDs. A released entry is only in the first.
///
/// <code>
/// root ─ groups by name ─▶ group ┬ pending: id → delivered, deliveries, consumer
///                                └ consumers by name ─▶ consumer ─ pending: ids
/// </code>
///
/// A pending entry takes 56 bytes in full leaves. For snapshots, the head of a stream (names, IDs, counts) is guarded as one node, and
/// pending entries leaf by leaf.
/// </summary>
public sealed unsafe class StreamGroups
{
    private readonly CollectionMemory _memory;
    private readonly IdTrees _trees;

    internal StreamGroups(CollectionMemory memory, IdTrees trees) => (_memory, _trees) = (memory, trees);

    /// <summary>The number of groups of a stream.</summary>
    public static int CountOf(nint root) => StreamRoot.Of(root)->Groups.Count;

    /// <summary>The group at this index in the order of names.</summary>
    public static StreamGroup At(nint root, int index) => new(StreamRoot.Of(root)->Groups[index]);

    /// <summary>Finds a group by name.</summary>
    public static StreamGroup Find(nint root, ReadOnlySpan<byte> name)
    {
        int index = StreamRoot.Of(root)->Groups.IndexOf(name);
        return index < 0 ? default : new StreamGroup(StreamRoot.Of(root)->Groups[index]);
    }

    /// <summary>The search among the pending entries of a group by their times of delivery.</summary>
    public PendingSearch SearchIn(nint root, StreamGroup group) => new(_memory, root, group);

    /// <summary>Creates a group. Returns false if the name is taken.</summary>
    public bool TryAdd(nint root, ReadOnlySpan<byte> name, StreamId lastId, long entriesRead, out StreamGroup group)
    {
        ref NameList groups = ref StreamRoot.Of(root)->Groups;
        int index = groups.IndexOf(name);
        group = default;
        if (index >= 0) return false;
        BeforeChange(root);
        nint block = CreateBlock(name, sizeof(GroupBlock), ++StreamRoot.Of(root)->NextGroup);
        group = new StreamGroup(block);
        group.Block->LastId = lastId;
        group.Block->EntriesRead = entriesRead;
        group.Block->Pending.ValueBytes = PendingValue.Bytes;
        group.Block->Pending.Kind = StreamNodeKind.Pending;
        group.Block->Pending.Tag = group.Block->Named.Number;
        groups.Insert(_memory.Slabs, ~index, block);
        return true;
    }

    /// <summary>Removes a group with its consumers and pending entries.</summary>
    public void Remove(nint root, StreamGroup group)
    {
        BeforeChange(root);
        ref NameList groups = ref StreamRoot.Of(root)->Groups;
        groups.RemoveAt(_memory.Slabs, groups.IndexOf(group.Name));
        CountReleased(root, group, -group.ReleasedCount);
        _trees.Clear(ref group.Block->Pending);
        for (int i = 0; i < group.ConsumerCount; i++) FreeConsumer(group.ConsumerAt(i));
        group.Block->Consumers.Clear(_memory.Slabs);
        FreeBlock(group.Address);
    }

    /// <summary>Sets the last delivered ID of a group and the number of entries it has read.</summary>
    public void SetPosition(nint root, StreamGroup group, StreamId lastId, long entriesRead)
    {
        BeforeChange(root);
        group.Block->LastId = lastId;
        group.Block->EntriesRead = entriesRead;
    }

    /// <summary>Creates a consumer. If the name is taken, returns false and the existing one.</summary>
    public bool TryAddConsumer(
        nint root, StreamGroup group, ReadOnlySpan<byte> name, long seenMs, long activeMs, out StreamConsumer consumer)
    {
        int index = group.Block->Consumers.IndexOf(name);
        if (index >= 0)
        {
            consumer = group.ConsumerAt(index);
            return false;
        }

        BeforeChange(root);
        consumer = new StreamConsumer(CreateBlock(name, sizeof(ConsumerBlock), ++group.Block->NextConsumer));
        consumer.Block->SeenMs = seenMs;
        consumer.Block->ActiveMs = activeMs;
        consumer.Block->Pending.Kind = StreamNodeKind.Plain;
        group.Block->Consumers.Insert(_memory.Slabs, ~index, consumer.Address);
        return true;
    }

    /// <summary>Removes a consumer and its pending entries.</summary>
    public void RemoveConsumer(nint root, StreamGroup group, StreamConsumer consumer)
    {
        BeforeChange(root);
        for (IdPosition position = IdTrees.First(consumer.Block->Pending); position.Found; position = position.Next)
            _trees.Remove(ref group.Block->Pending, position.Id);
        group.Block->Consumers.RemoveAt(_memory.Slabs, group.Block->Consumers.IndexOf(consumer.Name));
        FreeConsumer(consumer);
    }

    /// <summary>Sets the times of the last attempt and of the last success of a consumer.</summary>
    public void Touch(nint root, StreamConsumer consumer, long seenMs, long activeMs)
    {
        BeforeChange(root);
        consumer.Block->SeenMs = seenMs;
        consumer.Block->ActiveMs = activeMs;
    }

    /// <summary>Makes an entry pending for a consumer, whoever it was pending for before.</summary>
    public void Deliver(nint root, StreamGroup group, StreamConsumer consumer, StreamId id, long deliveredMs, long deliveries)
    {
        BeforeChange(root);
        IdPosition position = _trees.Insert(ref group.Block->Pending, id, out bool existed);
        var value = (PendingValue*)position.Value;
        nint before = existed ? value->Consumer : 0;
        if (existed) _memory.BeforeChange(position.Leaf);
        *value = new PendingValue { DeliveredMs = deliveredMs, Deliveries = deliveries, Consumer = consumer.Address };
        PendingSearch.Ranked(group.Block->Pending, position);
        if (before == consumer.Address) return;
        if (existed) Disown(root, group, before, id);
        _trees.Insert(ref consumer.Block->Pending, id, out bool had);
        Invariant.That(!had);
    }

    /// <summary>Makes an entry pending for no consumer, after all that were released before.</summary>
    public void Release(nint root, StreamGroup group, StreamId id, long deliveries)
    {
        BeforeChange(root);
        IdPosition position = _trees.Insert(ref group.Block->Pending, id, out bool existed);
        var value = (PendingValue*)position.Value;
        if (existed)
        {
            _memory.BeforeChange(position.Leaf);
            Disown(root, group, value->Consumer, id);
        }

        *value = new PendingValue { Deliveries = deliveries };
        MarkReleased(root, group, position);
    }

    /// <summary>Removes a pending entry. Returns false if it was not pending.</summary>
    public bool Acknowledge(nint root, StreamGroup group, StreamId id)
    {
        IdPosition position = IdTrees.Find(group.Block->Pending, id);
        if (!position.Found) return false;
        BeforeChange(root);
        nint consumer = ((PendingValue*)position.Value)->Consumer;
        _trees.Remove(ref group.Block->Pending, id);
        Disown(root, group, consumer, id);
        return true;
    }

    /// <summary>Frees one block of the last group, or the group itself. Returns false if there is none left.</summary>
    internal bool FreeSome(StreamRoot* root)
    {
        if (root->Groups.Count == 0) return false;
        var group = new StreamGroup(root->Groups[root->Groups.Count - 1]);
        ref IdTree pending = ref group.Block->Pending;
        ref NameList consumers = ref group.Block->Consumers;
        if (pending.Top != 0)
        {
            _trees.DropLastLeaf(ref pending);
            return true;
        }

        if (consumers.Count > 0)
        {
            var consumer = new StreamConsumer(consumers[consumers.Count - 1]);
            if (consumer.Block->Pending.Top != 0)
            {
                _trees.DropLastLeaf(ref consumer.Block->Pending);
                return true;
            }

            consumers.RemoveAt(_memory.Slabs, consumers.Count - 1);
            FreeBlock(consumer.Address);
            return true;
        }

        root->Groups.RemoveAt(_memory.Slabs, root->Groups.Count - 1);
        FreeBlock(group.Address);
        return true;
    }

    /// <summary>Copies all groups into <paramref name="copy"/>, whose list is empty.</summary>
    internal void Duplicate(StreamRoot* root, StreamRoot* copy)
    {
        for (int i = 0; i < root->Groups.Count; i++)
        {
            nint address = CopyBlock(root->Groups[i]);
            copy->Groups.Insert(_memory.Slabs, i, address);
            var source = new StreamGroup(root->Groups[i]);
            var group = new StreamGroup(address);
            group.Block->Pending = _trees.Duplicate(source.Block->Pending);
            group.Block->Consumers = default;
            for (int j = 0; j < source.ConsumerCount; j++)
            {
                nint made = CopyBlock(source.ConsumerAt(j).Address);
                group.Block->Consumers.Insert(_memory.Slabs, j, made);
                var consumer = new StreamConsumer(made);
                consumer.Block->Pending = _trees.Duplicate(source.ConsumerAt(j).Block->Pending);
                for (IdPosition position = IdTrees.First(consumer.Block->Pending); position.Found; position = position.Next)
                    ((PendingValue*)IdTrees.Find(group.Block->Pending, position.Id).Value)->Consumer = made;
            }
        }
    }

    /// <summary>The group that was created last, unless it was removed. In a file, that is the last one by name.</summary>
    public static StreamGroup Newest(nint root)
    {
        for (int i = CountOf(root) - 1; i >= 0; i--)
            if (At(root, i).Block->Named.Number == StreamRoot.Of(root)->NextGroup) return At(root, i);
        return default;
    }

    /// <summary>The consumer of a group that was created last, unless it was removed.</summary>
    public static StreamConsumer Newest(StreamGroup group)
    {
        for (int i = group.ConsumerCount - 1; i >= 0; i--)
            if (group.ConsumerAt(i).Block->Named.Number == group.Block->NextConsumer) return group.ConsumerAt(i);
        return default;
    }

    /// <summary>
    /// For loading: adds a pending entry whose consumer follows by <see cref="TryAssign"/>. Returns false if there already is one with this
    /// ID.
    /// </summary>
    public bool TryLoadPending(StreamGroup group, StreamId id, long deliveredMs, long deliveries)
    {
        IdPosition position = _trees.Insert(ref group.Block->Pending, id, out bool existed);
        if (existed) return false;
        *(PendingValue*)position.Value = new PendingValue { DeliveredMs = deliveredMs, Deliveries = deliveries };
        PendingSearch.Ranked(group.Block->Pending, position);
        return true;
    }

    /// <summary>For loading: sets the consumer of a pending entry. Returns false if there is no such entry, or it has a consumer.</summary>
    public bool TryAssign(StreamGroup group, StreamConsumer consumer, StreamId id)
    {
        IdPosition position = IdTrees.Find(group.Block->Pending, id);
        if (!position.Found || ((PendingValue*)position.Value)->Consumer != 0) return false;
        _memory.BeforeChange(position.Leaf);
        ((PendingValue*)position.Value)->Consumer = consumer.Address;
        _trees.Insert(ref consumer.Block->Pending, id, out _);
        return true;
    }

    /// <summary>For loading: releases a pending entry. Returns false if there is no such entry, or it has been assigned.</summary>
    public bool TryLoadReleased(nint root, StreamGroup group, StreamId id)
    {
        IdPosition position = IdTrees.Find(group.Block->Pending, id);
        if (!position.Found || ((PendingValue*)position.Value)->Consumer != 0) return false;
        _memory.BeforeChange(position.Leaf);
        MarkReleased(root, group, position);
        return true;
    }

    /// <summary>Moves the block of a group to a fuller page if there is one.</summary>
    internal void Relocate(StreamRoot* root, int index)
    {
        nint block = root->Groups[index];
        if (_memory.Slabs.TryRelocate(block, ((NamedBlock*)block)->Bytes, out nint moved)) root->Groups.Replace(index, moved);
    }

    /// <summary>Checks that both trees of pending entries agree, and that names are in order.</summary>
    internal static void Validate(StreamRoot* root)
    {
        long released = 0;
        for (int i = 0; i < root->Groups.Count; i++)
        {
            var group = new StreamGroup(root->Groups[i]);
            if (i > 0) Invariant.That(NamedBlock.NameOf(root->Groups[i - 1]).SequenceCompareTo(group.Name) < 0);
            IdTrees.Validate(group.Block->Pending);
            long sum = 0;
            for (int j = 0; j < group.ConsumerCount; j++)
            {
                StreamConsumer consumer = group.ConsumerAt(j);
                if (j > 0) Invariant.That(group.ConsumerAt(j - 1).Name.SequenceCompareTo(consumer.Name) < 0);
                IdTrees.Validate(consumer.Block->Pending);
                sum += consumer.PendingCount;
                for (IdPosition position = IdTrees.First(consumer.Block->Pending); position.Found; position = position.Next)
                {
                    bool found = group.TryFindPending(position.Id, out StreamPending pending);
                    Invariant.That(found && pending.Consumer == consumer);
                }
            }

            Invariant.That(sum + group.ReleasedCount == group.PendingCount);
            released += group.ReleasedCount;
        }

        Invariant.That(released == root->Released);
    }

    private static void CountReleased(nint root, StreamGroup group, long change)
    {
        group.Block->Released += change;
        StreamRoot.Of(root)->Released += change;
    }

    private static void MarkReleased(nint root, StreamGroup group, IdPosition position)
    {
        var value = (PendingValue*)position.Value;
        value->Consumer = PendingValue.Nobody;
        value->DeliveredMs = ++StreamRoot.Of(root)->Releases;
        PendingSearch.Ranked(group.Block->Pending, position);
        CountReleased(root, group, 1);
    }

    /// <summary>An entry is not pending for its consumer any more, or not released any more.</summary>
    private void Disown(nint root, StreamGroup group, nint consumer, StreamId id)
    {
        if (consumer == PendingValue.Nobody)
        {
            CountReleased(root, group, -1);
            return;
        }

        bool had = _trees.Remove(ref ((ConsumerBlock*)consumer)->Pending, id);
        Invariant.That(had);
    }

    private void BeforeChange(nint root) => _memory.BeforeChange(StreamRoot.HeadOf(root));

    private nint CreateBlock(ReadOnlySpan<byte> name, int fixedBytes, uint number)
    {
        int bytes = checked(fixedBytes + name.Length);
        nint block = _memory.Slabs.AllocateZeroed((nuint)bytes);
        var named = (NamedBlock*)block;
        (named->Bytes, named->NameLength, named->Number) = ((uint)bytes, name.Length, number);
        name.CopyTo(new Span<byte>((byte*)block + fixedBytes, name.Length));
        return block;
    }

    private nint CopyBlock(nint block)
    {
        uint bytes = ((NamedBlock*)block)->Bytes;
        nint copy = _memory.Slabs.Allocate(bytes);
        Buffer.MemoryCopy((void*)block, (void*)copy, bytes, bytes);
        return copy;
    }

    private void FreeConsumer(StreamConsumer consumer)
    {
        _trees.Clear(ref consumer.Block->Pending);
        FreeBlock(consumer.Address);
    }

    private void FreeBlock(nint block) => _memory.Slabs.Free(block, ((NamedBlock*)block)->Bytes);
}
