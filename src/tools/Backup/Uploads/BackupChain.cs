// A machine that takes a cluster's backup over begins a new copy in the bucket, with a snapshot. So two writers never share an object.
// Readers see the copies of a chain as one history, whose files are numbered through:
//
//   copy A   snapshot-1 changes-1 changes-2
//   copy B                                     snapshot-1 changes-1
//   chain    snapshot-1 changes-1 changes-2    snapshot-3 changes-3
//
// Where a copy continues the one before, their spans are one (SpanSplice). Any other backup is a chain of one copy.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>A backup in a bucket, with its predecessors.</summary>
public sealed partial class BackupChain
{
    // The chain's number of each copy's first file, and what it adds to the copy's own numbers.
    private readonly List<(BucketCopy Copy, long First, long Offset)> _copies = [];

    private BackupChain(BucketCopy[] copies, Action<string> warn)
    {
        Last = LastOf(copies);
        Manifest = copies.Length == 1 ? Last.Summary.Manifest : $"{Join(copies, warn)}";
    }

    /// <summary>The copy whose address names the whole chain.</summary>
    public BucketCopy Last { get; }

    /// <summary>The text of its history.txt or nodes.json.</summary>
    public string Manifest { get; }

    /// <summary>The address and the times of each other chain in the prefix, such as the one from which a cluster was built.</summary>
    public IReadOnlyList<string> Others { get; private init; } = [];

    /// <summary>Finds the chain that ends with an id, or else that with a name, or else the only one. It warns of each gap.</summary>
    /// <exception cref="InvalidDataException">There is none, or the user has to choose.</exception>
    public static BackupChain Find(Envelope objects, string? id, string? name, Action<string> warn, Func<string, string>? commandFor = null)
    {
        string address = objects.Store.Address;
        BucketCopy? named = id is null ? null : BucketCopy.Open(objects, id) ?? throw Absence($"{address}/{id}");
        if (named is { Summary.Link: null }) return new BackupChain([named], warn);
        (List<BucketCopy> copies, List<string> faults) = OpenAll(objects);
        string[] others = [];
        if ((named?.Summary.Link ?? (name is null ? null : new ChainLink(name, long.MaxValue))) is { } end)
        {
            others = Array.ConvertAll(ChainsOf(copies.Where(copy => copy.Summary.Link is { } link && link.Chain != end.Chain)), Describe);
            copies.RemoveAll(copy => copy.Summary.Link is not { } link || link.Chain != end.Chain || link.Number > end.Number);
            foreach (string fault in faults) warn($"{fault} If it belongs to this cluster, its times are missing.");
            faults.Clear();
        }

        // One that cannot be read counts too: it may be the one with the data.
        BucketCopy[][] chains = ChainsOf(copies);
        return (chains, faults) switch
        {
            ([], []) => throw Absence(address),
            ([var only], []) => new BackupChain(only, warn) { Others = others },
            ([], _) => throw new InvalidDataException(string.Join('\n', faults)),
            _ => throw new InvalidDataException($"{address} has several backups, and the latest may be of an emptied cluster. "
                + string.Join("\n  ", Choices(chains, faults, commandFor))),
        };
    }

    /// <summary>The index of the copy that ends last among those up to a link; null if the bucket has none that can be read.</summary>
    public static HistoryIndex? LastIndexUpTo(Envelope objects, ChainLink link)
    {
        (List<BucketCopy> copies, _) = OpenAll(objects);
        BucketCopy? last = copies.FindLast(copy => copy.Summary.Link is { } its && its.Chain == link.Chain && its.Number <= link.Number);
        return last is null ? null : HistoryIndex.Parse(last.Summary.Manifest);
    }

    /// <summary>Where another region has or may have newer data; null if none can. A living cluster knows its own standbys.</summary>
    public string? WarningOfRegions(Envelope objects, bool isOwn)
    {
        try
        {
            if (Last.Summary.Link is not { } link || RegionNote.Read(objects, link.Chain) is not { } note) return null;
            return isOwn && note.TakesWrites ? null : note.Warning();
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return $"Whether another region has newer data is unknown: {e.Message}";
        }
    }

    /// <inheritdoc cref="BucketCopy.ForgetLostFiles"/>
    public void ForgetLostFiles()
    {
        foreach (BucketCopy copy in _copies.Select(static it => it.Copy).DefaultIfEmpty(Last)) copy.ForgetLostFiles();
    }

    /// <summary>The copy that has a file of the chain, and the file's name there.</summary>
    public (BucketCopy Copy, string Name) Locate(string name)
    {
        if (_copies.Count == 0 || FileNumber().Match(name) is not { Success: true } digits) return (Last, name);
        long number = CNumber.Integer(digits.Value);
        (BucketCopy copy, _, long offset) = _copies.LastOrDefault(it => it.First <= number, _copies[0]);
        return (copy, FileNumber().Replace(name, $"{number - offset:d8}"));
    }

    // By their ends, since a writer that has not noticed its successor can outlive it.
    private static (List<BucketCopy>, List<string>) OpenAll(Envelope objects)
    {
        List<BucketCopy> copies = [];
        List<string> faults = [];
        foreach (string id in BucketCopy.IdsIn(objects.Store))
        {
            try
            {
                if (BucketCopy.Open(objects, id) is { } copy) copies.Add(copy);
            }
            catch (InvalidDataException e)
            {
                faults.Add(e.Message);
            }
        }

        return ([.. copies.OrderBy(static copy => copy.Summary.UntilMs)], faults);
    }

    private static BucketCopy[][] ChainsOf(IEnumerable<BucketCopy> copies) =>
        [.. copies.GroupBy(static copy => copy.Summary.Link?.Chain ?? copy.Id).Select(static it => it.ToArray())];

    private static BucketCopy LastOf(BucketCopy[] chain) => chain.OrderBy(static copy => copy.Summary.Link?.Number).Last();

    private static string[] Choices(BucketCopy[][] chains, List<string> faults, Func<string, string>? commandFor)
    {
        if (commandFor is null) return ["Give one of these addresses in its place:", .. faults, .. chains.Select(Describe)];
        IEnumerable<string> commands = chains.OrderByDescending(static chain => chain[^1].Summary.UntilMs)
            .Select(chain => $"{Describe(chain)}\n    {commandFor(LastOf(chain).Address)}");
        return ["Choose one; the newest is first:", .. commands, .. faults];
    }

    private static string Describe(BucketCopy[] chain)
    {
        (BackupSummary last, string from) = (chain[^1].Summary, TimeText.Of(chain.Min(static copy => copy.Summary.FromMs)));
        return last.ManifestName == HistoryFolder.IndexName
            ? $"{LastOf(chain).Address}   from {from} to {TimeText.Of(last.UntilMs)}, {last.Keys} keys in its last snapshot"
            : $"{LastOf(chain).Address}   at {TimeText.Of(last.UntilMs)}, {last.Keys} keys";
    }

    private static InvalidDataException Absence(string address) => new($"There is no backup at {address}.");

    // A writer can outlive its successor, whose spans then add no time, and must not part it from the one that it continues.
    private static bool Bridges(HistorySpan before, BucketCopy later, HistorySpan[] between) =>
        SpanSplice.Of(before, HistoryIndex.Parse(later.Summary.Manifest).Spans[0]) is { } whole
        && Array.TrueForAll(between, span => span.Era == whole.Era && whole.First <= span.First && span.Last <= whole.Last);

    private static HistorySpan Renumbered(HistorySpan span, long offset) => span with
    {
        End = span.End with { Segment = span.End.Segment + offset },
        Snapshots = [.. span.Snapshots.Select(it => it with { Start = it.Start with { Segment = it.Start.Segment + offset } })],
    };

    [GeneratedRegex("(?<=^(changes|snapshot)-)[0-9]+")]
    private static partial Regex FileNumber();

    private HistoryIndex Join(BucketCopy[] copies, Action<string> warn)
    {
        var joined = new HistoryIndex([]);
        foreach ((int number, BucketCopy copy) in copies.Index())
        {
            IReadOnlyList<HistorySpan> own = HistoryIndex.Parse(copy.Summary.Manifest).Spans;
            // A copy has no segments from before its first snapshot, and a span must lack no number.
            long first = own[0].Snapshots[0].Start.Segment, offset = joined.Spans is [.., var last] ? last.End.Segment + 1 - first : 0;
            HistorySpan[] spans = [.. own.Select(span => Renumbered(span, offset))];
            HistorySpan? spliced = joined.Spans is [.., var earlier] ? SpanSplice.Of(earlier, spans[0]) : null;
            if (spliced is null && joined.Spans is [.., var before] && copies.Skip(number + 1).Any(it => Bridges(before, it, spans)))
                continue;
            // WithNext also finds a shard that was lost while no backup ran.
            joined = spliced is null ? joined.WithNext(spans[0]) : joined.WithLast(spliced);
            joined = new HistoryIndex([.. joined.Spans, .. spans[1..]]);
            _copies.Add((copy, first + offset, offset));
        }

        long? covered = null;
        foreach (HistorySpan span in joined.Covering.OrderBy(static span => span.First))
        {
            if (covered + 1 < span.First)
            {
                warn($"The backup has a gap: no time between {TimeText.Of(covered!.Value + 1)} and {TimeText.Of(span.First + 1)} can be "
                    + "restored. Later times begin with a new snapshot.");
            }

            covered = Math.Max(covered ?? 0, span.Last);
        }

        return joined;
    }
}
