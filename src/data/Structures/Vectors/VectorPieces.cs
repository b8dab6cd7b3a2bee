using System;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// Writes a vector set as the items of Redis's module type "vectorset", version 0. All numbers are unsigned items.
///
/// <code>
/// head        dimensions, number of elements, quantization | M &lt;&lt; 8, flags (1 projection, 2 attributes), [input dimensions]
/// [matrix]    one string of floats, row by row
/// element     name, [attributes], vector: strings; then the count of the following numbers
///             id, level | form &lt;&lt; 24
///             for each layer from 0 on: number of links, room for links, their ids, [in form 1: the farthest link]
///             bits of the norm | bits of the range &lt;&lt; 32
/// </code>
///
/// The head, each 64 KB of the matrix and each slot are one piece. An id is a slot. Elements are written in form 0, which every Redis 8
/// reads and which takes no distances, and always with attributes, so that a piece can be read without the head.
/// </summary>
internal static class VectorPieces
{
    public const long Head = 0;
    public const ulong HasProjection = 1;
    public const ulong HasAttributes = 2;

    private const int CellsPerPiece = 16 * 1024;

    /// <summary>The number of the piece of a slot.</summary>
    public static long OfSlot(VectorSet set, int slot) => (set.Shape.ProjectionCells + CellsPerPiece - 1) / CellsPerPiece + slot;

    public static void Copy(VectorSet set, long piece, ElementBuffer into)
    {
        var to = new ModuleWriter(into);
        int slot = (int)(piece - OfSlot(set, 0));
        if (piece == Head) WriteHead(set, to);
        else if (slot > 0) WriteElement(set, slot, to);
        else if (slot == 0) to.String(MatrixPiece(set, piece));
        else to.Fragment(MatrixPiece(set, piece));
    }

    private static void WriteHead(VectorSet set, ModuleWriter to)
    {
        VectorShape shape = set.Shape;
        to.Unsigned((ulong)shape.Dimensions);
        to.Unsigned((ulong)set.Count);
        to.Unsigned((uint)shape.Quantization | (uint)shape.Links << 8);
        to.Unsigned(HasAttributes | (shape.InputDimensions > 0 ? HasProjection : 0));
        if (shape.InputDimensions > 0) to.Unsigned((ulong)shape.InputDimensions);
    }

    private static ReadOnlySpan<byte> MatrixPiece(VectorSet set, long piece)
    {
        ReadOnlySpan<float> rest = set.Projection[(int)((piece - 1) * CellsPerPiece)..];
        return MemoryMarshal.AsBytes(rest[..Math.Min(rest.Length, CellsPerPiece)]);
    }

    private static void WriteElement(VectorSet set, int slot, ModuleWriter to)
    {
        if (!set.Has(slot)) return;
        to.String(set.NameOf(slot));
        to.String(set.AttributesOf(slot));
        to.String(set.VectorOf(slot));
        int level = set.LevelOf(slot), numbers = 3;
        for (int layer = 0; layer <= level; layer++) numbers += 2 + set.LinksOf(slot, layer).Length;
        to.Unsigned((ulong)numbers);
        to.Unsigned((ulong)slot);
        to.Unsigned((ulong)level);
        for (int layer = 0; layer <= level; layer++)
        {
            ReadOnlySpan<int> links = set.LinksOf(slot, layer);
            to.Unsigned((ulong)links.Length);
            to.Unsigned((ulong)Math.Max(links.Length, set.Shape.LinksOn(layer)));
            foreach (int other in links) to.Unsigned((ulong)other);
        }

        to.Unsigned(BitConverter.SingleToUInt32Bits(set.NormOf(slot)) | (ulong)BitConverter.SingleToUInt32Bits(set.RangeOf(slot)) << 32);
    }
}
