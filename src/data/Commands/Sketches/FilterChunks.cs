// SCANDUMP and LOADCHUNK of Bloom and cuckoo filters. The iterator that comes with a chunk is the offset of its end in the tables, plus 1:
//
//   SCANDUMP 0 ─▶ (1, header)    SCANDUMP 1 ─▶ (1 + n, n bytes)    …    ─▶ (0, nothing)
using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Copies filters in chunks.</summary>
internal static class FilterChunks
{
    /// <summary>The iterator of the header.</summary>
    public const long AfterHeader = 1;

    private const int MaxChunkBytes = 1 << 20;

    /// <summary>Replies with the chunk after an iterator. Returns false, without a reply, if there is none.</summary>
    public static bool TryScan(in CommandContext call, EntryRef entry, long iterator)
    {
        ReadOnlySpan<byte> chunk = iterator == 0
            ? SketchCalls.Structure<ChunkedFilters>(call, entry.Type).HeaderOf(entry.Root)
            : SketchTables.From(entry.Root, iterator - AfterHeader);
        if (chunk.IsEmpty) return false;
        chunk = chunk[..Math.Min(chunk.Length, MaxChunkBytes)];
        call.Reply.Array(2);
        call.Reply.Integer(iterator == 0 ? AfterHeader : iterator + chunk.Length);
        call.Reply.Bulk(chunk);
        return true;
    }

    /// <summary>Creates a filter from the header in a call of LOADCHUNK. Returns false, without a reply, if it cannot.</summary>
    public static bool TryCreate(in CommandContext call, ObjectType type)
    {
        ChunkedFilters filters = SketchCalls.Structure<ChunkedFilters>(call, type);
        if (!SketchCalls.HasRoomFor(call, filters.BytesFor(call[3]))) return false;
        EntryRef entry = default;
        CollectionEdit edit = call.Db.Build(type);
        edit.Become(ObjectEncoding.Native, filters.Create(call[3]));
        SketchCalls.Finish(call, ref edit, ref entry);
        call.Reply.Ok();
        return true;
    }

    /// <summary>Stores the chunk in a call of LOADCHUNK. Returns false, without a reply, if it does not fit into a table.</summary>
    public static bool TryLoad(in CommandContext call, EntryRef entry, long iterator)
    {
        long offset = iterator - AfterHeader - call[3].Length;
        int room = iterator < AfterHeader ? 0 : SketchTables.From(entry.Root, offset).Length;
        if (room == 0 || room < call[3].Length) return false;
        ChunkedFilters filters = SketchCalls.Structure<ChunkedFilters>(call, entry.Type);
        CollectionEdit edit = call.Db.Edit(ref entry);
        filters.Overwrite(edit.Root, offset, call[3]);
        SketchCalls.Finish(call, ref edit, ref entry);
        call.Reply.Ok();
        return true;
    }

    /// <summary>
    /// Propagates a new, empty filter as its header, before the call or in its place. Its shape depends on options, and a replica may
    /// have others.
    /// </summary>
    public static void PropagateCreation(in CommandContext call, ObjectType type, nint root)
    {
        Propagation propagation = call.Propagation;
        propagation.Also(call.Db.Index, 4);
        propagation.Add(((ChunkedType)DataTypes.Of(type)).LoadChunk);
        propagation.Add(call[1]);
        propagation.Add(AfterHeader);
        propagation.Add(SketchCalls.Structure<ChunkedFilters>(call, type).HeaderOf(root));
    }
}
