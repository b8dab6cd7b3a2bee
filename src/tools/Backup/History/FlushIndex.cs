// The flushes in the finished segments of a continuous backup, so that nobody reads a week of changes to find them.
//
//   through SEGMENT                        the last one that has been searched
//   flush SEGMENT STAMP DATABASE SLOTS     the database is "all" for FLUSHALL
//   unlisted SEGMENT                       it could not be read, or its flushes are beyond the limit
//   checksum CRC                           of the history's id and the lines above
//
// It only saves work: what it does not list is read from the segments. It is no part of history.txt.
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

public sealed class FlushIndex
{
    private const string AllDatabases = "all";

    // The lines of each segment that has any.
    private readonly SortedDictionary<long, string[]> _lines = [];
    private readonly string? _historyId;
    private long _through;

    /// <summary>Reads what <see cref="ToString"/> returns. It is empty if the text is damaged, or of another history.</summary>
    public FlushIndex(string? text, HistoryIndex history)
    {
        _historyId = history.Id;
        if (text?.TrimEnd().Split('\n') is not [var first, .. var lines, var last] || last != ChecksumLine([first, .. lines])) return;
        if (SegmentIn(first) >= OpenSegmentOf(history)) return;
        _through = SegmentIn(first);
        foreach (IGrouping<long, string> group in lines.GroupBy(SegmentIn)) _lines[group.Key] = [.. group];
    }

    /// <summary>Whether no segment has been searched.</summary>
    public bool IsEmpty => _through == 0;

    /// <summary>The flushes in a segment, one for each stamp and database; null if the segment has to be read.</summary>
    public List<Flush>? PartsIn(long segment)
    {
        if (segment > _through) return null;
        List<Flush> parts = [];
        foreach (string line in _lines.GetValueOrDefault(segment, []))
        {
            if (line.Split(' ') is not ["flush", _, var stamp, var database, var ranges] || SlotSet.Parse(ranges, ',') is not { } slots)
                return null;
            parts.Add(new Flush(CNumber.Integer(stamp), database == AllDatabases ? null : (int)CNumber.Integer(database), slots));
        }

        return parts;
    }

    /// <summary>Searches the segments that have been finished since, and forgets those that retention has dropped.</summary>
    public void Update(HistoryFolder folder, HistoryIndex history, long? openSegment = null)
    {
        foreach (HistorySpan span in history.Spans)
        {
            long last = long.Min(span.End.Segment, (openSegment ?? OpenSegmentOf(history)) - 1);
            for (long segment = span.Snapshots[0].Start.Segment; segment <= last; segment++)
            {
                if (segment <= _through) continue;
                if (Search(folder, span, segment) is [_, ..] lines) _lines[segment] = lines;
                _through = segment;
            }
        }

        int laterCount = 0;
        foreach ((long segment, string[] lines) in _lines.Reverse().ToArray())
        {
            if (!history.Spans.Any(span => span.HasSegment(segment))) _lines.Remove(segment);
            else if (laterCount >= Flush.MaxPartCount) _lines[segment] = Unlisted(segment);
            else laterCount += lines.Length;
        }
    }

    public override string ToString()
    {
        string[] lines = [$"through {_through}", .. _lines.Values.SelectMany(static lines => lines)];
        return $"{string.Join('\n', lines)}\n{ChecksumLine(lines)}\n";
    }

    /// <summary>Reads the flushes of a segment from its file.</summary>
    /// <exception cref="InvalidDataException">That is missing or damaged.</exception>
    internal static IEnumerable<SavedChange> Read(HistoryFolder folder, HistorySpan span, long segment)
    {
        if (span.End.Segment == segment && span.End.Length == 0) yield break;
        using Stream file = folder.Open(folder.SegmentOf(segment));
        long length = segment == span.End.Segment ? span.End.Length : file.Length;
        for (long offset = 0; offset < length; file.Position = offset)
        {
            if (ChangeBlock.Read(file) is not { } block || (block.HasFlush ? block.ReadChanges(file) : []) is not { } changes)
                throw new InvalidDataException($"{folder.SegmentOf(segment)} is damaged or ends early, at byte {offset}.");
            foreach (SavedChange change in changes) yield return change;
            offset += ChangeBlock.HeadBytes + block.BodyBytes;
        }
    }

    private static string[] Search(HistoryFolder folder, HistorySpan span, long segment)
    {
        try
        {
            return [.. Flush.PartsIn(Read(folder, span, segment))
                .Select(part => $"flush {segment} {part.Stamp} {(object?)part.Database ?? AllDatabases} {part.Slots.Describe(',')}")];
        }
        catch (InvalidDataException)
        {
            // A restore reads the file, and names its fault.
            return Unlisted(segment);
        }
    }

    private static string[] Unlisted(long segment) => [$"unlisted {segment}"];

    private static long OpenSegmentOf(HistoryIndex history) => history.Spans is [.., var last] ? last.End.Segment : 0;

    private static long SegmentIn(string line) => CNumber.Integer(line.Split(' ').ElementAtOrDefault(1) ?? "");

    private string ChecksumLine(string[] lines) =>
        $"checksum {Crc64.Of(Encoding.UTF8.GetBytes(string.Join('\n', lines.Prepend(_historyId)))):x16}";
}
