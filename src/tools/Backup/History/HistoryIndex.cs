// What a continuous backup has, as text. Files that it does not name, and bytes beyond the end that it names, do not count.
//
//   hexad-history 1
//   max-age MILLISECONDS                         how much history is kept; absent until the first commit
//   span ERA POSITION SEGMENT LENGTH             an unbroken run of changes, and where it ends
//   snapshot STAMP POSITION SEGMENT CHECKSUM     one or more for each span; its changes begin with that segment, behind that position
//   checksum CRC                                 of the lines above
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>A place in the segments, and the position up to which the bytes before it have all changes.</summary>
public readonly record struct HistoryPlace(ChangePosition Position, long Segment, long Length = 0);

/// <summary>An ordinary backup whose shards have ended a stamp each.</summary>
/// <param name="Stamp">The greatest of these, and so the earliest that it can be restored to.</param>
/// <param name="Start">The start of a segment. No change that the snapshot lacks precedes it.</param>
/// <param name="Checksum">That of its nodes.json, which has those of the dumps.</param>
public sealed record HistorySnapshot(long Stamp, HistoryPlace Start, string Checksum);

/// <summary>Snapshots of one era, with all changes from the first one to <paramref name="End"/>.</summary>
public sealed record HistorySpan(long Era, HistoryPlace End, IReadOnlyList<HistorySnapshot> Snapshots)
{
    /// <summary>The earliest stamp that it can be restored to.</summary>
    public long First => Snapshots[0].Stamp;

    /// <summary>The latest one. It is below <see cref="First"/> until the changes have caught up with the first snapshot.</summary>
    public long Last => End.Position.WholeStamp;

    /// <summary>The times that a restore takes. The data until a time is that of the stamp before it.</summary>
    public string Times => $"from {TimeText.Of(First + 1)} to {TimeText.Of(Last + 1)}";
}

/// <summary>The spans of a continuous backup, the oldest first.</summary>
public sealed record HistoryIndex(IReadOnlyList<HistorySpan> Spans)
{
    internal const string Format = "hexad-history", Version = "1";

    /// <summary>The age that the backup has last kept to; null if there is none yet.</summary>
    public long? MaxAgeMs { get; init; }

    /// <summary>Those that cover a time.</summary>
    public IEnumerable<HistorySpan> Covering => Spans.Where(static span => span.First <= span.Last);

    /// <summary>Reads what <see cref="ToString"/> returns, with any line ends.</summary>
    /// <exception cref="InvalidDataException">Its message continues a sentence that begins with the name of the file.</exception>
    public static HistoryIndex Parse(string text)
    {
        string[] lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (lines.FirstOrDefault()?.Split(' ') is not [Format, var version]) throw Damage($"it does not begin with '{Format}'");
        if (version != Version)
            throw new InvalidDataException($"has the format {version}, and this release knows only {Version}. Use a newer release.");
        if (lines[^1] != ChecksumLine(lines[..^1])) throw Damage("it does not end with its checksum");
        List<HistorySpan> spans = [];
        List<HistorySnapshot> snapshots = [];
        long? maxAgeMs = lines[1].Split(' ') is ["max-age", var age] ? NumberOf(age) : null;
        foreach (string line in lines[(maxAgeMs is null ? 1 : 2)..^1])
        {
            if (line.Split(' ') is not [var kind, var stamp, var id, var segment, var last] || ChangePosition.Parse(id) is not { } position)
                throw Damage($"it has the line '{line}'");
            var place = new HistoryPlace(position, NumberOf(segment));
            if (kind == "span") spans.Add(new HistorySpan(NumberOf(stamp), place with { Length = NumberOf(last) }, snapshots = []));
            else if (kind == "snapshot" && spans.Count > 0) snapshots.Add(new HistorySnapshot(NumberOf(stamp), place, last));
            else throw Damage($"it has the line '{line}'");
        }

        if (spans.Exists(static span => span.Snapshots.Count == 0)) throw Damage("a span has no snapshot");
        return new HistoryIndex(spans) { MaxAgeMs = maxAgeMs };
    }

    /// <summary>The span that covers a stamp, and its last snapshot that is not later; null if there is none.</summary>
    public (HistorySpan Span, HistorySnapshot Snapshot)? Find(long stamp) =>
        Spans.LastOrDefault(span => span.First <= stamp && stamp <= span.Last) is { } found
            ? (found, found.Snapshots.Last(snapshot => snapshot.Stamp <= stamp))
            : null;

    /// <summary>
    /// Drops what no restore to the last <paramref name="ageMs"/> needs. These end at the latest stamp that is covered, or now if that is
    /// earlier: so neither a backup that has stood still nor a wrong clock on one side shortens the history.
    /// </summary>
    public HistoryIndex Keeping(long ageMs, long nowMs)
    {
        if (Covering.LastOrDefault() is not { } newest) return this with { MaxAgeMs = ageMs };
        long horizon = Math.Min(nowMs, newest.Last) - ageMs;
        HistorySpan[] kept = [.. Spans.Where(span => span.Last >= horizon || ReferenceEquals(span, Spans[^1])).Select(span =>
        {
            int outdatedCount = span.Snapshots.TakeWhile(snapshot => snapshot.Stamp <= Math.Min(horizon, span.Last)).Count() - 1;
            return span with { Snapshots = [.. span.Snapshots.Skip(outdatedCount)] };
        })];
        return new HistoryIndex(kept) { MaxAgeMs = ageMs };
    }

    public override string ToString()
    {
        List<string> lines = [$"{Format} {Version}"];
        if (MaxAgeMs is { } ageMs) lines.Add($"max-age {ageMs}");
        foreach (HistorySpan span in Spans)
        {
            lines.Add($"span {span.Era} {span.End.Position} {span.End.Segment} {span.End.Length}");
            lines.AddRange(span.Snapshots.Select(static it => $"snapshot {it.Stamp} {it.Start.Position} {it.Start.Segment} {it.Checksum}"));
        }

        return $"{string.Join('\n', lines)}\n{ChecksumLine(lines)}\n";
    }

    private static string ChecksumLine(IEnumerable<string> lines) =>
        $"checksum {Crc64.Of(Encoding.UTF8.GetBytes(string.Join('\n', lines))):x16}";

    private static long NumberOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        ? number
        : throw Damage($"'{text}' is no number");

    private static InvalidDataException Damage(string reason) => new($"is damaged: {reason}.");
}
