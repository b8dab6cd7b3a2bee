using System;

namespace Hexad.Structures;

/// <summary>
/// Filters that can be copied in chunks (SCANDUMP and LOADCHUNK): a header with everything but the tables, then the bytes of the tables.
/// A snapshot has a note with the header as its first item, and a note with the offset before each piece of a table.
/// </summary>
public abstract class ChunkedFilters(CollectionMemory memory) : SketchTables(memory)
{
    /// <summary>The header of a filter.</summary>
    public abstract byte[] HeaderOf(nint root);

    /// <summary>The bytes of the tables that a header describes; 0 if it is invalid or beyond a limit.</summary>
    public abstract long BytesFor(ReadOnlySpan<byte> header);

    /// <summary>Creates a filter with tables of zeros from a header that <see cref="BytesFor"/> has accepted.</summary>
    public abstract nint Create(ReadOnlySpan<byte> header);

    /// <inheritdoc/>
    protected override void SavePiece(nint root, int table, int offset, int length, ModuleWriter to)
    {
        NoteOffset(root, table, offset, to);
        SaveBytes(root, table, offset, length, to);
    }
}
