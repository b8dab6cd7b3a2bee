using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Structures;

/// <summary>The properties of a stream besides its entries.</summary>
[StructLayout(LayoutKind.Sequential)]
public struct StreamFacts
{
    /// <summary>The number of live entries.</summary>
    public long Length;

    /// <summary>The greatest ID that an entry ever had.</summary>
    public StreamId LastId;

    /// <summary>The ID of the first live entry; 0-0 if there is none.</summary>
    public StreamId FirstId;

    /// <summary>The greatest ID that was deleted individually.</summary>
    public StreamId MaxDeletedId;

    /// <summary>The number of entries that were ever added.</summary>
    public long EntriesAdded;
}

/// <summary>The limits of a node (options stream-node-max-bytes and stream-node-max-entries); 0 is no limit.</summary>
public readonly record struct StreamNodeLimits(long MaxBytes, long MaxEntries);

/// <summary>Which of the oldest entries to remove.</summary>
public struct StreamTrim
{
    /// <summary>Whether to remove the entries below <see cref="MinId"/>, instead of all but the last <see cref="MaxLength"/>.</summary>
    public bool ByMinId;

    /// <summary>The number of entries to keep.</summary>
    public long MaxLength;

    /// <summary>The smallest ID to keep.</summary>
    public StreamId MinId;

    /// <summary>Whether to remove only whole nodes.</summary>
    public bool IsApproximate;

    /// <summary>The maximum number of entries to remove; 0 is no limit.</summary>
    public long Limit;
}

/// <summary>Selects entries.</summary>
public interface IStreamEntryFilter
{
    /// <summary>Every entry with a greater ID passes.</summary>
    StreamId PassesAllAfter { get; }

    bool Passes(StreamId id);
}

/// <summary>The root block of a stream.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct StreamRoot
{
    public CollectionHeader Header;
    public byte Mark;
    public StreamNodeKind Kind;
    public bool IsCounted;
    public uint NextGroup;
    public StreamFacts Facts;
    public NameList Groups;
    public IdTree Packs;
    public long RadixNodes;
    public long Released;
    public long Releases;
    public ProducerLimits Limits;
    public ProducerTable* Producers;

    public static StreamRoot* Of(nint root) => (StreamRoot*)root;

    /// <summary>
    /// The part of the root that is guarded as a node: everything but entries and pending entries. It begins with its mark.
    /// </summary>
    public static nint HeadOf(nint root) => root + CollectionHeader.Bytes;
}

/// <summary>
/// Streams: entries in the order of their IDs, in nodes of a few kilobytes (<see cref="StreamPack"/>). An index finds the nodes by the ID
/// of their first entry (<see cref="IdTrees"/>). Consumer groups are in <see cref="StreamGroups"/>.
///
/// <code>
/// root ┬ facts: length, last id, first id, greatest deleted id, entries added
///      ├ groups
///      ├ producers
///      └ index: id → pack ─ pack ─ pack …      the last one takes what is added
/// </code>
///
/// Adding an entry takes constant time without a look-up. Finding an ID takes logarithmic time and a walk through one node. A million
/// entries of one field with 10 bytes take about 17 MB; half a percent of that is the index.
///
/// Snapshots contain a stream in the order of RDB files, in pieces that begin with their kind u8:
///
/// <code>
/// 1 pack       id, listpack bytes
/// 0 facts      length i64, last id, first id, greatest deleted id, entries added i64, groups i64      after all packs
/// 2 group      number i64, name, last id, entries read i64, pending i64                               for each group, then:
/// 3 pending    group number i64, count i64: id, delivered i64, deliveries i64, consumer number i64      leaf by leaf
/// 4 consumers  count i64
/// 5 consumer   number i64, name, seen i64, active i64, pending i64                                    for each, then:
/// 6 ids        count i64: id                                                                          leaf by leaf
/// id           ms i64, seq i64
/// </code>
///
/// A released entry has the consumer number 0, and the order of its release in place of a time. <see cref="ExtensionCapture"/> has the
/// further pieces of extended streams.
///
/// Only nodes of entries count as items. The guard captures nodes of entries and leaves of pending entries as they are, and the facts,
/// groups and consumers as one. Checked against a simple model in StreamTreeTests.
/// </summary>
public sealed unsafe class StreamTree : ICollection
{
    /// <summary>The maximum size of all fields and values of one entry.</summary>
    public const long MaxEntryBytes = Listpack.MaxBytes;

    private const int PackPhase = 1, ProducerPhase = 2, FirstGroupPhase = 3;
    private const ulong PathMask = (1UL << IdTrees.PathBits) - 1;

    private readonly CollectionMemory _memory;
    private readonly IdTrees _trees;

    public StreamTree(CollectionMemory memory, KeyHasher hasher)
    {
        _memory = memory;
        _trees = new IdTrees(memory);
        Groups = new StreamGroups(memory, _trees);
        Producers = new StreamProducers(memory, _trees, hasher);
    }

    /// <summary>The structure that changes consumer groups.</summary>
    public StreamGroups Groups { get; }

    /// <summary>The structure that changes the idempotent IDs of producers.</summary>
    public StreamProducers Producers { get; }

    /// <summary>Whether a stream has what only Redis 8.8 reads: released entries, or anything about idempotent producers.</summary>
    public static bool IsExtended(nint root) => StreamRoot.Of(root)->Released > 0 || StreamRoot.Of(root)->Producers is not null;

    /// <summary>The number of streams that were extended at their last <see cref="Recount"/>, and have not been freed.</summary>
    public long ExtendedCount { get; private set; }

    /// <summary>Updates <see cref="ExtendedCount"/> for a stream that has been stored or changed.</summary>
    public void Recount(nint root) => Count(StreamRoot.Of(root), IsExtended(root));

    /// <summary>The properties of a stream.</summary>
    public static ref readonly StreamFacts FactsOf(nint root) => ref StreamRoot.Of(root)->Facts;

    /// <summary>The number of nodes (radix-tree-keys of XINFO).</summary>
    public static long NodeCountOf(nint root) => StreamRoot.Of(root)->Packs.Count;

    /// <summary>The number of nodes that the index would have as a radix tree (radix-tree-nodes of XINFO).</summary>
    public static long RadixNodeCountOf(nint root) => StreamRoot.Of(root)->RadixNodes;

    /// <summary>Whether there is a live entry with this ID.</summary>
    public static bool Contains(nint root, StreamId id) => new StreamReader(root, id, id).MoveNext();

    /// <summary>
    /// The ID of the first live entry, or of the first one at all if <paramref name="withDeleted"/>; the greatest ID if there is none.
    /// </summary>
    public static StreamId FirstIdOf(nint root, bool withDeleted = false)
    {
        var reader = new StreamReader(root, StreamId.Zero, StreamId.Max, reverse: false, withDeleted);
        return reader.MoveNext() ? reader.Id : StreamId.Max;
    }

    /// <summary>The ID of the last live entry; 0-0 if there is none.</summary>
    public static StreamId LastIdOf(nint root)
    {
        var reader = new StreamReader(root, StreamId.Zero, StreamId.Max, reverse: true);
        return reader.MoveNext() ? reader.Id : StreamId.Zero;
    }

    /// <summary>The greatest ID in the last node, including deleted entries and that of the node itself; 0-0 without nodes.</summary>
    public static StreamId GreatestIdOf(nint root)
    {
        IdPosition last = IdTrees.Last(StreamRoot.Of(root)->Packs);
        if (!last.Found) return StreamId.Zero;
        StreamId greatest = last.Id;
        for (var reader = new StreamReader(root, last.Id, StreamId.Max, reverse: false, withDeleted: true); reader.MoveNext();)
            if (reader.Id > greatest) greatest = reader.Id;
        return greatest;
    }

    /// <summary>Creates an empty stream.</summary>
    public nint Create(ProducerLimits limits = default)
    {
        nint root = _memory.Slabs.AllocateZeroed((nuint)sizeof(StreamRoot));
        StreamRoot* made = StreamRoot.Of(root);
        made->Header.RootBytes = (uint)sizeof(StreamRoot);
        made->Mark = _memory.Mark;
        made->Kind = StreamNodeKind.Head;
        made->Limits = limits;
        made->RadixNodes = 1;
        made->Packs.ValueBytes = sizeof(long);
        made->Packs.Kind = StreamNodeKind.Plain;
        return root;
    }

    /// <summary>The properties of a stream, to be changed at once.</summary>
    public ref StreamFacts ChangeFacts(nint root)
    {
        _memory.BeforeChange(StreamRoot.HeadOf(root));
        return ref StreamRoot.Of(root)->Facts;
    }

    /// <summary>Appends an entry, whose ID must be greater than the last one.</summary>
    public void Append<TFields>(nint root, StreamId id, ref TFields arguments, StreamNodeLimits limits)
        where TFields : IStreamFields, allows ref struct
    {
        ref IdTree packs = ref StreamRoot.Of(root)->Packs;
        ref StreamFacts facts = ref ChangeFacts(root);
        Invariant.That(id > facts.LastId);
        IdPosition last = IdTrees.Last(packs);
        long bytes = 0;
        for (int i = 0; i < arguments.Count; i++) bytes += arguments[i].Length;
        if (last.Found && HasRoom(*(nint*)last.Value, bytes, limits))
        {
            _memory.BeforeChange(*(nint*)last.Value);
            *(nint*)last.Value = StreamPack.Append(_memory, *(nint*)last.Value, id, ref arguments);
        }
        else
        {
            if (last.Found) *(nint*)last.Value = StreamPack.Shrink(_memory, *(nint*)last.Value);
            AddNode(root, id, StreamPack.Create(_memory, id, ref arguments));
        }

        facts.Length++;
        if (facts.EntriesAdded < long.MaxValue) facts.EntriesAdded++;
        facts.LastId = id;
        if (facts.Length == 1) facts.FirstId = id;
    }

    /// <summary>
    /// Deletes an entry. Returns false if there is no live one with this ID. The caller must call <see cref="NoteDeleted"/> after the last
    /// deletion.
    /// </summary>
    public bool Delete(nint root, StreamId id)
    {
        var reader = new StreamReader(root, id, id);
        if (!reader.MoveNext()) return false;
        ref StreamFacts facts = ref ChangeFacts(root);
        nint node = *(nint*)reader.Place.Value;
        _memory.BeforeChange(node);
        if (StreamPack.LiveOf(node) == 1) RemoveNode(root, reader.Place);
        else *(nint*)reader.Place.Value = StreamPack.MarkDeleted(_memory, node, reader.EntryAt, reader.Flags);
        facts.Length--;
        return true;
    }

    /// <summary>Updates the properties of a stream after individual deletions, of which this ID was the greatest.</summary>
    public void NoteDeleted(nint root, StreamId greatest, bool firstIsGone)
    {
        ref StreamFacts facts = ref ChangeFacts(root);
        if (greatest > facts.MaxDeletedId) facts.MaxDeletedId = greatest;
        if (facts.Length == 0) facts.FirstId = StreamId.Zero;
        else if (firstIsGone) facts.FirstId = FirstIdOf(root);
    }

    /// <summary>Removes the oldest entries. Returns the number removed.</summary>
    public long Trim(nint root, in StreamTrim trim)
    {
        ref StreamFacts facts = ref ChangeFacts(root);
        ref IdTree packs = ref StreamRoot.Of(root)->Packs;
        long removed = 0;
        while (packs.Count > 0)
        {
            if (!trim.ByMinId && facts.Length <= trim.MaxLength) break;
            IdPosition first = IdTrees.First(packs);
            nint node = *(nint*)first.Value;
            long live = StreamPack.LiveOf(node);
            if (trim.Limit != 0 && removed + live > trim.Limit) break;
            bool whole = trim.ByMinId
                ? !StreamPack.TryLastId(node, out StreamId last) || last < trim.MinId
                : facts.Length - live >= trim.MaxLength;
            if (!whole && trim.IsApproximate) break;
            _memory.BeforeChange(node);
            if (!whole)
            {
                long most = trim.ByMinId ? long.MaxValue : facts.Length - trim.MaxLength;
                *(nint*)first.Value =
                    StreamPack.MarkFirstDeleted(_memory, node, most, trim.ByMinId ? trim.MinId : StreamId.Max, out long marked);
                facts.Length -= marked;
                removed += marked;
                break;
            }

            RemoveNode(root, first);
            facts.Length -= live;
            removed += live;
        }

        if (facts.Length == 0) facts.FirstId = StreamId.Zero;
        else if (removed > 0) facts.FirstId = FirstIdOf(root);
        return removed;
    }

    /// <summary>
    /// Selects the live entries that a trim may remove if it has to keep some: it skips those and goes on to the next ones. Does not change
    /// the stream.
    /// </summary>
    public static void SelectTrimmed<TFilter>(nint root, in StreamTrim trim, ref TFilter wanted, List<StreamId> selected)
        where TFilter : IStreamEntryFilter, allows ref struct
    {
        long length = FactsOf(root).Length;
        for (IdPosition position = IdTrees.First(StreamRoot.Of(root)->Packs); position.Found; position = position.Next)
        {
            if (!trim.ByMinId && length <= trim.MaxLength) return;
            nint node = *(nint*)position.Value;
            long live = StreamPack.LiveOf(node);
            if (trim.Limit != 0 && selected.Count + live > trim.Limit) return;
            bool whole = trim.ByMinId
                ? !StreamPack.TryLastId(node, out StreamId last) || last < trim.MinId
                : length - live >= trim.MaxLength;
            var reader = new StreamReader(root, position.Id, StreamId.Max);
            for (; live > 0 && reader.MoveNext(); live--)
            {
                if (trim.ByMinId ? reader.Id >= trim.MinId : length <= trim.MaxLength) return;
                if (reader.Id > wanted.PassesAllAfter) return;
                if (wanted.Passes(reader.Id)) continue;
                selected.Add(reader.Id);
                length--;
            }

            // As Redis: the trim ends with the node in which it would have ended without skipping.
            if (!whole) return;
        }
    }

    /// <summary>
    /// Validates the listpack of a node with this ID from outside. Returns the number of live entries and the ID of the last one.
    /// </summary>
    public static bool IsSound(ReadOnlySpan<byte> listpack, StreamId id, out long live, out StreamId last) =>
        StreamPack.IsSound(listpack, id, out live, out last);

    /// <summary>
    /// Adds a node with a valid listpack to the index. Returns false if there is one with the same ID. The caller updates the properties of
    /// the stream.
    /// </summary>
    public bool TryAddNode(nint root, StreamId id, ReadOnlySpan<byte> listpack)
    {
        if (IdTrees.Find(StreamRoot.Of(root)->Packs, id).Found) return false;
        AddNode(root, id, StreamPack.Create(_memory, id, listpack));
        return true;
    }

    /// <summary>Calls <paramref name="visitor"/> with the ID of each node in order.</summary>
    public static void VisitNodes<TVisitor>(nint root, ref TVisitor visitor) where TVisitor : IStreamNodeVisitor, allows ref struct
    {
        for (IdPosition position = IdTrees.First(StreamRoot.Of(root)->Packs); position.Found; position = position.Next)
            visitor.Visit(position.Id, StreamPack.BytesOf(*(nint*)position.Value));
    }

    /// <inheritdoc/>
    public long CountOf(nint root) => FactsOf(root).Length;

    /// <inheritdoc/>
    public long ItemCountOf(nint root) => StreamRoot.Of(root)->Packs.Count;

    /// <inheritdoc/>
    public UInt128 CopyPage(nint root, UInt128 cursor, ElementBuffer into, int targetBytes) =>
        StreamCapture.CopyPage(StreamRoot.Of(root), cursor, into, targetBytes);

    /// <inheritdoc/>
    public NodeCapture BeginCapture(nint root) => new StreamNodeCapture(root);

    /// <summary>Copies one guarded node.</summary>
    public void CopyNode(nint root, nint node, ElementBuffer into) => StreamCapture.CopyNode(StreamRoot.Of(root), node, into);

    /// <inheritdoc/>
    public nint Duplicate(nint root)
    {
        nint made = Create();
        StreamRoot* from = StreamRoot.Of(root);
        StreamRoot* to = StreamRoot.Of(made);
        to->Facts = from->Facts;
        to->RadixNodes = from->RadixNodes;
        to->NextGroup = from->NextGroup;
        (to->Released, to->Releases) = (from->Released, from->Releases);
        to->Packs = _trees.Duplicate(from->Packs);
        for (IdPosition position = IdTrees.First(to->Packs); position.Found; position = position.Next)
        {
            nint node = *(nint*)position.Value;
            *(nint*)position.Value = StreamPack.Create(_memory, position.Id, StreamPack.BytesOf(node));
        }

        Groups.Duplicate(from, to);
        Producers.Duplicate(from, to);
        return made;
    }

    /// <inheritdoc/>
    public bool FreeSlice(nint root, ref SliceBudget budget)
    {
        StreamRoot* stream = StreamRoot.Of(root);
        Count(stream, isExtended: false);
        while (!budget.IsSpent)
        {
            budget.Spend();
            if (stream->Packs.Top != 0)
            {
                FreePack(_trees.TakeLast(ref stream->Packs));
            }
            else if (!Groups.FreeSome(stream) && !Producers.FreeSome(stream, ref budget))
            {
                _memory.Slabs.Free(root, stream->Header.RootBytes);
                return true;
            }
        }

        return false;
    }

    /// <inheritdoc/>
    public ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        ulong phase = cursor >> IdTrees.PathBits, path = cursor & PathMask;
        if (phase == 0)
        {
            _memory.Slabs.TryRelocate(root, StreamRoot.Of(root)->Header.RootBytes, out root);
            phase = PackPhase;
        }

        StreamRoot* stream = StreamRoot.Of(root);
        do
        {
            if (phase == PackPhase)
            {
                IdPosition position = _trees.Relocate(ref stream->Packs, ref path);
                if (position.Found)
                {
                    _memory.Slabs.TryRelocate(*(nint*)position.Value, StreamPack.BlockBytesOf(*(nint*)position.Value),
                        out *(nint*)position.Value);
                    path++;
                    continue;
                }

                (phase, path) = (ProducerPhase, 0);
            }

            if (phase == ProducerPhase)
            {
                if (Producers.Relocate(stream, ref path, ref budget)) continue;
                (phase, path) = (FirstGroupPhase, 0);
            }

            if (phase - FirstGroupPhase >= (ulong)stream->Groups.Count) return 0;
            if (path == 0) Groups.Relocate(stream, (int)phase - FirstGroupPhase);
            var group = new StreamGroup(stream->Groups[(int)phase - FirstGroupPhase]);
            if (_trees.Relocate(ref group.Block->Pending, ref path).Found) path = IdTrees.AfterLeaf(path);
            else (phase, path) = (phase + 1, 0);
        }
        while (budget.Spend());
        return phase << IdTrees.PathBits | path;
    }

    /// <inheritdoc/>
    public void Validate(nint root)
    {
        StreamRoot* stream = StreamRoot.Of(root);
        IdTrees.Validate(stream->Packs);
        long live = 0;
        for (IdPosition position = IdTrees.First(stream->Packs); position.Found; position = position.Next)
        {
            nint node = *(nint*)position.Value;
            Invariant.That(StreamPack.IdOf(node) == position.Id);
            bool sound = StreamPack.IsSound(StreamPack.BytesOf(node), position.Id, out long liveHere, out _);
            Invariant.That(sound);
            Invariant.That((nuint)StreamPack.LengthOf(node) + StreamPack.HeaderBytes <= StreamPack.BlockBytesOf(node));
            live += liveHere;
        }

        Invariant.That(live == stream->Facts.Length);
        Invariant.That(live == 0 ? stream->Facts.FirstId.IsZero : stream->Facts.FirstId == FirstIdOf(root));
        StreamGroups.Validate(stream);
        Producers.Validate(stream);
    }

    private static bool HasRoom(nint node, long bytes, StreamNodeLimits limits)
    {
        long maxBytes = limits.MaxBytes is > 0 and < Listpack.MaxBytes ? limits.MaxBytes : Listpack.MaxBytes;
        if (StreamPack.LengthOf(node) + bytes >= maxBytes) return false;
        if (limits.MaxEntries <= 0) return true;
        StreamPack.Read(node, out StreamPack.Master master);
        return master.Live + master.Deleted < limits.MaxEntries;
    }

    private void Count(StreamRoot* stream, bool isExtended)
    {
        if (stream->IsCounted != isExtended) ExtendedCount += isExtended ? 1 : -1;
        stream->IsCounted = isExtended;
    }

    private void AddNode(nint root, StreamId id, nint node)
    {
        StreamRoot* stream = StreamRoot.Of(root);
        stream->RadixNodes += RadixShape.NodesOf(stream->Packs, id);
        *(nint*)_trees.Insert(ref stream->Packs, id, out bool existed).Value = node;
        Invariant.That(!existed);
    }

    private void RemoveNode(nint root, IdPosition position)
    {
        StreamRoot* stream = StreamRoot.Of(root);
        (StreamId id, nint node) = (position.Id, *(nint*)position.Value);
        _trees.Remove(ref stream->Packs, id);
        stream->RadixNodes -= RadixShape.NodesOf(stream->Packs, id);
        FreePack(node);
    }

    private void FreePack(nint node) => _memory.Slabs.Free(node, StreamPack.BlockBytesOf(node));
}

/// <summary>Visits the nodes of a stream.</summary>
public interface IStreamNodeVisitor
{
    /// <summary>Visits one node: the ID of its first entry, and its listpack.</summary>
    void Visit(StreamId id, ReadOnlySpan<byte> listpack);
}
