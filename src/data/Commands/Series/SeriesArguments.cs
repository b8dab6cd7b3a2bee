using System;
using System.Text;
using Hexad.Core;
using Hexad.Options;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>
/// The options of a call, from one argument up to another. As Redis: a keyword counts where it occurs first, also among the labels, and
/// unknown arguments are ignored. Clients rely on that: redis-py sends IGNORE and ON_DUPLICATE after LABELS.
/// </summary>
internal readonly ref struct SeriesArguments(string command, Arguments all, int start, int end)
{
    private readonly Arguments _all = all;

    public SeriesArguments(scoped in CommandContext call, int start) : this(call.Row.FullName, call.Arguments, start, call.Count)
    {
    }

    public int End => end;

    public string WrongArity => ErrorReplies.WrongArity(command);

    /// <summary>An argument; an empty one from the end on.</summary>
    public ReadOnlySpan<byte> this[int index] => index < end ? _all[index] : default;

    public static Aggregator AggregatorOf(ReadOnlySpan<byte> name) => (Aggregator)NumberOf(name, CompactionPolicy.Aggregators);

    public static string NameOf(Aggregator aggregator) => CompactionPolicy.Aggregators[(int)aggregator];

    /// <summary>The index of a name in a list whose first entry stands for none.</summary>
    public static int NumberOf(ReadOnlySpan<byte> name, ReadOnlySpan<string> names)
    {
        for (int i = 1; i < names.Length; i++)
            if (Ascii.EqualsIgnoreCase(name, names[i])) return i;
        return 0;
    }

    public SeriesArguments Between(int first, int after) => new(command, _all, first, after);

    public bool Is(int index, ReadOnlySpan<byte> keyword) => Ascii.EqualsIgnoreCase(this[index], keyword);

    public bool Has(ReadOnlySpan<byte> keyword) => Has(keyword, out _);

    /// <summary>Finds a keyword. If it is missing, <paramref name="index"/> is the end.</summary>
    public bool Has(ReadOnlySpan<byte> keyword, out int index)
    {
        for (index = start; index < end; index++)
            if (_all[index].Length == keyword.Length && Is(index, keyword)) return true;
        return false;
    }

    public bool TryLong(int index, out long value) => NumberText.TryInt64(this[index], out value);

    public bool TryTime(int index, out long time) => TryLong(index, out time) && time >= 0;

    public bool TryDouble(int index, out double value) => FloatText.TryParse(this[index], out value);

    /// <summary>Reads the two ends of a range. Returns the error, or null.</summary>
    public string? ReadEnds(int index, out long from, out long to)
    {
        (from, to) = (0, long.MaxValue);
        if (!Is(index, "-"u8) && !TryTime(index, out from)) return SeriesErrors.BadFrom;
        return Is(index + 1, "+"u8) || TryTime(index + 1, out to) ? null : SeriesErrors.BadTo;
    }
}
