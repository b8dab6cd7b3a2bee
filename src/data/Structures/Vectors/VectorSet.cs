using System;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Hexad.Structures;

/// <summary>
/// Reads one vector set; <see cref="VectorSets"/> describes the structure, and changes it. An element is identified by its slot, a number
/// from 1 on that it keeps until it is removed.
///
/// Contract: this is an address. It and the spans that it returns are valid until the set changes or is defragmented. A slot that is passed
/// in holds an element, and a layer is not above the level of that element.
/// </summary>
public readonly unsafe struct VectorSet(nint root)
{
    private const int LineBytes = 64;
    private const int PrefetchedBytes = 16 * LineBytes;

    // What it costs to reach a vector, in the time that it takes to compare one byte.
    private const int ReachCost = 256;

    internal readonly VectorRoot* Root = (VectorRoot*)root;

    public ref readonly VectorShape Shape => ref Root->Shape;

    /// <summary>How elements are compared. It is not saved, and must be set before the first link is made.</summary>
    public ref VectorMeasure Measure => ref Root->Measure;

    public int Count => Root->NameRoot == 0 ? 0 : Node(Root->NameRoot)->Size;

    /// <summary>The number of elements with attributes.</summary>
    public int AttributeCount => Root->AttributeCount;

    /// <summary>Distinguishes the set from all others that the node has had.</summary>
    public long Id => Root->Id;

    /// <summary>Grows by one with each vector that is added or replaced.</summary>
    public long LastElementId => Root->LastElementId;

    /// <summary>The highest layer of the graph.</summary>
    public int TopLevel => Root->Entry == 0 ? 0 : Node(Root->Entry)->Level;

    /// <summary>The matrix of <see cref="VectorProjection"/>; empty if the set has none.</summary>
    public ReadOnlySpan<float> Projection => new(Root->Projection, (int)Shape.ProjectionCells);

    /// <summary>The work for one distance: see <see cref="VectorSearch.WorkPerSlice"/>.</summary>
    public int DistanceCost => Root->PaddedBytes + ReachCost;

    /// <summary>The slot of an element; 0 if there is none.</summary>
    public int Find(ReadOnlySpan<byte> name) => new VectorNames(this).Find(name);

    /// <summary>The number of elements whose names sort before <paramref name="name"/>, or, if it is included, not after it.</summary>
    public int CountBefore(ReadOnlySpan<byte> name, bool isIncluded) => new VectorNames(this).CountBefore(name, isIncluded);

    /// <summary>The slot of the element that has <paramref name="rank"/> names before it.</summary>
    public int AtRank(int rank) => new VectorNames(this).AtRank(rank);

    public ReadOnlySpan<byte> NameOf(int slot)
    {
        VectorNode* node = Node(slot);
        return new(VectorNode.LayerOf(node, Root->PaddedBytes, node->Level + 1), node->NameLength);
    }

    /// <summary>The attributes of an element; empty if it has none.</summary>
    public ReadOnlySpan<byte> AttributesOf(int slot) => Node(slot)->AttributeText;

    /// <summary>The stored components: see <see cref="EncodedVector"/>.</summary>
    public ReadOnlySpan<byte> VectorOf(int slot) => new(VectorNode.VectorOf(Node(slot)), Shape.VectorBytes);

    public float NormOf(int slot) => Node(slot)->Norm;

    public float RangeOf(int slot) => Node(slot)->Range;

    /// <summary>Whether the vector of an element differs from this one in its length at most.</summary>
    public bool HasDirection(int slot, EncodedVector vector) => RangeOf(slot) == vector.Range && vector.Bytes.StartsWith(VectorOf(slot));

    /// <summary>Restores the components of an element.</summary>
    public void Decode(int slot, Span<float> to) => EncodedVector.Decode(Shape, VectorOf(slot), NormOf(slot), RangeOf(slot), to);

    /// <summary>The highest layer that has the element.</summary>
    public int LevelOf(int slot) => Node(slot)->Level;

    /// <summary>The slots of the neighbours of an element.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<int> LinksOf(int slot, int layer)
    {
        int* count = Layer(slot, layer);
        return new(count + 1, *count);
    }

    /// <summary>The distance of two elements by <see cref="Measure"/>. That of the cosine is from 0 to 2.</summary>
    public float Distance(int slot, int other) =>
        Distance(VectorNode.VectorOf(Node(slot)), Node(slot)->Range, Node(slot)->Norm, Measure, other);

    /// <summary>The distance of a vector and an element, by the measure of the vector.</summary>
    public float Distance(EncodedVector vector, int slot)
    {
        fixed (byte* bytes = vector.Bytes) return Distance(bytes, vector.Range, vector.Norm, vector.Measure, slot);
    }

    /// <summary>Whether any number is the slot of an element that is on this layer.</summary>
    internal bool IsOn(int slot, int layer) => Has(slot) && Node(slot)->Level >= layer;

    /// <summary>Whether any number is the slot of an element.</summary>
    public bool Has(int slot) => slot > 0 && slot <= Root->LastSlot && (Root->Slots[slot] & 1) == 0;

    internal bool IsFull(int slot, int layer) => *Layer(slot, layer) >= Shape.LinksOn(layer);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal VectorNode* Node(int slot) => (VectorNode*)Root->Slots[slot];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal int* Layer(int slot, int layer) => VectorNode.LayerOf(Node(slot), Root->PaddedBytes, layer);

    /// <summary>Begins to load what a distance reads first. The processor notices that a longer vector follows.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Prefetch(int slot)
    {
        if (!Sse.IsSupported) return;
        // The address of a field would be checked for null by a read, which waits for the memory.
        byte* vector = VectorNode.VectorOf(Node(slot)), end = vector + Math.Min(Root->PaddedBytes, PrefetchedBytes);
        for (byte* line = (byte*)((nint)(vector - sizeof(float)) & -LineBytes); line < end; line += LineBytes) Sse.Prefetch0(line);
    }

    // A vector with infinite components is as far from everything as a zero vector, so that distances can always be ordered.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal float Distance(byte* vector, float range, float norm, VectorMeasure measure, int slot)
    {
        const float Int8Steps = 127;
        VectorNode* node = Node(slot);
        byte* other = VectorNode.VectorOf(node);
        int bytes = Root->PaddedBytes;
        if (measure != VectorMeasure.Cosine)
            return OfCodes(measure, VectorKernels.DotInt8(vector, other, bytes) * (range * node->Range), norm, node->Norm);
        float distance = Shape.Quantization switch
        {
            Quantization.Int8 => 1 - VectorKernels.DotInt8(vector, other, bytes) * (range / Int8Steps * (node->Range / Int8Steps)),
            Quantization.None => 1 - VectorKernels.DotFloat(vector, other, bytes),
            _ => VectorKernels.DifferentBits(vector, other, bytes) * 2f / Shape.Dimensions,
        };
        return distance is >= 0 and <= 2 ? distance : distance < 0 ? 0 : distance > 2 ? 2 : 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static float OfCodes(VectorMeasure measure, float product, float square, float otherSquare)
    {
        float distance = measure == VectorMeasure.Product ? -product : MathF.Abs(square + otherSquare - 2 * product);
        if (measure == VectorMeasure.Inverted) distance = distance / square / otherSquare;
        return distance < float.MaxValue ? distance : float.MaxValue;
    }
}
