using System;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>A replica whose data is not its primary's, and the primary as the replica's client.</summary>
public sealed class StreamErrorTests
{
    private readonly Family _family = new();
    private readonly NetHost _primary;

    public StreamErrorTests()
    {
        _primary = _family.Add(6379);
        _family.Run(_primary, "SET n 1");
    }

    [Fact]
    public void A_command_that_fails_on_the_replica_is_logged_and_counted_and_the_stream_goes_on()
    {
        NetHost replica = Replica(PropagationError.Ignore);
        MakeItFail(replica);
        Assert.True(replica.IsUp);
        Assert.Contains(replica.Lines,
            line => line.Contains("== CRITICAL == This replica is sending an error to its master", StringComparison.Ordinal)
            && line.Contains("value is not an integer", StringComparison.Ordinal) && line.EndsWith("'incr'", StringComparison.Ordinal));
        Assert.Contains("unexpected_error_replies:1", _family.Run(replica, "INFO stats"), StringComparison.Ordinal);
        _family.Run(_primary, "SET later 1");
        _family.Net.Run(5);
        Assert.Equal("$1\r\n1\r\n", _family.Run(replica, "GET later"));
    }

    [Theory]
    [InlineData(PropagationError.Panic)]
    [InlineData(PropagationError.PanicOnReplicas)]
    public void A_replica_that_shall_panic_ends_at_a_command_that_fails(PropagationError behaviour)
    {
        NetHost replica = Replica(behaviour);
        MakeItFail(replica);
        Assert.Equal(1, replica.ExitCode);
        Assert.False(replica.IsUp);
    }

    [Fact]
    public void As_Redis_a_writable_replica_does_not_panic()
    {
        NetHost replica = Replica(PropagationError.Panic);
        MakeItFail(replica, staysWritable: true);
        Assert.True(replica.IsUp);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void A_replica_that_cannot_save_ends_unless_it_may_ignore_that(bool ignores, bool goesOn)
    {
        NetHost replica = _family.Add(6380, options => options.ReplicaIgnoreDiskErrors = ignores);
        _family.Follow(replica, _primary);
        replica.WriteFault = "No space left on device";
        Assert.StartsWith("+Background", _family.Run(replica, "BGSAVE"), StringComparison.Ordinal);
        _family.Net.Run(500);
        Assert.True(replica.IsUp);
        _family.Run(_primary, "SET a 1");
        _family.Net.Run(50);
        Assert.Equal(goesOn, replica.IsUp);
        if (goesOn)
            Assert.Contains(replica.Lines, line => line.Contains("even though it is unable to write to disk", StringComparison.Ordinal));
    }

    [Fact]
    public void The_primary_is_a_client_of_its_replica_that_can_be_listed_and_killed()
    {
        NetHost replica = Replica(PropagationError.Ignore);
        string listed = _family.Run(replica, "CLIENT LIST TYPE master");
        Assert.Contains("addr=127.0.0.1:6379", listed, StringComparison.Ordinal);
        Assert.Contains(" flags=M ", listed, StringComparison.Ordinal);
        Assert.Contains(" flags=S ", _family.Run(_primary, "CLIENT LIST TYPE replica"), StringComparison.Ordinal);
        _family.Run(_primary, "SELECT 3");
        _family.Run(_primary, "SET a 1");
        _family.Net.Run(5);
        Assert.Equal(":1\r\n", _family.Run(replica, "CLIENT KILL TYPE master"));
        Assert.False(replica.Node.Replication.Replica.IsLinkUp);
        Assert.DoesNotContain("flags=M", _family.Run(replica, "CLIENT LIST"), StringComparison.Ordinal);
        _family.AwaitUp(replica);
        _family.Run(_primary, "SET b 2");
        _family.AwaitSame(replica, _primary);
        Assert.Equal((1, 1), (_primary.Node.State.Statistics.FullSyncs, _primary.Node.State.Statistics.PartialSyncs));
        Assert.Contains("cmd=set", _family.Run(replica, "CLIENT LIST TYPE master"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unsupported_command_ends_the_stream_before_its_transaction_and_all_data_is_copied()
    {
        NetHost replica = Replica(PropagationError.Resync);
        Send("*1\r\n$5\r\nMULTI\r\n",
            "*3\r\n$3\r\nSET\r\n$1\r\nn\r\n$1\r\n2\r\n", "*2\r\n$5\r\nXNEWS\r\n$1\r\ns\r\n", "*1\r\n$4\r\nEXEC\r\n");
        _family.Net.Run(10);
        Assert.False(replica.Node.Replication.Replica.IsLinkUp);
        Assert.Equal("$1\r\n1\r\n", _family.Run(replica, "GET n"));
        Assert.Contains(replica.Lines, static line => line.Contains("does not support the command 'XNEWS'", StringComparison.Ordinal));
        _family.Run(_primary, "SET n 3");
        _family.AwaitUp(replica);
        _family.AwaitSame(replica, _primary);
        Assert.Equal((2, 0), (_primary.Node.State.Statistics.FullSyncs, _primary.Node.State.Statistics.PartialSyncs));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("*1\r\n$5\r\nMULTI\r\n", "*1\r\n$4\r\nEXEC\r\n")]
    public void After_an_unsupported_option_all_data_is_copied(string before, string after)
    {
        NetHost replica = Replica(PropagationError.Resync);
        Send(before + "*4\r\n$3\r\nSET\r\n$1\r\nn\r\n$1\r\n2\r\n$3\r\nNEW\r\n" + after);
        _family.Net.Run(10);
        Assert.Contains(replica.Lines, static line => line.Contains("this form of the command 'SET'", StringComparison.Ordinal));
        _family.AwaitUp(replica);
        Assert.Equal((2, 0), (_primary.Node.State.Statistics.FullSyncs, _primary.Node.State.Statistics.PartialSyncs));
    }

    [Fact]
    public void A_primary_that_goes_on_sending_unsupported_commands_makes_few_copies()
    {
        NetHost replica = Replica(PropagationError.Resync);
        for (int i = 0; i < 3000; i++)
        {
            Send("*2\r\n$5\r\nXNEWS\r\n$1\r\ns\r\n");
            _family.Net.Run(100);
        }

        Assert.InRange(_primary.Node.State.Statistics.FullSyncs, 5, 12);
        Assert.False(replica.Node.Replication.Replica.IsLinkUp);
    }

    /// <summary>Redis 6 may propagate scripts instead of their effects, and so do its append-only files.</summary>
    [Theory]
    [InlineData("redis.pcall('set', 'n', 1, 'bad option') redis.call('set', 'n', 2)", false, 0)]
    [InlineData("for i = 1, 5e6 do end redis.call('set', 'n', 2)", true, 0)]
    [InlineData("redis.call('set', 'n', 2) redis.call('lpush', 'n', 1)", false, 1)]
    [InlineData("redis.call('set', 'n', 2) return redis.pcall('set', 'n', 1, 'bad option')", false, 1)]
    public void A_script_has_failed_only_if_it_replies_with_an_error(string script, bool isLong, int failures)
    {
        NetHost replica = Replica(PropagationError.Ignore);
        NetClient other = replica.Connect();
        string refusal = "";
        if (isLong)
        {
            (replica.TickNs, replica.PumpMs, replica.Node.State.Options.BusyReplyThresholdMs) = (4_000_000, 20, 100);
            _family.Net.At(1_000, () => refusal = other.Run("GET n"));
        }

        Send($"*3\r\n$4\r\nEVAL\r\n${script.Length}\r\n{script}\r\n$1\r\n0\r\n");
        _family.Net.Run(2_000);
        Assert.Equal(isLong, refusal.StartsWith("-BUSY", StringComparison.Ordinal));
        Assert.Equal(failures, replica.Node.State.Statistics.UnexpectedErrorReplies);
        Assert.Equal("$1\r\n2\r\n", other.Run("GET n"));
    }

    private void Send(params string[] requests)
    {
        foreach (string request in requests) _primary.Node.Replication.Append(System.Text.Encoding.ASCII.GetBytes(request));
    }

    private NetHost Replica(PropagationError behaviour)
    {
        NetHost replica = _family.Add(6380, options =>
        {
            options.PropagationErrorBehavior = behaviour;
            options.ReplicaReadOnly = false;
        });
        _family.Follow(replica, _primary);
        return replica;
    }

    private void MakeItFail(NetHost replica, bool staysWritable = false)
    {
        Assert.Equal("+OK\r\n", _family.Run(replica, "SET n text"));
        if (!staysWritable) _family.Run(replica, "CONFIG SET replica-read-only yes");
        Assert.Equal(":2\r\n", _family.Run(_primary, "INCR n"));
        _family.Net.Run(50);
    }
}
