using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The directory of a continuous backup, and the order of a replay, without a cluster.</summary>
public sealed class HistoryTests : IDisposable
{
    private readonly HistoryFolder _folder = new(Directory.CreateTempSubdirectory("hexad-history-").FullName);

    public void Dispose() => Directory.Delete(_folder.Root, recursive: true);

    [Fact]
    public void Each_changed_missing_or_swapped_part_of_the_changes_is_noticed()
    {
        using (HistoryWriter writer = Begin())
        {
            for (int stamp = 11; stamp <= 16; stamp++)
            {
                Append(writer, stamp);
                if (stamp is 12 or 14) Snapshot(writer, stamp);
            }

            writer.Commit();
        }

        Assert.Equal([11, 12, 13, 14, 15, 16], Stamps());
        foreach (string file in Directory.GetFiles(_folder.Root, "changes-*"))
        {
            byte[] whole = File.ReadAllBytes(file);
            for (int i = 0; i < whole.Length; i++)
            {
                Refused(file, whole[..i]);
                Refused(file, [.. whole[..i], (byte)(whole[i] ^ 1), .. whole[(i + 1)..]]);
            }

            File.Delete(file);
            Assert.Equal($"{file} is missing.", Assert.Throws<InvalidDataException>(Stamps).Message);
            File.WriteAllBytes(file, whole);
        }

        Refused(_folder.SegmentOf(2), File.ReadAllBytes(_folder.SegmentOf(3)));
        Assert.Equal([11, 12], Stamps(through: 12));

        void Refused(string file, byte[] bytes)
        {
            File.WriteAllBytes(file, bytes);
            Assert.Contains(file, Assert.Throws<InvalidDataException>(Stamps).Message);
        }
    }

    [Fact]
    public void After_a_crash_the_writer_goes_on_from_its_last_commit()
    {
        using (HistoryWriter crashed = Begin())
        {
            Append(crashed, 11);
            crashed.Commit();
            Append(crashed, 12);
            crashed.BeginSnapshot();
            Append(crashed, 13);
        }

        Assert.Equal([11], Stamps());
        using var writer = new HistoryWriter(_folder);
        writer.Resume();
        Assert.False(File.Exists(_folder.SegmentOf(2)));
        Assert.False(writer.TryAddSnapshot(13));
        Append(writer, 14);
        writer.Commit();
        Assert.Equal([11, 14], Stamps());
    }

    [Fact]
    public void A_directory_that_has_lost_its_index_is_left_as_it_is()
    {
        Begin().Dispose();
        File.Delete(Path.Combine(_folder.Root, "history.txt"));
        Assert.Contains("history.txt is missing", Assert.Throws<InvalidDataException>(() => new HistoryWriter(_folder)).Message);
        Assert.Equal(2, Directory.GetFileSystemEntries(_folder.Root).Length);
    }

    [Fact]
    public void Files_of_others_make_no_continuous_backup_and_are_not_deleted()
    {
        string dated = Path.Combine(_folder.Root, "snapshot-20260301"), notes = Path.Combine(_folder.Root, "history.txt");
        Directory.CreateDirectory(dated);
        File.WriteAllText(notes, "Moved to the new disk.");
        Assert.False(_folder.Exists);
        Assert.Throws<InvalidDataException>(() => new HistoryWriter(_folder));
        Directory.Delete(dated);
        File.Delete(notes);
        new HistoryWriter(_folder).Dispose();
        Assert.True(_folder.Exists);
        Directory.CreateDirectory(dated);
        Begin().Dispose();
        Assert.True(Directory.Exists(dated));
    }

    [Fact]
    public void The_index_may_get_other_line_ends_but_no_other_content()
    {
        Begin().Dispose();
        string file = Path.Combine(_folder.Root, "history.txt"), text = File.ReadAllText(file);
        File.WriteAllText(file, "\uFEFF" + text.ReplaceLineEndings("\r\n") + "\r\n");
        Assert.Equal(text, $"{_folder.ReadIndex()}");
        Assert.Contains("Use a newer release", Refusal(text.Replace("history 2", "history 3", StringComparison.Ordinal)));
        Assert.Contains("checksum", Refusal(text.Replace("span 7", "span 8", StringComparison.Ordinal)));
        Assert.All(Enumerable.Range(0, text.Length - 1), length => Assert.Contains("is damaged", Refusal(text[..length])));

        static string Refusal(string text) => Assert.Throws<InvalidDataException>(() => HistoryIndex.Parse(text)).Message;
    }

    [Fact]
    public void The_retention_keeps_what_its_oldest_time_needs_whatever_the_clock_says()
    {
        using HistoryWriter writer = Begin();
        Append(writer, 20);
        Snapshot(writer, 20);
        Append(writer, 30);
        Assert.False(Keep(writer, ageMs: 11, nowMs: 1000));
        Assert.False(Keep(writer, ageMs: 10, nowMs: 29));
        Assert.True(Keep(writer, ageMs: 10, nowMs: 30));
        Assert.Equal(["changes-00000002.bin", "history.txt", "snapshot-00000002"], Names());
        writer.EndSpan(SpanEnding.Gap);
        writer.BeginSpan(era: 7, ChangePosition.EndOf(100));
        Snapshot(writer, 110);
        Assert.False(Keep(writer, ageMs: 10, nowMs: 1000));
        Assert.Equal([false, true, true, false, false], ((long[])[19, 20, 30, 31, 100]).Select(it => writer.Index.Find(it) is not null));
        Append(writer, 110);
        Assert.True(Keep(writer, ageMs: 10, nowMs: 1000));
        Assert.Equal(["changes-00000003.bin", "history.txt", "snapshot-00000003"], Names());

        IEnumerable<string?> Names() => Directory.GetFileSystemEntries(_folder.Root).Select(Path.GetFileName).Order(StringComparer.Ordinal);
    }

    [Fact]
    public void What_a_restore_holds_is_deleted_only_afterwards()
    {
        using HistoryWriter writer = BeginWithThreeSnapshots();
        using (_folder.Hold()) Assert.False(Keep(writer, ageMs: 1, nowMs: 40));
        Assert.Equal([20, 30, 40], Stamps());
        Assert.True(Keep(writer, ageMs: 1, nowMs: 40));
        Assert.Equal([40], Stamps());
    }

    [Fact]
    public void A_disk_that_takes_no_index_still_gets_rid_of_old_files()
    {
        using HistoryWriter writer = BeginWithThreeSnapshots();
        File.CreateSymbolicLink(Path.Combine(_folder.Root, "history.txt.new"), "/dev/full");
        Assert.Throws<IOException>(() => writer.Drop(Retention.Before(writer.Index.Spans, horizon: 30, minSnapshots: 1)));
        Assert.Equal([_folder.SegmentOf(3)], Directory.GetFiles(_folder.Root, "changes-*"));
        Assert.Equal(40, _folder.LatestPresent(_folder.ReadIndex())?.Last);
    }

    [Fact]
    public void Pruning_leaves_the_least_number_of_snapshots_and_the_list_names_what_is_missing()
    {
        BeginWithThreeSnapshots().Dispose();
        string[] prune = ["backup-prune", _folder.Root, "--until", "now"], list = ["backup-check", _folder.Root, "--list"];
        Assert.Equal(1, ScriptedCluster.Run(prune).Item1);
        Assert.Equal(1, ScriptedCluster.Run([.. prune, "--yes", "--min-snapshots", "0"]).Item1);
        Assert.Equal([20, 30, 40], Stamps());
        Assert.Equal(0, ScriptedCluster.Run([.. prune, "--yes", "--min-snapshots", "2"]).Item1);
        Assert.Equal([30, 40], Stamps());
        Assert.Matches("backup\n  snapshot-00000002 .*\n  snapshot-00000003 .*\nThe latest restore point", ScriptedCluster.Run(list).Item2);
        File.Delete(_folder.SegmentOf(3));
        Assert.Matches("(?s)changes-00000003.bin.*Nothing can be restored", ScriptedCluster.Run(list).Item2);
    }

    [Fact]
    public void The_cluster_tool_deletes_nothing_if_pruning_would_leave_an_unreadable_snapshot()
    {
        BeginWithThreeSnapshots().Dispose();
        string manifest = Path.Combine(_folder.Root, "snapshot-00000003", "nodes.json");
        using FileStream locked = File.Open(manifest, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        var outcome = ScriptedCluster.Run(["backup-prune", _folder.Root, "--until", "now", "--yes"]);
        Assert.Equal(1, outcome.Item1);
        Assert.Matches("would remain cannot be restored: .*nodes.json", outcome.Item2);
        Assert.Equal(3, Stamps().Length);
    }

    [Fact]
    public void The_slots_of_a_stamp_are_flushed_together_between_their_writes()
    {
        using var file = new MemoryStream();
        var replay = new ShardReplay(file, SlotSet.Parse("1-3", ',')!);
        SavedChange[] changes =
        [
            Write(5, 1, "a"), Flushed(5, 1), Write(5, 1, "b"), Flushed(5, 2), Write(5, 3, "c"), Flushed(5, 3), Write(6, 1, "d"),
            Flushed(7, 2, database: 4), Write(7, 2, "e"), Flushed(7, 2), Flushed(7, 3, database: 4),
        ];
        Array.ForEach(changes, replay.Add);
        replay.EndStamp();
        Assert.Equal("SELECT 0 a c FLUSHALL b d SELECT 4 CLUSTER SYNCSLOTS FLUSHED 4 2-3 SELECT 0 e CLUSTER SYNCSLOTS FLUSHED ALL 2",
            string.Join(' ', Encoding.ASCII.GetString(file.ToArray()).Split("\r\n").Where(static line => line is [not ('*' or '$'), ..])));
    }

    [Fact]
    public void A_flush_begins_on_its_first_shard_and_takes_no_part_of_another()
    {
        SavedChange[] changes =
        [
            Flushed(1000, 3), Flushed(100_000, 1), Flushed(100_010, 2), Write(100_011, 1, "a"), Flushed(100_012, 1, database: 4),
            Flushed(100_020, 3), Flushed(100_030, 1),
        ];
        Assert.Equal([(100_010, null, 3), (100_012, 4, 1), (100_000, null, 1), (1000, null, 1)],
            Flush.In(changes).Select(static flush => ((int)flush.Stamp, flush.Database, flush.Slots.Count)));
    }

    [Fact]
    public void A_damaged_span_hides_no_later_flush_and_is_not_passed_over_for_an_earlier_one()
    {
        using HistoryWriter writer = Begin();
        writer.Append([Flushed(11, 1)], ChangePosition.EndOf(11));
        writer.EndSpan(SpanEnding.Gap);
        writer.BeginSpan(era: 7, ChangePosition.EndOf(20));
        Snapshot(writer, 20);
        writer.Append([Flushed(21, 1)], ChangePosition.EndOf(21));
        writer.Commit();
        List<string> faults = [];
        long[] Flushes() => [.. Flush.Latest(_folder, writer.Index, count: 10, faults.Add).Select(static flush => flush.Stamp)];
        Assert.Equal([21, 11], Flushes());
        File.Move(_folder.SegmentOf(1), _folder.SegmentOf(3));
        Assert.Equal([21], Flushes());
        Assert.Equal([$"{_folder.SegmentOf(1)} is missing."], faults);
        File.Move(_folder.SegmentOf(3), _folder.SegmentOf(1));
        File.Delete(_folder.SegmentOf(2));
        Assert.Throws<InvalidDataException>(Flushes);
    }

    [Theory]
    [InlineData("a history of 30d")]
    [InlineData("a history of 2h", "--max-age", "2h")]
    public void A_backup_keeps_to_the_age_of_its_last_run_unless_it_gets_another(string expected, params string[] options)
    {
        using (HistoryWriter writer = Begin())
        {
            Assert.False(Keep(writer, 30 * TimeSpan.MillisecondsPerDay, nowMs: 10));
            Append(writer, 11);
            writer.Commit();
        }

        using var node = new ScriptedServer(static _ => null);
        (int code, string output) =
            ScriptedCluster.Run(["backup", "--continuous", "--dry-run", .. options, $"127.0.0.1:{node.Port}", _folder.Root]);
        Assert.Contains(expected, output, StringComparison.Ordinal);
        Assert.Equal(0, code);
    }

    [Fact]
    public void A_backup_that_gets_no_further_says_so_again_and_again()
    {
        var standstill = new Standstill(startMs: 0);
        int[] Warned(int first, int count, Func<int, long?> stampAt) =>
            [.. Enumerable.Range(first, count).Where(second => standstill.WarningAt(1000L * second, stampAt(second)) is not null)];
        Assert.Empty(Warned(0, 101, static second => second / 10));
        Assert.Equal([160, 760], Warned(101, 899, static second => second % 2 == 0 ? 10 : null));
        Assert.Equal([1060], Warned(1000, 100, static _ => 11));
    }

    private static SavedChange Write(long stamp, int slot, string name) =>
        new(stamp, slot, 0, ChangeKind.Write, SavedChange.Encode(Encoding.ASCII.GetBytes(name)));

    private static SavedChange Flushed(long stamp, int slot, int? database = null) =>
        new(stamp, slot, database ?? 0, database is null ? ChangeKind.FlushAll : ChangeKind.FlushDatabase, []);

    private static void Append(HistoryWriter writer, long stamp) => writer.Append([Write(stamp, 1, "a")], ChangePosition.EndOf(stamp));

    private static bool Keep(HistoryWriter writer, long ageMs, long nowMs)
    {
        writer.Commit();
        writer.NoteLimits(ageMs, minSnapshots: 1);
        int count = writer.Drop(Retention.Outdated(writer.Index, ageMs, minSnapshots: 1, nowMs));
        Array.ForEach(writer.Garbage(), HistoryWriter.DeleteGarbage);
        return count > 0;
    }

    // Snapshots at 10, 20 and 30, and changes up to 40.
    private HistoryWriter BeginWithThreeSnapshots()
    {
        HistoryWriter writer = Begin();
        foreach (long stamp in (long[])[20, 30])
        {
            Append(writer, stamp);
            Snapshot(writer, stamp);
        }

        Append(writer, 40);
        writer.Commit();
        return writer;
    }

    private HistoryWriter Begin()
    {
        var writer = new HistoryWriter(_folder);
        writer.BeginSpan(era: 7, ChangePosition.EndOf(10));
        Snapshot(writer, 10);
        return writer;
    }

    private void Snapshot(HistoryWriter writer, long stamp)
    {
        writer.BeginSnapshot();
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder.Root, "snapshot.new")).FullName, "nodes.json"), "[]");
        Assert.True(writer.TryAddSnapshot(stamp));
    }

    private long[] Stamps() => Stamps(long.MaxValue);

    private long[] Stamps(long through)
    {
        HistorySpan span = _folder.ReadIndex().Spans.Single();
        return [.. _folder.Read(span, span.Snapshots[0].Start, through).Select(static change => change.Stamp)];
    }
}
