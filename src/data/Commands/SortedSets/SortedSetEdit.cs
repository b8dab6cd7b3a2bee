// Changes or builds a sorted set. A listpack becomes a tree when the limits of the options are exceeded, and stays one, as in Redis.
using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Memory;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>The options of ZADD.</summary>
[Flags]
internal enum AddOptions : byte
{
    None = 0,
    IfMissing = 1,
    IfExists = 2,
    IfGreater = 4,
    IfLess = 8,
    Increment = 16,
}

/// <summary>The result of adding one member.</summary>
internal enum AddOutcome : byte
{
    /// <summary>The options excluded it.</summary>
    Nothing,
    Added,
    Updated,
    /// <summary>The member already had this score.</summary>
    Same,
    NotANumber,
}

/// <summary>A sorted set that is being changed or built: see <see cref="CollectionWrites"/>.</summary>
internal ref struct SortedSetEdit
{
    private readonly SortedTree _tree;
    private readonly SlabAllocator _memory;
    private readonly long _packedEntries;
    private readonly long _packedBytes;
    private CollectionEdit _edit;
    private EntryRef _entry;

    public SortedSetEdit(ValueServices services, CollectionEdit edit, EntryRef entry = default)
    {
        _tree = services.Databases.Collections.SortedSets;
        _memory = services.Databases.Collections.Memory.Slabs;
        _packedEntries = services.Options.ZsetMaxListpackEntries;
        _packedBytes = services.Options.ZsetMaxListpackValueBytes;
        _edit = edit;
        _entry = entry;
    }

    /// <summary>Begins to change an existing sorted set.</summary>
    public static SortedSetEdit Begin(scoped in CommandContext call, EntryRef entry) => new(call.Services, call.Db.Edit(ref entry), entry);

    /// <summary>Begins to add up to <paramref name="count"/> members to a sorted set, or to build one if the key does not exist.</summary>
    /// <param name="call">The call.</param>
    /// <param name="entry">The key, or none to build a new sorted set.</param>
    /// <param name="count">The number of members that may come.</param>
    /// <param name="maxBytes">The length of the longest known member; it decides the encoding of a new sorted set.</param>
    public static SortedSetEdit Begin(scoped in CommandContext call, EntryRef entry, long count, int maxBytes)
    {
        var set = new SortedSetEdit(call.Services, CollectionWrites.Begin(call, ref entry, ObjectType.SortedSet), entry);
        if (entry.Found) set.Expect(count);
        else if (count <= set._packedEntries && maxBytes <= set._packedBytes)
            set._edit.Become(ObjectEncoding.Listpack, Listpack.Create(set._memory));
        else set.StartTree(count);
        return set;
    }

    private readonly bool IsPacked => _edit.Root == 0;

    /// <summary>The number of members.</summary>
    public long Count => View.Count;

    /// <summary>The sorted set as it is now. Valid until its next change.</summary>
    public SortedSetView View => IsPacked ? new SortedSetView(_tree, _edit.Packed.Bytes) : new SortedSetView(_tree, _edit.Root);

    /// <summary>The edit of the keyspace, for callers that passed one in and end it themselves.</summary>
    public readonly CollectionEdit Inner => _edit;

    /// <inheritdoc cref="CollectionWrites.Finish"/>
    public void Finish(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName, long changes) =>
        CollectionWrites.Finish(call, ref _edit, ref _entry, key, Count == 0, EventClass.SortedSet, eventName, changes);

    /// <inheritdoc cref="CollectionWrites.Replace"/>
    public void Replace(scoped in CommandContext call, scoped ReadOnlySpan<byte> key, string eventName) =>
        CollectionWrites.Replace(call, ref _edit, key, Count == 0, EventClass.SortedSet, eventName, changes: 1);

    /// <summary>
    /// Adds a member or changes its score, as the options allow. If it does, <paramref name="score"/> is the new score afterwards.
    /// </summary>
    public AddOutcome Add(scoped ReadOnlySpan<byte> member, ref double score, AddOptions options)
    {
        if (double.IsNaN(score)) return AddOutcome.NotANumber;
        if (IsPacked)
        {
            int at = Listpack.Find(_edit.Packed.Bytes, Listpack.First(_edit.Packed.Bytes), member, skip: 1);
            if (at != Listpack.None)
            {
                AddOutcome outcome =
                    Decide(PackedScore.Read(_edit.Packed.Bytes, Listpack.Next(_edit.Packed.Bytes, at)), ref score, options);
                if (outcome != AddOutcome.Updated) return outcome;
                Listpack.DeleteRun(_memory, ref _edit.Packed, at, 2);
                Insert(member, score);
                return outcome;
            }

            if ((options & AddOptions.IfExists) != 0) return AddOutcome.Nothing;
            if (FitsListpack(member.Length))
            {
                Insert(member, score);
                return AddOutcome.Added;
            }

            Unpack(Count + 1);
        }

        SortedPosition position = _tree.Find(_edit.Root, member);
        if (!position.Found)
        {
            if ((options & AddOptions.IfExists) != 0) return AddOutcome.Nothing;
            _tree.Insert(_edit.Root, position, member, score);
            return AddOutcome.Added;
        }

        AddOutcome decided = Decide(position.Score, ref score, options);
        if (decided == AddOutcome.Updated) _tree.ChangeScore(_edit.Root, position, score);
        return decided;
    }

    /// <summary>Adds a member that sorts after all others.</summary>
    public void Append(scoped ReadOnlySpan<byte> member, double score)
    {
        if (IsPacked && !FitsListpack(member.Length)) Unpack(Count + 1);
        if (IsPacked) InsertAt(Listpack.None, member, score);
        else _tree.Insert(_edit.Root, _tree.Find(_edit.Root, member), member, score);
    }

    /// <summary>Removes a member. Returns false if the sorted set does not have it.</summary>
    public bool Remove(scoped ReadOnlySpan<byte> member)
    {
        if (IsPacked)
        {
            int at = Listpack.Find(_edit.Packed.Bytes, Listpack.First(_edit.Packed.Bytes), member, skip: 1);
            if (at == Listpack.None) return false;
            Listpack.DeleteRun(_memory, ref _edit.Packed, at, 2);
            return true;
        }

        SortedPosition position = _tree.Find(_edit.Root, member);
        if (position.Found) _tree.Remove(_edit.Root, position);
        return position.Found;
    }

    /// <summary>Removes the members of a range of ranks.</summary>
    public void Remove(RankRange range)
    {
        if (range.IsEmpty) return;
        if (IsPacked) Listpack.DeleteRange(_memory, ref _edit.Packed, range.Start * 2, range.Count * 2);
        else _tree.RemoveRange(_edit.Root, range.Start, range.Count);
    }

    /// <summary>
    /// Prepares to add up to <paramref name="count"/> members: a listpack that could not hold them becomes a tree at once.
    /// </summary>
    public void Expect(long count)
    {
        if (IsPacked && count > _packedEntries) Unpack(count);
    }

    private bool FitsListpack(int memberBytes) =>
        Count < _packedEntries && memberBytes <= _packedBytes && Listpack.CanAdd(_edit.Packed.Length, memberBytes);

    private static AddOutcome Decide(double current, ref double score, AddOptions options)
    {
        if ((options & AddOptions.IfMissing) != 0) return AddOutcome.Nothing;
        double wanted = (options & AddOptions.Increment) != 0 ? current + score : score;
        if (double.IsNaN(wanted)) return AddOutcome.NotANumber;
        if ((options & AddOptions.IfLess) != 0 && wanted >= current) return AddOutcome.Nothing;
        if ((options & AddOptions.IfGreater) != 0 && wanted <= current) return AddOutcome.Nothing;
        score = wanted;
        return wanted == current ? AddOutcome.Same : AddOutcome.Updated;
    }

    /// <summary>Inserts a member into the listpack in order of score and bytes.</summary>
    private void Insert(scoped ReadOnlySpan<byte> member, double score)
    {
        ReadOnlySpan<byte> pack = _edit.Packed.Bytes;
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        int at = Listpack.First(pack);
        while (at != Listpack.None)
        {
            int scoreAt = Listpack.Next(pack, at);
            double there = PackedScore.Read(pack, scoreAt);
            if (there > score || (there == score && Listpack.Read(pack, at).WriteText(scratch).SequenceCompareTo(member) > 0)) break;
            at = Listpack.Next(pack, scoreAt);
        }

        InsertAt(at, member, score);
    }

    /// <summary>Inserts a member and its score before the member at <paramref name="at"/>, or at the end.</summary>
    private void InsertAt(int at, scoped ReadOnlySpan<byte> member, double score)
    {
        if (at == Listpack.None)
        {
            Listpack.Append(_memory, ref _edit.Packed, member);
            at = Listpack.Last(_edit.Packed.Bytes);
        }
        else
        {
            Listpack.InsertBefore(_memory, ref _edit.Packed, at, member);
        }

        if (NumberText.TryWhole(score, out long whole))
        {
            Listpack.InsertAfter(_memory, ref _edit.Packed, at, whole);
            return;
        }

        Span<byte> text = stackalloc byte[PackedScore.MaxBytes];
        int length = NumberText.Double(score, text);
        Listpack.InsertAfter(_memory, ref _edit.Packed, at, text[..length]);
    }

    private void StartTree(long expected)
    {
        nint root = _tree.Create();
        _tree.Reserve(root, expected);
        _edit.Become(ObjectEncoding.SkipList, root);
    }

    private void Unpack(long expected)
    {
        nint root = _tree.Create();
        _tree.Reserve(root, expected);
        Span<byte> scratch = stackalloc byte[DecimalText.MaxBytes];
        SortedSetWalk walk = View.Walk(scratch);
        while (walk.MoveNext()) _tree.Insert(root, _tree.Find(root, walk.Member), walk.Member, walk.Score);
        _edit.Become(ObjectEncoding.SkipList, root);
    }
}
