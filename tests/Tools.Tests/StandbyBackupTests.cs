using System;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Life;
using Xunit;
using static Hexad.Tools.Tests.ImportScene;

namespace Hexad.Tools.Tests;

/// <summary>A one-time backup of a standby with three shards, on simulated nodes.</summary>
[Trait("length", "long")]
public sealed class StandbyBackupTests
{
    private const int Backups = 2;

    [Fact]
    public void It_has_each_transaction_whole_and_the_standby_goes_on() => Play(static scene =>
    {
        Machine[] standby = [.. Enumerable.Range(0, 3).Select(_ => scene.Add("cluster-enabled yes\nappendonly yes\ncluster-databases 16"))];
        Ambient.Sleep(100);
        Finish(scene.Start($"create {string.Join<Machine>(' ', standby)} --cluster-durable"));
        Finish(scene.Start($"standby {standby[0]} {scene.Cluster}"));
        (Endpoint source, int count, bool writes) = (scene.Cluster, 0, true);
        var writer = new VirtualTool(scene.World, _ =>
        {
            using var connection = Connection.Open(source);
            while (writes) connection.Call("MSET", "a", $"{++count}", "b", $"{count}", "c", $"{count}");
            return 0;
        });
        for (int i = 0; i < Backups; i++)
        {
            Ambient.Sleep(300);
            var backup = (VirtualTool)scene.Start($"backup {standby[0]} {scene.Folder}/backup{i}");
            // The snapshots begin one after the other, with many transactions in between.
            backup.BeforeSend = static (_, request) =>
            {
                if (Encoding.Latin1.GetString(request).Contains("SYNC", StringComparison.Ordinal)) Ambient.Sleep(300);
            };
            Finish(backup);
        }

        writes = false;
        Finish(writer);
        scene.Until(() => Ask(standby[0].Endpoint, "GET b") == $"{count}");
        for (int i = 0; i < Backups; i++)
        {
            Finish(scene.Start($"restore {scene.Nodes[0]} {scene.Folder}/backup{i} --cluster-replace"));
            Assert.NotEqual($"{count}", Assert.Single(Ask(source, "MGET a b c").Split(' ').Distinct()));
        }
    });
}
