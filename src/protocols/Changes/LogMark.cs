using System;
using System.Buffers;
using System.Collections.Immutable;
using System.Globalization;
using System.Linq;
using Hexad.Durability;
using Hexad.Wire.Bus;

namespace Hexad.ChangeRules;

/// <summary>An entry of a shard's stream that says which stamp the next writes have. As text: <c>stamp:written:closed state</c>.</summary>
/// <param name="Stamp">That of the writes up to the next mark, unless they have a label.</param>
/// <param name="Written">No write before the next mark has a greater stamp.</param>
/// <param name="Closed">All changes up to this stamp precede the mark, and are committed.</param>
/// <param name="State">Null if it has not changed.</param>
public readonly record struct LogMark(long Stamp, long Written, long Closed, LogState? State = null)
{
    /// <summary>Reads what <see cref="ToString"/> returns; null if the text is something else.</summary>
    public static LogMark? Parse(ReadOnlySpan<char> text)
    {
        Span<Range> parts = stackalloc Range[3];
        int space = text.IndexOf(' ');
        ReadOnlySpan<char> numbers = space < 0 ? text : text[..space];
        if (numbers.Split(parts, ':') != 3 || !TryNumber(numbers[parts[0]], out long stamp)
            || !TryNumber(numbers[parts[1]], out long written) || !TryNumber(numbers[parts[2]], out long closed)) return null;
        if (space < 0) return new LogMark(stamp, written, closed);
        return LogState.Parse(text[(space + 1)..].ToString()) is { } state ? new LogMark(stamp, written, closed, state) : null;
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Stamp}:{Written}:{Closed}{(State is null ? "" : " ")}{State}");

    internal static bool TryNumber(ReadOnlySpan<char> text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number < StampClock.Limit;
}

/// <summary>What an operator has chosen.</summary>
/// <param name="Era">Positions count only within it. A greater one replaces it in all shards. 0: the log is off.</param>
/// <param name="MaxAgeMs">For how long a member keeps a file that it no longer writes to.</param>
/// <param name="MaxBytes">How much it keeps of such files.</param>
/// <param name="Purged">No change up to this stamp is served.</param>
/// <param name="Identity">A random number that outlasts eras. That of the shard with slot 0 is the cluster's, and moves with it.</param>
public readonly record struct LogSettings(long Era, long MaxAgeMs, long MaxBytes, long Purged = 0, long Identity = 0)
{
    public static LogSettings? Parse(string text) =>
        text.Split(':') is [var first, var second, var third, var fourth, .. { Length: <= 1 } fifth]
        && LogMark.TryNumber(first, out long era) && LogMark.TryNumber(second, out long ageMs) && LogMark.TryNumber(third, out long bytes)
        && LogMark.TryNumber(fourth, out long purged) && LogMark.TryNumber(fifth.FirstOrDefault("0"), out long identity)
            ? new LogSettings(era, ageMs, bytes, purged, identity)
            : null;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Era}:{MaxAgeMs}:{MaxBytes}:{Purged}{(Identity == 0 ? "" : $":{Identity}")}");
}

/// <summary>The side of a shard in a slot move.</summary>
public enum MoveSide
{
    Source,
    Target,
}

/// <summary>Slots that are moving, and the stamp at which the source has ended their history.</summary>
public sealed record OpenMove(MoveSide Side, long End, SlotRanges Slots)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{(int)Side}:{End}:{LogState.TextOf(Slots)}");

    internal static OpenMove? Parse(string text) => text.Split(':') is [("0" or "1") and var side, var stamp, var ranges]
        && LogMark.TryNumber(stamp, out long end) && LogState.SlotsOf(ranges) is { } slots
            ? new OpenMove(side == "0" ? MoveSide.Source : MoveSide.Target, end, slots)
            : null;
}

/// <summary>What the members of a shard know about its log. It is data: in the stream, the files and snapshots.</summary>
/// <param name="Settings">What an operator has chosen.</param>
/// <param name="Since">The stamp at which the shard has entered the era.</param>
/// <param name="Lineage">A word that stays the same for as long as the shard cannot have lost a committed write.</param>
/// <param name="Held">The slots whose history the shard writes.</param>
/// <param name="Moves">Slots that it may get, or get back.</param>
public sealed record LogState(LogSettings Settings, long Since, string Lineage, SlotRanges Held, ImmutableArray<OpenMove> Moves)
{
    /// <summary>The end of the lineage of a single shard, all of whose changes count as those of slot 0.</summary>
    public const string SingleShardSuffix = ".1";

    public const string ShardedSuffix = ".s";

    public static LogState Off { get; } = new(default, 0, "", SlotRanges.Empty, []);

    public bool IsOn => Settings.Era > 0;

    public bool IsUndivided => IsOfSingleShard(Lineage);

    public static bool IsOfSingleShard(string lineage) => lineage.EndsWith(SingleShardSuffix, StringComparison.Ordinal);

    /// <summary>The lineage that a shard has after its conversion.</summary>
    public static string Divided(string lineage) =>
        IsOfSingleShard(lineage) ? lineage[..^SingleShardSuffix.Length] + ShardedSuffix : lineage;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Settings};{Since};{Lineage};{TextOf(Held)};{string.Join('+', Moves)}");

    // A line of an append-only file has a limit, which thousands of ranges would exceed.
    internal static string TextOf(SlotRanges slots) =>
        slots.Ranges.Length <= SlotSet.Bytes / 8 ? $"{slots}" : "x" + Convert.ToHexString(slots.ToSet().Bits);

    internal static SlotRanges? SlotsOf(string text)
    {
        if (!text.StartsWith('x')) return SlotRanges.TryParse(text, out SlotRanges? slots) ? slots : null;
        byte[] bits = new byte[SlotSet.Bytes];
        return Convert.FromHexString(text.AsSpan(1), bits, out _, out int length) == OperationStatus.Done && length == bits.Length
            ? SlotRanges.Of(slot => SlotSet.Has(bits, slot) ? 1 : 0)
            : null;
    }

    internal static LogState? Parse(string text)
    {
        if (text.Split(';') is not [var first, var second, var lineage, var ranges, var list]
            || LogSettings.Parse(first) is not { } settings || !LogMark.TryNumber(second, out long since)
            || SlotsOf(ranges) is not { } held) return null;
        OpenMove?[] moves = [.. list.Split('+', StringSplitOptions.RemoveEmptyEntries).Select(OpenMove.Parse)];
        return moves.Contains(null) ? null : new LogState(settings, since, lineage, held, [.. moves.OfType<OpenMove>()]);
    }
}
