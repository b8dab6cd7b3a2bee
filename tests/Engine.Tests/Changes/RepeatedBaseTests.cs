using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Changes;

/// <summary>Each attempt to write a first base gives up the increment of the last one, while it may be written or read.</summary>
public sealed class RepeatedBaseTests
{
    private const string NoSpace = "No space left on device", Done = "Background AOF rewrite finished";

    private readonly LoggingCluster _scene = new(replicas: 1);
    private readonly NetClient _writer;
    private readonly string _key;

    public RepeatedBaseTests()
    {
        (_writer, _key) = (Primary.Connect(), NetScene.KeyOf(Primary));
        Replica.Kill();
        foreach (string path in Replica.Disk.Keys.Where(static path => path.Contains("appendonly", StringComparison.Ordinal)).ToList())
            Replica.Disk.Remove(path);
        (Replica.WriteFault, Replica.Failing) = (NoSpace, FileVerb.Rename);
        Replica.Boot();
        _scene.Net.Run(8000);
        Assert.True(HasLogged("Background AOF rewrite failed"));
        Replica.Lines.Clear();
        Replica.WriteFault = null;
    }

    private NetHost Primary => _scene[0];

    private NetHost Replica => _scene[3];

    [Fact]
    public void An_append_to_it_does_not_shift_the_index_of_the_log_of_changes()
    {
        IncrementUntil(() => HasLogged(Done));
        Assert.Single(Replica.Disk.Keys, static path => path.Contains(".incr.aof", StringComparison.Ordinal));
        _scene.Net.Run(5000);
        string position = _scene.Now();
        _scene.Ask(0, $"SET {_key} last");
        _scene.Net.Run(100);
        Primary.Kill();
        _scene.Net.Run(5000);
        Assert.Equal(["set", _key, "last"], Assert.Single(_scene.Read(position)).Call);
    }

    [Fact]
    public void If_it_fails_it_is_not_repeated_behind_the_base_that_has_its_writes()
    {
        Replica.OnFileWork = work =>
        {
            if (work is { Verb: FileVerb.Append, Worker: Worker.Log } && Replica.Node.Storage.Aof.IsRewriting)
                (work.Fault, work.Error, Replica.OnFileWork) = (FileFault.NoSpace, NoSpace, null);
        };
        IncrementUntil(() => Replica.OnFileWork is null);
        _scene.Net.Run(10_000);
        Assert.True(HasLogged($"Error writing to the AOF file: {NoSpace}") && HasLogged(Done), string.Join('\n', Replica.Lines));

        Replica.Kill();
        Replica.Boot();
        _scene.Net.Run(5000);
        NetClient reader = Replica.Connect();
        reader.Run("READONLY");
        Assert.Equal(_scene.Ask(0, $"GET {_key}"), _scene.Cluster.Ask(reader, $"GET {_key}"));
    }

    [Fact]
    public void A_reader_of_it_skips_no_change()
    {
        Replica.WriteFault = NoSpace;
        Assert.True(_scene.Net.RunUntil(() => HasLogged("Background AOF rewrite failed"), 10_000) >= 0);
        _scene.Net.Run(100);
        string position = _scene.Now();
        _scene.Ask(0, $"SET {_key} first");
        _scene.Ask(0, "BGREWRITEAOF");
        _scene.Net.Run(1000);
        // From now on, only the replica has that change.
        Primary.Node.Storage.ChangeMarks!.DiskIsShort();
        _scene.Net.Run(300);
        Assert.Single(_scene.Read(position));

        _scene.Ask(2, "CONFIG SET cluster-call-timeout 1000");
        NetClient reader = _scene[2].Connect();
        string range = $"XRANGE {LoggingCluster.Stream} ({position} +";
        Replica.Hanging = FileVerb.Read;
        string reply = reader.Run(range);
        _scene.Net.Run(100);
        _scene.Ask(3, "BGREWRITEAOF");
        _scene.Net.Run(50);
        _scene.Ask(0, $"SET {_key} second");
        _scene.Now();
        Replica.EndHanging();
        Assert.True(_scene.Net.RunUntil(() => (reply += reader.Read()).Length > 0, 20_000) >= 0);
        Assert.StartsWith("-CHANGESLOST", reply, StringComparison.Ordinal);
        Assert.StartsWith("-CHANGESLOST", _scene.Ask(2, range), StringComparison.Ordinal);
    }

    private bool HasLogged(string text) => Replica.Lines.Exists(line => line.Contains(text, StringComparison.Ordinal));

    private void IncrementUntil(Func<bool> isDone)
    {
        for (int i = 0; i < 20_000 && !isDone(); i++, _scene.Net.Run(1)) _writer.Send(Encoding.ASCII.GetBytes($"INCR {_key}\r\n"));
        Assert.True(isDone() && !HasLogged("Full resync"), string.Join('\n', Replica.Lines));
    }
}
