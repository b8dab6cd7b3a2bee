using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Finds the spans of a directory whose history.txt is lost. Each block has only committed changes, and names its place.</summary>
public static class IndexRebuild
{
    /// <summary>Changes no file. Reports each snapshot that it leaves out.</summary>
    public static HistoryIndex Of(HistoryFolder folder, Action<string> report)
    {
        List<HistorySpan> spans = [];
        foreach (long segment in folder.Parts.Select(static part => part.Number).Distinct().Order())
        {
            if (!Files.Exists(folder.SegmentOf(segment))) continue;
            using Stream file = Files.OpenRead(folder.SegmentOf(segment));
            if (ChangeBlock.Read(file) is not { } first) continue;
            var start = new HistoryPlace(first.After, segment);
            bool continues = spans is [.., var last] && last.Era == first.Era && last.End.Position == first.After
                && folder.Segments(last.End.Segment + 1, segment - 1).All(static path => Files.StatusOf(path)?.Length == 0);
            if (!continues) spans.Add(new HistorySpan(first.Era, start, []));
            HistoryPlace end = start;
            for (ChangeBlock? block = first; block is not null && block.After == end.Position; block = ChangeBlock.Read(file))
                end = new HistoryPlace(block.Through, segment, file.Position += block.BodyBytes);
            spans[^1] = spans[^1] with { End = end, Snapshots = [.. spans[^1].Snapshots, .. SnapshotAt(folder, start, first.Era, report)] };
        }

        return folder.WithOrigins(new HistoryIndex(spans.FindAll(static span => span.Snapshots.Count > 0)));
    }

    private static HistorySnapshot[] SnapshotAt(HistoryFolder folder, HistoryPlace start, long era, Action<string> report)
    {
        var snapshot = new HistorySnapshot(start.Position.Stamp, start, "");
        if (!Files.FolderExists(folder.FolderOf(snapshot))) return [];
        try
        {
            snapshot = snapshot with { Checksum = HistoryFolder.ChecksumOf(folder.FolderOf(snapshot)) };
            IEnumerable<long> stamps = folder.DumpsOf(snapshot).Select(dump => StampedSnapshot.MarkOf(dump.Fetch(), era).Stamp);
            return [snapshot with { Stamp = stamps.Append(snapshot.Stamp).Max() }];
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            report(e.Message);
            return [];
        }
    }
}
