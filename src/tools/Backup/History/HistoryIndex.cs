// What a continuous backup has, as text. Files that it does not name, and bytes beyond the end that it names, do not count.
//
//   hexad-history 2
//   id HEX                                       names this directory in the cluster's list of readers
//   max-age MILLISECONDS                         how much history is kept
//   min-snapshots COUNT                          and the least number of snapshots
//   span ERA POSITION SEGMENT LENGTH             an unbroken run of changes, and where it ends
//   cluster IDENTITY LINEAGE...                  whose data its last snapshot is
//   node ID HOST:PORT [PRIMARY]                  each member, for the last span
//   ended REASON
//   snapshot STAMP POSITION SEGMENT CHECKSUM     one or more for each span; its changes begin with that segment, behind that position
//   checksum CRC                                 of the lines above
//
// Format 1 has only max-age, span and snapshot.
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

    /// <summary>Whether it can be restored to any stamp.</summary>
    public bool Covers => First <= Last;

    /// <summary>Whose data it is; null if its snapshots cannot be read.</summary>
    public SpanOrigin? Origin { get; init; }

    /// <summary>The nodes at its last change; none if they are not known.</summary>
    public IReadOnlyList<ClusterMember> Members { get; init; } = [];

    /// <summary>Why it has ended.</summary>
    public SpanEnding Ending { get; init; }

    /// <summary>The times that a restore takes. The data until a time is that of the stamp before it.</summary>
    public string Times => $"from {TimeText.Of(First + 1)} to {TimeText.Of(Last + 1)}";

    /// <summary>Whether a segment is one of its own.</summary>
    public bool HasSegment(long segment) => Snapshots[0].Start.Segment <= segment && segment <= End.Segment;
}

/// <summary>The spans of a continuous backup, the oldest first.</summary>
public sealed record HistoryIndex(IReadOnlyList<HistorySpan> Spans)
{
    internal const string Format = "hexad-history", Version = "2";

    /// <summary>A random name of the directory; null until this release has written to it.</summary>
    public string? Id { get; init; }

    /// <summary>The number of snapshots that are kept whatever their age.</summary>
    public int MinSnapshots { get; init; } = 1;

    /// <summary>The age that the backup has last kept to; null if there is none yet.</summary>
    public long? MaxAgeMs { get; init; }

    /// <summary>Those that cover a time.</summary>
    public IEnumerable<HistorySpan> Covering => Spans.Where(static span => span.Covers);

    /// <summary>The words for those times.</summary>
    public string Times => string.Join(",\nand ", Covering.Select(static span => $"the times {span.Times}").DefaultIfEmpty("no time yet"));

    /// <summary>
    /// The spans at whose ends "latest" can be: the last one before each lost shard or other cluster, and the last of all. If there are
    /// several, the operator has to choose.
    /// </summary>
    public List<(HistorySpan Span, SpanEnding Before)> Ends()
    {
        List<(HistorySpan, SpanEnding)> ends = [];
        HistorySpan? last = null;
        foreach (HistorySpan span in Spans)
        {
            if (span.Covers) last = span;
            if (last is null || span.Ending is not (SpanEnding.LostShard or SpanEnding.OtherCluster)) continue;
            ends.Add((last, span.Ending));
            last = null;
        }

        return last is null ? ends : [.. ends, (last, SpanEnding.None)];
    }

    /// <summary>Reads what <see cref="ToString"/> returns, with any line ends.</summary>
    /// <exception cref="InvalidDataException">Its message continues a sentence that begins with the name of the file.</exception>
    public static HistoryIndex Parse(string text)
    {
        string[] lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (lines.FirstOrDefault()?.Split(' ') is not [Format, var version]) throw Damage($"it does not begin with '{Format}'");
        if (version is not ("1" or Version))
            throw new InvalidDataException($"has the format {version}, and this release knows up to {Version}. Use a newer release.");
        if (lines[^1] != ChecksumLine(lines[..^1])) throw Damage("it does not end with its checksum");
        HistoryIndex index = lines[1..^1].Aggregate(new HistoryIndex([]), static (read, line) => read.With(line));
        return index.Spans.Any(static span => span.Snapshots.Count == 0) ? throw Damage("a span has no snapshot") : index;
    }

    /// <summary>The span that covers a stamp, and its last snapshot that is not later; null if there is none.</summary>
    /// <remarks>The stamps of two clusters can overlap. The end of a span always means that span.</remarks>
    public (HistorySpan Span, HistorySnapshot Snapshot)? Find(long stamp) =>
        Spans.Where(span => span.First <= stamp && stamp <= span.Last).OrderBy(span => span.Last == stamp).LastOrDefault() is { } found
            ? (found, found.Snapshots.Last(snapshot => snapshot.Stamp <= stamp))
            : null;

    /// <summary>The span that has a snapshot, and the changes up to its stamp; null if there is none.</summary>
    public HistorySpan? SpanThatRestores(HistorySnapshot snapshot) =>
        Spans.FirstOrDefault(span => snapshot.Stamp <= span.Last && span.Snapshots.Contains(snapshot));

    /// <summary>The stamp of the first snapshot that was taken after another.</summary>
    public long FirstAfter(HistorySnapshot earlier) =>
        Spans.SelectMany(static span => span.Snapshots).First(it => it.Start.Segment > earlier.Start.Segment).Stamp;

    /// <summary>Leaves out snapshots, and the spans that have no other.</summary>
    public HistoryIndex Without(IReadOnlyCollection<HistorySnapshot> dropped) => this with
    {
        Spans = [.. Spans.Select(it => it with { Snapshots = [.. it.Snapshots.Except(dropped)] })
            .Where(static it => it.Snapshots.Count > 0)],
    };

    /// <summary>Replaces the last span.</summary>
    public HistoryIndex WithLast(HistorySpan span) => this with { Spans = [.. Spans.SkipLast(1), span] };

    /// <summary>Adds a span that has its first snapshot, which decides why the one before has ended.</summary>
    public HistoryIndex WithNext(HistorySpan span) => this with
    {
        Spans = Spans is [.., var last] ? [.. Spans.SkipLast(1), last with { Ending = SpanEndings.Between(last, span), Members = [] }, span]
            : [span],
    };

    public override string ToString()
    {
        List<string> lines = [$"{Format} {Version}"];
        if (Id is not null) lines.Add($"id {Id}");
        if (MaxAgeMs is { } ageMs) lines.Add($"max-age {ageMs}");
        if (MinSnapshots > 1) lines.Add($"min-snapshots {MinSnapshots}");
        foreach (HistorySpan span in Spans)
        {
            lines.Add($"span {span.Era} {span.End.Position} {span.End.Segment} {span.End.Length}");
            if (span.Origin is { } origin) lines.Add(string.Join(' ', origin.Lineages.Prepend($"cluster {origin.Identity}")));
            lines.AddRange(span.Members.Select(static it => $"node {it.Id} {it.Address} {it.Primary}".TrimEnd()));
            if (span.Ending != SpanEnding.None) lines.Add($"ended {span.Ending}");
            lines.AddRange(span.Snapshots.Select(static it => $"snapshot {it.Stamp} {it.Start.Position} {it.Start.Segment} {it.Checksum}"));
        }

        return $"{string.Join('\n', lines)}\n{ChecksumLine(lines)}\n";
    }

    private HistoryIndex With(string line) => (line.Split(' '), Spans is [.., var open] ? open : null) switch
    {
        (["id", var id], _) => this with { Id = id },
        (["max-age", var age], _) => this with { MaxAgeMs = NumberOf(age) },
        (["min-snapshots", var count], _) => this with { MinSnapshots = int.CreateSaturating(NumberOf(count)) },
        (["span", var era, var position, var segment, var length], _) =>
            this with { Spans = [.. Spans, new(NumberOf(era), PlaceOf(position, segment) with { Length = NumberOf(length) }, [])] },
        (["snapshot", var stamp, var position, var segment, var checksum], { } span) =>
            WithLast(span with { Snapshots = [.. span.Snapshots, new(NumberOf(stamp), PlaceOf(position, segment), checksum)] }),
        (["cluster", var identity, .. var lineages], { } span) => WithLast(span with { Origin = new(NumberOf(identity), lineages) }),
        (["node", var id, var text, .. var primary], { } span) when Endpoint.TryParse(text, out Endpoint address) =>
            WithLast(span with { Members = [.. span.Members, new(id, address, primary.FirstOrDefault())] }),
        (["ended", var text], { } span) when Enum.TryParse(text, out SpanEnding ending) => WithLast(span with { Ending = ending }),
        _ => throw Damage($"it has the line '{line}'"),
    };

    private static HistoryPlace PlaceOf(string position, string segment) =>
        new(ChangePosition.Parse(position) ?? throw Damage($"'{position}' is no position"), NumberOf(segment));

    private static string ChecksumLine(IEnumerable<string> lines) =>
        $"checksum {Crc64.Of(Encoding.UTF8.GetBytes(string.Join('\n', lines))):x16}";

    private static long NumberOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        ? number
        : throw Damage($"'{text}' is no number");

    private static InvalidDataException Damage(string reason) => new($"is damaged: {reason}.");
}
