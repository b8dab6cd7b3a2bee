using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>For how long a stream remembers the idempotent IDs of its producers, and how many of each producer.</summary>
public readonly record struct ProducerLimits(int Seconds, int Ids)
{
    /// <summary>The greatest values; the smallest are 1.</summary>
    public const int MaxSeconds = 86_400, MaxIds = 10_000;
}

/// <summary>What XINFO reports of the producers of a stream: how many are remembered, with how many IDs, and two running totals.</summary>
public readonly record struct ProducerCounts(long Producers, long Ids, long Added, long Duplicates);

/// <summary>What a stream has from its first idempotent call on.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ProducerTable
{
    public IdTree ByName;
    public IdTree ByAge;
    public StreamId Newest;
    public ulong NextNumber;
    public long Ids;
    public long Added;
    public long Duplicates;
}

/// <summary>The block of a producer, followed by its name. It is a node in the sense of <see cref="CollectionMemory"/>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct ProducerBlock
{
    public byte Mark;
    public StreamNodeKind Kind;
    public int NameLength;
    public ulong Number;
    public ulong NextOrder;
    public IdTree ByName;
    public IdTree InOrder;

    public static ReadOnlySpan<byte> NameOf(ProducerBlock* block) => new(block + 1, block->NameLength);

    public static nuint BytesOf(ProducerBlock* block) => (nuint)(sizeof(ProducerBlock) + block->NameLength);
}

/// <summary>The block of an idempotent ID, followed by its bytes.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal unsafe struct ProducedBlock
{
    public StreamId Entry;
    public int NameLength;

    public static ReadOnlySpan<byte> NameOf(ProducedBlock* block) => new(block + 1, block->NameLength);

    public static nuint BytesOf(ProducedBlock* block) => (nuint)(sizeof(ProducedBlock) + block->NameLength);
}

/// <summary>
/// The idempotent IDs of streams (XADD IDMP): for each producer, the entries that its latest IDs have added.
///
/// <code>
/// root ─▶ table ┬ by name: hash of the name → producer ┬ by name:  hash of the idempotent ID → its place in the order
///               │                                      └ in order: place → idempotent ID and entry ID, the oldest first
///               └ by age: time of the oldest entry, number → hash of the producer's name
/// </code>
///
/// Names are found by a keyed hash of 128 bits, which clients cannot make collide. An ID is as old as its entry; a producer without IDs is
/// removed. All operations take logarithmic time. An idempotent ID of 16 bytes takes about 90 bytes. Checked against a simple model in
/// StreamProducerTests.
/// </summary>
public sealed unsafe class StreamProducers
{
    private readonly CollectionMemory _memory;
    private readonly IdTrees _trees;
    private readonly KeyHasher _low;
    private readonly KeyHasher _high;

    internal StreamProducers(CollectionMemory memory, IdTrees trees, KeyHasher hasher)
    {
        (_memory, _trees) = (memory, trees);
        _low = new KeyHasher(hasher.Hash([0]), hasher.Hash([1]));
        _high = new KeyHasher(hasher.Hash([2]), hasher.Hash([3]));
    }

    public static ProducerLimits LimitsOf(nint root) => StreamRoot.Of(root)->Limits;

    public static ProducerCounts CountsOf(nint root)
    {
        ProducerTable* table = StreamRoot.Of(root)->Producers;
        return table is null ? default : new ProducerCounts(table->ByName.Count, table->Ids, table->Added, table->Duplicates);
    }

    /// <summary>When the next ID is to be forgotten, in Unix milliseconds; <see cref="long.MaxValue"/> if there is none.</summary>
    public static long NextExpiryOf(nint root)
    {
        ProducerTable* table = StreamRoot.Of(root)->Producers;
        if (table is null || table->ByAge.Count == 0) return long.MaxValue;
        long lifeMs = LimitsOf(root).Seconds * 1000L;
        return (long)Math.Min(IdTrees.First(table->ByAge).Id.Ms, (ulong)(long.MaxValue - lifeMs)) + lifeMs;
    }

    /// <summary>Finds the entry that a producer has added with this idempotent ID.</summary>
    public bool TryFind(nint root, ReadOnlySpan<byte> producer, ReadOnlySpan<byte> name, out StreamId entry)
    {
        entry = default;
        ProducerTable* table = StreamRoot.Of(root)->Producers;
        ProducerBlock* block = table is null ? null : Find(table, HashOf(producer));
        IdPosition place = block is null ? default : IdTrees.Find(block->ByName, HashOf(name));
        if (place.Found) entry = At(IdTrees.Find(block->InOrder, new StreamId(*(ulong*)place.Value, 0)))->Entry;
        return place.Found;
    }

    /// <summary>
    /// Remembers an idempotent ID as the newest of its producer, in place of an equal one, and forgets the oldest if that makes too many.
    /// </summary>
    public void Remember(nint root, ReadOnlySpan<byte> producer, ReadOnlySpan<byte> name, StreamId entry)
    {
        ProducerTable* table = Change(root);
        StreamId hash = HashOf(producer);
        if (Find(table, hash) is null) AddProducer(table, hash, producer);
        Append(root, hash, name, entry);
        table->Added++;
    }

    /// <summary>Counts a call whose idempotent ID was known.</summary>
    public void CountDuplicate(nint root) => Change(root)->Duplicates++;

    /// <summary>Changes the limits, and forgets all IDs.</summary>
    public void SetLimits(nint root, ProducerLimits limits)
    {
        ProducerTable* table = Change(root);
        StreamRoot.Of(root)->Limits = limits;
        while (table->ByName.Count > 0)
        {
            _memory.BeforeChange(*(nint*)IdTrees.Last(table->ByName).Value);
            FreeLast(table);
        }

        _trees.Clear(ref table->ByAge);
        table->Ids = 0;
    }

    /// <summary>Forgets IDs whose time is over at <paramref name="nowMs"/>, until the budget is spent. One unit is an ID.</summary>
    public void Expire(nint root, long nowMs, ref SliceBudget budget)
    {
        while (NextExpiryOf(root) <= nowMs && !budget.IsSpent)
        {
            ProducerTable* table = Change(root);
            StreamId hash = *(StreamId*)IdTrees.First(table->ByAge).Value;
            ProducerBlock* block = Open(table, hash);
            Forget(table, block, IdTrees.First(block->InOrder).Id);
            Close(table, hash, block);
            budget.Spend();
        }
    }

    /// <summary>For loading: adds a producer whose IDs follow by <see cref="TryLoadId"/>. Returns false if the name is taken.</summary>
    public bool TryLoadProducer(nint root, ReadOnlySpan<byte> producer)
    {
        ProducerTable* table = Change(root);
        table->Newest = HashOf(producer);
        if (Find(table, table->Newest) is not null) return false;
        AddProducer(table, table->Newest, producer);
        return true;
    }

    /// <summary>For loading: adds an ID to the last producer. Returns false if it has this ID already.</summary>
    public bool TryLoadId(nint root, ReadOnlySpan<byte> name, StreamId entry)
    {
        ProducerTable* table = Change(root);
        ProducerBlock* block = Find(table, table->Newest);
        if (block is null || IdTrees.Find(block->ByName, HashOf(name)).Found) return false;
        Append(root, table->Newest, name, entry);
        return true;
    }

    /// <summary>For loading: sets the running totals.</summary>
    public void LoadTotals(nint root, long added, long duplicates)
    {
        if ((added | duplicates) == 0) return;
        ProducerTable* table = Change(root);
        (table->Added, table->Duplicates) = (added, duplicates);
    }

    /// <summary>Frees one producer, or the table itself. Returns false if there is nothing left.</summary>
    internal bool FreeSome(StreamRoot* root, ref SliceBudget budget)
    {
        ProducerTable* table = root->Producers;
        if (table is null) return false;
        if (table->ByName.Top != 0) budget.Spend(FreeLast(table));
        else if (table->ByAge.Top != 0) _trees.DropLastLeaf(ref table->ByAge);
        else
        {
            _memory.Slabs.Free((nint)table, (nuint)sizeof(ProducerTable));
            root->Producers = null;
        }

        return true;
    }

    /// <summary>Copies the limits and the producers into <paramref name="copy"/>, which has none.</summary>
    internal void Duplicate(StreamRoot* root, StreamRoot* copy)
    {
        copy->Limits = root->Limits;
        if (root->Producers is null) return;
        ProducerTable* table = copy->Producers = (ProducerTable*)CopyBlock(root->Producers, (nuint)sizeof(ProducerTable));
        table->ByName = _trees.Duplicate(table->ByName);
        table->ByAge = _trees.Duplicate(table->ByAge);
        for (IdPosition position = IdTrees.First(table->ByName); position.Found; position = position.Next)
        {
            ProducerBlock* source = *(ProducerBlock**)position.Value;
            ProducerBlock* block = *(ProducerBlock**)position.Value = (ProducerBlock*)CopyBlock(source, ProducerBlock.BytesOf(source));
            block->Mark = _memory.Mark;
            block->ByName = _trees.Duplicate(block->ByName);
            block->InOrder = _trees.Duplicate(block->InOrder);
            for (IdPosition place = IdTrees.First(block->InOrder); place.Found; place = place.Next)
                *(nint*)place.Value = CopyBlock(At(place), ProducedBlock.BytesOf(At(place)));
        }
    }

    /// <summary>Moves the blocks of the producer at the end of a path to fuller pages. Returns false if there is none.</summary>
    internal bool Relocate(StreamRoot* root, ref ulong path, ref SliceBudget budget)
    {
        if (root->Producers is null) return false;
        if (path == 0) _memory.Slabs.TryRelocate((nint)root->Producers, (nuint)sizeof(ProducerTable), out *(nint*)&root->Producers);
        ulong sameInAges = path;
        _trees.Relocate(ref root->Producers->ByAge, ref sameInAges);
        IdPosition position = _trees.Relocate(ref root->Producers->ByName, ref path);
        if (!position.Found) return false;
        nint* address = (nint*)position.Value;
        _memory.Slabs.TryRelocate(*address, ProducerBlock.BytesOf((ProducerBlock*)*address), out *address);
        var block = (ProducerBlock*)*address;
        for (ulong at = 0; _trees.Relocate(ref block->ByName, ref at).Found;) at = IdTrees.AfterLeaf(at);
        for (ulong at = 0; _trees.Relocate(ref block->InOrder, ref at) is { Found: true } place; at++)
            _memory.Slabs.TryRelocate((nint)At(place), ProducedBlock.BytesOf(At(place)), out *(nint*)place.Value);
        budget.Spend((int)block->InOrder.Count);
        path++;
        return true;
    }

    internal void Validate(StreamRoot* root)
    {
        ProducerTable* table = root->Producers;
        if (table is null) return;
        IdTrees.Validate(table->ByName);
        IdTrees.Validate(table->ByAge);
        long ids = 0;
        for (IdPosition position = IdTrees.First(table->ByName); position.Found; position = position.Next)
        {
            ProducerBlock* block = *(ProducerBlock**)position.Value;
            IdTrees.Validate(block->ByName);
            IdTrees.Validate(block->InOrder);
            Invariant.That(HashOf(ProducerBlock.NameOf(block)) == position.Id);
            Invariant.That(block->InOrder.Count == block->ByName.Count && block->InOrder.Count <= root->Limits.Ids);
            Invariant.That(*(StreamId*)IdTrees.Find(table->ByAge, AgeOf(block)).Value == position.Id);
            for (IdPosition place = IdTrees.First(block->InOrder); place.Found; place = place.Next)
                Invariant.That(*(ulong*)IdTrees.Find(block->ByName, HashOf(ProducedBlock.NameOf(At(place)))).Value == place.Id.Ms);
            ids += block->InOrder.Count;
        }

        Invariant.That(ids == table->Ids && table->ByAge.Count == table->ByName.Count);
    }

    private static ProducedBlock* At(IdPosition place) => *(ProducedBlock**)place.Value;

    private static StreamId AgeOf(ProducerBlock* block) => new(At(IdTrees.First(block->InOrder))->Entry.Ms, block->Number);

    private static ProducerBlock* Find(ProducerTable* table, StreamId hash) =>
        IdTrees.Find(table->ByName, hash) is { Found: true } position ? *(ProducerBlock**)position.Value : null;

    private static IdTree EmptyTree(int valueBytes) => new() { ValueBytes = (byte)valueBytes, Kind = StreamNodeKind.Plain };

    private StreamId HashOf(ReadOnlySpan<byte> name) => new(_high.Hash(name), _low.Hash(name));

    private ProducerTable* Change(nint root)
    {
        _memory.BeforeChange(StreamRoot.HeadOf(root));
        if (StreamRoot.Of(root)->Producers is not null) return StreamRoot.Of(root)->Producers;
        var table = (ProducerTable*)_memory.Slabs.Allocate((nuint)sizeof(ProducerTable));
        *table = new ProducerTable { ByName = EmptyTree(sizeof(nint)), ByAge = EmptyTree(StreamId.Bytes) };
        return StreamRoot.Of(root)->Producers = table;
    }

    private void AddProducer(ProducerTable* table, StreamId hash, ReadOnlySpan<byte> name)
    {
        var block = (ProducerBlock*)_memory.Slabs.Allocate((nuint)(sizeof(ProducerBlock) + name.Length));
        *block = new ProducerBlock
        {
            Mark = _memory.Mark,
            Kind = StreamNodeKind.Producer,
            NameLength = name.Length,
            Number = table->NextNumber++,
            ByName = EmptyTree(sizeof(ulong)),
            InOrder = EmptyTree(sizeof(nint)),
        };
        name.CopyTo(new Span<byte>(block + 1, name.Length));
        *(ProducerBlock**)_trees.Insert(ref table->ByName, hash, out _).Value = block;
    }

    private void Append(nint root, StreamId producer, ReadOnlySpan<byte> name, StreamId entry)
    {
        ProducerTable* table = StreamRoot.Of(root)->Producers;
        ProducerBlock* block = Open(table, producer);
        StreamId hash = HashOf(name);
        if (IdTrees.Find(block->ByName, hash) is { Found: true } equal) Forget(table, block, new StreamId(*(ulong*)equal.Value, 0));
        else if (block->InOrder.Count >= LimitsOf(root).Ids) Forget(table, block, IdTrees.First(block->InOrder).Id);
        var made = (ProducedBlock*)_memory.Slabs.Allocate((nuint)(sizeof(ProducedBlock) + name.Length));
        *made = new ProducedBlock { Entry = entry, NameLength = name.Length };
        name.CopyTo(new Span<byte>(made + 1, name.Length));
        *(ulong*)_trees.Insert(ref block->ByName, hash, out _).Value = block->NextOrder;
        *(ProducedBlock**)_trees.Insert(ref block->InOrder, new StreamId(block->NextOrder++, 0), out _).Value = made;
        table->Ids++;
        Close(table, producer, block);
    }

    /// <summary>Takes a producer out of the order by age, since its oldest ID may change. <see cref="Close"/> puts it back.</summary>
    private ProducerBlock* Open(ProducerTable* table, StreamId hash)
    {
        ProducerBlock* block = Find(table, hash);
        _memory.BeforeChange((nint)block);
        if (block->InOrder.Count > 0) _trees.Remove(ref table->ByAge, AgeOf(block));
        return block;
    }

    private void Close(ProducerTable* table, StreamId hash, ProducerBlock* block)
    {
        if (block->InOrder.Count > 0)
        {
            *(StreamId*)_trees.Insert(ref table->ByAge, AgeOf(block), out _).Value = hash;
            return;
        }

        _trees.Remove(ref table->ByName, hash);
        FreeProducer(block);
    }

    private void Forget(ProducerTable* table, ProducerBlock* block, StreamId place)
    {
        ProducedBlock* forgotten = At(IdTrees.Find(block->InOrder, place));
        _trees.Remove(ref block->InOrder, place);
        _trees.Remove(ref block->ByName, HashOf(ProducedBlock.NameOf(forgotten)));
        _memory.Slabs.Free((nint)forgotten, ProducedBlock.BytesOf(forgotten));
        table->Ids--;
    }

    private int FreeLast(ProducerTable* table) => FreeProducer((ProducerBlock*)_trees.TakeLast(ref table->ByName));

    private int FreeProducer(ProducerBlock* block)
    {
        int ids = (int)block->InOrder.Count;
        for (IdPosition place = IdTrees.First(block->InOrder); place.Found; place = place.Next)
            _memory.Slabs.Free((nint)At(place), ProducedBlock.BytesOf(At(place)));
        _trees.Clear(ref block->InOrder);
        _trees.Clear(ref block->ByName);
        _memory.Slabs.Free((nint)block, ProducerBlock.BytesOf(block));
        return ids;
    }

    private nint CopyBlock(void* block, nuint bytes)
    {
        nint copy = _memory.Slabs.Allocate(bytes);
        Buffer.MemoryCopy(block, (void*)copy, bytes, bytes);
        return copy;
    }
}
