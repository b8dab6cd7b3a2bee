using System;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// The beginning of the block of one element of a vector set. Only the table of slots has its address; links and the tree of names have
/// its slot, so the block can move.
///
/// <code>
/// 0    this header
/// 40   vector              VectorShape.PaddedBytes, right after Range: a distance reads both
///      base layer          count i32, BaseRoom slots i32
///      upper layer × Level count i32, UpperRoom slots i32
///      name
/// </code>
///
/// Contract: the methods get the size of the vector from the caller, and check nothing.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct VectorNode
{
    /// <summary>The highest layer of an element. Redis has the same.</summary>
    public const int MaxLevel = 16;

    /// <summary>The most links on one layer that Redis reads from a file.</summary>
    public const int MaxRoom = 4 * VectorShape.MaxLinks;

    /// <summary>Null, or a block with a length (i32) and as many bytes.</summary>
    public byte* Attributes;
    public int Left;
    public int Right;

    /// <summary>The number of elements in this subtree of the names.</summary>
    public int Size;
    public int NameLength;
    public ushort BaseRoom;
    public ushort UpperRoom;
    public byte Level;

    /// <summary>The highest level in this subtree of the names.</summary>
    public byte TopLevel;
    public float Norm;
    public float Range;

    public readonly ReadOnlySpan<byte> AttributeText => Attributes == null ? default : new(Attributes + sizeof(int), *(int*)Attributes);

    public readonly nuint AttributeBlockBytes => (nuint)(sizeof(int) + *(int*)Attributes);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static byte* VectorOf(VectorNode* node) => (byte*)(node + 1);

    /// <summary>The address of the count of a layer, which its slots follow. The layer above the highest is the name.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int* LayerOf(VectorNode* node, int vectorBytes, int layer) =>
        (int*)(VectorOf(node) + vectorBytes) + (layer == 0 ? 0 : 1 + node->BaseRoom + (layer - 1) * (1 + node->UpperRoom));

    public readonly int RoomOn(int layer) => layer == 0 ? BaseRoom : UpperRoom;

    /// <summary>The size of the block.</summary>
    public readonly nuint BlockBytes(int vectorBytes) =>
        (nuint)(sizeof(VectorNode) + vectorBytes + sizeof(int) * (1 + BaseRoom + Level * (1 + UpperRoom))) + (nuint)NameLength;
}

/// <summary>The root block of a vector set.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct VectorRoot
{
    public CollectionHeader Header;

    /// <summary>For each slot from 1 on, the address of its block, or an odd number: twice the next free slot, plus 1.</summary>
    public nint* Slots;
    public float* Projection;
    public long Id;
    public long LastElementId;

    /// <summary>Counts the changes, so that a search in slices notices them.</summary>
    public long Version;
    public VectorShape Shape;
    public int PaddedBytes;
    public int SlotRoom;

    /// <summary>The highest slot that was ever used.</summary>
    public int LastSlot;
    public int FreeSlot;
    public int AttributeCount;
    public int NameRoot;

    /// <summary>Where searches begin: of the elements with the highest level, the one with the first name.</summary>
    public int Entry;
    public VectorMeasure Measure;
}
