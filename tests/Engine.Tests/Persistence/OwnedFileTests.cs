using System;
using System.Linq;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Nodes that share a folder, and what a killed node leaves in it.</summary>
public sealed class OwnedFileTests
{
    private const string Lock = "dump.rdb.lock";
    private readonly Family _family = new();

    [Fact]
    public void A_node_with_save_points_does_not_start_on_the_dump_of_another()
    {
        NetHost first = _family.Add(6379, Saving);
        _family.Run(first, "SET k first");
        Assert.Equal("+OK\r\n", _family.Run(first, "SAVE"));
        byte[] dump = first.Disk["dump.rdb"];
        NetHost second = _family.Add(6380, Saving, first);
        Assert.Equal(1, second.ExitCode);
        string line = Assert.Single(second.Lines, line => line.Contains("belongs to another node", StringComparison.Ordinal));
        Assert.Contains("dump.rdb belongs to another node: port 6379 (pid 1). This node, port 6380 (pid 1),", line,
            StringComparison.Ordinal);
        Assert.Contains("'dir' or 'dbfilename'", line, StringComparison.Ordinal);
        Assert.Equal(dump, first.Disk["dump.rdb"]);
        first.Kill();
        second.Boot();
        _family.Net.Run(10);
        Assert.Equal("$5\r\nfirst\r\n", _family.Run(second, "GET k"));
    }

    [Fact]
    public void A_node_that_is_started_twice_says_that_it_may_be_running()
    {
        NetHost first = _family.Add(6379, Saving);
        NetHost second = _family.Add(6379, Saving, first);
        Assert.Equal(1, second.ExitCode);
        Assert.Contains(second.Lines, line => line.Contains(
            "dump.rdb is in use by a node with the same address: port 6379 (pid 1). If that is not this node, which is already running,",
            StringComparison.Ordinal));
    }

    [Fact]
    public void Without_save_points_a_node_reads_the_dump_of_another_and_cannot_save()
    {
        NetHost first = _family.Add(6379, Saving);
        _family.Run(first, "SET k first");
        _family.Run(first, "SAVE");
        byte[] dump = first.Disk["dump.rdb"];
        NetHost second = _family.Add(6380, NotSaving, first);
        Assert.Equal("$5\r\nfirst\r\n", _family.Run(second, "GET k"));
        _family.Run(second, "SET k second");
        Assert.StartsWith("-ERR dump.rdb belongs to another node: port 6379 (pid 1).", _family.Run(second, "SAVE"),
            StringComparison.Ordinal);
        Assert.Equal(dump, first.Disk["dump.rdb"]);
        Assert.Equal(["dump.rdb"], first.Disk.Keys);
        first.Kill();
        Assert.Equal("+OK\r\n", _family.Run(second, "SAVE"));
        Assert.NotEqual(dump, second.Disk["dump.rdb"]);
    }

    [Fact]
    public void Config_set_dbfilename_moves_the_lock()
    {
        NetHost first = _family.Add(6379, Saving);
        Assert.Equal("+OK\r\n", _family.Run(first, "CONFIG SET dbfilename a.rdb"));
        _family.Net.Run(5);
        Assert.Equal(["a.rdb.lock"], first.HeldLocks.Keys);
        NetHost second = _family.Add(6380, Saving, first);
        Assert.Null(second.ExitCode);
        Assert.StartsWith("-ERR CONFIG SET failed (possibly related to argument 'dbfilename') - a.rdb belongs to another node",
            _family.Run(second, "CONFIG SET dbfilename a.rdb"), StringComparison.Ordinal);
        _family.Net.Run(5);
        Assert.Equal(("dump.rdb", Lock), (second.Node.State.Options.DumpFileName, Assert.Single(second.HeldLocks.Keys)));
    }

    [Fact]
    public void A_node_that_did_not_save_gets_no_save_points_while_another_has_its_dump()
    {
        NetHost first = _family.Add(6379, Saving);
        NetHost second = _family.Add(6380, NotSaving, first);
        byte[] setSave = "*4\r\n$6\r\nCONFIG\r\n$3\r\nSET\r\n$4\r\nsave\r\n$4\r\n60 1\r\n"u8.ToArray();
        _family.Client(second).Send(setSave);
        _family.Net.Run(5);
        Assert.StartsWith("-ERR CONFIG SET failed (possibly related to argument 'save') - dump.rdb belongs to another node",
            _family.Client(second).Read(), StringComparison.Ordinal);
        Assert.Empty(second.Node.State.Options.Save.Rules);
        first.Kill();
        _family.Client(second).Send(setSave);
        _family.Net.Run(5);
        Assert.Equal("+OK\r\n", _family.Client(second).Read());
    }

    [Fact]
    public void The_append_only_files_of_another_node_are_not_used()
    {
        NetHost first = _family.Add(6379, options =>
        {
            NotSaving(options);
            options.AppendOnly = true;
        });
        _family.Net.Run(100);
        _family.Run(first, "SET k v");
        Assert.Equal("+OK\r\n", _family.Run(first, "CONFIG SET maxmemory 0"));
        _family.Net.Run(5);
        const string Manifest = "appendonlydir/appendonly.aof.manifest";
        Assert.Contains(Manifest + ".lock", first.HeldLocks.Keys);

        NetHost second = _family.Add(6380, NotSaving, first);
        string files = string.Join(' ', first.Disk.Keys);
        NetClient client = _family.Client(second);
        client.Run("CONFIG SET appendonly yes");
        _family.Net.Run(5);
        Assert.StartsWith($"-ERR CONFIG SET failed (possibly related to argument 'appendonly') - {Manifest} belongs to another node",
            client.Read(), StringComparison.Ordinal);
        Assert.Equal("+Background append only file rewriting started\r\n", client.Run("BGREWRITEAOF"));
        _family.Net.Run(1000);
        Assert.Null(second.ExitCode);
        Assert.Equal("+OK\r\n", _family.Run(second, "SET a 1"));
        Assert.Equal(files, string.Join(' ', first.Disk.Keys));

        Assert.StartsWith("-ERR CONFIG SET failed (possibly related to argument 'dir')", _family.Run(first, "CONFIG SET dir /b"),
            StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Run(first, "CONFIG SET appendonly no"));
        client.Run("CONFIG SET appendonly yes");
        _family.Net.Run(5);
        Assert.Equal("+OK\r\n", client.Read());
    }

    [Fact]
    public void A_save_under_way_ends_where_it_began_when_the_folder_moves()
    {
        NetHost node = _family.Add(6379, options =>
        {
            Saving(options);
            options.Directory = "/a";
        });
        for (int i = 0; i < 1000; i++) _family.Run(node, $"SET key:{i} v");
        Assert.StartsWith("+Background saving started", _family.Run(node, "BGSAVE"), StringComparison.Ordinal);
        _family.Net.Run(2);
        Assert.True(node.Node.Storage.Persistence.IsSaving);
        _family.Client(node).Run("CONFIG SET dir /b");
        Assert.NotEqual(-1, _family.Net.RunUntil(() =>
            node.Node.State.Options.Directory == "/b" && !node.Node.Storage.Persistence.IsSaving, 10_000));
        _family.Net.Run(10);
        Assert.Equal(["/a/dump.rdb"], node.Disk.Keys);
        Assert.Equal(["/b/dump.rdb.lock"], node.HeldLocks.Keys);
        Assert.Equal("+OK\r\n", _family.Client(node).Read());
        _family.Run(node, "SAVE");
        Assert.Equal(node.Disk["/a/dump.rdb"].Length, node.Disk["/b/dump.rdb"].Length);
    }

    [Fact]
    public void What_a_killed_node_was_writing_is_removed_at_the_next_start_and_nothing_else()
    {
        NetHost node = _family.Add(6379, Saving);
        for (int i = 0; i < 1000; i++) _family.Run(node, $"SET key:{i} v");
        _family.Run(node, "BGSAVE");
        Assert.NotEqual(-1, _family.Net.RunUntil(() =>
            node.Disk.Keys.Any(name => name.StartsWith("temp-save-", StringComparison.Ordinal)), 1_000));
        string[] others = ["temp-4711.rdb", "temp-save-mine.rdb", "temp-save-0123456789abcdeX-1.rdb",
            "temp-save-0123456789abcdef-1.rdb.gz"];
        foreach (string name in others) node.Disk[name] = [1];
        node.Disk["temp-repl-0123456789abcdef-12.rdb"] = node.Disk["temp-sync-0123456789abcdef-3.rdb"] = [1];
        _family.Reboot(node, orderly: false);
        Assert.Equal(others.Order(), node.Disk.Keys.Order());
    }

    [Fact]
    public void What_another_node_is_writing_is_left_alone()
    {
        NetHost first = _family.Add(6379, Saving);
        first.StepUnits = 256;
        for (int i = 0; i < 3000; i++) _family.Run(first, $"SET key:{i} v");
        _family.Run(first, "BGSAVE");
        Assert.NotEqual(-1, _family.Net.RunUntil(() =>
            first.Disk.Keys.Any(name => name.StartsWith("temp-save-", StringComparison.Ordinal)), 1_000));
        NetHost second = _family.Net.Add(6380, options =>
        {
            NotSaving(options);
            options.ClusterEnabled = false;
        }, first);
        Assert.NotEqual(-1, _family.Net.RunUntil(() =>
            !first.Node.Storage.Persistence.IsSaving && second.Node.Storage.Persistence.IsReady, 10_000));
        Assert.Equal(["dump.rdb"], first.Disk.Keys);
        Assert.Contains("rdb_last_bgsave_status:ok", _family.Run(first, "INFO persistence"), StringComparison.Ordinal);
        Assert.DoesNotContain(second.Lines, line => line.Contains("Removing", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, "", "Configured to not listen anywhere, exiting.")]
    [InlineData(0, "/tmp/socket", null)]
    [InlineData(6379, "", null)]
    public void A_node_that_nobody_could_reach_does_not_start(int port, string socket, string? reason)
    {
        NetHost node = _family.Add(port, options =>
        {
            options.UnixSocket = socket.Length == 0 ? null : socket;
        });
        Assert.Equal(reason is null ? null : 1, node.ExitCode);
        if (reason is not null) Assert.Contains(node.Lines, line => line.Contains(reason, StringComparison.Ordinal));
    }

    private static void Saving(NodeOptions options)
    {
        options.EnableProtectedConfigs = ProtectedAction.Yes;
        Assert.Null(options.Set(NodeOptions.Find("save")!, "3600 100000"));
    }

    private static void NotSaving(NodeOptions options) => Assert.Null(options.Set(NodeOptions.Find("save")!, ""));
}
