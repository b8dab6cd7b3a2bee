using System;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Serving.Seam;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>SHUTDOWN: what it waits for, and what cancels it.</summary>
public sealed class ShutdownTests
{
    private const string Failed = "-ERR Errors trying to SHUTDOWN. Check logs.\r\n";
    private readonly Family _family = new();

    [Fact]
    public void A_shutdown_waits_for_replicas_and_can_be_aborted()
    {
        NetHost primary = _family.Add(25021), replica = _family.Add(25022);
        _family.Follow(replica, primary);
        NetClient client = primary.Connect(), second = primary.Connect(), third = primary.Connect();
        second.Run("SET k 1");
        Assert.Equal("", client.Run("SHUTDOWN NOSAVE"));
        Assert.Null(primary.ExitCode);
        Assert.Equal("", second.Run("SET k 2"));
        Assert.Equal("+OK\r\n", third.Run("SHUTDOWN ABORT"));
        Assert.Equal(Failed, client.Read());
        Assert.Equal("+OK\r\n", second.Read());
        Assert.Equal("", client.Run("SHUTDOWN NOSAVE"));
        Assert.NotEqual(-1, _family.Net.RunUntil(() => primary.ExitCode is not null, 5_000));
        Assert.Equal(0, primary.ExitCode);
        Assert.Equal("$1\r\n2\r\n", _family.Run(replica, "GET k"));
    }

    [Fact]
    public void No_write_is_acknowledged_after_the_last_one_in_the_append_only_file()
    {
        NetHost node = _family.Add(25021, options => options.AppendOnly = true);
        _family.Net.Run(100);
        NetClient client = node.Connect();
        node.Connect().Run("SHUTDOWN NOSAVE");
        int acknowledged = 0;
        for (int i = 1; node.IsUp; i++)
        {
            string reply = client.Run($"SET k {i}");
            _family.Net.Run(1);
            if (reply + client.Read() == "+OK\r\n") acknowledged = i;
        }

        node.Boot();
        _family.Net.Run(100);
        Assert.Equal(acknowledged == 0 ? "$-1\r\n" : $"$1\r\n{acknowledged}\r\n", node.Connect().Run("GET k"));
    }

    [Fact]
    public void The_log_says_which_replicas_were_left_behind()
    {
        NetHost primary = _family.Add(25021, options => options.ShutdownTimeoutSeconds = 1), replica = _family.Add(25022);
        _family.Follow(replica, primary);
        replica.ReceivesAtMs = _family.Net.NowMs + 5_000;
        _family.Run(primary, "SET k 1");
        primary.Connect().Run("SHUTDOWN NOSAVE");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => primary.ExitCode is not null, 5_000));
        Assert.Contains(primary.Lines, static line => line.Contains("Lagging replica 127.0.0.1:25022", StringComparison.Ordinal));
        Assert.Contains(primary.Lines, static line => line.Contains("0 of 1 replicas are in sync", StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_does_not_end_before_its_append_only_file_has_the_data()
    {
        NetHost node = _family.Add(25021);
        NetClient client = _family.Client(node);
        for (int i = 0; i < 10; i++) client.Run($"SET key:{i} 1");
        client.Run("CONFIG SET rdb-key-save-delay 100000");
        _family.Run(node, "CONFIG SET appendonly yes");
        Assert.Equal(Failed, _family.Run(node, "SHUTDOWN NOSAVE"));
        Assert.Contains(node.Lines, static line => line.Contains("Writing initial AOF, can't exit", StringComparison.Ordinal));
        _family.Net.Run(2_000);
        _family.Client(node).Run("SHUTDOWN NOSAVE");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => node.ExitCode is not null, 5_000));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_shutdown_waits_for_the_first_base_of_a_start_or_of_a_full_copy(bool isCopy)
    {
        NetHost primary = _family.Add(25022), node = _family.Add(25021);
        NetHost source = isCopy ? primary : node;
        for (int i = 0; i < 30; i++) _family.Run(source, $"SET key:{i} 1");
        _family.Run(source, "SAVE");
        node.Kill();
        node.Change = static options => (options.AppendOnly, options.RdbKeySaveDelayUs) = (true, 100_000);
        node.Boot();
        _family.Net.Run(300);
        if (isCopy) _family.Follow(node, primary);
        Assert.Contains("aof_rewrite_in_progress:1", node.Connect().Run("INFO persistence"), StringComparison.Ordinal);
        node.Connect().Run("SHUTDOWN NOSAVE");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => !node.IsUp, 8_000));
        node.Disk.Remove("dump.rdb");
        node.Boot();
        _family.Net.Run(300);
        Assert.Equal(":30\r\n", node.Connect().Run("DBSIZE"));
    }

    [Theory]
    [InlineData(0, "NOSAVE", "NOSAVE", false)]
    [InlineData(1, "NOSAVE", "NOSAVE", false)]
    [InlineData(0, "NOSAVE", "SAVE", true)]
    [InlineData(0, "NOSAVE", "NOW", true)]
    [InlineData(0, "SAVE", "NOSAVE", true)]
    public void A_forced_shutdown_ends_the_wait_for_the_first_base_and_saves_if_either_would(
        int isHeldEarlier, string first, string second, bool saves)
    {
        NetHost node = _family.Add(25021);
        for (int i = 0; i < 30; i++) _family.Run(node, $"SET key:{i} 1");
        _family.Run(node, "SAVE");
        node.Change = static options =>
            (options.AppendOnly, options.RdbKeySaveDelayUs, options.EnableDebugCommand) = (true, 1_000_000, Options.ProtectedAction.Yes);
        _family.Reboot(node, orderly: false);
        _family.Net.Run(300);
        node.Connect().Call("CONFIG", "SET", "save", "3600 1");
        Assert.Equal("+OK\r\n", _family.Run(node, $"DEBUG PAUSE-CRON {isHeldEarlier}"));
        node.Connect().Run($"SHUTDOWN {first}");
        _family.Net.Run(300);
        Assert.Null(node.ExitCode);
        node.Connect().Run($"SHUTDOWN {second} FORCE");
        if (node.ExitCode is null) _family.Client(node).Run("DEBUG PAUSE-CRON 0");
        _family.Net.Run(1_000);
        Assert.Contains(node.Lines, static line => line.Contains("Writing initial AOF. Exit anyway.", StringComparison.Ordinal));
        Assert.Equal(saves, node.Lines.Exists(static line => line.Contains("Saving the final RDB snapshot", StringComparison.Ordinal)));
        Assert.Equal(saves, node.ExitCode is null);
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(1, false)]
    public void A_signal_waits_for_the_append_only_file_within_the_timeout(int timeoutSeconds, bool ends)
    {
        NetHost node = _family.Add(25021, options => options.ShutdownTimeoutSeconds = timeoutSeconds);
        NetClient client = _family.Client(node);
        for (int i = 0; i < 30; i++) client.Run($"SET key:{i} 1");
        client.Call("CONFIG", "SET", "rdb-key-save-delay", "100000", "save", "");
        _family.Run(node, "CONFIG SET appendonly yes");
        node.Step(() => node.Node.StopRequested(_family.Net.Time, StopReason.Interrupt));
        Assert.Null(node.ExitCode);
        _family.Net.Run(8_000);
        Assert.Equal(ends, node.ExitCode is not null);
        Assert.Equal(ends, !node.Lines.Exists(static line => line.Contains("can't exit", StringComparison.Ordinal)));
    }

    /// <summary>As when a replica has taken over before the end: the node follows it at once.</summary>
    [Fact]
    public void Data_of_a_new_primary_does_not_end_the_last_save()
    {
        NetHost primary = _family.Add(25021), node = _family.Add(25022);
        NetClient client = _family.Client(node);
        for (int i = 0; i < 10; i++) client.Run($"SET key:{i} 1");
        client.Run("CONFIG SET rdb-key-save-delay 1000000");
        client.Run("SHUTDOWN SAVE");
        Assert.Equal("+OK\r\n", node.Connect().Run($"REPLICAOF 127.0.0.1 {primary.Port}"));
        Assert.NotEqual(-1, _family.Net.RunUntil(() => node.ExitCode is not null, 30_000));
        Assert.Contains(node.Lines, static line => line.Contains("Flushing old data", StringComparison.Ordinal));
        string dump = Encoding.Latin1.GetString(node.Disk["dump.rdb"]);
        for (int i = 0; i < 10; i++) Assert.Contains($"key:{i}", dump, StringComparison.Ordinal);
    }

    [Fact]
    public void A_save_that_fails_cancels_the_shutdown_unless_it_is_forced()
    {
        NetHost node = _family.Add(25021);
        NetClient client = _family.Client(node);
        client.Run("SET k 1");
        node.WriteFault = "No space left on device";
        Assert.Equal("", client.Run("SHUTDOWN SAVE"));
        _family.Net.Run(1_000);
        Assert.Equal(Failed, client.Read());
        Assert.Null(node.ExitCode);
        Assert.Equal("+OK\r\n", client.Run("SET k 2"));
        client.Run("SHUTDOWN SAVE FORCE");
        _family.Net.Run(1_000);
        Assert.Equal(0, node.ExitCode);
    }
}
