// The directory of a continuous backup:
//
//   history.txt            the HistoryIndex, replaced in one step after the bytes that it names are on disk
//   changes-00000007.bin   a segment: ChangeBlocks
//   snapshot-00000007/     an ordinary backup, whose changes begin with that segment
//   snapshot.new/          the one that is being taken
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>Reads it. A missing or damaged file is an <see cref="InvalidDataException"/> with a sentence that names the file.</summary>
public sealed partial class HistoryFolder(string path)
{
    /// <summary>The directory.</summary>
    public string Root => path;

    /// <summary>Whether this is such a directory, whole or not. Others may have a history.txt or a snapshot-20260301, too.</summary>
    public bool Exists => Parts.Any() || BeginsAsIndex();

    /// <summary>Whether it has no name that a writer would replace or delete.</summary>
    internal bool IsUnused => !File.Exists(IndexFile) && !Named.Any();

    internal string IndexFile { get; } = Path.Combine(path, "history.txt");

    internal string Draft { get; } = Path.Combine(path, "snapshot.new");

    /// <summary>The paths of its segments and snapshots. No snapshot has a greater number than the last segment.</summary>
    internal IEnumerable<string> Parts
    {
        get
        {
            (string Path, long Number)[] named = [.. Named];
            long? last = named.Where(static it => Path.HasExtension(it.Path)).Max(static it => (long?)it.Number);
            return named.Where(it => it.Number <= last).Select(static it => it.Path);
        }
    }

    private IEnumerable<(string Path, long Number)> Named => !Directory.Exists(path) ? []
        : Directory.EnumerateFileSystemEntries(path, "*", new EnumerationOptions())
            .Select(static part => (Path: part, Name: PartName().Match(Path.GetFileName(part))))
            .Where(static it => it.Name.Success).Select(static it => (it.Path, CNumber.Integer(it.Name.Groups["number"].Value)));

    /// <summary>Whether an exception is about files, and no bug.</summary>
    internal static bool IsFault(Exception e) => e is IOException or InvalidDataException or UnauthorizedAccessException;

    /// <summary>The checksum of the nodes.json in a directory.</summary>
    internal static string ChecksumOf(string backup) =>
        $"{Crc64.Of(Encoding.UTF8.GetBytes(File.ReadAllText(new BackupFolder(backup).Manifest).ReplaceLineEndings("\n").Trim())):x16}";

    /// <summary>The path of a segment.</summary>
    public string SegmentOf(long number) => Path.Combine(path, $"changes-{number:d8}.bin");

    internal string FolderOf(HistorySnapshot snapshot) => Path.Combine(path, $"snapshot-{snapshot.Start.Segment:d8}");

    /// <summary>Reads history.txt.</summary>
    public HistoryIndex ReadIndex()
    {
        if (!File.Exists(IndexFile)) throw new InvalidDataException($"{IndexFile} is missing.");
        try
        {
            return HistoryIndex.Parse(File.ReadAllText(IndexFile));
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"{IndexFile} {e.Message}", e);
        }
    }

    /// <summary>The dumps of a snapshot that have slots. Their own checksums are left to the caller.</summary>
    internal List<BackupDump> DumpsOf(HistorySnapshot snapshot)
    {
        var backup = new BackupFolder(FolderOf(snapshot));
        if (!File.Exists(backup.Manifest)) throw new InvalidDataException($"{backup.Manifest} is missing.");
        if (ChecksumOf(FolderOf(snapshot)) != snapshot.Checksum)
            throw new InvalidDataException($"{backup.Manifest} is damaged, or belongs to another snapshot.");
        return backup.Read(out string fault)?.FindAll(static dump => dump.Slots.Count > 0) ?? throw new InvalidDataException(fault);
    }

    /// <summary>The changes of a span from the start of a segment up to a stamp, in the order of their positions.</summary>
    /// <remarks>With <paramref name="wantsOnlyFlushes"/>, only the heads of blocks without a flush are read and checked.</remarks>
    public IEnumerable<SavedChange> Read(HistorySpan span, HistoryPlace start, long through, bool wantsOnlyFlushes = false)
    {
        ChangePosition position = start.Position;
        for (long segment = start.Segment; segment <= span.End.Segment && position.WholeStamp < through; segment++)
        {
            string name = SegmentOf(segment);
            using FileStream file = File.Exists(name) ? new(name, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete)
                : throw new InvalidDataException($"{name} is missing.");
            long length = segment == span.End.Segment ? span.End.Length : file.Length;
            for (long offset = 0; offset < length && position.WholeStamp < through; file.Position = offset)
            {
                ChangeBlock block = ChangeBlock.Read(file) ?? throw Damage(name, offset);
                if (block.Era != span.Era || block.After != position) throw Break(offset == 0 ? segment - 1 : segment, segment);
                List<SavedChange> changes = wantsOnlyFlushes && !block.HasFlush ? []
                    : block.ReadChanges(file) ?? throw Damage(name, offset);
                foreach (SavedChange change in changes.TakeWhile(change => change.Stamp <= through)) yield return change;
                (position, offset) = (block.Through, offset + ChangeBlock.HeadBytes + block.BodyBytes);
            }
        }

        if (position.WholeStamp < through && position != span.End.Position) throw Break(span.End.Segment - 1, span.End.Segment);

        InvalidDataException Damage(string name, long offset) =>
            new($"{name} is damaged or ends early, at byte {offset}. It is whole until {TimeText.Of(position.WholeStamp + 1)}.");

        InvalidDataException Break(long earlier, long later) =>
            new($"The changes from {TimeText.Of(position.WholeStamp + 1)} on are missing: "
            + (earlier < later && earlier >= start.Segment ? $"{SegmentOf(earlier)} ends early, or " : "")
            + $"{SegmentOf(later)} is not the file that was written.");
    }

    private bool BeginsAsIndex()
    {
        try
        {
            return File.Exists(IndexFile)
                && File.ReadLines(IndexFile).FirstOrDefault("").StartsWith(HistoryIndex.Format, StringComparison.Ordinal);
        }
        catch (Exception e) when (IsFault(e))
        {
            // ReadIndex names the reason.
            return true;
        }
    }

    [GeneratedRegex(@"^(changes-(?<number>[0-9]{8,18})\.bin|snapshot-(?<number>[0-9]{8,18}))$")]
    private static partial Regex PartName();
}
