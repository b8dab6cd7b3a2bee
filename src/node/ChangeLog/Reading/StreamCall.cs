using System;
using System.Globalization;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>Where a read begins.</summary>
internal enum Beginning
{
    AfterPosition,
    Oldest,
    Now,
}

/// <summary>XREAD or XRANGE on <c>__changes__:ERA[:FIRST-LAST][:arguments][:ended]</c>.</summary>
internal sealed record StreamCall(string Name, long Era, SlotRanges Slots, ChangeForm Form)
{
    /// <summary>The most entries in a reply.</summary>
    public const int MaxCount = 10_000;

    private const string Prefix = ChangeStreamName.Prefix;
    private const string Syntax = "ERR syntax error", BadId = "ERR Invalid stream ID specified as stream command argument";
    private const string BadNumber = "ERR value is not an integer or out of range";

    private static readonly ChangePosition Last = ChangePosition.EndOf(ChangesModule.MaxStamp);

    public bool IsRange { get; private init; }

    /// <summary>Whether the era may have ended. The reply then has what the files have left of it.</summary>
    public bool MayHaveEnded { get; private init; }

    public Beginning Beginning { get; private init; }

    public ChangePosition After { get; private init; }

    public ChangePosition End { get; private init; } = Last;

    /// <summary>Null if the call names none.</summary>
    public int? Count { get; private init; }

    /// <summary>Null: it does not block. 0: without a limit.</summary>
    public long? BlockMs { get; private init; }

    public static string NameOf(long era) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{era}");

    /// <summary>The read of a standby.</summary>
    public static StreamCall OfPull(long era, SlotRanges slots, ChangePosition after) =>
        new(NameOf(era), era, slots, ChangeForm.Command) { After = after, Count = LinkPages.MaxCount };

    public static bool NamesStream(CommandRow row, in Arguments call)
    {
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            if (call[keys.Position] is { Length: >= 12 } key && Ascii.Equals(key[..Prefix.Length], Prefix)) return true;
        return false;
    }

    /// <summary>Null if the call is wrong.</summary>
    public static StreamCall? Parse(in Arguments call, bool isRange, bool isSharded, out string error)
    {
        string[] words = new string[Math.Min(call.Count, 9)];
        for (int i = 0; i < words.Length; i++) words[i] = Encoding.Latin1.GetString(call[i][..Math.Min(call[i].Length, 128)]);
        error = "ERR The stream of changes is read alone";
        if (!isRange && (call.Count > 8 || !Is(words[^3], "STREAMS"))) return null;
        error = $"ERR The name of the stream of changes is {Prefix}ERA{(isSharded ? "[:FIRST-LAST]" : "")}[:arguments]";
        if (OfName(words[isRange ? 1 : ^2], isSharded) is not { } stream) return null;
        StreamCall? parsed = isRange ? stream.From(words[2], words[3]) : stream.Behind(words[^1]);
        error = BadId;
        return parsed?.With(isRange ? words.AsSpan(4) : words.AsSpan(1..^3), out error);
    }

    private static bool Is(string word, string keyword) => word.Equals(keyword, StringComparison.OrdinalIgnoreCase);

    private static bool TryNumber(string text, out long number)
    {
        bool isValid = ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong exact);
        number = (long)Math.Min(exact, ChangesModule.MaxStamp);
        return isValid;
    }

    private static StreamCall? OfName(string name, bool isSharded)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal)) return null;
        string[] parts = name[Prefix.Length..].Split(':');
        bool mayHaveEnded = parts is [_, .., "ended"];
        if (mayHaveEnded) parts = parts[..^1];
        ChangeForm form = parts is [_, .., "arguments"] ? ChangeForm.EntryWithArguments : ChangeForm.Entry;
        if (form == ChangeForm.EntryWithArguments) parts = parts[..^1];
        (long first, long last) = (0, SlotIndex.Count - 1);
        bool hasSlots = parts.Length == 1 || (isSharded && parts is [_, var range] && range.Split('-') is [var from, var to]
            && TryNumber(from, out first) && TryNumber(to, out last) && first <= last && last < SlotIndex.Count);
        return hasSlots && TryNumber(parts[0], out long era)
            ? new StreamCall(name, era, SlotRanges.Between((int)first, (int)last), form) { MayHaveEnded = mayHaveEnded }
            : null;
    }

    // A stamp alone has the given number.
    private static ChangePosition? PositionOf(string id, long number)
    {
        string[] parts = id.Split('-');
        return parts.Length <= 2 && TryNumber(parts[0], out long stamp) && (parts.Length == 1 || TryNumber(parts[1], out number))
            ? new ChangePosition(stamp, Math.Min(number, Last.Number))
            : null;
    }

    private static ChangePosition Before(ChangePosition position) =>
        position.Number > 0 ? position with { Number = position.Number - 1 } : ChangePosition.EndOf(position.Stamp - 1);

    private StreamCall? Behind(string id) => id == "$" ? this with { Beginning = Beginning.Now } : At(PositionOf(id, 0));

    private StreamCall? At(ChangePosition? after) => after is not { } position ? null
        : this with { After = position, Beginning = position <= default(ChangePosition) ? Beginning.Oldest : Beginning.AfterPosition };

    private StreamCall? From(string start, string end)
    {
        ChangePosition? after = start == "-" ? default(ChangePosition)
            : start.StartsWith('(') ? PositionOf(start[1..], 0) : PositionOf(start, 0) is { } first ? Before(first) : null;
        ChangePosition? last = end == "+" ? Last
            : !end.StartsWith('(') ? PositionOf(end, Last.Number) : PositionOf(end[1..], Last.Number) is { } next ? Before(next) : null;
        return last is { } position && At(after) is { } call ? call with { IsRange = true, End = position } : null;
    }

    private StreamCall? With(ReadOnlySpan<string> options, out string error)
    {
        error = Syntax;
        if (options.IsEmpty) return this;
        bool isCount = Is(options[0], "COUNT");
        if (options.Length < 2 || (IsRange ? !isCount || options.Length > 2 : !isCount && !Is(options[0], "BLOCK"))) return null;
        error = BadNumber;
        if (!TryNumber(options[1], out long number)) return null;
        // As Redis: COUNT 0 is no limit for XREAD, and no entry for XRANGE.
        int? count = number == 0 && !IsRange ? null : (int)Math.Min(number, MaxCount);
        return (isCount ? this with { Count = count } : this with { BlockMs = number }).With(options[2..], out error);
    }
}
