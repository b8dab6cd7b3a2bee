using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The copies that several machines have written, one after the other or at once, are read as one history.</summary>
public sealed class BackupChainTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("hexad-chain-").FullName;
    private readonly MemoryStore _store = new();
    private readonly List<string> _warnings = [];

    private Envelope Objects => new(_store, KeyRing.None);

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public void All_times_of_all_copies_can_be_read_and_the_gap_is_reported()
    {
        Write(1, from: 10, until: 12);
        // The second writer was lost before its first upload.
        Write(3, from: 20, until: 22);
        Assert.Equal("11 12, 21 22; latest 22", Read());
        Assert.Contains("has a gap", Assert.Single(_warnings));
    }

    [Fact]
    public void A_writer_that_outlives_its_successor_has_the_latest_data()
    {
        Write(1, from: 10, until: 14);
        Write(2, from: 11, until: 12);
        Assert.Equal("12, 11 12 13 14; latest 14", Read());
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData(12)]
    [InlineData(13)]
    [InlineData(15)]
    public void A_successor_that_continues_leaves_no_gap_and_repeats_nothing_however_long_its_predecessor_writes_on(long end)
    {
        Write(1, from: 10, until: end);
        Write(2, from: 12, until: 16, snapshot: 15);
        Write(3, from: 16, until: 19, snapshot: 19);
        Assert.Equal("11 12 13 14 15 16 17 18 19; latest 19", Read());
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_successor_whose_first_snapshot_is_not_in_its_first_segment_continues_too()
    {
        Write(1, from: 10, until: 13);
        Write(2, from: 12, until: 16, readsFirst: true);
        Write(3, from: 15, until: 17, readsFirst: true);
        Assert.Equal("11 12 13 14 15 16 17; latest 17", Read());
    }

    [Fact]
    public void A_successor_that_is_outlived_does_not_part_its_predecessors()
    {
        Write(1, from: 10, until: 12);
        Write(2, from: 12, until: 19, snapshot: 15);
        Write(3, from: 16, until: 18, snapshot: 17);
        Assert.Equal("11 12 13 14 15 16 17 18 19; latest 19", Read());
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_loss_between_two_copies_leaves_the_choice_to_the_operator()
    {
        Write(1, from: 10, until: 11);
        Write(2, from: 20, until: 21, era: 2);
        Assert.Equal("11, 21; latest 11 or 21", Read());
    }

    [Fact]
    public void The_chain_of_a_new_cluster_hides_no_other_and_an_address_names_a_copy_with_its_predecessors()
    {
        string first = Write(1, from: 10, until: 11), second = Write(2, from: 20, until: 21);
        Write(1, from: 30, until: 31, chain: "new");
        string refusal = Assert.Throws<InvalidDataException>(() => Read()).Message;
        Assert.Contains(second, refusal);
        Assert.DoesNotContain(first, refusal);
        Assert.Equal("11, 21; latest 21", Read(id: second));
        Assert.Equal("11; latest 11", Read(id: first));
        Assert.Equal("31; latest 31", Read(name: "new"));
    }

    [Fact]
    public void A_damaged_successor_is_not_passed_over_in_silence()
    {
        Write(1, from: 10, until: 11);
        string second = Write(2, from: 20, until: 21);
        _store.Write($"{second}/index", new byte[100]);
        Assert.Contains(second, Assert.Throws<InvalidDataException>(() => Read()).Message);
        Assert.Equal("11; latest 11", Read(name: "shop"));
        Assert.Contains(second, Assert.Single(_warnings));
    }

    // A snapshot, and a change at each later stamp. Returns the id of the copy.
    private string Write(
        long number, long from, long until, string chain = "shop", long era = 1, long? snapshot = null, bool readsFirst = false)
    {
        var folder = new HistoryFolder(Path.Combine(_root, $"{chain}-{number}"));
        using var writer = new HistoryWriter(folder);
        writer.BeginSpan(era, ChangePosition.EndOf(readsFirst ? from - 1 : from));
        if (readsFirst) writer.Append([], ChangePosition.EndOf(from));
        writer.BeginSnapshot();
        string draft = Directory.CreateDirectory(Path.Combine(folder.Root, "snapshot.new")).FullName;
        File.WriteAllText(Path.Combine(draft, "nodes.json"), "[]");
        Assert.True(writer.TryAddSnapshot(snapshot ?? from));
        for (long stamp = from + 1; stamp <= until; stamp++)
            writer.Append([new SavedChange(stamp, 0, 0, ChangeKind.Write, [1])], ChangePosition.EndOf(stamp));
        writer.Commit();
        var record = new UploadRecord(null);
        var upload = new Upload(Objects, folder.Root, record, _warnings.Add);
        Assert.True(new HistoryUpload(folder, upload, new ChainLink(chain, number)).Round(static () => true));
        return record.Id;
    }

    private string Read(string? id = null, string? name = null)
    {
        var chain = BackupChain.Find(Objects, id, name, _warnings.Add);
        string downloads = Directory.CreateDirectory(Path.Combine(_root, $"download-{_store.Requests}")).FullName;
        var files = new BucketFiles(chain, downloads);
        var history = new HistoryFolder(chain.Last.Address, files);
        HistoryIndex index = history.ReadIndex();
        foreach (HistorySpan span in index.Spans)
        {
            for (long number = span.Snapshots[0].Start.Segment; number <= span.End.Segment; number++)
                Assert.NotNull(files.LengthOf($"{chain.Last.Address}/changes-{number:d8}.bin"));
        }

        IEnumerable<string> spans =
            index.Spans.Select(span => string.Join(' ', history.Read(span, span.Snapshots[0].Start, span.Last).Select(it => it.Stamp)));
        return $"{string.Join(", ", spans)}; latest {string.Join(" or ", index.Ends().Select(end => end.Span.Last))}";
    }
}
