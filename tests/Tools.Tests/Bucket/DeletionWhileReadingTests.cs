using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A reader cannot keep the objects of a bucket from the running backup.</summary>
public sealed class DeletionWhileReadingTests
{
    [Fact]
    [Trait("length", "long")]
    public void A_check_leaves_out_an_aged_snapshot_but_not_a_lost_one() => ImportScene.Play(static scene =>
    {
        var folder = new HistoryFolder(Path.Combine(scene.Folder, "backup"));
        ITool backup = scene.Start($"backup {scene.Nodes[0]} {folder.Root} --cluster-continuous --cluster-snapshot-every 2s");
        scene.Until(() => Files.Exists($"{folder.Root}/history.txt")
            && folder.ReadIndex().Spans is [{ Snapshots: [_, var second, ..] } span] && second.Stamp <= span.Last);
        backup.Kill();
        Assert.True(backup.WaitForExit(10_000));
        using var store = new MemoryStore();
        var objects = new Envelope(store, KeyRing.None);
        var upload = new HistoryUpload(folder, new Upload(objects, folder.Root, new UploadRecord(null), Assert.Fail));
        upload.Round(static () => true);
        HistoryFolder aged = Open("aged"), damaged = Open("damaged"), deleted = Open("deleted");
        using var writer = new HistoryWriter(folder);
        Assert.Equal(1, writer.Drop([writer.Index.Spans[0].Snapshots[0]]));
        upload.Round(static () => true);

        ClusterReport report = Check(aged);
        Assert.Empty(report.Errors);
        Assert.Contains(("from", TimeText.Of(writer.Index.Spans[0].First + 1)), report.Results[^1]);
        store.Objects.Remove(store.Objects.Keys.First(static name => name.Contains(".rdb")));
        Assert.Contains("is not whole", Check(damaged).Errors[^1].Message);
        store.Objects.Clear();
        Assert.Throws<DeletedFileException>(() => Check(deleted));

        HistoryFolder Open(string downloads)
        {
            var chain = BackupChain.Find(objects, null, null, Assert.Fail);
            return new(chain.Last.Address, new BucketFiles(chain, Files.CreateFolder($"{scene.Folder}/{downloads}")));
        }
    });

    private static ClusterReport Check(HistoryFolder history)
    {
        var log = ClusterLog.Quiet();
        new HistoryCheck(new ClusterRequest { Command = "backup-check" }, history, log).Run();
        return log.Report;
    }
}
