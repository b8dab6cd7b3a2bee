using System;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Memory;

namespace Hexad.Structures;

/// <summary>The time series of a node (see <see cref="TimeSeries"/>): their blocks, options, labels and rules.</summary>
public sealed unsafe class SeriesStore(CollectionMemory memory) : ICollection
{
    private readonly IdTrees _trees = new(memory);
    private int _lastIndex;

    public SampleWriter Samples { get; } = new(memory);

    private SlabAllocator Slabs => memory.Slabs;

    /// <summary>Creates an empty series.</summary>
    public nint Create(in SeriesSettings settings)
    {
        var root = (SeriesRoot*)Slabs.AllocateZeroed((nuint)sizeof(SeriesRoot));
        root->Header.RootBytes = (uint)sizeof(SeriesRoot);
        (root->Settings, root->LastTime) = (settings, -1);
        root->Chunks = new IdTree { ValueBytes = sizeof(long), Kind = StreamNodeKind.Plain };
        Samples.Revise(new TimeSeries((nint)root));
        return (nint)root;
    }

    /// <summary>Creates an empty index of labels.</summary>
    public LabelPostings CreatePostings(KeyHasher hasher) => new(memory, hasher, ++_lastIndex);

    /// <summary>Changes the options. If the retention changes, samples beyond the old or the new one are freed.</summary>
    public void Alter(TimeSeries series, in SeriesSettings settings)
    {
        bool movesFloor = settings.Retention != series.Settings.Retention;
        if (movesFloor) Samples.DropHidden(series);
        series.Root->Settings = settings;
        if (movesFloor) Samples.DropHidden(series);
    }

    public void SetLabels(TimeSeries series, ReadOnlySpan<byte> labels)
    {
        if (labels.IsEmpty) series.Root->Labels.Free(Slabs);
        else series.Root->Labels.Set(Slabs, labels);
        series.Root->IndexedBy = 0;
    }

    public void SetSource(TimeSeries series, ReadOnlySpan<byte> key) => series.Root->Source.Set(Slabs, key);

    public void RemoveSource(TimeSeries series) => series.Root->Source.Free(Slabs);

    public void AddRule(TimeSeries series, in CompactionRule rule, ReadOnlySpan<byte> destination)
    {
        int index = series.Rules.Length;
        ResizeRules(series, index + 1);
        series.Rules[index] = rule;
        SetDestination(series, index, destination);
    }

    public void SetDestination(TimeSeries series, int index, ReadOnlySpan<byte> key) => series.Rules[index].DestinationKey.Set(Slabs, key);

    public void RemoveRule(TimeSeries series, int index)
    {
        Span<CompactionRule> rules = series.Rules;
        rules[index].DestinationKey.Free(Slabs);
        rules[(index + 1)..].CopyTo(rules[index..]);
        ResizeRules(series, rules.Length - 1);
    }

    /// <inheritdoc/>
    public long CountOf(nint root) => new TimeSeries(root).StoredCount;

    /// <inheritdoc/>
    public long ItemCountOf(nint root) => new TimeSeries(root).ChunkCount;

    /// <inheritdoc/>
    public UInt128 CopyPage(nint root, UInt128 cursor, ElementBuffer into, int targetBytes) =>
        (ulong)SeriesCapture.CopyPage(new TimeSeries(root), (long)cursor, into, targetBytes);

    /// <inheritdoc/>
    public NodeCapture BeginCapture(nint root) => new SeriesCapture(new TimeSeries(root));

    /// <summary>Makes a copy without source and rules: a destination has one source.</summary>
    public nint Duplicate(nint root)
    {
        var source = new TimeSeries(root);
        var copy = new TimeSeries(Create(source.Settings));
        SetLabels(copy, source.Labels);
        Samples.SetEnd(copy, source.Tail);
        copy.Root->Count = source.StoredCount;
        copy.Root->Chunks = _trees.Duplicate(source.Root->Chunks);
        for (IdPosition at = IdTrees.First(copy.Root->Chunks); at.Found; at = at.Next)
        {
            ReadOnlySpan<byte> block = SampleChunk.BlockOf(SampleChunk.At(at));
            SampleChunk.At(at) = (SampleChunk*)Slabs.Allocate((nuint)block.Length);
            block.CopyTo(new Span<byte>(SampleChunk.At(at), block.Length));
        }

        return (nint)copy.Root;
    }

    /// <inheritdoc/>
    public bool FreeSlice(nint root, ref SliceBudget budget)
    {
        var series = new TimeSeries(root);
        SeriesRoot* fields = series.Root;
        for (; fields->Chunks.Top != 0; budget.Spend())
        {
            if (budget.IsSpent) return false;
            var chunk = (SampleChunk*)_trees.TakeLast(ref fields->Chunks);
            Slabs.Free((nint)chunk, chunk->Bytes);
        }

        foreach (ref CompactionRule rule in series.Rules) rule.DestinationKey.Free(Slabs);
        fields->Rules.Free(Slabs);
        fields->Source.Free(Slabs);
        fields->Labels.Free(Slabs);
        if (fields->TailRoom > 0) Slabs.Free((nint)fields->Tail, (nuint)(fields->TailRoom * Sample.Bytes));
        Slabs.Free(root, fields->Header.RootBytes);
        return true;
    }

    /// <inheritdoc/>
    public ulong Relocate(ref nint root, ulong cursor, ref SliceBudget budget)
    {
        if (cursor == 0) RelocateHead(ref root);
        while (_trees.Relocate(ref ((SeriesRoot*)root)->Chunks, ref cursor) is { Found: true } at)
        {
            Slabs.TryRelocate((nint)SampleChunk.At(at), SampleChunk.At(at)->Bytes, out *(nint*)at.Value);
            cursor++;
            if (!budget.Spend()) return cursor;
        }

        return 0;
    }

    /// <inheritdoc/>
    public void Validate(nint root)
    {
        var series = new TimeSeries(root);
        IdTrees.Validate(series.Root->Chunks);
        Span<Sample> room = stackalloc Sample[SampleCodec.MaxSamples];
        long count = 0, last = -1;
        for (IdPosition at = IdTrees.First(series.Root->Chunks); at.Found; at = at.Next)
        {
            Check(SampleChunk.Decode(SampleChunk.BlockOf(SampleChunk.At(at)), room));
            Invariant.That(last == SampleChunk.LastTimeAt(at));
        }

        Check(series.Tail);
        Invariant.That(series.IsEmpty == (count == 0));
        Invariant.That(count == series.StoredCount);
        Invariant.That(last == series.LastTime);

        void Check(ReadOnlySpan<Sample> samples)
        {
            foreach (Sample sample in samples)
            {
                Invariant.That(sample.Time > last);
                (last, count) = (sample.Time, count + 1);
            }
        }
    }

    private void ResizeRules(TimeSeries series, int count)
    {
        if (count == 0) series.Root->Rules.Free(Slabs);
        else series.Root->Rules.Resize(Slabs, count * Unsafe.SizeOf<CompactionRule>());
    }

    private void RelocateHead(ref nint root)
    {
        Slabs.TryRelocate(root, (nuint)sizeof(SeriesRoot), out root);
        var fields = (SeriesRoot*)root;
        fields->Rules.Relocate(Slabs);
        fields->Source.Relocate(Slabs);
        fields->Labels.Relocate(Slabs);
        foreach (ref CompactionRule rule in new TimeSeries(root).Rules) rule.DestinationKey.Relocate(Slabs);
        if (fields->TailRoom > 0)
            Slabs.TryRelocate((nint)fields->Tail, (nuint)(fields->TailRoom * Sample.Bytes), out *(nint*)&fields->Tail);
    }
}
