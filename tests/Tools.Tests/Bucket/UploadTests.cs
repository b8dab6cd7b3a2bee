using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Bucket;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The copy of a directory in a bucket. Its one file grows, and its length stands for the time that can be restored.</summary>
public sealed class UploadTests : IDisposable
{
    private const string Key = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";
    private const string OtherKey = "ff112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-upload-").FullName;
    private readonly MemoryStore _store = new();
    private readonly List<string> _warnings = [];
    private readonly Random _random = new(1);

    private byte[] Written => File.ReadAllBytes(PathOf("log"));

    private string[] Pieces => [.. _store.Objects.Keys.Where(name => name.Contains("/log/")).Order()];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_bucket_is_whole_after_every_kill_error_and_lost_response()
    {
        Upload upload = Start();
        Round(upload, 10);
        int failures = 0, confirmed = 10;
        for (int round = 0; round < 400; round++)
        {
            _store.Fails = () => _random.Next(8) == 0;
            Exception? failure = Record.Exception(() => Round(upload, 10, grows: round % 20 != 0));
            _store.Fails = () => false;
            Assert.True(failure is null or IOException, $"{failure}");
            if (failure is null) confirmed = Written.Length;
            else if (failures++ % 2 == 0) upload = Start();
            byte[] restored = Download(Open(upload));
            Assert.Equal(Written[..Math.Max(confirmed, restored.Length)], restored);
        }

        Assert.InRange(failures, 200, 350);
        Round(Start(), 1, grows: false);
        Assert.Equal(2, _store.Objects.Count);
    }

    [Fact]
    public void A_download_outlives_the_merging_of_its_pieces()
    {
        Upload upload = Start(record: null);
        for (int round = 1; round < Upload.MergeCount; round++) Round(upload, 3);
        Assert.Equal(Upload.MergeCount - 1, Pieces.Length);
        BucketCopy before = Open(upload);
        Round(upload, 3);
        Assert.Single(Pieces);
        Assert.Equal(Written, Download(before));
    }

    [Fact]
    public void No_piece_exceeds_16_MB_and_a_restart_sends_none_again()
    {
        Upload upload = Start();
        foreach (int length in (int[])[5, Piece.MaxBytes - 5, 7, Piece.MaxBytes]) Round(upload, length);
        Assert.Equal([$"{Piece.MaxBytes}", $"{Piece.MaxBytes}", "7"], Pieces.Select(name => name.Split('-')[1]));
        int before = _store.Requests;
        Round(Start(), 0);
        // The index is read, the pieces are listed, and three requests find out how the server takes a condition.
        Assert.Equal(5, _store.Requests - before);
        Assert.True(Written.AsSpan().SequenceEqual(Download(Open(upload))));
    }

    [Theory]
    [InlineData(Key)]
    [InlineData(null)]
    public void A_missing_changed_or_exchanged_piece_is_named(string? keys)
    {
        Upload upload = Start(keys);
        Round(upload, 9);
        Round(upload, 9);
        string name = Pieces[0];
        StoredObject piece = _store.Objects[name];
        IEnumerable<byte[]> changed = Enumerable.Range(0, piece.Bytes.Length)
            .SelectMany(at => (byte[][])[piece.Bytes[..at], [.. piece.Bytes.Select((it, i) => (byte)(i == at ? it ^ 1 : it))]]);
        foreach (byte[] bytes in changed.Append(_store.Objects[Pieces[1]].Bytes))
        {
            _store.Objects[name] = piece with { Bytes = bytes };
            Assert.Contains(name, Assert.Throws<InvalidDataException>(() => Download(Open(upload, keys))).Message);
        }

        _store.Objects.Remove(name);
        Assert.Contains($"{name} is missing", Assert.Throws<InvalidDataException>(() => Download(Open(upload, keys))).Message);
        upload.ListAgain();
        Round(upload, 0);
        Assert.Equal(Written, Download(Open(upload, keys)));
    }

    [Theory]
    [InlineData(Key, OtherKey, "not in the key file")]
    [InlineData(Key, null, "no key file is given")]
    [InlineData(null, Key, "is not encrypted")]
    public void Only_the_right_key_reads_or_continues_a_copy(string? writer, string? reader, string message)
    {
        Upload upload = Start(writer);
        Round(upload, 50);
        Assert.Equal(writer is null, _store.Objects.Values.Any(it => it.Bytes.AsSpan().IndexOf(Written) >= 0));
        Assert.Contains(message, Assert.Throws<InvalidDataException>(() => Open(upload, reader)).Message);
        Assert.Contains(message, Assert.Throws<InvalidDataException>(() => Round(Start(reader), 1)).Message);
    }

    [Fact]
    public void Pieces_are_sent_again_when_their_key_leaves_the_file()
    {
        Upload first = Start();
        Round(first, 5);
        Round(Start($"{OtherKey}\n{Key}"), 5);
        Assert.Equal(Written, Download(Open(first, $"{OtherKey}\n{Key}")));
        Assert.Throws<InvalidDataException>(() => Download(Open(first, OtherKey)));
        Round(Start(OtherKey), 5);
        Assert.Equal(Written, Download(Open(first, OtherKey)));
    }

    [Fact]
    public void A_cloned_directory_gets_another_id()
    {
        Upload original = Start();
        Round(original, 5);
        File.Copy(PathOf("record"), PathOf("cloned"));
        Upload clone = Start(record: "cloned");
        Round(clone, 5);
        Round(clone, 5);
        Assert.Throws<IOException>(() => Round(original, 5));
        Round(original, 5);
        Assert.Equal(Written[..15], Download(Open(clone)));
        Assert.Equal(Written, Download(Open(original)));
        Assert.Contains(original.Address, Assert.Single(_warnings));
    }

    [Fact]
    public void A_directory_that_is_behind_its_copy_leaves_that_alone()
    {
        Upload first = Start();
        Round(first, 50);
        File.Delete(PathOf("log"));
        Upload second = Start();
        Round(second, 5);
        Assert.Equal((50, 5), (Download(Open(first)).Length, Download(Open(second)).Length));
    }

    [Fact]
    public void Other_backups_are_deleted_only_behind_a_whole_newer_one()
    {
        Upload old = Start(record: null), recent = Start(record: null), newest = Start();
        Round(old, 10);
        Round(recent, 50);
        newest.DeleteOthers(ageMs: 1, isVerified: static _ => true);
        Round(newest, 40);
        _store.IsLocked = true;
        newest.DeleteOthers(ageMs: 50, isVerified: static _ => true);
        Assert.Contains("AccessDenied", Assert.Single(_warnings));
        _store.IsLocked = false;
        newest.DeleteOthers(ageMs: 50, isVerified: static _ => true);
        Assert.Equal([Open(recent).Id, Open(newest).Id], _store.ListFolders());
    }

    [Fact]
    public void The_last_backup_of_a_lost_cluster_outlives_any_age()
    {
        Upload lost = Start(record: null), successor = Start();
        Round(Start(record: null), 10);
        Round(lost, 10);
        Round(successor, 80, cluster: "second");
        successor.DeleteOthers(ageMs: 1, isVerified: static _ => true);
        Assert.Equal([Open(lost).Id, Open(successor).Id], _store.ListFolders());
    }

    [Theory]
    [InlineData("utf-8", $"# 2026\r\n\r\n  {Key}  # current\r\n")]
    [InlineData("utf-16", $"{Key}\r\n")]
    [InlineData("us-ascii", "ABEiM0RVZneImaq7zN3u/wARIjNEVWZ3iJmqu8zd7v8=")]
    public void A_key_file_can_be_saved_in_many_ways(string encoding, string text)
    {
        Upload upload = Start();
        Round(upload, 5);
        File.WriteAllText(PathOf("saved"), text, Encoding.GetEncoding(encoding));
        Assert.Equal(Written, Download(BucketCopy.Open(new Envelope(_store, KeyRing.Read(PathOf("saved"))), Open(upload).Id)!));
    }

    [Theory]
    [InlineData("# none", "has no key")]
    [InlineData($"{Key}\nhunter2", "Line 2")]
    public void A_wrong_key_file_is_refused_without_its_contents(string text, string message)
    {
        string error = Assert.Throws<IOException>(() => Start(text)).Message;
        Assert.Contains(message, error);
        Assert.DoesNotContain("hunter2", error);
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private Envelope Objects(string? keys)
    {
        File.WriteAllText(PathOf("keys"), keys);
        return new Envelope(_store, keys is null ? KeyRing.None : KeyRing.Read(PathOf("keys")));
    }

    private Upload Start(string? keys = Key, string? record = "record") =>
        new(Objects(keys), _folder, new UploadRecord(record is null ? null : PathOf(record)), _warnings.Add);

    private void Round(Upload upload, int newBytes, bool grows = true, string cluster = "first")
    {
        byte[] bytes = new byte[newBytes];
        _random.NextBytes(bytes.AsSpan(0, Math.Min(newBytes, 100)));
        File.AppendAllBytes(PathOf("log"), bytes);
        var file = new LocalFile("log", new FileInfo(PathOf("log")).Length, Compression.Brotli, grows);
        upload.Prepare(file.Length);
        upload.Send(file);
        upload.Publish(new BackupSummary("manifest", "", 0, file.Length, 0, cluster), [file], []);
    }

    private BucketCopy Open(Upload upload, string? keys = Key) => BucketCopy.Open(Objects(keys), BucketCopy.Split(upload.Address).Id!)!;

    private byte[] Download(BucketCopy copy)
    {
        copy.Download("log", PathOf("download"));
        byte[] bytes = File.ReadAllBytes(PathOf("download/log"));
        File.Delete(PathOf("download/log"));
        return bytes;
    }
}
