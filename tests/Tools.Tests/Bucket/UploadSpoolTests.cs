using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A directory that keeps only what its bucket lacks. Each change fills a segment. The bucket begins with 11 and 12.</summary>
public sealed class UploadSpoolTests : IDisposable
{
    private const int ChangeBytes = 300_000;

    private readonly string _root = Directory.CreateTempSubdirectory("hexad-spool-").FullName;
    private readonly MemoryStore _store = new();
    private readonly List<string> _warnings = [];
    private HistoryFolder _folder = null!;
    private HistoryWriter _writer = null!;
    private HistoryUpload _upload = null!;
    private long _diskBytes = long.MaxValue;

    public UploadSpoolTests()
    {
        UseKeys('a');
        Start();
        BeginSpan(10);
        Upload(11, 12);
    }

    private string Spool => $"{_root}/spool";

    private Envelope Objects => new(_store, KeyRing.Read($"{_root}/key"));

    private long LocalBytes => BytesIn(Spool);

    public void Dispose()
    {
        _writer.Dispose();
        _store.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_empty_segment_stays_in_the_index_when_it_leaves_the_disk(bool restarts)
    {
        Snapshot(12);
        _writer.EndSpan(SpanEnding.Gap);
        BeginSpan(20);
        Upload(21);
        if (restarts)
        {
            Start();
            Assert.Null(_writer.Resume());
        }

        Upload(22);
        Assert.Equal("11 12, 21 22", Restorable());
    }

    [Fact]
    public void A_restart_in_an_outage_continues_the_span_whose_files_are_in_the_bucket()
    {
        _store.Fails = () => true;
        Start();
        Assert.Null(_writer.Resume());
        Assert.Throws<IOException>(() => Upload(13, 14));
        Assert.Equal(3, LocalBytes / ChangeBytes);
        _store.Fails = () => false;
        Upload();
        Assert.Equal(1, LocalBytes / ChangeBytes);
        Assert.Equal("11 12 13 14", Restorable());
    }

    [Theory]
    [InlineData("changes-00000002.bin")]
    [InlineData("snapshot-00000001/nodes.json")]
    [InlineData("upload.txt")]
    public void A_lost_local_file_costs_the_bucket_nothing(string name)
    {
        File.Delete($"{Spool}/{name}");
        Start();
        GoOnWithNewSpan();
        Assert.Equal("11 12, 21", Restorable());
    }

    [Fact]
    public void The_bucket_does_not_offer_changes_that_were_lost_before_their_upload()
    {
        _writer.Append([], ChangePosition.EndOf(13));
        Upload();
        _writer.Append([], ChangePosition.EndOf(14));
        _writer.Commit();
        File.Delete(_folder.SegmentOf(3));
        Start();
        GoOnWithNewSpan();
        Assert.Equal("11 12, 21", Restorable());
    }

    [Fact]
    public void A_directory_that_is_wiped_under_its_upload_begins_a_new_copy()
    {
        _writer.Dispose();
        Directory.Delete(Spool, recursive: true);
        _writer = new HistoryWriter(_folder);
        BeginSpan(20);
        Upload(21, 22, 23);
        Assert.Equal("11 12, 21 22 23", Restorable());
    }

    [Theory]
    [InlineData("*")]
    [InlineData("history.txt")]
    public void A_directory_that_is_set_back_neither_deletes_nor_hides_history(string pattern)
    {
        Dictionary<string, byte[]> earlier = Directory.GetFiles(Spool, pattern).ToDictionary(path => path, File.ReadAllBytes);
        Upload(13, 14);
        _writer.Dispose();
        foreach ((string path, byte[] bytes) in earlier) File.WriteAllBytes(path, bytes);
        Start();
        if (_writer.Resume() is null) _writer.EndSpan(SpanEnding.Gap);
        BeginSpan(20);
        Upload(21, 22, 23);
        Assert.Equal("11 12 13 14, 21 22 23", Restorable());
    }

    [Fact]
    public void History_returns_with_a_key_that_had_left_the_key_file()
    {
        UseKeys('b', 'a');
        Start();
        Upload();
        UseKeys('b');
        Start();
        GoOnWithNewSpan();
        Assert.Contains(_warnings, text => text.Contains("cannot be restored"));
        UseKeys('b', 'a');
        Assert.Equal("11 12, 21", Restorable());
    }

    [Theory]
    [InlineData("/index")]
    [InlineData("/changes-00000001.bin/")]
    public void History_returns_with_an_object_that_was_missing(string part)
    {
        var missing = _store.Objects.Single(it => it.Key.Contains(part));
        _store.Objects.Remove(missing.Key);
        Start();
        GoOnWithNewSpan();
        _store.Objects.Add(missing.Key, missing.Value);
        Assert.Equal("11 12, 21", Restorable());
    }

    [Theory]
    [InlineData(3.5, 14, "11 12 13 14 20")]
    [InlineData(0, 12, "11 12 20")]
    public void The_newest_history_gives_way_to_the_nodes(double fittingChanges, long lastLeft, string restorable)
    {
        int calls = 0;
        _store.Fails = () => ++calls > 6;
        Assert.Throws<IOException>(() => Upload(13, 14, 15, 16));
        Snapshot(16);
        Assert.Null(_upload.MakeRoom(_writer));
        _diskBytes = (long)(fittingChanges * ChangeBytes);
        Assert.Equal(lastLeft, _upload.MakeRoom(_writer));
        Assert.Equal(lastLeft - 11, LocalBytes / ChangeBytes);
        _store.Fails = () => false;
        Upload(20);
        Assert.Equal(restorable, Restorable());
    }

    [Fact]
    public void Empty_segments_keep_no_history_from_giving_way()
    {
        _store.Fails = () => true;
        Assert.Throws<IOException>(() => Upload(13, 14));
        Snapshot(14);
        Snapshot(14);
        _diskBytes = 0;
        Assert.Equal(12, _upload.MakeRoom(_writer));
        _store.Fails = () => false;
        Upload(20);
        Assert.Equal("11 12 20", Restorable());
    }

    [Fact]
    public void An_empty_segment_parts_no_span_whose_index_is_rebuilt()
    {
        _store.Fails = () => true;
        Snapshot(12);
        Assert.Throws<IOException>(() => Upload(13));
        Snapshot(13);
        _writer.BeginSnapshot();
        Assert.Throws<IOException>(() => Upload(14));
        HistorySpan span = Assert.Single(IndexRebuild.Of(new HistoryFolder(Spool), Assert.Fail).Spans);
        Assert.Equal([13, 14], _folder.Read(span, span.Snapshots[0].Start, span.Last).Select(it => it.Stamp));
    }

    [Fact]
    public void Flushes_are_found_by_the_index_and_the_last_segment()
    {
        foreach (int stamp in (int[])[13, 15, 17])
        {
            _writer.Append([new SavedChange(stamp, 7, stamp, ChangeKind.FlushDatabase, [])], ChangePosition.EndOf(stamp));
            Upload(stamp + 1);
            Start();
            Assert.Null(_writer.Resume());
        }

        HistoryFolder bucket = OpenBucket();
        Assert.Equal(["17 17 7", "15 15 7", "13 13 7"],
            Flush.Latest(bucket, bucket.ReadIndex(), 10, Assert.Fail).Select(it => $"{it.Stamp} {it.Database} {it.Slots.Describe(',')}"));
        Assert.Equal(1, BytesIn($"{_root}/downloads") / ChangeBytes);
    }

    private static long BytesIn(string folder) => new DirectoryInfo(folder).GetFiles("*", SearchOption.AllDirectories).Sum(it => it.Length);

    private void UseKeys(params char[] digits) => File.WriteAllLines($"{_root}/key", digits.Select(digit => new string(digit, 64)));

    private void Start()
    {
        _writer?.Dispose();
        _folder = new HistoryFolder(Spool, new UploadSpool(Spool, () => new SpoolRoom(_diskBytes - LocalBytes, 0)));
        _writer = new HistoryWriter(_folder);
        var upload = new Upload(Objects, Spool, new UploadRecord($"{Spool}/upload.txt"), _warnings.Add);
        _upload = new HistoryUpload(_folder, upload, new ChainLink("cluster", 1));
    }

    private void GoOnWithNewSpan()
    {
        Upload();
        Assert.EndsWith("is missing.", _writer.Resume());
        BeginSpan(20);
        Upload(21);
        Assert.False(_upload.HasNews());
    }

    private void BeginSpan(long stamp)
    {
        _writer.BeginSpan(era: 1, ChangePosition.EndOf(stamp));
        Snapshot(stamp);
    }

    private void Snapshot(long stamp)
    {
        _writer.BeginSnapshot();
        string draft = Directory.CreateDirectory($"{Spool}/snapshot.new").FullName;
        foreach (string name in (string[])["nodes.json", "a.rdb"]) File.WriteAllText($"{draft}/{name}", "[]");
        Assert.True(_writer.TryAddSnapshot(stamp));
    }

    private void Upload(params int[] stamps)
    {
        foreach (int stamp in stamps)
        {
            byte[] command = new byte[ChangeBytes];
            new Random(stamp).NextBytes(command);
            _writer.Append([new SavedChange(stamp, 0, 0, ChangeKind.Write, command)], ChangePosition.EndOf(stamp));
        }

        _writer.Commit();
        Assert.True(_upload.Round(() => true));
    }

    private HistoryFolder OpenBucket()
    {
        var chain = BackupChain.Find(Objects, null, null, _warnings.Add);
        return new HistoryFolder(chain.Last.Address, new BucketFiles(chain, Directory.CreateDirectory($"{_root}/downloads").FullName));
    }

    // The stamps of the changes in each span.
    private string Restorable()
    {
        HistoryFolder bucket = OpenBucket();
        HistoryIndex index = bucket.ReadIndex();
        Assert.All(index.Spans, span => Assert.NotNull(bucket.LatestPresent(new HistoryIndex([span]))));
        return string.Join(", ", index.Spans
            .Select(span => string.Join(' ', bucket.Read(span, span.Snapshots[0].Start, span.Last).Select(it => it.Stamp))));
    }
}
