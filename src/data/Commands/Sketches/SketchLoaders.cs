// Builds filters and sketches from the items of a file or a payload; the structures describe the formats. A table is allocated when its
// bytes have arrived, never for a size that is only claimed.
using System;
using System.Collections.Generic;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Reads groups of items. Each group has a pattern of tags, and a step that checks it and says which group follows.</summary>
internal abstract class SketchLoader(SketchTables tables) : ModuleLoader
{
    private const int LongestPattern = 9;

    private readonly long[] _numbers = new long[LongestPattern];
    private string _pattern = "";
    private Step? _step;
    private int _read;

    /// <summary>Takes a complete group. <paramref name="bytes"/> are those of its last item.</summary>
    protected delegate bool Step(nint root, ReadOnlySpan<byte> bytes);

    public override nint Create()
    {
        Begin();
        return tables.NewRoot();
    }

    public override bool Take(nint root, in ModuleItem item)
    {
        char tag = item.Tag switch { ModuleTag.Unsigned => 'u', ModuleTag.Double => 'd', ModuleTag.String => 's', _ => '?' };
        if (_step is not { } step || tag != _pattern[_read]) return false;
        _numbers[_read++] = item.Signed;
        if (_read < _pattern.Length) return true;
        _step = null;
        return step(root, item.Bytes);
    }

    public override bool End(nint root) => _step is null;

    /// <summary>Says which group comes first.</summary>
    protected abstract void Begin();

    /// <summary>Says which group follows: u is an integer, d a double, s a string. Returns true.</summary>
    protected bool Expect(string pattern, Step step)
    {
        (_pattern, _step, _read) = (pattern, step, 0);
        return true;
    }

    /// <summary>An integer of the group.</summary>
    protected long Whole(int index) => _numbers[index];

    /// <summary>A double of the group.</summary>
    protected double Real(int index) => BitConverter.Int64BitsToDouble(_numbers[index]);
}

internal sealed class BloomLoader(BloomFilters filters) : SketchLoader(filters)
{
    private const string LayerPattern = "ududuus";

    private long _count;
    private long _layerCount;

    protected override void Begin() => Expect("uuuu", Head);

    private bool Head(nint root, ReadOnlySpan<byte> _)
    {
        (_count, _layerCount) = (Whole(0), Whole(1));
        if (_layerCount is < 1 or > BloomFilters.MaxLayers || (ulong)(Whole(2) | Whole(3)) > uint.MaxValue) return false;
        BloomFilters.Start(root, (BloomOptions)Whole(2), (uint)Whole(3));
        return BloomFilters.HeadOf(root).IsValid && Expect(LayerPattern, Layer);
    }

    private bool Layer(nint root, ReadOnlySpan<byte> bits)
    {
        var layer = new BloomLayer(Whole(0), 0, Real(1), Real(3), (int)Whole(2), (byte)Whole(5));
        if (layer.HashCount != Whole(2) || layer.Power != Whole(5) || Whole(4) != 8L * bits.Length) return false;
        if (!layer.Fits(bits.Length) || bits.Length > SketchTables.MaxBytes - SketchTables.BytesOf(root)) return false;
        bits.CopyTo(filters.AddLayer(root, layer, bits.Length));
        return Expect("u", Count);
    }

    private bool Count(nint root, ReadOnlySpan<byte> _)
    {
        int last = SketchTables.TableCountOf(root) - 1;
        if (!(BloomFilters.LayerOf(root, last) with { Count = Whole(0) }).Fits(SketchTables.TableOf(root, last).Length)) return false;
        BloomFilters.CountLastLayer(root, Whole(0));
        return last + 1 < _layerCount ? Expect(LayerPattern, Layer) : BloomFilters.HeadOf(root).Count == _count;
    }
}

internal sealed class CuckooLoader(CuckooFilters filters) : SketchLoader(filters)
{
    private long _tableCount;

    protected override void Begin() => Expect("uuuuuuu", Head);

    private bool Head(nint root, ReadOnlySpan<byte> _)
    {
        _tableCount = Whole(0);
        var head = new CuckooHead(Count: Whole(2), BucketCount: Whole(1), Whole(3), Whole(4), Whole(5), Whole(6));
        CuckooFilters.Start(root, head);
        return head.BytesOfAll(_tableCount) > 0 && Expect("us", Table);
    }

    private bool Table(nint root, ReadOnlySpan<byte> prints)
    {
        CuckooHead head = CuckooFilters.HeadOf(root);
        if (prints.Length != head.BytesOf(SketchTables.TableCountOf(root)) || Whole(0) != prints.Length / head.BucketSize) return false;
        prints.CopyTo(filters.Expand(root));
        return SketchTables.TableCountOf(root) == _tableCount || Expect("us", Table);
    }
}

internal sealed class CountMinLoader(CountMinSketches sketches) : SketchLoader(sketches)
{
    protected override void Begin() => Expect("uuus", All);

    private bool All(nint root, ReadOnlySpan<byte> counters)
    {
        var head = new CountMinHead(Whole(0), Whole(1), Whole(2));
        if (head.Bytes == 0 || head.Bytes != counters.Length) return false;
        counters.CopyTo(sketches.Start(root, head));
        return true;
    }
}

internal sealed class TopKLoader(TopKSketches sketches) : SketchLoader(sketches)
{
    private int _named;

    protected override void Begin() => Expect("uuuds", Counters);

    private bool Counters(nint root, ReadOnlySpan<byte> counters)
    {
        var head = new TopKHead(Whole(0), Whole(1), Whole(2), Real(3));
        if (head.Bytes == 0 || head.CountersBytes != counters.Length) return false;
        counters.CopyTo(sketches.Start(root, head));
        return Expect("s", Heap);
    }

    private bool Heap(nint root, ReadOnlySpan<byte> heap)
    {
        if (heap.Length != TopKSketches.HeadOf(root).HeapBytes) return false;
        sketches.AddHeap(root, heap);
        return Expect("s", Name);
    }

    private bool Name(nint root, ReadOnlySpan<byte> name)
    {
        if (name is not [.., 0]) return false;
        sketches.SetName(root, _named++, name[..^1]);
        return _named == TopKSketches.HeadOf(root).K || Expect("s", Name);
    }
}

internal sealed class TDigestLoader(TDigests digests) : SketchLoader(digests)
{
    private readonly List<double> _means = [];
    private long _count;
    private int _weighed;

    protected override void Begin() => Expect("ddduuuudd", Head);

    private bool Head(nint root, ReadOnlySpan<byte> _)
    {
        var head = new TDigestHead(Real(0)) { Min = Real(1), Max = Real(2), Compressions = Whole(6) };
        _count = Whole(4);
        if (head.Compression is not (>= 1 and <= TDigestHead.MaxCompression) || Whole(3) != head.Capacity) return false;
        if (_count < 0 || _count > head.Capacity || !double.IsFinite(head.Min) || !double.IsFinite(head.Max)) return false;
        digests.Start(root, head);
        if (Whole(5) == 0) return _count == 0 || (head.Min <= head.Max && Expect("d", Mean));
        // RedisBloom saves a single observation without its centroid.
        return _count == 0 && Whole(5) == 1 && head.Min == head.Max && digests.TryAdd(root, new Centroid(head.Min, 1));
    }

    private bool Mean(nint root, ReadOnlySpan<byte> _)
    {
        _means.Add(Real(0));
        return double.IsFinite(Real(0)) && Expect("d", _means.Count < _count ? Mean : Weight);
    }

    // A centroid of weight 0 is what RedisBloom makes of a single observation that it has loaded.
    private bool Weight(nint root, ReadOnlySpan<byte> _)
    {
        double weight = Real(0);
        if (!double.IsInteger(weight) || weight < 0 || weight > TDigestHead.MaxWeight - TDigests.HeadOf(root).Weight) return false;
        if (weight > 0) digests.Append(root, new Centroid(_means[_weighed], (long)weight));
        return ++_weighed == _count || Expect("d", Weight);
    }
}
