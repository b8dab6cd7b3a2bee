using System;
using System.Runtime.InteropServices;

namespace Hexad.Search.Aggregation;

/// <summary>
/// The commonest GROUPBY without rows: at most one key, and reducers of numbers, all read from the index. A batch passes one column at a
/// time, so that the memory of many documents is fetched at once. Recent keys find their group in a small table.
/// </summary>
internal sealed class ColumnGrouper
{
    public const int BatchRows = 128;
    private const int NoField = -1, RecentBits = 9, MaxReducers = 16;

    private readonly SearchIndex _index;
    private readonly Grouper _grouper;
    private readonly Column? _key;
    private readonly int[] _fields;
    private readonly Recent[] _recent = new Recent[1 << RecentBits];
    private readonly double[] _numbers;

    private ColumnGrouper(SearchIndex index, Grouper grouper, Column? key, int[] fields) =>
        (_index, _grouper, _key, _fields, _numbers) = (index, grouper, key, fields, new double[BatchRows * fields.Length]);

    /// <summary>The bits are the whole key, unless it is a longer text.</summary>
    private readonly record struct Recent(ulong Bits, byte[]? LongText, Reducer[]? Group);

    /// <summary>Null if the stage needs rows.</summary>
    public static ColumnGrouper? Of(SearchIndex index, Stage stage, Collector collector, Account account)
    {
        if (stage is not GroupStage { Steps: [], Keys.Length: <= 1, Reducers.Length: <= MaxReducers } group) return null;
        Column? key = group.Keys is [int column] ? stage.Columns[column] : null;
        int?[] fields = Array.ConvertAll(group.Reducers, create => create(account) switch
        {
            Count => NoField,
            NumberReducer reducer when stage.Columns[reducer.Column] is { Kind: ColumnKind.Number } source => source.Position,
            _ => (int?)null,
        });
        return key?.Kind is (null or ColumnKind.SortText or ColumnKind.Number) && Array.TrueForAll(fields, static field => field.HasValue)
            ? new(index, (Grouper)collector, key, Array.ConvertAll(fields, static field => field!.Value)) : null;
    }

    public void Add(ReadOnlySpan<int> documents)
    {
        int[] fields = _fields;
        double[] numbers = _numbers;
        for (int r = 0; r < fields.Length; r++)
        {
            if (fields[r] == NoField) continue;
            for (int i = 0; i < documents.Length; i++) numbers[r * BatchRows + i] = _index.NumberOf(fields[r], documents[i]);
        }

        Span<ulong> keys = stackalloc ulong[BatchRows];
        for (int i = 0; i < documents.Length; i++) keys[i] = BitsOf(documents[i]);
        for (int i = 0; i < documents.Length; i++)
        {
            Reducer[] group = GroupOf(documents[i], keys[i]);
            for (int r = 0; r < group.Length; r++)
            {
                if (numbers[r * BatchRows + i] is var number && !double.IsNaN(number)) group[r].Add(number);
            }
        }

        _grouper.Seen += documents.Length;
    }

    // A short text is a one followed by its bytes. The hash of a longer one has the highest bit.
    private ulong BitsOf(int document)
    {
        if (_key is null) return 0;
        if (_key.Kind == ColumnKind.Number) return BitConverter.DoubleToUInt64Bits(_index.NumberOf(_key.Position, document));
        if (!_index.TryGetSortText(_key.Position, document, out ReadOnlySpan<byte> text)) return 0;
        if (text.Length >= sizeof(ulong)) return MemoryMarshal.Read<ulong>(text) * 31 + MemoryMarshal.Read<ulong>(text[^8..]) | 1UL << 63;
        ulong bits = 1;
        foreach (byte letter in text) bits = bits << 8 | letter;
        return bits;
    }

    private Reducer[] GroupOf(int document, ulong bits)
    {
        ref Recent recent = ref _recent[(bits ^ bits >> 32) * 0x9E3779B97F4A7C15 >> (64 - RecentBits)];
        return recent.Bits == bits && recent.LongText is null && recent.Group is { } group ? group : Find(document, bits, ref recent);
    }

    private Reducer[] Find(int document, ulong bits, ref Recent recent)
    {
        Value key = Value.Null;
        if (_key?.Kind == ColumnKind.SortText && _index.TryGetSortText(_key.Position, document, out ReadOnlySpan<byte> text))
        {
            if (recent.LongText is not null && text.SequenceEqual(recent.LongText)) return recent.Group!;
            key = Value.Of(text.ToArray());
        }
        else if (_key?.Kind == ColumnKind.Number && BitConverter.UInt64BitsToDouble(bits) is var number && !double.IsNaN(number))
        {
            key = number;
        }

        recent = new(bits, key.IsText && key.Text.Length >= sizeof(ulong) ? key.Text : null, _grouper.GroupOf(key));
        return recent.Group!;
    }
}
