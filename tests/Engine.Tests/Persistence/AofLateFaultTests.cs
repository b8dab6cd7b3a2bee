using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Engine.Tests.SingleShard;
using Hexad.Serving.Seam;
using Xunit;
using static Hexad.Engine.Tests.Persistence.AofTests;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>Work on the append-only file that fails when the node has already gone on.</summary>
public sealed class AofLateFaultTests
{
    private const string Ok = "+OK\r\n", Always = "CONFIG SET appendfsync always";

    private readonly Family _family = new();
    private readonly NetHost _node;

    public AofLateFaultTests()
    {
        _node = Logging(_family);
        _family.Run(_node, "APPEND k a");
    }

    [Theory]
    [InlineData(Always)]
    [InlineData("CONFIG SET appendonly no")]
    [InlineData("SHUTDOWN NOW")]
    public void No_append_follows_one_that_has_failed(string flush)
    {
        FailNext(FileVerb.Append);
        _node.Hanging = FileVerb.Append;
        Send("APPEND k b", "APPEND k c", flush);
        _family.Net.Run(50);
        _node.EndHanging();
        Assert.Equal("a", ValueAfterCrash());
    }

    [Theory]
    [InlineData("APPEND k c", "PING")]
    [InlineData("PING", "APPEND k c")]
    public void Nor_does_one_on_either_side_of_the_switch_to_the_next_file(string before, string after)
    {
        _family.Run(_node, "CONFIG SET rdb-key-save-delay 1000000");
        FailNext(FileVerb.Append);
        _node.Hanging = FileVerb.Append;
        Send("BGREWRITEAOF", "APPEND k b", before);
        _family.Net.Run(10);
        Send(after, Always);
        _node.EndHanging();
        Assert.Equal("a", ValueAfterCrash());
    }

    [Fact]
    public void An_append_of_which_a_part_stays_in_the_file_is_not_repeated()
    {
        FailNext(FileVerb.Append, work =>
            work.Size = (_node.Disk[work.Path] = [.. _node.Disk[work.Path], .. work.Bytes.Span[..10]]).Length);
        Send("APPEND k b");
        _family.Net.Run(3000);
        Assert.Equal(":3\r\n", _family.Run(_node, "APPEND k c"));
        Assert.Equal("abc", ValueAfterCrash());
    }

    /// <summary>The kernel reports an error to only one of two syncs.</summary>
    [Theory]
    [InlineData(true, "")]
    [InlineData(false, ":2\r\n")]
    public void A_sync_counts_only_when_the_one_that_it_has_overtaken_has_succeeded(bool fails, string reply)
    {
        HangBackgroundSync(_family.Net, _node);
        NetClient writer = _node.Connect();
        writer.Run("APPEND k b");
        Send(Always);
        _family.Net.Run(50);
        Assert.Equal("", writer.Read());
        if (fails) FailNext(FileVerb.Sync);
        _node.EndHanging();
        _family.Net.Run(50);
        Assert.Equal((reply, fails), (writer.Read(), writer.IsClosed));
    }

    [Theory]
    [InlineData(Always)]
    [InlineData("CONFIG SET appendonly no")]
    [InlineData("SHUTDOWN NOW")]
    public void No_write_reaches_the_next_file_while_a_background_sync_can_still_fail(string flush)
    {
        _family.Run(_node, "CONFIG SET rdb-key-save-delay 1000000");
        HangBackgroundSync(_family.Net, _node);
        Send("BGREWRITEAOF");
        _family.Net.Run(50);
        Send("APPEND k b", flush);
        _family.Net.Run(50);
        FailNext(FileVerb.Sync, work => _node.Disk[work.Path] = []);
        _node.EndHanging();
        Assert.Equal("", ValueAfterCrash());
    }

    [Theory]
    [InlineData("everysec", Worker.Sync, "PING")]
    [InlineData("everysec", Worker.Sync, "BGREWRITEAOF")]
    [InlineData("everysec", Worker.Log, "PING")]
    [InlineData("no", Worker.Log, "PING")]
    [InlineData("everysec", null, "PING")]
    [InlineData("everysec", null, "BGREWRITEAOF")]
    [InlineData("no", null, "PING")]
    public void A_member_vouches_for_its_files_after_a_shutdown_only_if_each_sync_has_succeeded(string policy, Worker? failing, string last)
    {
        var scene = new ShardScene(isDurable: true, MemberFiles.EverySecond);
        NetHost member = scene[1];
        Assert.Equal(Ok, member.Connect().Run($"CONFIG SET appendfsync {policy} rdb-key-save-delay 1000000"));
        scene.Write(0, 1);
        HangBackgroundSync(scene.Net, member);
        member.OnFileWork = work =>
        {
            if (work.Verb == FileVerb.Sync && work.Worker == failing) (work.Fault, work.Error) = (FileFault.Other, "Input/output error");
        };
        member.Connect().Run(last);
        scene.Net.Run(50);
        member.Connect().Run("SHUTDOWN NOSAVE NOW");
        scene.Net.Run(50);
        member.EndHanging();
        scene.Until(() => !member.IsUp);
        member.OnFileWork = null;
        member.Lines.Clear();
        scene.Start(member);
        Assert.Equal(failing is null, member.Lines.Exists(static line => line.Contains("found no sign", StringComparison.Ordinal)));
        Assert.DoesNotContain(member.Lines, static line => line.Contains("have every write", StringComparison.Ordinal));
        Assert.DoesNotContain(member.Lines, static line => line.Contains("NOT loaded", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/used")]
    [InlineData("/new")]
    public void A_rewrite_that_waits_for_a_sync_does_not_take_its_increment_to_another_directory(string directory)
    {
        _node.Node.State.Options.EnableProtectedConfigs = Hexad.Options.ProtectedAction.Yes;
        MoveTo("/used");
        Run("BGREWRITEAOF", "APPEND k b");
        MoveTo("/other");
        Run("SET other 1");
        HangBackgroundSync(_family.Net, _node);
        Run("BGREWRITEAOF", "CONFIG SET appendfsync no");
        MoveTo(directory);
        _node.EndHanging();
        _family.Net.Run(200);
        Run("APPEND k c", "DEBUG LOADAOF");
        Assert.Equal("$3\r\nabc\r\n", _family.Run(_node, "GET k"));

        void MoveTo(string path) => Run("CONFIG SET appendonly no", $"CONFIG SET dir {path}", "CONFIG SET appendonly yes");

        void Run(params string[] lines) => Array.ForEach(lines, line =>
        {
            NetClient client = _node.Connect();
            string reply = client.Run(line);
            _family.Net.Run(100);
            Assert.Matches("^[+:]", reply + client.Read());
        });
    }

    [Theory]
    [InlineData(FileVerb.Append, "ok")]
    [InlineData(FileVerb.Sync, "ok")]
    [InlineData(FileVerb.Replace, "err")]
    public void A_node_that_has_switched_the_file_off_accepts_writes(FileVerb failing, string rewriteStatus)
    {
        FailNext(failing);
        Send("APPEND k b", "CONFIG SET appendonly no");
        _family.Net.Run(50);
        if (failing == FileVerb.Replace) Send("BGREWRITEAOF");
        _family.Net.Run(5000);
        Assert.Null(_node.OnFileWork);
        Assert.Equal(":3\r\n", _family.Run(_node, "APPEND k c"));
        Assert.Contains($"aof_last_bgrewrite_status:{rewriteStatus}", _family.Run(_node, "INFO persistence"), StringComparison.Ordinal);
        Assert.Equal(Ok, _family.Run(_node, "CONFIG SET appendonly yes"));
        _family.Net.Run(500);
        Assert.Equal("abc", ValueAfterCrash());
    }

    [Fact]
    public void An_append_is_not_repeated_after_a_full_copy_has_closed_its_file()
    {
        NetHost primary = _family.Add(6380);
        _family.Run(primary, "CONFIG SET repl-diskless-sync-delay 0");
        _family.Run(primary, "SET k copied");
        FailNext(FileVerb.Append);
        Send("APPEND k b");
        _family.Net.Run(10);
        _node.OnFileWork = static work => Assert.NotEqual("", work.Path);
        _family.Follow(_node, primary);
        _family.Net.Run(3000);
        Assert.Equal("copied", ValueAfterCrash());
    }

    private static void HangBackgroundSync(NodeNet net, NetHost node)
    {
        node.Hanging = FileVerb.Sync;
        net.Run(1500);
        node.Hanging = null;
    }

    private void Send(params string[] lines) => Array.ForEach(lines, line => _node.Connect().Run(line));

    private void FailNext(FileVerb verb, Action<FileWork>? then = null) => _node.OnFileWork = work =>
    {
        if (work.Verb != verb || work.Worker == Worker.Snapshot) return;
        (work.Fault, work.Error, _node.OnFileWork) = (FileFault.NoSpace, "No space left on device", null);
        then?.Invoke(work);
    };

    private string ValueAfterCrash()
    {
        _family.Net.Run(50);
        _family.Reboot(_node, orderly: false);
        _family.Net.Run(100);
        Assert.True(_node.IsUp, string.Join('\n', _node.Lines));
        return _family.Run(_node, "GET k").Split("\r\n")[1];
    }
}
