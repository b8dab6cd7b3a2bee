using System;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What a bucket gets of a continuous backup. It begins with a snapshot at stamp 10 and a change at 11.</summary>
public sealed class HistoryUploadTests : IDisposable
{
    private const int PiecesOfSnapshot = 3;

    private readonly string _root = Directory.CreateTempSubdirectory("hexad-upload-").FullName;
    private readonly MemoryStore _store = new();
    private readonly HistoryFolder _folder;
    private readonly HistoryWriter _writer;
    private HistoryUpload _upload;

    public HistoryUploadTests()
    {
        _writer = new HistoryWriter(_folder = new HistoryFolder(Path.Combine(_root, "backup")));
        _upload = Start();
        BeginSpan(10);
        Change(11);
    }

    public void Dispose()
    {
        _writer.Dispose();
        _store.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public void Changes_continue_the_old_snapshot_while_a_new_one_takes_many_rounds()
    {
        Round();
        Snapshot(11);
        Change(12);
        Assert.False(Round(pieces: 1));
        Assert.Equal("10: 11 12", InBucket());
        Change(13);
        Assert.False(Round(pieces: 1));
        Assert.Equal("10: 11 12 13", InBucket());
        Assert.True(Round(pieces: 1));
        Assert.Equal("10 11: 11 12 13", InBucket());
    }

    [Fact]
    public void A_snapshot_arrives_although_new_ones_come_faster_than_they_go_up()
    {
        for (int stamp = 11; stamp < 11 + PiecesOfSnapshot; stamp++)
        {
            Round(pieces: 1);
            Snapshot(stamp);
            Change(stamp + 1);
        }

        Assert.Equal("10: 11 12 13", InBucket());
    }

    [Fact]
    public void A_snapshot_that_retention_has_dropped_stays_until_its_successor_is_whole()
    {
        Round();
        Snapshot(11);
        Change(12);
        Round(pieces: 1);
        Assert.Equal(1, _writer.Drop([_writer.Span!.Snapshots[0]]));
        Array.ForEach(_writer.Garbage(), HistoryWriter.DeleteGarbage);
        _upload = Start();
        Round(pieces: 1);
        Assert.Equal("10: 11 12", InBucket());
        Round();
        Assert.Equal("11: 12", InBucket());
        Assert.DoesNotContain(_store.Objects.Keys, name => name.Contains("-00000001"));
    }

    [Theory]
    [InlineData("changes-00000001.bin")]
    [InlineData("snapshot-00000001")]
    [InlineData("snapshot-00000001/a.rdb")]
    public void The_bucket_keeps_what_the_directory_has_lost(string name)
    {
        Round();
        Change(12);
        Round();
        Snapshot(12);
        Change(13);
        HistoryWriter.DeleteGarbage(Path.Combine(_folder.Root, name));
        _upload = Start();
        Assert.True(Round());
        Assert.Equal("10 12: 11 12 13", InBucket());
    }

    [Fact]
    public void Merging_does_not_replace_a_good_piece_by_what_has_been_damaged_in_the_directory()
    {
        Round();
        Change(12);
        Snapshot(12);
        byte[] bytes = File.ReadAllBytes(_folder.SegmentOf(1));
        bytes[3] ^= 1;
        File.WriteAllBytes(_folder.SegmentOf(1), bytes);
        Round();
        Assert.Equal("10 12: 11 12", InBucket());
    }

    [Fact]
    public void What_follows_a_loss_does_not_arrive_before_the_backup_of_the_lost_data()
    {
        _writer.EndSpan(SpanEnding.OtherCluster);
        BeginSpan(20);
        Change(21);
        Assert.Equal(2, _writer.Index.Ends().Count);
        Assert.False(Round(PiecesOfSnapshot));
        Assert.DoesNotContain("20", InBucket());
        Assert.True(Round(PiecesOfSnapshot));
        Assert.Equal("10: 11, 20: 21", InBucket());
    }

    [Fact]
    public void Time_alone_is_no_news_and_a_round_for_it_takes_two_requests()
    {
        // The second index finds out how the server takes a condition.
        Round();
        Round();
        int before = _store.Requests;
        _writer.Append([], ChangePosition.EndOf(50));
        _writer.Commit();
        Assert.False(_upload.HasNews());
        Round();
        Assert.Equal(2, _store.Requests - before);
        Change(51);
        Assert.True(_upload.HasNews());
    }

    private HistoryUpload Start() =>
        new(_folder, new Upload(new Envelope(_store, KeyRing.None), _folder.Root, new UploadRecord($"{_root}/record"), _ => { }));

    private bool Round(int pieces = int.MaxValue) => _upload.Round(() => pieces-- > 0);

    private void BeginSpan(long stamp)
    {
        _writer.BeginSpan(era: stamp, ChangePosition.EndOf(stamp));
        Snapshot(stamp);
    }

    private void Change(long stamp)
    {
        _writer.Append([new SavedChange(stamp, 0, 0, ChangeKind.Write, [1])], ChangePosition.EndOf(stamp));
        _writer.Commit();
    }

    private void Snapshot(long stamp)
    {
        _writer.BeginSnapshot();
        string draft = Directory.CreateDirectory(Path.Combine(_folder.Root, "snapshot.new")).FullName;
        foreach (string name in (string[])["nodes.json", "a.rdb", "b.rdb"]) File.WriteAllText(Path.Combine(draft, name), "[]");
        Assert.True(_writer.TryAddSnapshot(stamp));
    }

    // Downloads all, and returns the stamps of each span's snapshots and changes.
    private string InBucket()
    {
        if (BucketCopy.Open(new Envelope(_store, KeyRing.None), _store.ListFolders().Single()) is not { } copy) return "";
        var download = new HistoryFolder(Path.Combine(_root, $"download-{_store.Requests}"));
        return string.Join(", ", HistoryIndex.Parse(copy.Summary.Manifest).Spans.Select(span =>
        {
            foreach (long number in span.Snapshots.Select(it => it.Start.Segment))
            {
                foreach (string name in (string[])["nodes.json", "a.rdb", "b.rdb"])
                    copy.Download($"snapshot-{number:d8}/{name}", download.Root);
            }

            for (long number = span.Snapshots[0].Start.Segment; number <= span.End.Segment; number++)
                copy.Download(Path.GetFileName(download.SegmentOf(number)), download.Root);
            return $"{string.Join(' ', span.Snapshots.Select(it => it.Stamp))}: "
                + string.Join(' ', download.Read(span, span.Snapshots[0].Start, span.Last).Select(it => it.Stamp));
        }));
    }
}
