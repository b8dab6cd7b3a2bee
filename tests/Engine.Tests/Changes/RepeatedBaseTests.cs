using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>Each attempt to write a first base begins the same increment anew.</summary>
public sealed class RepeatedBaseTests
{
    [Fact]
    public void An_append_to_the_last_attempts_file_does_not_shift_the_index_of_the_next()
    {
        var scene = new LoggingCluster(replicas: 1);
        (NetHost primary, NetHost replica) = (scene[0], scene[3]);
        string key = NetScene.KeyOf(primary);
        replica.Kill();
        foreach (string path in replica.Disk.Keys.Where(static path => path.Contains("appendonly", StringComparison.Ordinal)).ToList())
            replica.Disk.Remove(path);
        (replica.WriteFault, replica.Failing) = ("No space left on device", FileVerb.Rename);
        replica.Boot();
        scene.Net.Run(8000);
        Assert.True(Logged("Background AOF rewrite failed"));

        replica.Lines.Clear();
        replica.WriteFault = null;
        NetClient writer = primary.Connect();
        for (int i = 0; i < 20_000 && !Logged("Background AOF rewrite finished"); i++, scene.Net.Run(1))
            writer.Send(System.Text.Encoding.ASCII.GetBytes($"SET {key} {i}\r\n"));
        Assert.False(Logged("Full resync"), string.Join('\n', replica.Lines));
        scene.Net.Run(5000);
        string position = scene.Now();
        scene.Ask(0, $"SET {key} last");
        scene.Net.Run(100);
        primary.Kill();
        scene.Net.Run(5000);
        Assert.Equal(["set", key, "last"], Assert.Single(scene.Read(position)).Call);

        bool Logged(string text) => replica.Lines.Exists(line => line.Contains(text, StringComparison.Ordinal));
    }
}
