// The power fails before the first sync of a backup, then before the second of another, and so on. The disk may lose anything that was
// done since the last sync, so that covers all points in between.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Life;
using Xunit;

namespace Hexad.Tools.Tests;

[Trait("length", "long")]
public sealed class BackupPowerFailureTests
{
    private const string Counters = "{a}n {b}n {c}n";

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["stage", "soak"])]
    public void An_ordinary_backup_stays_until_its_successor_is_whole(bool reorders) => ImportScene.Play(scene =>
    {
        var trial = new Trial(scene, reorders);
        for (int syncs = 0, finished = 0; finished < 3; syncs++)
        {
            string folder = $"{scene.Folder}/{syncs}/backup", command = $"backup {scene.Nodes[0]} {folder}";
            Files.CreateFolder(folder);
            int earlier = trial.Write();
            ImportScene.Finish(scene.Start(command));
            int later = trial.Write();
            ITool second = trial.RunUntilPowerFails(command, syncs, static () => Ambient.Sleep(10));
            if (second.ExitCode == 0) finished++;
            Assert.InRange(trial.Restore(folder), second.ExitCode == 0 ? later : earlier, later);
            ImportScene.Finish(scene.Start(command));
            Assert.Equal(later, trial.Restore(folder));
        }
    });

    [Theory]
    [InlineData(false, 7)]
    [InlineData(true, 1, Traits = ["stage", "soak"])]
    public void A_continuous_backup_keeps_what_it_has_reported_and_goes_on(bool reorders, int stride) => ImportScene.Play(scene =>
    {
        var trial = new Trial(scene, reorders);
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "key");
        scene.World.Buckets.Create("bucket", "key");
        int reports = 0;
        for (int syncs = 0; syncs < 70; syncs += stride)
        {
            string folder = $"{scene.Folder}/{syncs}/backup", bucket = $"s3://bucket/{syncs} --cluster-no-encryption";
            string command = $"backup {scene.Nodes[0]} {folder} --cluster-continuous --cluster-snapshot-every 2s --cluster-max-age 1s "
                + $"--cluster-min-snapshots 1 --cluster-upload-every 1s --cluster-upload {bucket}";
            trial.RunUntilPowerFails(command, syncs, () => trial.Write());
            if (trial.Reported > 0)
            {
                reports++;
                Assert.InRange(trial.Restore($"{folder} --cluster-until latest"), trial.Reported, int.MaxValue);
            }

            int last = trial.Write();
            ITool next = trial.Start(command);
            scene.Until(() => trial.Reported == last || next.ExitCode is not null);
            next.Terminate();
            Assert.DoesNotContain("cannot be continued", ImportScene.Finish(next));
            Assert.Equal(last, trial.Restore($"{folder} --cluster-until latest"));
            Assert.Equal(last, trial.Restore($"{bucket} --cluster-until latest"));
        }

        Assert.InRange(reports * stride, 20, 70);
    });

    [Fact]
    public void A_directory_is_pruned_while_its_bucket_is_down() => ImportScene.Play(static scene =>
    {
        var trial = new Trial(scene, false);
        Ambient.SetVariable("AWS_ACCESS_KEY_ID", "key");
        VirtualBucket bucket = scene.World.Buckets.Create("bucket", "key");
        string folder = $"{scene.Folder}/backup", address = "s3://bucket/shop --cluster-no-encryption";
        ITool backup = trial.Start($"backup {scene.Nodes[0]} {folder} --cluster-continuous --cluster-snapshot-every 2s "
            + $"--cluster-max-age 1s --cluster-min-snapshots 1 --cluster-upload-every 1s --cluster-upload {address}");
        Ambient.Sleep(3000);
        bucket.Fault = BucketFault.Unavailable;
        int last = 0;
        for (int i = 0; i < 20; i++, Ambient.Sleep(1000)) last = trial.Write();
        Assert.InRange(Files.ListVisible(folder).Count(Files.FolderExists), 1, 4);
        bucket.Fault = BucketFault.None;
        backup.Terminate();
        ImportScene.Finish(backup);
        Assert.Equal(last, trial.Restore($"{address} --cluster-until latest"));
    });

    [Fact]
    public void The_plan_of_a_command_is_neither_lost_nor_brought_back()
    {
        using var world = new VirtualWorld(StorySeed.Of(1), log: null);
        world.Desk.Disk.Reorders = true;
        world.Run(() =>
        {
            for (int i = 0; i < 20; i++)
            {
                var file = new StateFile(new ClusterRequest { Command = "restore", StateFolder = $"/{i}/state" }, ClusterLog.Quiet());
                file.Write(["step"]);
                world.Desk.Disk.PowerFailure();
                Assert.Equal(["step"], file.Read());
                file.Delete();
                world.Desk.Disk.PowerFailure();
                Assert.False(file.Exists);
            }
        });
    }

    private sealed class Trial
    {
        private const int PauseMs = 200;

        private readonly ImportScene _scene;
        private readonly Machine _target;
        private readonly List<long> _writtenAtMs = [];

        public Trial(ImportScene scene, bool reorders)
        {
            (_scene, _target) = (scene, scene.Add("cluster-enabled yes"));
            scene.World.Desk.Disk.Reorders = reorders;
            Ambient.Sleep(500);
            ImportScene.Ask(_target.Endpoint, "CLUSTER ADDSLOTSRANGE 0 16383");
            scene.Until(() => ImportScene.Ask(_target.Endpoint, "EXISTS any") == "0");
            Write();
        }

        /// <summary>The last write that the newest run has reported to the cluster as restorable.</summary>
        public int Reported { get; private set; }

        /// <summary>Sets a key of each shard to the next number, and returns it.</summary>
        public int Write()
        {
            string pairs = string.Join(' ', Counters.Split(' ').Select(key => $"{key} {_writtenAtMs.Count + 1}"));
            Assert.Equal("OK", ImportScene.Ask(_scene.Cluster, $"MSET {pairs}"));
            // The clocks of the nodes differ a little.
            Ambient.Sleep(PauseMs);
            _writtenAtMs.Add(Ambient.UnixMs - (PauseMs / 2));
            return _writtenAtMs.Count;
        }

        public VirtualTool Start(string command)
        {
            var tool = (VirtualTool)_scene.Start(command);
            Reported = 0;
            tool.BeforeSend = (_, bytes) =>
            {
                string[] words = [.. Encoding.Latin1.GetString(bytes).Split("\r\n").Where(static line => line is not ['*' or '$', ..])];
                if (words is ["XCHANGES", "STORED", _, _, _, var restorable, ..])
                    Reported = Math.Max(Reported, _writtenAtMs.Count(atMs => atMs <= long.Parse(restorable)));
            };
            return tool;
        }

        /// <summary>The disk stalls after some syncs. The other threads get the time to report and to upload before it fails.</summary>
        public VirtualTool RunUntilPowerFails(string command, int syncs, Action meanwhile)
        {
            VirtualTool tool = Start(command);
            tool.BeforeSync = _ =>
            {
                if (syncs-- == 0) Ambient.Sleep(Timeout.Infinite);
            };
            while (syncs >= 0 && tool.ExitCode is null) meanwhile();
            Assert.True(!tool.WaitForExit(1500) || tool.ExitCode == 0, tool.Output);
            tool.Kill();
            tool.Machine.Disk.PowerFailure();
            return tool;
        }

        /// <summary>Returns the number that all shards of a backup have.</summary>
        public int Restore(string backup)
        {
            ImportScene.Ask(_target.Endpoint, "FLUSHALL");
            ImportScene.Finish(_scene.Start($"restore {_target} {backup}"));
            return int.Parse(Assert.Single(Counters.Split(' ').Select(key => ImportScene.Ask(_target.Endpoint, $"GET {key}")).Distinct()));
        }
    }
}
