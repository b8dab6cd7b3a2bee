using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Xunit;
using static Hexad.Engine.Tests.Persistence.AofTests;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Files in the append-only directory that its manifest does not name.</summary>
public sealed class AofLeftoverTests
{
    private readonly Family _family = new();

    [Fact]
    public void Switching_the_file_off_during_its_first_base_leaves_no_increment()
    {
        NetHost node = _family.Add(6379);
        _family.Run(node, "SET k v");
        _family.Run(node, "CONFIG SET rdb-key-save-delay 1000000 appendonly yes");
        _family.Net.Run(50);
        Assert.Single(Increments(node));
        _family.Run(node, "CONFIG SET appendonly no");
        _family.Net.Run(50);
        Assert.Empty(Increments(node));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_increment_does_not_inherit_the_mark_of_a_failed_sync(bool restarts)
    {
        NetHost node = Logging(_family);
        string next = Increments(node).Single().Replace(".1.", ".2.", StringComparison.Ordinal);
        node.Disk[next + AofFiles.UnsyncedSuffix] = [];
        if (restarts) _family.Reboot(node, orderly: false);
        else _family.Run(node, "CONFIG SET appendonly no");
        _family.Net.Run(100);
        _family.Run(node, restarts ? "BGREWRITEAOF" : "CONFIG SET appendonly yes");
        _family.Net.Run(100);
        Assert.Equal([next], Increments(node));
        _family.Reboot(node, orderly: true);
        _family.Net.Run(100);
        Assert.DoesNotContain(node.Lines, static line => line.Contains("a sync has failed", StringComparison.Ordinal));
    }

    [Fact]
    public void A_directory_whose_manifest_cannot_be_read_is_left_as_it_is()
    {
        NetHost node = Logging(_family);
        _family.Run(node, "SET k v");
        _family.Run(node, "CONFIG SET appendonly no");
        _family.Net.Run(50);
        node.Disk[Increments(node).Single() + AofFiles.UnsyncedSuffix] = [];
        var before = node.Disk.ToArray();
        node.OnFileWork = static work =>
        {
            if (work.Verb == FileVerb.Read) (work.Fault, work.Error) = (FileFault.Other, "Input/output error");
        };
        Assert.Contains("Input/output error", _family.Run(node, "CONFIG SET appendonly yes"), StringComparison.Ordinal);
        _family.Net.Run(100);
        Assert.Equal(before, node.Disk.ToArray());
    }

    [Fact]
    public void A_rewrite_takes_the_directory_to_which_the_node_has_moved_meanwhile()
    {
        NetHost node = _family.Add(6379, static options => options.EnableProtectedConfigs = ProtectedAction.Yes);
        _family.Net.Run(100);
        node.OnFileWork = work => node.Hanging = work.Verb == FileVerb.List && work.Worker == Worker.Log ? FileVerb.Read : node.Hanging;
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(50);
        node.OnFileWork = null;
        Assert.Equal("+OK\r\n", _family.Run(node, "CONFIG SET dir /b"));
        node.EndHanging();
        _family.Net.Run(100);
        Assert.Contains("/b/appendonlydir/appendonly.aof.1.base.rdb", node.Disk.Keys);
        Assert.Contains(node.HeldLocks.Keys, static path => path.StartsWith("/b/appendonlydir/", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("CONFIG SET maxmemory 0")]
    [InlineData("SAVE")]
    public void A_directory_stays_locked_while_its_manifest_is_read(string meanwhile)
    {
        NetHost node = _family.Add(6379);
        _family.Net.Run(100);
        node.OnFileWork = work => node.Hanging = work.Verb == FileVerb.List && work.Worker == Worker.Log ? FileVerb.Read : node.Hanging;
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(50);
        node.OnFileWork = null;
        Assert.Equal("+OK\r\n", _family.Run(node, meanwhile));
        node.EndHanging();
        _family.Net.Run(100);
        Assert.Contains(node.Disk.Keys, static path => path.EndsWith(".1.base.rdb", StringComparison.Ordinal));
        Assert.Contains(node.HeldLocks.Keys, static path => path.EndsWith(".manifest.lock", StringComparison.Ordinal));
    }

    [Fact]
    public void The_log_names_an_old_file_that_cannot_be_deleted()
    {
        NetHost node = Logging(_family);
        string old = Increments(node).Single();
        node.OnFileWork = work =>
        {
            if (work.Verb == FileVerb.Delete && work.Path == old) (work.Fault, work.Error) = (FileFault.Other, "Operation not permitted");
        };
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(100);
        Assert.Contains($"Warning {old} stays, since it cannot be deleted: Operation not permitted", node.Lines);
    }

    private static string[] Increments(NetHost node) =>
        [.. node.Disk.Keys.Where(static path => path.EndsWith(".incr.aof", StringComparison.Ordinal))];
}
