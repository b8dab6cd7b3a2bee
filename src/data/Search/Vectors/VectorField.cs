using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO.Hashing;
using Hexad.Structures;

namespace Hexad.Search.Vectors;

/// <summary>
/// The index of a VECTOR field: the graph of vector sets over 8-bit codes, or for FLAT the codes alone. The vectors themselves exist only
/// in their keys, where <see cref="VectorRanking"/> reads those of the candidates.
///
/// <code>
/// document ─▶ slot of its last vector ─▶ slot of the one before …          the name of an element: document i32, position i32
/// </code>
///
/// Costs: a byte for each dimension, and about 200 more with M = 16, or 70 for FLAT.
/// </summary>
internal sealed class VectorField : FieldIndex, INodeGuard
{
    /// <summary>A write is indexed in one step, so these bound its time. A larger M or EF_CONSTRUCTION acts as the limit.</summary>
    public const int MaxVectors = 1024, MaxLinks = 256, MaxConstructionWidth = 4096;

    private const int NameBytes = 2 * sizeof(int);

    private readonly int _position;
    private readonly IndexMemory _memory;
    private readonly VectorSets _sets;
    private readonly NativeArray<int> _lastSlots;
    private readonly NativeArray<(int Document, int Previous)> _elements;
    private readonly List<VectorImage> _images = [];
    private VectorReader? _reader;
    private nint _root;

    public VectorField(SearchIndex index, int position, VectorOptions options, IndexMemory memory)
    {
        (Index, _position, Options, _memory) = (index, position, options, memory);
        _sets = new VectorSets(new CollectionMemory(memory.Slabs) { Guard = this });
        (_lastSlots, _elements) = (new(memory), new(memory));
        int links = Math.Clamp(options.Algorithm == VectorAlgorithm.SvsVamana ? options.M / 2 : options.M, VectorShape.MinLinks, MaxLinks);
        Shape = new VectorShape(options.Dimensions, Quantization.Int8, links, InputDimensions: 0);
    }

    public SearchIndex Index { get; }

    public VectorOptions Options { get; }

    public VectorShape Shape { get; }

    /// <summary>The number of vectors.</summary>
    public int Count => _root == 0 ? 0 : Set.Count;

    /// <summary>Valid while <see cref="Count"/> is not 0.</summary>
    public VectorSet Set => new(_root);

    /// <summary>All documents with vectors have smaller numbers.</summary>
    public int DocumentEnd => _lastSlots.Length;

    /// <summary>The buffers for the next query.</summary>
    public VectorRanking? SpareRanking { get; set; }

    private VectorComponents Components => field ??= new VectorComponents(Options);

    private VectorInsertion Insertion => field ??= new VectorInsertion();

    private VectorMeasure Measure => Options.Metric == VectorMetric.InnerProduct ? VectorMeasure.Inverted : VectorMeasure.Euclidean;

    public int DocumentOf(int slot) => _elements[slot].Document;

    /// <summary>0 if the document has no vector.</summary>
    public int LastSlotOf(int document) => _lastSlots.Get(document);

    /// <summary>The next vector of the same document, or 0.</summary>
    public int SlotBefore(int slot) => _elements[slot].Previous;

    /// <summary>The distance of the nearest vector that the key of a document has now; NaN if it has none.</summary>
    public double DistanceOf(int document, VectorComponents query, double querySquare)
    {
        FieldValues values = Index.ValuesOf(document, _position);
        double least = double.NaN;
        for (int i = 0; i < values.Count; i++)
        {
            if (!values.IsJson && query.TryMeasure(values.Text(i), out double distance)) return distance;
            if (TryRead(values, i)) least = double.MinNumber(least, Components.DistanceTo(query, querySquare));
        }

        return least;
    }

    /// <inheritdoc/>
    public override string? Check(FieldValues values)
    {
        if (!values.IsJson)
        {
            int length = values.Text(0).Length;
            return length == Options.VectorBytes ? null
                : $"Could not add vector with blob size {length} (expected size {Options.VectorBytes})";
        }

        // As RediSearch: of several matches, those that are no vectors are passed over.
        if (values.Count > 1) return values.Count > MaxVectors ? $"More than {MaxVectors} vectors in one field" : null;
        JsonValue value = values.Json(0);
        return value.Kind == JsonKind.Null || TryRead(values, 0) ? null
            : !value.IsArray ? "Invalid JSON type: the field takes an array of numbers"
            : value.Count != Options.Dimensions ? $"Invalid vector length. Expected {Options.Dimensions}, got {value.Count}"
            : "Invalid vector element: it is no number of the field's type";
    }

    /// <inheritdoc/>
    public override void Add(int document, FieldValues values)
    {
        Span<byte> name = stackalloc byte[NameBytes];
        for (int i = 0; i < values.Count; i++)
        {
            if (!TryRead(values, i)) continue;
            Components.Encode(Shape, Measure, Insertion.Search.Query);
            BinaryPrimitives.WriteInt64BigEndian(name, (long)document << 32 | (uint)i);
            Attach(Insert(name), document);
        }
    }

    /// <inheritdoc/>
    public override void Remove(int document)
    {
        using var charge = new Charge(_memory);
        for (int slot = LastSlotOf(document); slot != 0; slot = _lastSlots[document] = SlotBefore(slot)) _sets.Remove(Set, slot);
    }

    /// <inheritdoc/>
    public override FieldSearch Search(FieldNode node, DocumentSet? filter) => new VectorQuery(this, (VectorNode)node, filter);

    /// <inheritdoc/>
    public override bool FreeSlice(ref SliceBudget budget)
    {
        _lastSlots.Free();
        _elements.Free();
        using var charge = new Charge(_memory);
        if (_root != 0 && _sets.FreeSlice(_root, ref budget)) _root = 0;
        return _root == 0;
    }

    /// <inheritdoc/>
    public override IEnumerable<byte[]>? Save() => Options.Algorithm == VectorAlgorithm.Flat ? null : Parts();

    /// <inheritdoc/>
    public override bool Load(ReadOnlySpan<byte> part)
    {
        using var charge = new Charge(_memory);
        _reader ??= new VectorReader(_sets, Index.Hasher);
        if (_root == 0) _root = _reader.Create();
        return VectorImage.Load(_reader, Set, part);
    }

    /// <inheritdoc/>
    public override bool FinishLoad(DocumentSet kept)
    {
        if (_reader is null) return true;
        if (!_reader.IsComplete(Set) || Set.Shape != Shape) return false;
        (Set.Measure, _reader) = (Measure, null);
        for (int slot = Count; slot > 0; slot--)
        {
            if (Set.NameOf(slot).Length != NameBytes) return false;
            int document = BinaryPrimitives.ReadInt32BigEndian(Set.NameOf(slot));
            if (kept.Has(document))
            {
                Attach(slot, document);
                continue;
            }

            using var charge = new Charge(_memory);
            _sets.Remove(Set, slot);
        }

        return true;
    }

    /// <inheritdoc/>
    public override ulong Digest(DocumentTable documents)
    {
        ulong sum = 0;
        for (int slot = 1; slot < _elements.Length; slot++)
        {
            if (!Set.Has(slot)) continue;
            ulong code = XxHash3.HashToUInt64(Set.VectorOf(slot), BitConverter.SingleToInt32Bits(Set.RangeOf(slot)));
            sum += XxHash3.HashToUInt64(documents.KeyOf(DocumentOf(slot)), (long)code);
        }

        return sum;
    }

    /// <inheritdoc/>
    public void BeforeChange(nint node)
    {
        foreach (VectorImage image in _images) image.BeforeChange(node);
    }

    private bool TryRead(FieldValues values, int i) =>
        values.IsJson ? Components.TryRead(values.Json(i)) : Components.TryRead(values.Text(i));

    private int Insert(ReadOnlySpan<byte> name)
    {
        using var charge = new Charge(_memory);
        if (_root == 0) new VectorSet(_root = _sets.Create(Shape)).Measure = Measure;
        if (Options.Algorithm == VectorAlgorithm.Flat) return _sets.AddUnlinked(Set, name, Insertion.Search.Query);
        long work = long.MaxValue;
        Insertion.Begin(Set, name, Math.Clamp(Options.EfConstruction, Shape.Links, MaxConstructionWidth));
        Insertion.Run(Set, ref work);
        return _sets.Add(Set, name, Insertion);
    }

    private void Attach(int slot, int document)
    {
        _elements.Reach(slot) = (document, LastSlotOf(document));
        _lastSlots.Reach(document) = slot;
    }

    private IEnumerable<byte[]> Parts()
    {
        if (Count == 0) yield break;
        using var image = new VectorImage(_sets, _root);
        _images.Add(image);
        try
        {
            while (image.Next() is { } part) yield return part;
        }
        finally
        {
            _images.Remove(image);
        }
    }

    // Books what the graph takes from the allocator within a scope.
    private readonly ref struct Charge(IndexMemory memory)
    {
        private readonly IndexMemory _memory = memory;
        private readonly long _before = memory.Slabs.UsedBytes;

        public void Dispose() => _memory.Charge(_memory.Slabs.UsedBytes - _before);
    }
}
