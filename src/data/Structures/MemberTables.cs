using System;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>Is called for the members that a scan visits.</summary>
public interface IMemberVisitor
{
    /// <summary>Visits one member, which must not change during the call.</summary>
    void Visit(Member member);
}

/// <summary>
/// Sets and hashes of any size: native hash tables of <see cref="Member"/> blocks.
///
/// <code>
/// root (96 bytes)
///   CollectionHeader  16
///   table header      32  → buckets → members          see BucketTables
///   expiry heap       24  → members, soonest first     see ExpiryHeap; only in a hash of which fields expire
///   free position      8
///   is it a hash?      1
/// </code>
///
/// A table that is being resized moves one bucket with each change and none in between, so that the memory of a collection is charged to
/// the commands that change it. For snapshots, each member is a node.
///
/// Costs for a member of 7 to 14 bytes: a block of 16, and 11 to 22 bytes in the buckets. Adding, finding, removing and
/// choosing a random member take constant time.
///
/// Contract: added names and values must not be part of these collections (a name to find or to remove may be). A <see cref="Member"/> is
/// valid until the next change of its collection. Tested against a dictionary in MemberTablesTests.
/// </summary>
public sealed unsafe class MemberTables : ICollection, IUnorderedNodes
{
    private readonly CollectionMemory _memory;
    private readonly BucketTables<Member> _tables;

    [StructLayout(LayoutKind.Sequential)]
    private struct Root
    {
        public CollectionHeader Header;
        public TableHeader Table;
        public ExpiryHeap Heap;
        public long FreePosition;
        public byte IsHash;
    }

    public MemberTables(CollectionMemory memory, KeyHasher hasher)
    {
        _memory = memory;
        _tables = new BucketTables<Member>(memory.Slabs, hasher);
    }

    /// <summary>Creates an empty set or hash, with room for this many members if that is known.</summary>
    public nint Create(bool isHash, long members = 0)
    {
        const int MiddleJitter = 8;
        var root = (Root*)_memory.Slabs.AllocateZeroed((nuint)sizeof(Root));
        root->Header.RootBytes = (uint)sizeof(Root);
        root->Header.Mark = _memory.Mark;
        root->Table.Flags = MiddleJitter << TableHeader.JitterShift;
        root->IsHash = isHash ? (byte)1 : (byte)0;
        if (members > 0) _tables.Reserve(TableOf((nint)root), members);
        return (nint)root;
    }

    /// <inheritdoc/>
    public long CountOf(nint root) => At(root)->Table.Count;

    /// <inheritdoc/>
    public long ItemCountOf(nint root) => CountOf(root);

    /// <summary>Finds the member with this name, expired or not.</summary>
    public Member Find(nint root, ReadOnlySpan<byte> name)
    {
        if (CountOf(root) == 0) return default;
        nint address = _tables.Find(TableOf(root), _tables.HashOf(name), name);
        return address == 0 ? default : new Member(NativeTable.BlockAt(address));
    }

    /// <summary>Brings the members with one name in up to <see cref="BlockFetch.MaxCount"/> collections into the cache.</summary>
    public void Fetch(ReadOnlySpan<nint> roots, ReadOnlySpan<byte> name)
    {
        var fetch = default(BlockFetch);
        ulong hash = _tables.HashOf(name);
        foreach (nint root in roots) _tables.Include(ref fetch, TableOf(root), hash);
        fetch.Run();
    }

    /// <summary>The same for up to that many members of one collection, by their <see cref="HashOf"/>.</summary>
    public void Fetch(nint root, ReadOnlySpan<ulong> hashes)
    {
        var fetch = default(BlockFetch);
        foreach (ulong hash in hashes) _tables.Include(ref fetch, TableOf(root), hash);
        fetch.Run();
    }

    /// <summary>The hash of a name, which is the same in all collections.</summary>
    public ulong HashOf(ReadOnlySpan<byte> name) => _tables.HashOf(name);

    public bool Contains(nint root, ReadOnlySpan<byte> name) => Find(root, name).Found;

    public bool Contains(nint root, ReadOnlySpan<byte> name, ulong hash) => _tables.Find(TableOf(root), hash, name) != 0;

    /// <summary>Adds a member to a set. Returns false if the set already has it.</summary>
    public bool Add(nint root, ReadOnlySpan<byte> member)
    {
        NativeTable table = TableOf(root);
        ulong hash = _tables.HashOf(member);
        if (_tables.Find(table, hash, member) != 0) return false;
        _tables.Insert(table, hash, Member.Create(_memory, member).Block);
        return true;
    }

    /// <summary>Sets the value and expiration time of a field (0: none, -1: unchanged). Returns whether the field is new.</summary>
    public bool Set(nint root, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expiryMs = 0)
    {
        NativeTable table = TableOf(root);
        ulong hash = _tables.HashOf(field);
        nint address = _tables.Find(table, hash, field);
        if (address != 0)
        {
            Overwrite(root, address, value, expiryMs);
            return false;
        }

        Member made = Member.Create(_memory, field, value, true, Math.Max(expiryMs, 0));
        if (made.HasExpiry) At(root)->Heap.Add(made, _memory.Slabs);
        _tables.Insert(table, hash, made.Block);
        return true;
    }

    /// <summary>Sets the expiration time of a field, or removes it with 0. Returns false if there is no such field.</summary>
    public bool SetExpiry(nint root, ReadOnlySpan<byte> field, long expiryMs)
    {
        nint address = _tables.Find(TableOf(root), _tables.HashOf(field), field);
        if (address == 0) return false;
        var member = new Member(NativeTable.BlockAt(address));
        _memory.BeforeChange(member.Block);
        if (member.CanExpireAt(expiryMs))
        {
            member.SetExpiry(expiryMs);
            At(root)->Heap.Changed(member);
        }
        else if (member.HasExpiry || expiryMs != 0)
        {
            Rebuild(root, address, member, member.Value, expiryMs);
        }

        return true;
    }

    /// <summary>Removes a member. Returns false if there is none with this name.</summary>
    public bool Remove(nint root, ReadOnlySpan<byte> name)
    {
        ulong hash = _tables.HashOf(name);
        nint address = CountOf(root) == 0 ? 0 : _tables.Find(TableOf(root), hash, name);
        if (address == 0) return false;
        var member = new Member(NativeTable.BlockAt(address));
        _memory.BeforeChange(member.Block);
        _tables.Remove(TableOf(root), hash, address);
        if (member.HasExpiry) At(root)->Heap.Remove(member, _memory.Slabs);
        member.Free(_memory.Slabs);
        return true;
    }

    /// <summary>The number of fields that expire.</summary>
    public long ExpiringCountOf(nint root) => At(root)->Heap.Count;

    /// <summary>The field that expires first, if any.</summary>
    public Member FirstToExpire(nint root) => At(root)->Heap.First;

    /// <summary>A random member, each with the same probability; none if the collection is empty.</summary>
    public Member Random(nint root, SeededRandom random)
    {
        nint address = _tables.Random(TableOf(root), random);
        return address == 0 ? default : new Member(NativeTable.BlockAt(address));
    }

    /// <summary>All members in no particular order. The collection must not change during the enumeration.</summary>
    public MemberWalk Walk(nint root) => new(new BlockWalk(&At(root)->Table));

    /// <summary>
    /// One step of SSCAN and HSCAN: visits the members of the bucket that the cursor selects, and returns the next cursor, 0 at the end. A
    /// member that exists from the first to the last step is visited at least once, whatever else changes in between.
    /// </summary>
    public ulong Scan<TVisitor>(nint root, ulong cursor, ref TVisitor visitor) where TVisitor : IMemberVisitor
    {
        var adapter = new VisitorAdapter<TVisitor>(ref visitor);
        return _tables.Scan(TableOf(root), cursor, ref adapter);
    }

    /// <inheritdoc/>
    public UInt128 CopyPage(nint root, UInt128 cursor, ElementBuffer into, int targetBytes)
    {
        // The cursor is that of the table, and above it the number of members of that step of the scan that have been copied.
        long end = (long)into.Length + targetBytes;
        var copier = new Copier(into, At(root)->IsHash != 0, end) { Skipped = (ulong)(cursor >> 64) };
        for (ulong step = (ulong)cursor; ; copier.Skipped = copier.Passed = 0)
        {
            ulong next = _tables.Scan(TableOf(root), step, ref copier);
            if (copier.IsCut) return new UInt128(copier.Passed, step);
            if ((step = next) == 0 || into.Length >= end) return step;
        }
    }

    /// <inheritdoc/>
    public NodeCapture BeginCapture(nint root) => new UnorderedCapture(this, root);

    /// <inheritdoc/>
    public bool CopyUncaptured(nint root, CaptureCursor cursor, ElementBuffer into, int targetBytes)
    {
        var copier = new UncapturedCopier(into, cursor.Held, At(root)->IsHash != 0, At(root)->Header.Mark);
        int before = into.Length;
        do cursor.Cursor = _tables.Scan(TableOf(root), cursor.Cursor, ref copier);
        while (cursor.Cursor != 0 && into.Length - before < targetBytes);
        return cursor.Cursor == 0;
    }

    /// <inheritdoc/>
    public void CopyNode(nint root, nint node, ElementBuffer into) => Copy(new Member(node), At(root)->IsHash != 0, into);

    /// <inheritdoc/>
    public nint Duplicate(nint root)
    {
        nint made = Create(At(root)->IsHash != 0, CountOf(root));
        NativeTable table = TableOf(made);
        foreach (Member member in Walk(root))
        {
            Member copy = member.Duplicate(_memory);
            if (copy.HasExpiry) At(made)->Heap.Add(copy, _memory.Slabs);
            _tables.Insert(table, _tables.HashOf(copy.Name), copy.Block);
        }

        return made;
    }

    /// <inheritdoc/>
    public bool FreeSlice(nint root, ref SliceBudget budget)
    {
        Root* freed = At(root);
        if (!freed->Heap.FreeSlice(_memory.Slabs, ref budget)) return false;
        var freer = new Freer(_memory.Slabs);
        if (!_tables.FreeSlice(TableOf(root), ref freed->FreePosition, ref budget, ref freer)) return false;
        _memory.Slabs.Free(root, freed->Header.RootBytes);
        return true;
    }

    /// <inheritdoc/>
    public ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0 && _memory.Slabs.TryRelocate(root, At(root)->Header.RootBytes, out root) && At(root)->Table.Rehash != null)
            At(root)->Table.Rehash->Owner = &At(root)->Table;
        var mover = new Mover(_memory.Slabs, At(root));
        do
        {
            mover.Seen = 0;
            cursor = _tables.Scan(TableOf(root), cursor, ref mover);
            budget.Spend(1 + mover.Seen);
        }
        while (cursor != 0 && !budget.IsSpent);
        return cursor;
    }

    /// <inheritdoc/>
    public void Validate(nint root)
    {
        Root* valid = At(root);
        Invariant.That(valid->Header.RootBytes == sizeof(Root));
        _tables.Validate(TableOf(root));
        valid->Heap.Validate();
        long count = 0, expiring = 0;
        foreach (Member member in Walk(root))
        {
            Invariant.That(member.HasValue == (valid->IsHash != 0));
            Invariant.That(Find(root, member.Name).Block == member.Block);
            count++;
            expiring += member.HasExpiry ? 1 : 0;
        }

        Invariant.That(count == CountOf(root));
        Invariant.That(expiring == valid->Heap.Count);
        Invariant.That(expiring == 0 || valid->IsHash != 0);
    }

    private static Root* At(nint root) => (Root*)root;

    private static NativeTable TableOf(nint root) => new(&At(root)->Table);

    private void Overwrite(nint root, nint address, ReadOnlySpan<byte> value, long expiryMs)
    {
        var member = new Member(NativeTable.BlockAt(address));
        _memory.BeforeChange(member.Block);
        if (expiryMs < 0) expiryMs = member.ExpiryMs;
        if (expiryMs != member.ExpiryMs || !member.TryReplaceValue(value)) Rebuild(root, address, member, value, expiryMs);
    }

    /// <summary>Replaces a block by a new one. <paramref name="value"/> may be part of the old one.</summary>
    private void Rebuild(nint root, nint address, Member old, ReadOnlySpan<byte> value, long expiryMs)
    {
        Member made = Member.Create(_memory, old.Name, value, true, expiryMs);
        if (old.HasExpiry) At(root)->Heap.Remove(old, _memory.Slabs);
        if (made.HasExpiry) At(root)->Heap.Add(made, _memory.Slabs);
        NativeTable.Replace(address, made.Block);
        old.Free(_memory.Slabs);
    }

    private static void Copy(Member member, bool isHash, ElementBuffer into)
    {
        into.Add(member.Name);
        if (isHash)
        {
            into.Add(member.Value);
            into.Add(member.ExpiryMs);
        }

        into.EndItem();
    }

    private struct Copier(ElementBuffer into, bool isHash, long end) : IBlockVisitor
    {
        public ulong Skipped;
        public ulong Passed;
        public bool IsCut;

        public void Visit(nint address)
        {
            IsCut |= Passed > Skipped && into.Length >= end;
            if (!IsCut && Passed++ >= Skipped) Copy(new Member(NativeTable.BlockAt(address)), isHash, into);
        }
    }

    private readonly struct UncapturedCopier(ElementBuffer into, HeldItems held, bool isHash, byte mark) : IBlockVisitor
    {
        public void Visit(nint address)
        {
            byte* block = (byte*)NativeTable.BlockAt(address);
            if (*block == mark) return;
            *block = mark;
            Copy(new Member((nint)block), isHash, held.Next(into));
        }
    }

    private readonly struct Freer(SlabAllocator memory) : IBlockVisitor
    {
        public void Visit(nint address) => new Member(NativeTable.BlockAt(address)).Free(memory);
    }

    private struct Mover(SlabAllocator memory, Root* root) : IBlockVisitor
    {
        public int Seen;

        public void Visit(nint address)
        {
            Seen++;
            var member = new Member(NativeTable.BlockAt(address));
            if (!memory.TryRelocate(member.Block, member.Bytes, out nint moved)) return;
            NativeTable.Replace(address, moved);
            if (new Member(moved) is { HasExpiry: true } expiring) root->Heap.Replace(expiring);
        }
    }

    private readonly ref struct VisitorAdapter<TVisitor>(ref TVisitor visitor) : IBlockVisitor where TVisitor : IMemberVisitor
    {
        private readonly ref TVisitor _visitor = ref visitor;

        public void Visit(nint address) => _visitor.Visit(new Member(NativeTable.BlockAt(address)));
    }
}

/// <summary>The members of a collection: <c>foreach (Member member in tables.Walk(root))</c>.</summary>
public struct MemberWalk(BlockWalk addresses)
{
    private BlockWalk _places = addresses;

    public readonly MemberWalk GetEnumerator() => this;

    public readonly Member Current => new(NativeTable.BlockAt(_places.Current));

    public bool MoveNext() => _places.MoveNext();
}
