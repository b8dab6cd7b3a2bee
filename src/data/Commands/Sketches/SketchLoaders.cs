// Builds filters and sketches from the items of a file or a payload; the structures describe the formats. A table is allocated when its
// string begins, and filled as its bytes arrive. The system gives it memory only for the bytes that are written.
using System;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Reads groups of items. Each group has a pattern of tags, and a step that checks it and says which group follows.</summary>
internal abstract class SketchLoader(SketchTables tables) : ModuleLoader
{
    private const int LongestPattern = 9, NoTable = -1;

    private readonly long[] _numbers = new long[LongestPattern];
    private string _pattern = "";
    private Step? _step;
    private int _read;
    private long _tableOffset = NoTable;

    /// <summary>Takes a complete group. <paramref name="bytes"/> are those of its last item, unless that is a table.</summary>
    protected delegate bool Step(nint root, ReadOnlySpan<byte> bytes);

    public override nint Create()
    {
        Begin();
        return tables.NewRoot();
    }

    public override bool Take(nint root, in ModuleItem item)
    {
        if (item.Tag == ModuleTag.String && Expects('t')) return BeginString(root, item.Bytes.Length) && TakePiece(root, item.Bytes, true);
        char tag = item.Tag switch { ModuleTag.Unsigned => 'u', ModuleTag.Double => 'd', ModuleTag.String => 's', _ => '?' };
        return Expects(tag) && Advance(root, item.Signed, item.Bytes);
    }

    public override bool BeginString(nint root, int length)
    {
        if (!Expects('t')) return Expects('s');
        _tableOffset = SketchTables.BytesOf(root);
        return Advance(root, length, default);
    }

    public override bool TakePiece(nint root, ReadOnlySpan<byte> piece, bool isLast)
    {
        if (_tableOffset == NoTable) return base.TakePiece(root, piece, isLast);
        if (piece.ContainsAnyExcept((byte)0)) tables.Overwrite(root, _tableOffset, piece);
        _tableOffset = isLast ? NoTable : _tableOffset + piece.Length;
        return true;
    }

    public override bool End(nint root) => _step is null;

    /// <summary>Says which group comes first.</summary>
    protected abstract void Begin();

    /// <summary>
    /// Says which group follows: u is an integer, d a double, s a string. A group may end with t, the string of a table: the step gets its
    /// length as an integer, and must add a table of that length, which is then filled. Returns true.
    /// </summary>
    protected bool Expect(string pattern, Step step)
    {
        (_pattern, _step, _read) = (pattern, step, 0);
        return true;
    }

    /// <summary>An integer of the group.</summary>
    protected long Whole(int index) => _numbers[index];

    /// <summary>A double of the group.</summary>
    protected double Real(int index) => BitConverter.Int64BitsToDouble(_numbers[index]);

    private bool Expects(char tag) => _step is not null && _pattern[_read] == tag;

    private bool Advance(nint root, long number, ReadOnlySpan<byte> bytes)
    {
        _numbers[_read++] = number;
        if (_read < _pattern.Length) return true;
        Step step = _step!;
        _step = null;
        return step(root, bytes);
    }
}

internal sealed class BloomLoader(BloomFilters filters) : SketchLoader(filters)
{
    private const string LayerPattern = "ududuut";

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

    private bool Layer(nint root, ReadOnlySpan<byte> _)
    {
        int bytes = (int)Whole(6);
        var layer = new BloomLayer(Whole(0), 0, Real(1), Real(3), (int)Whole(2), (byte)Whole(5));
        if (layer.HashCount != Whole(2) || layer.Power != Whole(5) || Whole(4) != 8L * bytes) return false;
        if (!layer.Fits(bytes) || bytes > SketchTables.MaxBytes - SketchTables.BytesOf(root)) return false;
        filters.AddLayer(root, layer, bytes);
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
        return head.BytesOfAll(_tableCount) > 0 && Expect("ut", Table);
    }

    private bool Table(nint root, ReadOnlySpan<byte> _)
    {
        CuckooHead head = CuckooFilters.HeadOf(root);
        if (Whole(1) != head.BytesOf(SketchTables.TableCountOf(root)) || Whole(0) != Whole(1) / head.BucketSize) return false;
        filters.Expand(root);
        return SketchTables.TableCountOf(root) == _tableCount || Expect("ut", Table);
    }
}

internal sealed class CountMinLoader(CountMinSketches sketches) : SketchLoader(sketches)
{
    protected override void Begin() => Expect("uuut", All);

    private bool All(nint root, ReadOnlySpan<byte> _)
    {
        var head = new CountMinHead(Whole(0), Whole(1), Whole(2));
        if (head.Bytes == 0 || head.Bytes != Whole(3)) return false;
        sketches.Start(root, head);
        return true;
    }
}

internal sealed class TopKLoader(TopKSketches sketches) : SketchLoader(sketches)
{
    private int _named;

    protected override void Begin() => Expect("uuudt", Counters);

    private bool Counters(nint root, ReadOnlySpan<byte> _)
    {
        var head = new TopKHead(Whole(0), Whole(1), Whole(2), Real(3));
        if (head.Bytes == 0 || head.CountersBytes != Whole(4)) return false;
        sketches.Start(root, head);
        return Expect("t", Heap);
    }

    private bool Heap(nint root, ReadOnlySpan<byte> _)
    {
        if (Whole(0) != TopKSketches.HeadOf(root).HeapBytes) return false;
        sketches.AddHeap(root);
        return Expect("s", Name);
    }

    private bool Name(nint root, ReadOnlySpan<byte> name)
    {
        if (name is not [.., 0]) return false;
        sketches.LoadName(root, _named++, name[..^1]);
        return _named == TopKSketches.HeadOf(root).K || Expect("s", Name);
    }
}

internal sealed class TDigestLoader(TDigests digests) : SketchLoader(digests)
{
    private long _count;
    private int _weighed;
    private int _kept;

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
        digests.Append(root, new Centroid(Real(0), 0));
        return double.IsFinite(Real(0)) && Expect("d", TDigests.HeadOf(root).Count < _count ? Mean : Weight);
    }

    // A centroid of weight 0 is what RedisBloom makes of a single observation that it has loaded.
    private bool Weight(nint root, ReadOnlySpan<byte> _)
    {
        double weight = Real(0);
        if (!double.IsInteger(weight) || weight < 0 || weight > TDigestHead.MaxWeight - TDigests.HeadOf(root).Weight) return false;
        if (weight > 0) TDigests.Weigh(root, _weighed, _kept++, (long)weight);
        if (++_weighed < _count) return Expect("d", Weight);
        TDigests.Truncate(root, _kept);
        return true;
    }
}
