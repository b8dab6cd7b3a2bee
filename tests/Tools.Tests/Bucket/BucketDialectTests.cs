using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Uploads to simulated servers that lack parts of S3, and to buckets that others use too.</summary>
public sealed class BucketDialectTests
{
    private const string Address = "s3://backups", Folder = "/var/backups/source", Foreign = "5f3a9c0d12e47b68";
    private const int HourMs = 3_600_000;

    private readonly List<string> _warnings = [];
    private int _downloadCount;

    public static TheoryData<string> Dialects => [.. Enum.GetNames<IfMatchSupport>()];

    [Theory]
    [MemberData(nameof(Dialects))]
    public void A_writer_leaves_its_copy_to_a_clone_on_every_server(string dialect) => Play((bucket, store) =>
    {
        bucket.IfMatch = Enum.Parse<IfMatchSupport>(dialect);
        Assert.Empty(BucketProbe.Run(store));
        Assert.Empty(bucket.Objects);
        Upload original = Start(store, "record");
        Round(original, 5);
        Round(original, 10);
        Files.Copy($"{Folder}/record", $"{Folder}/cloned");
        Upload clone = Start(store, "cloned");
        Round(clone, 15, grows: false);
        Assert.Throws<IOException>(() => Round(original, 20));
        Round(original, 20);
        Assert.Equal((15, 20), (Download(store, clone), Download(store, original)));
    });

    [Fact]
    public void Without_conditions_an_index_that_arrives_late_still_has_its_pieces() => Play((bucket, store) =>
    {
        bucket.IfMatch = IfMatchSupport.Refused;
        Upload upload = Start(store, "record");
        Round(upload, 5);
        Round(upload, 10);
        string id = IdOf(upload);
        byte[] late = store.Read($"{id}/index")!.Bytes;
        Round(upload, 15, grows: false);
        store.Write($"{id}/index", late);
        Ambient.Sleep(HourMs);
        Assert.Throws<IOException>(() => Round(upload, 20));
        Round(upload, 20);
        Round(upload, 25, grows: false);
        Ambient.Sleep(HourMs);
        Round(upload, 25, grows: false);
        Assert.Equal((10, 25), (Download(store, id), Download(store, upload)));
        Assert.Equal(2, store.List(IdOf(upload)).Count);
    });

    [Fact]
    public void Only_objects_that_a_backup_has_written_are_deleted() => Play((bucket, store) =>
    {
        Upload old = Start(store, "old"), unfinished = Start(store, "unfinished"), own = Start(store, "own");
        Round(old, 5);
        unfinished.Prepare(5);
        unfinished.Send(new LocalFile("log", 5, Compression.None));
        string[] foreign =
        [
            $"{Foreign}/1.pdf", $"{Foreign}/log/00000000000000-5-{Foreign}", "0123456789abcdef/index",
            $"{IdOf(old)}/notes", $"{IdOf(unfinished)}/notes", $"{IdOf(own)}/notes",
        ];
        foreach (string name in foreign) store.Write(name, new byte[100]);
        foreach (string name in bucket.Objects.Keys.ToArray()) bucket.Objects[name] = (bucket.Objects[name].Object, 0);
        Round(own, 50);
        Round(own, 60, grows: false);
        own.DeleteOthers(ageMs: 1, isVerified: static _ => true);
        Assert.All(foreign, name => Assert.NotNull(store.Read(name)));
        Assert.All(bucket.Objects.Keys.Except(foreign), name => Assert.StartsWith(IdOf(own), name));
        Assert.Null(own.PruningFailure);
    });

    [Fact]
    public void A_directory_without_an_index_keeps_what_only_has_the_name_of_a_draft() => Play((_, _) =>
    {
        Files.WriteAllText($"{Files.CreateFolder($"{Folder}/snapshot.new")}/notes", "foreign");
        var backup = new ContinuousBackup(new() { Command = "backup" }, ClusterLog.Quiet(), new("10.1.0.1", 6379), new(Folder));
        Assert.Equal(0, backup.Run(new CancellationToken(canceled: true)));
        Assert.Equal("foreign", Files.ReadAllText($"{Assert.Single(Files.ListFolders(Folder))}/notes"));
    });

    [Fact]
    public void A_broken_download_is_repeated_and_a_lasting_failure_is_no_damage() => Play((bucket, store) =>
    {
        Upload upload = Start(store, "record");
        Round(upload, 5);
        Round(upload, 10);
        bucket.Fault = BucketFault.BreaksDownloads;
        Assert.Equal(10, Download(store, upload));
        BucketCopy copy = BucketCopy.Open(new Envelope(store, KeyRing.None), IdOf(upload))!;
        bucket.Fault = BucketFault.Unavailable;
        Assert.Throws<DownloadException>(() => copy.Download("log", $"{Folder}/failed"));
    });

    [Fact, Trait("stage", "soak")]
    [Trait("length", "long")]
    public void A_cluster_warns_of_a_poor_login_and_reports_failed_pruning_until_it_is_mended() => SimulatedMachines.Play(machines =>
    {
        VirtualBucket bucket = machines.World.Buckets.Create("backups", "key");
        (bucket.IfMatch, bucket.Fault) = (IfMatchSupport.OnlyUnquoted, BucketFault.DeniesDeletions);
        foreach (string name in (string[])["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"])
            Ambient.SetVariable(name, "key");
        machines.Form();
        string said = machines.Type(1, $"backup {Address} --max-age 1s");
        Assert.Contains("These credentials are temporary", said);
        Assert.Contains("Old history cannot be deleted", said);
        machines.Type(1, "backup --now");
        AwaitFinding(isExpected: true);
        bucket.Fault = BucketFault.None;
        AwaitFinding(isExpected: false);

        void AwaitFinding(bool isExpected) => Assert.True(Polling.Until(
            () => machines.Type(2, "status --wait 30 --json").Contains("backup-not-pruned") == isExpected, 180_000, 10_000));
    });

    private static void Play(Action<VirtualBucket, IObjectStore> story) => SimulatedMachines.Play(machines =>
    {
        VirtualBucket bucket = machines.World.Buckets.Create("backups", "key");
        using IObjectStore store = S3Store.Open(Address, _ => "key", usesInstanceRole: false);
        Files.CreateFolder(Folder);
        Files.WriteAllBytes($"{Folder}/log", new byte[100]);
        story(bucket, store);
    });

    private static string IdOf(Upload upload) => BucketCopy.Split(upload.Address).Id!;

    private static void Round(Upload upload, int length, bool grows = true)
    {
        var file = new LocalFile("log", length, Compression.None, grows);
        upload.Prepare(length);
        upload.Send(file);
        upload.Publish(new BackupSummary("manifest", "", 0, length, 0, "cluster"), [file], []);
    }

    private Upload Start(IObjectStore store, string record) =>
        new(new Envelope(store, KeyRing.None), Folder, new UploadRecord($"{Folder}/{record}"), _warnings.Add);

    private long Download(IObjectStore store, Upload upload) => Download(store, IdOf(upload));

    private long Download(IObjectStore store, string id)
    {
        string target = $"{Folder}/download{++_downloadCount}";
        BucketCopy.Open(new Envelope(store, KeyRing.None), id)!.Download("log", target);
        return Files.LengthOf($"{target}/log");
    }
}
