using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Options;
using Xunit;

namespace Hexad.Engine.Tests.Replication;

/// <summary>A replica that cannot apply a command of its primary confirms nothing beyond it, and copies all data.</summary>
public sealed class FailedCommandTests
{
    private const string UnknownType = "RESTORE k 0 \u00c8\u0001v\u000b\0\0\0\0\0\0\0\0\0";
    private readonly Family _family = new();
    private readonly NetHost _primary;

    public FailedCommandTests()
    {
        _primary = _family.Add(6379, static options => options.Databases = 32);
        _family.Run(_primary, "SET text a");
    }

    [Theory]
    [InlineData("INCR text", "not an integer")]
    [InlineData("RENAME nothing other", "no such key")]
    [InlineData(UnknownType, "Bad data format")]
    [InlineData("FUNCTION LOAD #!js\tname=f\ncode", "Engine 'js' not found")]
    [InlineData("EVALSHA 0123456789012345678901234567890123456789 0", "NOSCRIPT")]
    [InlineData("EVAL redis.call('xnews') 0", "Unknown")]
    [InlineData("MOVE text 20", "out of range")]
    [InlineData("SWAPDB 0 20", "out of range")]
    [InlineData("NEW\r\nCOMMAND", "'NEW??COMMAND'")]
    public void The_link_ends_with_the_reason_and_all_data_is_copied(string command, string reason)
    {
        NetHost replica = Replica();
        long offset = replica.Node.Replication.Offset.Value;
        Send(_primary, command);
        _family.Run(_primary, "SET later 1");
        Assert.Equal(":0\r\n", _family.Run(_primary, "WAIT 1 500"));
        Assert.Equal(offset, replica.Node.Replication.Offset.Value);
        Assert.Equal(":0\r\n", _family.Run(replica, "EXISTS later"));
        Assert.Equal(("down", "1"), (Info(replica, "master_link_status"), Info(replica, "replica_resync_pending")));
        Assert.Contains(reason, Info(replica, "replica_last_apply_failure"), StringComparison.Ordinal);
        Assert.Contains(replica.Lines, line => line.StartsWith("Warning == CRITICAL == This replica cannot", StringComparison.Ordinal)
            && line.Contains(reason, StringComparison.Ordinal));
        _family.AwaitUp(replica);
        _family.AwaitSame(replica, _primary);
        Assert.Equal((2, 0), (_primary.Node.State.Statistics.FullSyncs, _primary.Node.State.Statistics.PartialSyncs));
        Assert.Equal(("1", "0"), (Info(replica, "replica_apply_failures"), Info(replica, "replica_resync_pending")));
    }

    [Theory]
    [InlineData("BF.RESERVE k 0.001 2 NONSCALING", "BF.MADD k a b c d")]
    [InlineData("CMS.INITBYDIM k 9 2", "CMS.INCRBY k a 1 b 4294967295")]
    [InlineData("TOPK.RESERVE k 2", "TOPK.INCRBY k a 1 b -1")]
    [InlineData("JSON.SET k $ [1]", "JSON.MSET k $ [] k $[0] 2")]
    public void A_write_that_is_refused_in_part_is_no_failure_of_a_replica(string before, string write)
    {
        NetHost replica = Replica();
        _family.Run(_primary, before);
        Assert.Matches("(^|\n)-", _family.Run(_primary, write));
        _family.Net.Run(100);
        Assert.Equal(("up", 0), (Info(replica, "master_link_status"), replica.Node.State.Statistics.UnexpectedErrorReplies));
        Assert.Equal(_family.Run(_primary, "DUMP k"), _family.Run(replica, "DUMP k"));
    }

    [Fact]
    public void A_transaction_ends_at_the_command_and_its_half_is_never_continued()
    {
        NetHost replica = Replica(static options => options.AppendOnly = true);
        _family.Net.Run(2_000);
        long offset = replica.Node.Replication.Offset.Value;
        Send(_primary, "MULTI", "SET before 1", "INCR text", "SET after 1", "EXEC");
        _family.Net.Run(50);
        Assert.Equal(offset, replica.Node.Replication.Offset.Value);
        Assert.Equal(":0\r\n", _family.Run(replica, "EXISTS after"));
        replica.Change = options => options.ReplicaOf = ReplicaSource.To("127.0.0.1", _primary.Port);
        _family.Reboot(replica, orderly: true);
        _family.AwaitUp(replica);
        _family.AwaitSame(replica, _primary);
        Assert.Equal((2, 0), (_primary.Node.State.Statistics.FullSyncs, _primary.Node.State.Statistics.PartialSyncs));
    }

    [Fact]
    public void A_replica_that_is_promoted_before_the_copy_can_hand_over_later()
    {
        NetHost promoted = Replica(), next = _family.Add(6381);
        Send(_primary, "INCR text");
        _family.Net.Run(50);
        Assert.Equal("1", Info(promoted, "replica_resync_pending"));
        _family.Run(promoted, "REPLICAOF NO ONE");
        _family.Follow(next, promoted);
        _family.Run(promoted, "SET later 1");
        Assert.Equal("+OK\r\n", _family.Run(promoted, "FAILOVER"));
        _family.Net.Run(3_000);
        Assert.Equal(("slave", "master"), (Info(promoted, "role"), Info(next, "role")));
        Assert.Equal(0, next.Node.State.Statistics.FullSyncs);
    }

    [Fact]
    public void A_command_that_has_waited_for_a_pause_ends_the_link_as_soon_as_it_fails()
    {
        NetHost replica = Replica();
        _family.Run(replica, "CLIENT PAUSE 100");
        Send(_primary, "INCR text");
        _family.Net.Run(300);
        Assert.False(replica.Node.Replication.Replica.IsLinkUp);
    }

    [Fact]
    public void A_script_that_returns_an_error_has_been_applied()
    {
        NetHost replica = Replica();
        Send(_primary, "EVAL redis.call('set','n',1)return{err='NO\tway'} 0");
        _family.Net.Run(50);
        Assert.Equal(_primary.Node.Replication.Offset, replica.Node.Replication.Offset);
        Assert.Equal("$1\r\n1\r\n", _family.Run(replica, "GET n"));
    }

    [Theory]
    [InlineData("CLUSTER SETSLOT 5 STABLE", true)]
    [InlineData("CLUSTER FLUSHSLOT 5", false)]
    public void A_replica_outside_the_cluster_of_its_primary_skips_only_what_changes_no_data(string command, bool continues)
    {
        NetHost replica = Replica();
        Send(_primary, command);
        _family.Net.Run(50);
        Assert.Equal(continues, replica.Node.Replication.Replica.IsLinkUp);
    }

    [Theory]
    [InlineData("replica-read-only no", "INCR text")]
    [InlineData("propagation-error-behavior ignore", "INCR text")]
    [InlineData("propagation-error-behavior ignore", "XNEWS s")]
    [InlineData("propagation-error-behavior ignore", "SET a 1 NEW")]
    public void The_stream_continues_on_a_writable_replica_and_with_ignore(string setting, string command)
    {
        NetHost replica = Replica();
        _family.Run(replica, "CONFIG SET " + setting);
        Send(_primary, command);
        _family.Run(_primary, "SET later 1");
        Assert.Equal(":1\r\n", _family.Run(_primary, "WAIT 1 500"));
        Assert.Equal((1, 1), (_primary.Node.State.Statistics.FullSyncs, replica.Node.State.Statistics.UnexpectedErrorReplies));
    }

    [Fact]
    public void A_replica_that_lacks_a_database_keeps_its_data_and_asks_for_copies_at_growing_intervals()
    {
        NetHost replica = Replica();
        string before = Family.Data(replica);
        _family.Run(_primary, "SELECT 20");
        _family.Run(_primary, "SET k v");
        _family.Net.Run(10);
        Assert.Contains("uses database 20, and databases is 16", Info(replica, "replica_last_apply_failure"), StringComparison.Ordinal);
        _family.Net.Run(200_000);
        Assert.InRange(_primary.Node.State.Statistics.FullSyncs, 5, 10);
        Assert.Equal(("down", before), (Info(replica, "master_link_status"), Family.Data(replica)));
        Assert.Contains("keys in database 20", Info(replica, "replica_last_apply_failure"), StringComparison.Ordinal);
        _family.Run(_primary, "DEL k");
        Assert.NotEqual(-1, _family.Net.RunUntil(() => replica.Node.Replication.Replica.IsLinkUp, 70_000));
    }

    [Fact]
    public void Commands_that_need_no_database_are_applied_whichever_is_selected()
    {
        NetHost replica = Replica();
        _family.Run(_primary, "SELECT 20");
        _family.Run(_primary, "PUBLISH news 1");
        _family.Run(_primary, "FLUSHALL");
        _family.Run(_primary, "SELECT 3");
        _family.Run(_primary, "SET k v");
        _family.AwaitSame(replica, _primary);
        Assert.Equal(1, _primary.Node.State.Statistics.FullSyncs);
    }

    [Fact]
    public void With_ignore_a_write_to_a_missing_database_goes_to_no_other_even_after_a_new_link()
    {
        NetHost replica = Replica(static options => options.PropagationErrorBehavior = PropagationError.Ignore);
        string before = Family.Data(replica);
        _family.Run(_primary, "SELECT 20");
        _family.Run(_primary, "SET k v");
        _family.Net.Run(10);
        _family.Run(replica, "CLIENT KILL TYPE master");
        _family.AwaitUp(replica);
        _family.Run(_primary, "SET l v");
        _family.Run(_primary, "FLUSHDB");
        Assert.Equal(":1\r\n", _family.Run(_primary, "WAIT 1 500"));
        Assert.Equal(before, Family.Data(replica));
    }

    [Fact]
    public void In_a_cluster_FLUSHDB_of_a_missing_database_empties_no_other()
    {
        NodeNet net = NetScene.Three();
        NetHost replica = NetScene.AddReplica(net, net.Hosts[0], 7004);
        net.Hosts[0].Connect().Run($"SET {NetScene.KeyOf(net.Hosts[0])} v");
        Send(net.Hosts[0], "SELECT 2", "FLUSHDB");
        net.Run(50);
        Assert.Equal((1, false), (replica.Node.State.Databases.KeyCount, replica.Node.Replication.Replica.IsLinkUp));
    }

    /// <summary>The commands are those that Valkey 9.1 and Redis 8.8 propagate.</summary>
    [Theory]
    [InlineData("HPEXPIREAT h 5000000000000 XX GT FIELDS 2 f g", "HPEXPIRETIME h FIELDS 2 f g", ":5000000000000\r\n:-1")]
    [InlineData("HPEXPIREAT h 3000000000000 XX LT FIELDS 2 f g", "HPEXPIRETIME h FIELDS 2 f g", ":3000000000000\r\n:-1")]
    [InlineData("HPEXPIREAT h 3000000000000 NX NX FIELDS 1 g", "HPEXPIRETIME h FIELDS 1 g", ":3000000000000")]
    [InlineData("HSETEX h PXAT 1001798266544645 FIELDS 1 g 1", "HPEXPIRETIME h FIELDS 1 g", ":1001798266544645")]
    [InlineData("HPEXPIREAT h 9223372036854775807 FIELDS 1 g", "HEXPIRETIME h FIELDS 1 g", ":9223372036854776")]
    [InlineData("HSETEX h EX 99 PXAT 3000000000000 FIELDS 1 g 1", "HPEXPIRETIME h FIELDS 1 g", ":3000000000000")]
    [InlineData("HSETEX h KEEPTTL KEEPTTL FIELDS 1 f 1", "HPEXPIRETIME h FIELDS 1 f", ":4000000000000")]
    [InlineData("SET text b IFNE c XX", "GET text", "b")]
    [InlineData("SET text b IFEQ c IFEQ a", "GET text", "b")]
    [InlineData("SET new b IFNE c NX", "GET new", "b")]
    [InlineData("MSETEX 1 new b EX 0 PXAT 3000000000000", "PEXPIRETIME new", ":3000000000000")]
    [InlineData("ZUNIONSTORE d 2 z z WEIGHTS 2 3 AGGREGATE COUNT", "ZSCORE d m", "\n5")]
    [InlineData("ZINTERSTORE d 2 z z AGGREGATE COUNT", "ZSCORE d m", "\n2")]
    [InlineData("XADD s IDMP producer 7 5-0 f v", "XLEN s", ":2")]
    [InlineData("XADD s IDMPAUTO producer MAXLEN = 9 5-0 f v", "XLEN s", ":2")]
    [InlineData("XADD s IDMP producer 7 MAXLEN 0 * f v", "XLEN s", ":1")]
    [InlineData("XCLAIM s g c 0 1-0 TIME 4000000000000 FORCE JUSTID", "XINFO STREAM s FULL", ":4000000000000")]
    [InlineData("FUNCTION LOAD #!lua\tname=l\nlocal\tv=server.SERVER_NAME..server.VALKEY_VERSION..server.VALKEY_VERSION_NUM\t"
        + "server.register_function{function_name='f',callback=function()return(v)end,flags={'no-writes'}}", "FCALL f 0", "9.1.0590080")]
    public void The_forms_of_other_servers_are_applied_and_survive_a_reload(string command, string question, string answer)
    {
        NetHost replica = Replica(static options => options.EnableDebugCommand = ProtectedAction.Yes);
        Send(_primary, "HSET h f 1 g 1", "HPEXPIREAT h 4000000000000 FIELDS 1 f", "ZADD z 7 m", "XADD s 1-0 f v", "XGROUP CREATE s g 0");
        Send(_primary, command);
        _family.Net.Run(10);
        Assert.Equal(0, replica.Node.State.Statistics.UnexpectedErrorReplies);
        Assert.Contains(answer + "\r\n", _family.Run(replica, question), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", _family.Run(replica, "DEBUG RELOAD"));
        Assert.Contains(answer + "\r\n", _family.Run(replica, question), StringComparison.Ordinal);
    }

    [Fact]
    public void SORT_stores_the_same_list_on_the_replica_if_weights_are_equal()
    {
        NetHost replica = Replica();
        _family.Run(_primary, "SADD s " + string.Join(' ', Enumerable.Range(0, 3000).Select(static i => $"m{i}")));
        foreach (string limit in (string[])["0 3", "0 -1"])
        {
            _family.Run(_primary, $"SORT s BY w* ALPHA LIMIT {limit} STORE d");
            _family.Net.Run(10);
            Assert.Equal(_family.Run(_primary, "LRANGE d 0 -1"), _family.Run(replica, "LRANGE d 0 -1"));
        }
    }

    // A tab stands for a blank within an argument.
    private static void Send(NetHost primary, params string[] commands) => primary.Step(() =>
    {
        foreach (string[] arguments in commands.Select(static command => command.Split(' ')))
        {
            string encoded = string.Concat(arguments.Select(static argument => $"${argument.Length}\r\n{argument.Replace('\t', ' ')}\r\n"));
            primary.Node.Replication.Append(Encoding.Latin1.GetBytes($"*{arguments.Length}\r\n{encoded}"));
        }
    });

    private NetHost Replica(Action<NodeOptions>? change = null)
    {
        NetHost replica = _family.Add(6380, change);
        _family.Follow(replica, _primary);
        return replica;
    }

    private string Info(NetHost host, string field) => _family.Run(host, "INFO replication").Split("\r\n")
        .Single(line => line.StartsWith(field + ":", StringComparison.Ordinal))[(field.Length + 1)..];
}
