using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO.Hashing;
using System.Linq;
using System.Runtime.CompilerServices;
using Hexad.Keyspace;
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
internal sealed class VectorField : FieldIndex, IManyValues, INodeGuard
{
    /// <summary>These bound the time for a document and a vector. A larger M or EF_CONSTRUCTION acts as the limit.</summary>
    public const int MaxVectors = 1024, MaxLinks = 256, MaxConstructionWidth = 4096;

    private const int NameBytes = 2 * sizeof(int);

    // The work of the graph that takes as long as indexing a byte of text, and that of one step of an insertion.
    private const int WorkPerByte = 1024, WorkPerStep = 16 << 20;

    private readonly int _position;
    private readonly IndexMemory _memory;
    private readonly VectorSets _sets;
    private readonly SparseArray<int> _lastSlots;
    private readonly SparseArray<(int Document, int Previous)> _elements;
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
    public int DocumentEnd => _lastSlots.End;

    /// <summary>The buffers for the next query.</summary>
    public VectorRanking? SpareRanking { get; set; }

    private VectorComponents Components => field ??= new VectorComponents(Options);

    private VectorInsertion Insertion => field ??= new VectorInsertion();

    // Other documents are added between its steps.
    private VectorInsertion SlicedInsertion => field ??= new VectorInsertion();

    private int ConstructionWidth => Math.Clamp(Options.EfConstruction, Shape.Links, MaxConstructionWidth);

    private VectorMeasure Measure => Options.Metric == VectorMetric.InnerProduct ? VectorMeasure.Inverted : VectorMeasure.Euclidean;

    public int DocumentOf(int slot) => _elements[slot].Document;

    /// <summary>0 if the document has no vector.</summary>
    public int LastSlotOf(int document) => _lastSlots.Get(document);

    /// <summary>The next vector of the same document, or 0.</summary>
    /// <remarks>Mostly there is one vector for each document, and knowing that saves a cache miss.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int SlotBefore(int slot) => _elements.Count == _lastSlots.Count ? 0 : _elements[slot].Previous;

    /// <summary>The distance of the nearest vector that the key of a document has now; NaN if it has none.</summary>
    public double DistanceOf(int document, EntryRef fetched, VectorComponents query, double querySquare)
    {
        FieldValues values = Index.ValuesOf(document, _position, fetched);
        double least = double.NaN;
        for (int i = 0; i < values.Count; i++)
        {
            if (!values.IsJson && query.TryMeasure(values.Text(i), out double distance)) return distance;
            if (TryRead(values, i)) least = double.MinNumber(least, Components.DistanceTo(query, querySquare));
        }

        return least;
    }

    /// <summary>Brings the keys of a few documents into the cache, with the start of their vectors.</summary>
    public void FetchVectors(ReadOnlySpan<int> documents, Span<EntryRef> entries) =>
        Index.Reader.Fetch(Index.Documents, documents, Index.Fields[_position].Selector, entries);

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
        for (int i = 0; i < values.Count; i++)
        {
            if (!TryRead(values, i)) continue;
            Components.Encode(Shape, Measure, Insertion.Search.Query);
            BeginInsertion(Insertion, document, i);
            TryEndInsertion(Insertion, document, i, long.MaxValue);
        }
    }

    /// <inheritdoc/>
    public override void Remove(int document)
    {
        for (int slot = LastSlotOf(document); slot != 0;) slot = Discard(slot);
        _lastSlots.Remove(document);
    }

    /// <summary>What adding vectors costs, in bytes of text that take as long to index.</summary>
    public long AdditionBytes(int count) => count * BytesOfDistances((long)ConstructionWidth * Shape.Links, Count + count);

    /// <inheritdoc/>
    public long RemovalBytes(int document)
    {
        int count = 0;
        for (int slot = LastSlotOf(document); slot != 0; slot = SlotBefore(slot)) count++;
        return count * BytesOfDistances(4L * Shape.Links * Shape.Links, Count);
    }

    /// <inheritdoc/>
    public IEnumerable<int> Replace(int document, FieldValues values)
    {
        var codes = new EncodedVector?[values.Count];
        for (int i = 0; i < codes.Length; i++)
        {
            if (TryRead(values, i)) Components.Encode(Shape, Measure, codes[i] = new EncodedVector());
        }

        return Replace(document, codes);
    }

    /// <inheritdoc/>
    public override FieldSearch Search(FieldNode node, DocumentSet? filter) => new VectorQuery(this, (VectorNode)node, filter);

    /// <inheritdoc/>
    public override bool FreeSlice(ref SliceBudget budget)
    {
        if (!_lastSlots.FreeSlice(ref budget) || !_elements.FreeSlice(ref budget)) return false;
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
        for (int slot = 1; slot < _elements.End; slot++)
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

    // No search compares more than all vectors, though choosing the links compares each several times.
    private long BytesOfDistances(long count, int vectorCount)
    {
        const int WorkToReach = 256, ComparisonsOfVector = 8;
        if (Options.Algorithm == VectorAlgorithm.Flat) count = 0;
        return Backlog.BytesPerUnit + Options.Dimensions / 16
            + Math.Min(count, (long)ComparisonsOfVector * vectorCount) * (Options.Dimensions + WorkToReach) / WorkPerByte;
    }

    // A vector that is at its position already stays in the graph, so appending one costs one insertion.
    private IEnumerable<int> Replace(int document, EncodedVector?[] codes)
    {
        int slot = LastSlotOf(document);
        for (_lastSlots.Remove(document); slot != 0;)
        {
            int position = BinaryPrimitives.ReadInt32BigEndian(Set.NameOf(slot)[sizeof(int)..]), previous = SlotBefore(slot);
            bool stays = codes.ElementAtOrDefault(position) is { } code && Set.HasDirection(slot, code) && Set.NormOf(slot) == code.Norm;
            if (stays) codes[position] = null;
            if (stays) Attach(slot, document);
            else Discard(slot);
            slot = previous;
            yield return stays ? 1 : Backlog.StepItems;
        }

        for (int i = 0; i < codes.Length; i++)
        {
            if (codes[i] is not { } code) continue;
            SlicedInsertion.Search.Query.CopyFrom(code);
            BeginInsertion(SlicedInsertion, document, i);
            while (!TryEndInsertion(SlicedInsertion, document, i, WorkPerStep))
                yield return WorkPerStep / WorkPerByte / Backlog.BytesPerUnit;
            yield return Backlog.StepItems;
        }
    }

    private void BeginInsertion(VectorInsertion insertion, int document, int position)
    {
        using var charge = new Charge(_memory);
        if (_root == 0) new VectorSet(_root = _sets.Create(Shape)).Measure = Measure;
        if (Options.Algorithm != VectorAlgorithm.Flat)
            insertion.Begin(Set, NameOf(document, position, stackalloc byte[NameBytes]), ConstructionWidth);
    }

    private bool TryEndInsertion(VectorInsertion insertion, int document, int position, long work)
    {
        bool isFlat = Options.Algorithm == VectorAlgorithm.Flat;
        if (!isFlat && !insertion.Run(Set, ref work)) return false;
        ReadOnlySpan<byte> name = NameOf(document, position, stackalloc byte[NameBytes]);
        int slot;
        using (new Charge(_memory)) slot = isFlat ? _sets.AddUnlinked(Set, name, insertion.Search.Query) : _sets.Add(Set, name, insertion);
        Attach(slot, document);
        return true;
    }

    private static Span<byte> NameOf(int document, int position, Span<byte> room)
    {
        BinaryPrimitives.WriteInt64BigEndian(room, (long)document << 32 | (uint)position);
        return room;
    }

    private void Attach(int slot, int document)
    {
        _elements.Reach(slot) = (document, LastSlotOf(document));
        _lastSlots.Reach(document) = slot;
    }

    // Returns the slot before it.
    private int Discard(int slot)
    {
        int previous = SlotBefore(slot);
        _elements.Remove(slot);
        using var charge = new Charge(_memory);
        _sets.Remove(Set, slot);
        return previous;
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
