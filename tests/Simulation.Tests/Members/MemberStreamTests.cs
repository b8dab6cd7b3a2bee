using System;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Options;
using Xunit;
using static Hexad.Simulation.Tests.Members.MemberScene;

namespace Hexad.Simulation.Tests.Members;

/// <summary>Terms, admission and confirmations between the members of a durable shard.</summary>
public sealed class MemberStreamTests : IDisposable
{
    private readonly MemberScene _scene = new();

    public void Dispose() => _scene.Dispose();

    [Fact]
    public void A_replica_confirms_a_write_unasked_and_grants_a_lease_with_it()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Snapshots);
        _scene.World.RunFor(Second / 2);
        MonotonicMs before = replica.Machine.Clock.Monotonic;
        Assert.True(replica.Member.GrantedUntil < before);
        Assert.Equal("OK", _scene.Ask(primary, "SET", "k", "v"));
        _scene.Await(() => ConfirmedBy(replica, primary) == primary.Member.Position, withinUs: 5_000);
        Assert.Equal(primary.Member.Position, replica.Member.Position);
        Assert.InRange(replica.Member.GrantedUntil - before, ReadLease.GrantedMs, 2 * ReadLease.GrantedMs);
    }

    [Fact]
    public void A_replica_applies_the_stream_and_confirms_none_of_it_while_its_rules_forbid_that()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Always);
        Position before = primary.Member.Position;
        replica.Rules.MayConfirm = false;
        Assert.Equal("OK", _scene.Ask(primary, "SET", "k", "v"));
        _scene.World.RunFor(2 * Second);
        Assert.Equal((primary.Member.Position, before), (replica.Member.Position, ConfirmedBy(replica, primary)));
        replica.Rules.MayConfirm = true;
        _scene.AwaitConfirmed(replica, primary);
    }

    [Fact]
    public void With_synced_logs_a_write_is_confirmed_when_it_is_on_disk_and_a_probe_at_once()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Always);
        Assert.True(replica.Member.IsLifeStored && primary.Member.IsLifeStored);
        replica.Machine.Disk.Slowness = primary.Machine.Disk.Slowness = 500;
        primary.Member.Probe();
        primary.Process.Nudge();
        _scene.Await(() => ConfirmedBy(replica, primary) == primary.Member.Position, withinUs: 5_000);

        Position before = primary.Member.Position;
        _scene.Send(primary, "SET", "k", "v");
        _scene.Await(() => replica.Member.Position > before, withinUs: 5_000);
        _scene.World.RunFor(2_000);
        Assert.Equal((before, before.Offset), (ConfirmedBy(replica, primary), primary.Member.Confirmable));
        _scene.AwaitConfirmed(replica, primary);
    }

    [Fact]
    public void A_new_term_has_a_new_replication_id_and_its_members_continue()
    {
        (MemberSeat first, MemberSeat second) = _scene.Pair(Snapshots);
        ReplicationId before = first.Replication.History.Id;
        first.Member.Detach();
        second.Member.Detach();
        Term term = _scene.Lead(second);
        Follow(first, second);
        _scene.AwaitConfirmed(first, second);
        Assert.Equal(term, first.Member.Position.Term);
        Assert.NotEqual(before, first.Replication.History.Id);
        Assert.True(Assert.Single(second.Rules.Requests).CanContinue);
    }

    [Fact]
    public void A_member_keeps_its_data_and_its_life_until_a_snapshot_is_admitted()
    {
        (MemberSeat first, MemberSeat second) = _scene.Pair(Snapshots);
        second.Member.Detach();
        _scene.Ask(first, "SET", "unconfirmed", "v");
        first.Member.Detach();
        (Life life, Position position) = (first.Member.Life, first.Member.Position);
        second.Rules.AdmitsSnapshots = false;
        _scene.Lead(second);
        Follow(first, second);
        _scene.Await(() => second.Rules.Requests.Count == 10, withinUs: Second);
        Assert.Equal((new Member(first.Id, life), position, false), second.Rules.Requests[^1]);
        Assert.Equal("v", _scene.Ask(first, "GET", "unconfirmed"));

        second.Rules.AdmitsSnapshots = true;
        _scene.AwaitConfirmed(first, second);
        Assert.NotEqual(life, first.Member.Life);
        Assert.Equal("0", _scene.Ask(first, "DBSIZE"));
    }

    [Fact]
    public void A_member_soon_connects_again_if_its_primary_loses_power_in_the_handshake()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Always);
        replica.Member.Detach();
        primary.Process.Pause();
        Follow(replica, primary);
        _scene.World.RunFor(Second / 2);
        primary.Machine.PowerFailure();
        _scene.Start(primary);
        _scene.Lead(primary);
        _scene.Await(() => ConfirmedBy(replica, primary) == primary.Member.Position, withinUs: 10 * Second);
    }

    [Fact]
    public void A_member_does_not_start_its_handshake_again_while_its_primary_is_only_slow()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Always);
        replica.Member.Detach();
        primary.Process.Pause();
        Follow(replica, primary);
        _scene.World.RunFor(6 * Second);
        primary.Process.Resume();
        _scene.Await(() => _scene.Ask(replica, "INFO", "replication").Contains("link_status:up", StringComparison.Ordinal));
        Assert.DoesNotContain(replica.Process.LastLog, static line => line.Contains("Timeout connecting"));
    }

    [Fact]
    public void Members_and_other_nodes_do_not_replicate_each_other()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Snapshots);
        _scene.Ask(primary, "SET", "k", "v");
        MemberSeat plain = _scene.Add(Snapshots, joins: false), empty = _scene.Add(Snapshots, joins: false);
        Follow(plain, primary);
        Follow(replica, empty);
        _scene.World.RunFor(3 * Second);
        Assert.Equal(("0", "1"), (_scene.Ask(plain, "DBSIZE"), _scene.Ask(replica, "DBSIZE")));
        Assert.StartsWith("NOMASTERLINK", _scene.Ask(primary, "PSYNC", "?", "-1"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_running_pair_joins_and_leaves_without_a_full_copy()
    {
        MemberSeat primary = _scene.Add(Snapshots, joins: false), replica = _scene.Add(Snapshots, joins: false);
        Follow(replica, primary);
        _scene.Await(() => replica.Replication.Replica.IsLinkUp);
        replica.Member.Join(Shard, replica.Id, replica.Rules);
        primary.Member.Join(Shard, primary.Id, primary.Rules);
        _scene.Lead(primary);
        _scene.AwaitConfirmed(replica, primary);
        primary.Member.Leave();
        replica.Member.Leave();
        _scene.Ask(replica, "CLIENT", "KILL", "TYPE", "master");
        _scene.Ask(primary, "SET", "k", "v");
        _scene.Await(() => replica.Replication.Offset == primary.Replication.Offset);
        Assert.Equal(("v", 1), (_scene.Ask(replica, "GET", "k"), primary.Rules.Engine.State.Statistics.FullSyncs));
    }

    [Fact]
    public void A_member_without_a_term_changes_nothing_whatever_its_options_allow()
    {
        (MemberSeat primary, _) = _scene.Pair(static options =>
            (options.ReplicaReadOnly, options.ReplicaIgnoreMaxMemory, options.ReplPingPeriodSeconds) = (false, false, 1));
        _scene.Ask(primary, "SET", "kept", "v");
        _scene.Ask(primary, "SET", "expires", "v", "PX", "100");
        primary.Member.Detach();
        Position position = primary.Member.Position;
        Assert.Equal("OK", _scene.Ask(primary, "CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory", "1"));
        Assert.StartsWith("READONLY", _scene.Ask(primary, "DEL", "kept"), StringComparison.Ordinal);
        _scene.World.RunFor(5 * Second);
        Assert.Equal((position, "2"), (primary.Member.Position, _scene.Ask(primary, "DBSIZE")));
    }

    [Fact]
    public void A_write_that_a_script_keeps_from_replicas_reaches_all_members()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(static _ => { });
        Assert.Equal("1", _scene.Ask(primary, "EVAL", "redis.set_repl(redis.REPL_NONE) return redis.call('INCR', KEYS[1])", "1", "k"));
        _scene.World.RunFor(Second);
        Assert.Equal("1", _scene.Ask(replica, "DBSIZE"));
    }

    [Theory]
    [InlineData("durable shard", "DEBUG", "POPULATE", "1")]
    [InlineData("durable shard", "DEBUG", "REPLICATE", "DEL", "k")]
    [InlineData("durable shard", "CONFIG", "SET", "dir", "/other")]
    public void What_would_make_members_differ_is_refused(string reply, params string[] command)
    {
        (MemberSeat primary, _) = _scene.Pair(static options => options.EnableProtectedConfigs = ProtectedAction.Yes);
        Assert.Contains(reply, _scene.Ask(primary, command), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RELOAD", true)]
    [InlineData("LOADAOF", false)]
    [InlineData("CHANGE-REPL-ID", true)]
    public void A_reload_ends_the_life_and_the_history(string subcommand, bool keepsTerm)
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(Always);
        Life life = replica.Member.Life;
        Assert.Equal("OK", _scene.Ask(replica, "DEBUG", subcommand));
        Assert.NotEqual(life, replica.Member.Life);
        _scene.AwaitConfirmed(replica, primary);
        Term term = keepsTerm ? primary.Member.Position.Term : default;
        Assert.Equal((term, false), (primary.Rules.Requests[^1].Position.Term, primary.Rules.Requests[^1].CanContinue));

        Assert.Equal("OK", _scene.Ask(primary, "DEBUG", subcommand));
        Assert.Equal((1, default), (primary.Rules.EndedLives, primary.Member.Confirmable));
    }

    [Fact]
    public void A_command_that_fails_is_not_confirmed_even_if_errors_are_ignored()
    {
        (MemberSeat primary, MemberSeat replica) = _scene.Pair(static options =>
            (options.PropagationErrorBehavior, options.Databases) = (PropagationError.Ignore, 16));
        replica.Configure = static options => (options.PropagationErrorBehavior, options.Databases) = (PropagationError.Ignore, 1);
        _scene.ShutDown(replica);
        _scene.Start(replica);
        Follow(replica, primary);
        _scene.AwaitConfirmed(replica, primary);
        Life life = replica.Member.Life;
        _scene.Ask(primary, "EVAL", "redis.call('SELECT', 1) redis.call('SET', 'k', 'v')", "0");
        _scene.Await(() => replica.Member.Life != life);
        _scene.World.RunFor(Second / 2);
        Assert.True(ConfirmedBy(replica, primary) < primary.Member.Position);
    }

    [Fact]
    public void The_least_number_of_replicas_counts_those_in_sync()
    {
        (MemberSeat primary, _) = _scene.Pair(static options => options.MinReplicasToWrite = 1);
        Assert.StartsWith("NOREPLICAS", _scene.Ask(primary, "SET", "k", "v"), StringComparison.Ordinal);
        primary.Rules.InSyncReplicas = 1;
        primary.Process.Nudge();
        Assert.Equal("OK", _scene.Ask(primary, "SET", "k", "v"));
    }
}
