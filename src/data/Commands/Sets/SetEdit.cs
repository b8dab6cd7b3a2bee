// Changes or builds a set. It changes its encoding when the limits of the options are exceeded: see SetView.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Memory;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>A set that is being changed or built: see <see cref="CollectionWrites"/>.</summary>
internal ref struct SetEdit
{
    // A larger intset would not fit into one block.
    private const long MaxIntegers = 1 << 30;

    private readonly ValueServices _services;
    private CollectionEdit _edit;
    private EntryRef _entry;

    public SetEdit(ValueServices services, CollectionEdit edit, EntryRef entry = default)
    {
        _services = services;
        _edit = edit;
        _entry = entry;
    }

    /// <summary>Begins to change an existing set.</summary>
    public static SetEdit Begin(scoped in CommandContext call, EntryRef entry) => new(call.Services, call.Db.Edit(ref entry), entry);

    /// <summary>
    /// Begins to add about <paramref name="count"/> members, of which one is <paramref name="first"/>, to a set that may not exist yet.
    /// </summary>
    public static SetEdit Begin(scoped in CommandContext call, EntryRef entry, scoped ReadOnlySpan<byte> first, long count)
    {
        var set = new SetEdit(call.Services, CollectionWrites.Begin(call, ref entry, ObjectType.Set), entry);
        if (entry.Found) set.Expect(count);
        else set.Start(first, count);
        return set;
    }

    /// <summary>Begins to build a set with this encoding.</summary>
    public static SetEdit Build(scoped in CommandContext call, ObjectEncoding encoding)
    {
        var set = new SetEdit(call.Services, call.Db.Build(ObjectType.Set));
        set.Start(encoding, expected: 0);
        return set;
    }

    public readonly ObjectEncoding Encoding => _edit.Encoding;

    /// <summary>The number of members.</summary>
    public long Count => View.Count;

    /// <summary>The set as it is now. Valid until its next change.</summary>
    public SetView View => new(_edit.Encoding, _edit.Root == 0 ? _edit.Packed.Bytes : default, _edit.Root, Members);

    /// <summary>The edit of the keyspace, for callers that passed one in and end it themselves.</summary>
    public readonly CollectionEdit Inner => _edit;

    private readonly NodeOptions Options => _services.Options;
    private readonly MemberTables Members => _services.Databases.Collections.Members;
    private readonly SlabAllocator Memory => _services.Databases.Collections.Memory.Slabs;

    /// <summary>
    /// Chooses the encoding of a new set of about <paramref name="count"/> members, of which one is <paramref name="first"/>.
    /// </summary>
    public void Start(scoped ReadOnlySpan<byte> first, long count)
    {
        if (NumberText.TryInt64(first, out _) && count <= Options.SetMaxIntsetEntries) Start(ObjectEncoding.IntegerSet, count);
        else Start(count <= Options.SetMaxListpackEntries ? ObjectEncoding.Listpack : ObjectEncoding.HashTable, count);
    }

    /// <summary>Makes the value an empty set with this encoding.</summary>
    public void Start(ObjectEncoding encoding, long expected)
    {
        if (encoding == ObjectEncoding.IntegerSet) _edit.Become(encoding, IntegerSet.Create(Memory));
        else if (encoding == ObjectEncoding.Listpack) _edit.Become(encoding, Listpack.Create(Memory));
        else _edit.Become(encoding, Members.Create(isHash: false, expected));
    }

    /// <summary>Adds a member. Returns false if the set already has it.</summary>
    public bool Add(scoped ListpackElement member)
    {
        if (!member.IsInteger) return Add(member.Bytes);
        if (Encoding == ObjectEncoding.IntegerSet) return AddInteger(member.Integer);
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        return Add(member.WriteText(scratch));
    }

    /// <inheritdoc cref="Add(ListpackElement)"/>
    public bool Add(scoped ReadOnlySpan<byte> member)
    {
        if (Encoding == ObjectEncoding.HashTable) return Members.Add(_edit.Root, member);
        if (Encoding == ObjectEncoding.IntegerSet)
        {
            if (NumberText.TryInt64(member, out long integer)) return AddInteger(integer);
            if (CanBecomeListpack(member.Length)) BecomeListpack();
            else BecomeTable(Count + 1);
            return Add(member);
        }

        ReadOnlySpan<byte> pack = _edit.Packed.Bytes;
        return Listpack.Find(pack, Listpack.First(pack), member, 0) == Listpack.None && Append(member);
    }

    /// <summary>Adds a member that the set does not have, which saves the search in a listpack.</summary>
    public void AddNew(scoped ListpackElement member)
    {
        if (Encoding == ObjectEncoding.Listpack && !member.IsInteger) Append(member.Bytes);
        else Add(member);
    }

    /// <summary>Removes a member. Returns false if the set does not have it.</summary>
    public bool Remove(scoped ListpackElement member)
    {
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        return Remove(member.WriteText(scratch));
    }

    /// <inheritdoc cref="Remove(ListpackElement)"/>
    public bool Remove(scoped ReadOnlySpan<byte> member)
    {
        switch (Encoding)
        {
            case ObjectEncoding.IntegerSet:
                return NumberText.TryInt64(member, out long integer) && IntegerSet.Remove(Memory, ref _edit.Packed, integer);
            case ObjectEncoding.Listpack:
                int at = Listpack.Find(_edit.Packed.Bytes, Listpack.First(_edit.Packed.Bytes), member, 0);
                if (at == Listpack.None) return false;
                Listpack.Delete(Memory, ref _edit.Packed, at);
                return true;
            default:
                return Members.Remove(_edit.Root, member);
        }
    }

    /// <summary>Removes the elements of a listpack at these offsets, which are in ascending order.</summary>
    public void RemoveAll(scoped ReadOnlySpan<int> offsets) => Listpack.DeleteAll(Memory, ref _edit.Packed, offsets);

    /// <summary>
    /// Prepares to add up to <paramref name="count"/> members: a set that would exceed its limit becomes a hash table at once.
    /// </summary>
    public void Expect(long count)
    {
        // As Redis: the members that the set already has are not counted.
        if ((Encoding == ObjectEncoding.Listpack && count > Options.SetMaxListpackEntries)
            || (Encoding == ObjectEncoding.IntegerSet && count > Options.SetMaxIntsetEntries)) BecomeTable(count);
    }

    /// <summary>Converts a set that has only integers to an intset, if the limit allows it.</summary>
    public void BecomeIntegersIfFew()
    {
        if (Encoding == ObjectEncoding.IntegerSet || Count > Math.Min(Options.SetMaxIntsetEntries, MaxIntegers)) return;
        Blob integers = IntegerSet.Create(Memory);
        foreach (ListpackElement member in View)
        {
            bool isInteger = member.TryInteger(out long integer);
            Invariant.That(isInteger);
            IntegerSet.Add(Memory, ref integers, integer);
        }

        _edit.Become(ObjectEncoding.IntegerSet, integers);
    }

    /// <inheritdoc cref="CollectionWrites.Save"/>
    public bool Save(scoped in CommandContext call, scoped ReadOnlySpan<byte> key) =>
        CollectionWrites.Save(call, ref _edit, ref _entry, key, Count == 0);

    /// <inheritdoc cref="CollectionWrites.Finish"/>
    public void Finish(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName, long changes) =>
        CollectionWrites.Finish(call, ref _edit, ref _entry, key, Count == 0, EventClass.Set, eventName, changes);

    /// <inheritdoc cref="CollectionWrites.Replace"/>
    public void Replace(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName) =>
        CollectionWrites.Replace(call, ref _edit, key, Count == 0, EventClass.Set, eventName, changes: 1);

    /// <summary>Frees a set that was built and is not stored.</summary>
    public void Discard() => _edit.Discard();

    private bool Append(scoped ReadOnlySpan<byte> member)
    {
        if (Count < Options.SetMaxListpackEntries && member.Length <= Options.SetMaxListpackValueBytes
            && Listpack.CanAdd(_edit.Packed.Length, member.Length))
        {
            Listpack.Append(Memory, ref _edit.Packed, member);
            return true;
        }

        BecomeTable(Count + 1);
        return Members.Add(_edit.Root, member);
    }

    private bool AddInteger(long integer)
    {
        if (!IntegerSet.Add(Memory, ref _edit.Packed, integer)) return false;
        if (IntegerSet.CountOf(_edit.Packed.Bytes) > Math.Min(Options.SetMaxIntsetEntries, MaxIntegers)) BecomeTable(Count);
        return true;
    }

    /// <summary>Whether the members of the intset and one more of this length stay within the limits of a listpack.</summary>
    private bool CanBecomeListpack(int length)
    {
        ReadOnlySpan<byte> integers = _edit.Packed.Bytes;
        int count = IntegerSet.CountOf(integers);
        if (count >= Options.SetMaxListpackEntries || length > Options.SetMaxListpackValueBytes) return false;
        if (count == 0) return true;
        long first = IntegerSet.At(integers, 0), last = IntegerSet.At(integers, count - 1);
        int widest = Math.Max(DecimalText.LengthOf(first), DecimalText.LengthOf(last));
        long bytes = Math.Max(Listpack.EntryBytes(first), Listpack.EntryBytes(last)) * (long)count;
        return widest <= Options.SetMaxListpackValueBytes && Listpack.CanAdd(bytes, length);
    }

    private void BecomeListpack()
    {
        ReadOnlySpan<byte> integers = _edit.Packed.Bytes;
        Blob pack = Listpack.Create(Memory);
        for (int i = 0; i < IntegerSet.CountOf(integers); i++) Listpack.Append(Memory, ref pack, IntegerSet.At(integers, i));
        _edit.Become(ObjectEncoding.Listpack, pack);
    }

    private void BecomeTable(long expected)
    {
        nint root = Members.Create(isHash: false, expected);
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        foreach (ListpackElement member in View) Members.Add(root, member.WriteText(scratch));
        _edit.Become(ObjectEncoding.HashTable, root);
    }
}
