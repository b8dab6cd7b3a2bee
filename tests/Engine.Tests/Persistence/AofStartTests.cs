using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Storage;
using Xunit;
using static Hexad.Engine.Tests.Persistence.AofTests;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>What a node with an append-only file does with the files that it finds when it starts.</summary>
public sealed class AofStartTests
{
    private readonly Family _family = new();

    [Theory]
    [InlineData("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\n")]
    [InlineData("*1\r\n$5\r\nMULTI\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n")]
    [InlineData("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nab\0\0\0\0\0\0\0\0")]
    public void An_incomplete_end_is_cut_off_or_refused(string end)
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        byte[] whole = node.Disk[Increment];
        node.Kill();
        node.Disk[Increment] = [.. whole, .. Encoding.ASCII.GetBytes(end)];
        node.Change = options => options.AppendLoadTruncated = false;
        node.Boot();
        _family.Net.Run(50);
        Assert.Equal(1, node.ExitCode);
        Assert.Contains(node.Lines, line => line.Contains("Unexpected end of file reading the append only file", StringComparison.Ordinal));
        node.Change = null;
        node.Boot();
        _family.Net.Run(50);
        NetClient client = node.Connect();
        Assert.Equal("$1\r\n1\r\n", client.Run("GET a"));
        Assert.Equal("$-1\r\n", client.Run("GET k"));
        Assert.Equal(whole, node.Disk[Increment]);
    }

    [Theory]
    [InlineData("!!!*3\r\n", "Bad file format reading the append only file")]
    [InlineData("damage\0", "Bad file format reading the append only file")]
    [InlineData("damage", "Bad file format reading the append only file")]
    [InlineData("*1\r\n$5\r\nNOWAY\r\n", "Unknown command 'NOWAY' reading the append only file")]
    [InlineData("*1\r\n$5\r\nMULTI\r\n*1\r\n$5\r\nNOWAY\r\n", "Unknown command 'NOWAY' reading the append only file")]
    [InlineData("*5\r\n$4\r\nXADD\r\n$1\r\ns\r\n$4\r\nIDMP\r\n$1\r\np\r\n$1\r\ni\r\n", "not support this form of the command 'XADD'")]
    [InlineData("*2\r\n$6\r\nSELECT\r\n$2\r\n20\r\n", "more than the 16 databases")]
    public void A_damaged_file_stops_the_start_and_the_log_names_the_place(string damage, string message)
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        byte[] whole = node.Disk[Increment];
        node.Kill();
        node.Disk[Increment] = [.. whole, .. Encoding.ASCII.GetBytes(damage)];
        node.Boot();
        _family.Net.Run(50);
        Assert.Equal(1, node.ExitCode);
        Assert.Contains(node.Lines, line => line.Contains(message, StringComparison.Ordinal)
            && line.Contains($", at byte {whole.Length}: ", StringComparison.Ordinal));
        Assert.Equal(message.StartsWith("Bad file", StringComparison.Ordinal),
            node.Lines.Exists(static line => line.Contains("check-aof --fix", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(PropagationError.Resync, null)]
    [InlineData(PropagationError.Ignore, null)]
    [InlineData(PropagationError.Panic, 1)]
    public void A_command_that_fails_is_logged(PropagationError behavior, int? exitCode)
    {
        NetHost node = Logging();
        _family.Run(node, "SET a text");
        node.Kill();
        node.Disk[Increment] = [.. node.Disk[Increment], .. "*2\r\n$4\r\nINCR\r\n$1\r\na\r\n"u8];
        node.Change = options => options.PropagationErrorBehavior = behavior;
        node.Boot();
        _family.Net.Run(50);
        Assert.Equal(exitCode, node.ExitCode);
        Assert.Contains(node.Lines, static line => line.Contains("'incr' in the append only file", StringComparison.Ordinal));
    }

    [Fact]
    public void A_command_that_has_been_disabled_since_is_loaded()
    {
        NetHost node = Logging();
        _family.Run(node, "INCR a");
        node.Kill();
        node.Change = options => options.RenamedCommands.Add(("INCR", ""));
        node.Boot();
        _family.Net.Run(50);
        Assert.Equal(":1\r\n", node.Connect().Run("EXISTS a"));
    }

    [Fact]
    public void A_lower_limit_for_strings_does_not_shorten_those_in_the_file()
    {
        NetHost node = Logging();
        _family.Run(node, "SETRANGE a 2000000 x");
        _family.Run(node, "SETBIT b 16000000 1");
        node.Change = options => options.ProtoMaxBulkBytes = 1 << 20;
        _family.Reboot(node, orderly: false);
        Assert.Equal(":2000001\r\n:2000001\r\n", _family.Run(node, "STRLEN a") + _family.Run(node, "STRLEN b"));
    }

    [Fact]
    public void A_base_that_is_cut_off_stops_the_start()
    {
        NetHost node = Logging();
        _family.Run(node, "CONFIG SET aof-use-rdb-preamble no");
        _family.Run(node, "SET a 1");
        _family.Run(node, "BGREWRITEAOF");
        _family.Net.Run(500);
        node.Kill();
        const string Base = Folder + "appendonly.aof.2.base.aof";
        node.Disk[Base] = node.Disk[Base][..^3];
        node.Boot();
        _family.Net.Run(50);
        Assert.Equal(1, node.ExitCode);
    }

    [Fact]
    public void Files_without_a_manifest_are_kept()
    {
        NetHost node = Logging();
        _family.Run(node, "SET a 1");
        byte[] written = node.Disk[Increment];
        node.Kill();
        node.Disk.Remove(Manifest);
        node.Boot();
        _family.Net.Run(500);
        Assert.Equal("+OK\r\n", NetScene.Await(_family.Net, node.Connect(), "SET b 2"));
        Assert.Equal(written, Assert.Single(node.Disk, file => file.Key.StartsWith(Increment + ".orphan", StringComparison.Ordinal)).Value);
        Assert.Contains(node.Lines, static line => line.Contains("NOT loaded, since there is no manifest", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(AppendFsync.EverySecond)]
    [InlineData(AppendFsync.Always)]
    public void Without_room_for_the_first_base_writes_and_a_shutdown_are_refused(AppendFsync policy)
    {
        NetHost node = _family.Add(6379);
        node.Kill();
        node.Change = options => (options.AppendOnly, options.AppendFsync) = (true, policy);
        (node.WriteFault, node.Failing) = ("No space left on device", FileVerb.Rename);
        node.Boot();
        _family.Net.Run(500);
        Assert.StartsWith("-MISCONF", _family.Run(node, "SET a 1"), StringComparison.Ordinal);
        Assert.StartsWith("-ERR Errors trying to SHUTDOWN", _family.Run(node, "SHUTDOWN NOSAVE"), StringComparison.Ordinal);
        node.WriteFault = null;
        _family.Net.Run(5000);
        Assert.Equal("+OK\r\n", _family.Run(node, "SET a 2"));
        _family.Reboot(node, orderly: false);
        Assert.Equal("$1\r\n2\r\n", _family.Run(node, "GET a"));
    }

    [Fact]
    public void An_append_that_is_under_way_when_a_file_begins_anew_counts_once()
    {
        NetHost node = Logging();
        AofWriter writer = node.Node.Storage.Aof.Writer;
        node.Step(() =>
        {
            writer.Append(0, "*1\r\n$4\r\nPING\r\n"u8, Commands.PropagationTarget.Both);
            writer.Flush();
            writer.Open(writer.Path);
        });
        _family.Net.Run(50);
        Assert.Equal(writer.End, writer.Written);
    }

    [Theory]
    [InlineData("damage")]
    [InlineData("*3\r\n")]
    public void The_log_has_the_command_that_repairs_a_damaged_file(string damage)
    {
        NetHost node = Logging();
        node.Kill();
        node.Disk[Increment] = Encoding.ASCII.GetBytes(damage);
        node.Change = options => options.AppendLoadTruncated = false;
        node.Boot();
        _family.Net.Run(50);
        Assert.Contains(node.Lines,
            line => line.Contains("hexad check-aof --fix appendonlydir/appendonly.aof.manifest", StringComparison.Ordinal));
    }

    [Fact]
    public void The_single_file_of_older_versions_is_moved_and_loaded()
    {
        NetHost node = _family.Add(6379, AofTests.Options);
        node.Kill();
        node.Disk.Clear();
        node.Disk["appendonly.aof"] = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n"u8.ToArray();
        node.Boot();
        _family.Net.Run(100);
        Assert.Equal("$1\r\nv\r\n", node.Connect().Run("GET k"));
        Assert.DoesNotContain("appendonly.aof", node.Disk.Keys);
        Assert.Equal("file appendonly.aof seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n", Text(node, Manifest));
    }

    [Theory]
    [InlineData(AppendFsync.EverySecond)]
    [InlineData(AppendFsync.Always)]
    public void Writes_wait_long_for_the_first_base_only_if_each_has_to_be_on_disk(AppendFsync policy)
    {
        NetHost node = _family.Add(6379);
        _family.Run(node, "SET k v");
        _family.Run(node, "SAVE");
        node.Kill();
        node.Change = options =>
            (options.AppendOnly, options.AppendFsync, options.RdbKeySaveDelayUs) = (true, policy, 10_000_000);
        node.Boot();
        _family.Net.Run(100);
        NetClient client = node.Connect();
        Assert.Equal("", client.Run("SET a 1"));
        _family.Net.Run(300);
        Assert.Equal(policy == AppendFsync.Always ? "" : "+OK\r\n", client.Read());
    }

    [Fact]
    public void Data_of_a_dump_becomes_the_first_base()
    {
        NetHost node = _family.Add(6379, options =>
        {
            AofTests.Options(options);
            options.AppendOnly = false;
        });
        _family.Run(node, "SET k v");
        _family.Run(node, "SAVE");
        node.Kill();
        node.Change = AofTests.Options;
        node.Boot();
        _family.Net.Run(100);
        NetClient client = node.Connect();
        Assert.Equal("$1\r\nv\r\n", client.Run("GET k"));
        node.Disk.Remove("dump.rdb");
        node.Kill();
        node.Boot();
        _family.Net.Run(100);
        Assert.Equal("$1\r\nv\r\n", node.Connect().Run("GET k"));
    }

    private NetHost Logging() => AofTests.Logging(_family);
}
