using System;
using System.Linq;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>Which member <c>recover</c> goes on with, and when it sends nothing. The primary is dead; two members have stopped.</summary>
public sealed class RecoverTests : IDisposable
{
    private const string Takeover = "CLUSTER FAILOVER TAKEOVER";
    private readonly ScriptedNode _dead = new('a', "0-16383") { IsCutOff = true }, _b, _c;
    private readonly ScriptedCluster _cluster;

    public RecoverTests()
    {
        (_b, _c) = (new ScriptedNode('b', "") { Primary = _dead }, new ScriptedNode('c', "") { Primary = _dead });
        _cluster = new ScriptedCluster(_dead, _b, _c);
        Says(_b, 10, "data_term:1 data_offset:500");
        Says(_c, 5, "data_term:1 data_offset:200");
        foreach (ScriptedNode node in (ScriptedNode[])[_b, _c])
            node.OnCommand = command => Says(command == Takeover ? node : null, 0, "state:primary term:9");
    }

    public void Dispose() => _cluster.Dispose();

    /// <summary>The record has only the first member in sync. The second one is to be chosen if <paramref name="isSecond"/>.</summary>
    [Theory]
    [InlineData(1011, "data_term:0 data_offset:90000", 1, "data_term:1 data_offset:70", false)]
    [InlineData(1, "data_term:0 data_offset:0", 50, "data_term:1 data_offset:70", false)]
    [InlineData(1011, "data_state:unknown data_term:1", 1, "data_state:known data_term:2 data_offset:70", false)]
    [InlineData(0, "data_term:0 data_offset:0", 7, "data_term:0 data_offset:0", true)]
    [InlineData(0, "data_state:empty", 0, "data_state:known data_term:1 data_offset:70", true)]
    [InlineData(9, "data_term:1 data_offset:900", 1, "data_term:2 data_offset:70", true)]
    [InlineData(9, "data_takeover_time:0 data_term:7 data_offset:900", 1, "data_takeover_time:5 data_term:2 data_offset:70", true)]
    [InlineData(1, "takeover_time:5 data_term:2 data_offset:70", 9, "takeover_time:5 data_term:7 data_offset:900", false)]
    [InlineData(9, "data_term:2 data_primary:a data_offset:900", 1, "data_term:2 data_primary:b data_offset:70", true)]
    [InlineData(9, "data_term:1 data_offset:70 data_incomplete:1", 9, "data_term:1 data_offset:70", true)]
    public void The_member_with_most_data_is_chosen_and_unknown_is_not_least(
        int keys, string first, int otherKeys, string second, bool isSecond)
    {
        Says(_b, keys, first);
        Says(_c, otherKeys, second);
        string output = Recover("yes").Output;
        Assert.True((isSecond ? _c : _b) == Assert.Single(TakenOver()), output);
    }

    [Fact]
    public void A_member_that_disconnects_its_clients_once_is_not_taken_for_absent()
    {
        int questions = 0;
        _c.OnCommand = command =>
        {
            if (command != "CLUSTER INFO") return;
            _c.Replies[command] = ++questions == 1 ? null! : Bulk("");
        };
        string output = Recover("no").Output;
        Assert.Contains($"{_c.Address} has 5 keys", output, StringComparison.Ordinal);
        Assert.DoesNotContain("Waiting", output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_operator_reads_what_is_lost_and_confirms_that_the_primary_is_stopped()
    {
        (int code, string output) = Recover("yes");
        Assert.True(code == 0, output);
        foreach (string part in (string[])["(slots 0-16383) has stopped", $"{_c.Address} has 5 keys", $"Way 1: Start {_dead.Address}.",
            $"Way 2 (this command): Go on with the data of {_b.Address}.", "This keeps its 10 keys", $"two primaries: {_dead.Address}.",
            $"{_c.Address} runs a release that does not save", "[OK] All shards serve again."])
            Assert.Contains(part, output, StringComparison.Ordinal);
        Assert.Contains("nothing to recover", Recover("yes").Output, StringComparison.Ordinal);
        Assert.Single(_b.Server.Asked, Takeover);
    }

    [Theory]
    [InlineData("no", 1)]
    [InlineData(null, 1)]
    [InlineData("yes", 0, "--dry-run")]
    [InlineData("yes", 1, "--from", "127.0.0.1:1")]
    public void Nothing_is_sent_without_a_confirmation(string? answer, int code, params string[] options)
    {
        Assert.Equal(code, Recover(answer, options).Code);
        Assert.Empty(TakenOver());
    }

    [Fact]
    public void A_shard_that_has_stopped_while_it_was_switched_off_is_recovered_too()
    {
        Says(_b, 10, "mode:off data_term:1 data_offset:500 kept_file:");
        Says(_c, 5, "mode:off data_term:1 data_offset:200 kept_file:");
        Assert.Contains("has stopped", Recover("yes").Output, StringComparison.Ordinal);
        Assert.Equal([_b], TakenOver());
    }

    [Fact]
    public void The_operator_can_choose_another_member_and_is_told_that_it_has_less()
    {
        Assert.Contains($"{_b.Address} seems to have more", Recover("yes", "--from", _c.Address).Output, StringComparison.Ordinal);
        Assert.Equal([_c], TakenOver());
    }

    [Theory]
    [InlineData("hears:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "still hears")]
    [InlineData("data_state:loading", "is loading its data")]
    [InlineData("state:electing", "It is electing one")]
    [InlineData("state:primary term:1", "still acts as the primary")]
    [InlineData("waits_for:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb", "does not hear them")]
    [InlineData("data_term:2 storage_error:full", "cannot store: full")]
    public void Nothing_is_sent_while_a_better_way_may_be_open(string fields, string reason)
    {
        Says(_c, 5, fields);
        AssertRefused(reason, Recover("yes"));
    }

    [Fact]
    public void A_member_whose_log_has_failed_commands_is_taken_only_by_name()
    {
        Says(_b, 10, "data_term:1 data_offset:500 data_incomplete:1");
        AssertRefused("and restart it", Recover("yes"));
        Recover("yes", "--from", _b.Address);
        Assert.Equal([_b], TakenOver());
    }

    [Fact]
    public void A_restart_is_offered_for_a_member_whose_data_is_only_in_its_log()
    {
        Says(_c, 0, "data_state:empty data_only_in_log:1");
        Assert.Contains($"Way 2: Restart {_c.Address}", Recover("no").Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Nothing_is_sent_while_the_old_primary_replies_with_an_error()
    {
        _dead.Replies["INFO everything"] = "-BUSY A script runs\r\n";
        AssertRefused($"{_dead.Address} runs a long script", RunWithAnswer("yes", "recover", "--patience", "0", _b.Address));
        _dead.Replies["INFO everything"] = "-NOPERM User default has no permissions\r\n";
        AssertRefused($"{_dead.Address} runs, and may serve", RunWithAnswer("yes", "recover", "--patience", "0", _b.Address));
    }

    [Fact]
    public void A_node_that_refuses_the_command_is_no_reason_for_a_new_cluster()
    {
        _b.Replies["INFO everything"] = "-NOAUTH Authentication required.\r\n";
        (int code, string output) = Recover("yes");
        AssertRefused("NOAUTH", (code, output));
        Assert.DoesNotContain("new cluster", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_is_not_called_in_sync_while_most_voters_are_absent()
    {
        string absent = $"voters:{_dead.Id},{_b.Id},{new string('d', 40)}";
        Says(_b, 10, $"data_term:1 data_offset:500 life_in_sync:1 {absent}");
        Says(_c, 5, $"data_term:1 data_offset:200 {absent}");
        string output = Recover("no").Output;
        Assert.Contains($"Writes that {_dead.Address} acknowledged without it are lost.", output, StringComparison.Ordinal);
        Assert.DoesNotContain("it is in sync", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_returned_shard_is_first_to_be_completed_by_the_member_that_may_have_newer_values()
    {
        foreach (ScriptedNode node in (ScriptedNode[])[_b, _c]) Says(node, 5, "slots: slots_taken:0-16383 data_term:1 data_offset:9");
        Assert.Contains($"Way 1: Start {_dead.Address} first", Recover("no").Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("facts_backup_restorable_until_ms:99", "facts_backup_restorable_until_ms:100", "101-0")]
    [InlineData("changes_backup_position:99-5", "changes_backup_position:100-7", "100-7")]
    public void For_a_lost_shard_it_prints_the_position_at_which_the_continuous_backup_ends(string first, string second, string position)
    {
        ScriptedNode lost = new('d', "0-99") { IsCutOff = true }, one = new('e', "100-199"), other = new('f', "200-16383");
        using var cluster = new ScriptedCluster(lost, one, other);
        lost.Server.Dispose();
        one.Replies["INFO everything"] = Bulk($"{first}\r\ndurability_mode:off\r\ndurability_state:off\r\n");
        other.Replies["INFO everything"] = Bulk($"{second}\r\ndurability_mode:off\r\ndurability_state:off\r\n");
        Assert.Contains($"FOLDER --cluster-only-slots 0-99 --cluster-only-missing --cluster-until end-of:{position}",
            ScriptedCluster.Run(["recover", "--dry-run", "--patience", "0", one.Address]).Item2, StringComparison.Ordinal);
    }

    [Fact]
    public void A_shard_that_has_returned_empty_promises_no_keys_and_names_the_restore()
    {
        foreach (ScriptedNode node in (ScriptedNode[])[_b, _c]) Says(node, 0, "slots: slots_taken:0-16383 data_state:empty");
        string output = Recover("no").Output;
        Assert.DoesNotContain("Copy the missing keys", output, StringComparison.Ordinal);
        Assert.Matches("Stop the members.*\n.*no keys to copy.*\n.*restore \\S+ BACKUP --\\S*only-slots 0-16383", output);
    }

    [Fact]
    public void A_returned_shard_is_not_removed_without_the_copy_that_the_operator_has_confirmed()
    {
        ScriptedNode owner = new('d', "0-16383"), full = new('e', ""), empty = new('f', "") { Primary = full };
        using var cluster = new ScriptedCluster(owner, full, empty);
        string returned = $"slots: slots_taken:0-100 in_sync:{full.Id} voters:{owner.Id},{full.Id},{empty.Id}";
        Says(full, 100, $"{returned} data_state:known data_term:1 data_offset:9");
        Says(empty, 0, $"{returned} data_state:empty");
        int polls = 0;
        owner.OnCommand = command =>
        {
            if (command == "CLUSTER NODES" && ++polls == 2) full.Server.Dispose();
        };
        string output = RunWithAnswer("yes", "recover", "--patience", "0", owner.Address).Output;
        Assert.Matches($"(?s)Copy the missing keys from {full.Address}.*has changed meanwhile", output);
        Assert.DoesNotContain(empty.Server.Asked, static command => command.StartsWith("SHUTDOWN", StringComparison.Ordinal));
    }

    [Fact]
    public void A_returned_shard_is_removed_although_its_primary_goes_before_the_replica()
    {
        ScriptedNode owner = new('d', "0-16383"), primary = new('e', ""), replica = new('f', "") { Primary = primary };
        using var cluster = new ScriptedCluster(owner, primary, replica);
        foreach (ScriptedNode member in (ScriptedNode[])[primary, replica])
        {
            Says(member, 0, $"slots: slots_taken:0-100 in_sync:{primary.Id} voters:{owner.Id},{primary.Id},{replica.Id} data_state:empty");
            member.OnCommand = command =>
            {
                if (command == "SHUTDOWN SAVE NOW") member.Server.Dispose();
            };
        }

        replica.Replies[$"CLUSTER FORGET {primary.Id}"] = "-ERR Can't forget my master!\r\n";
        (int code, string output) = RunWithAnswer("yes", "recover", "--patience", "0", "--from", replica.Address, owner.Address);
        Assert.True(code == 0, output);
        Assert.Equal([$"CLUSTER FORGET {primary.Id}", $"CLUSTER FORGET {replica.Id}"], owner.Changes);
        Assert.DoesNotContain($"Could not connect to Redis at {replica.Address}", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_has_been_removed_is_not_to_be_started_again()
    {
        foreach (ScriptedNode node in (ScriptedNode[])[_b, _c])
            Says(node, 5, $"slots: slots_taken:0-16383 data_term:1 data_offset:9 in_sync:{new string('d', 40)},{_b.Id}");
        Assert.Contains("Way 1: Copy the missing keys", Recover("no").Output.Replace(" (this command)", "", StringComparison.Ordinal),
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_operator_reads_how_to_find_a_node_that_has_lost_its_address()
    {
        _b.Replies["CLUSTER NODES"] = Bulk($"{_b.Id} {_b.Address}@1 myself,slave {_dead.Id} 0 0 1 connected\n"
            + $"{_dead.Id} :0@0 master,fail,noaddr - 0 0 1 disconnected 0-16383\n");
        Assert.Matches($"(?s)Node {_dead.Id} has lost its address.*its old directory.*Start {_dead.Id}", Recover("no").Output);
    }

    [Fact]
    public void A_confirmation_does_not_count_for_a_cluster_that_has_changed_since()
    {
        int looks = 0;
        _c.OnCommand = command => Says(command == "INFO everything" && ++looks == 2 ? _c : null, 20, "data_term:1 data_offset:900");
        AssertRefused("has changed meanwhile", Recover("yes"));
    }

    [Theory]
    [InlineData("60", 3)]
    [InlineData("0", 1)]
    public void The_command_waits_for_a_node_that_sends_clients_to_the_former_primary_or_names_it(string patience, int expectedPolls)
    {
        int polls = 0;
        string Line(ScriptedNode node, ScriptedNode me, string rest) =>
            $"{node.Id} {node.Address}@1 {(node == me ? "myself," : "")}{rest}\n";
        string View(ScriptedNode me) => Bulk(Line(_b, me, "master - 0 0 2 connected 0-16383")
            + Line(_c, me, $"slave {_b.Id} 0 0 2 connected") + Line(_dead, me, "master,fail - 0 0 1 disconnected"));
        _b.OnCommand += command => _ = command == Takeover && _b.Replies.TryAdd("CLUSTER NODES", View(_b));
        _c.OnCommand += command => _ = command == "CLUSTER NODES" && TakenOver().Length > 0 && ++polls == 3
            && _c.Replies.TryAdd(command, View(_c));
        _dead.Server.Dispose();
        (int code, string output) = RunWithAnswer("yes", "recover", "--patience", patience, _b.Address);
        Assert.True(code == 0, output);
        Assert.Equal((expectedPolls, expectedPolls < 3), (polls, output.Contains($"former owner: {_c.Address}", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_node_that_stays_down_fails_the_recovery_unless_it_is_a_spare(bool isSpare, int expectedCode)
    {
        var spare = new ScriptedNode('d', "");
        _cluster.Dispose();
        using var larger = new ScriptedCluster(_dead, _b, _c, spare);
        ScriptedNode down = isSpare ? spare : _c;
        down.Replies["CLUSTER INFO"] = Bulk("cluster_state:fail\r\n");
        (int code, string output) = Recover("yes");
        Assert.True(code == expectedCode && output.Contains($"accept no commands: {down.Address}", StringComparison.Ordinal), output);
    }

    private void AssertRefused(string reason, (int Code, string Output) run)
    {
        Assert.True(run.Code == 1 && run.Output.Contains(reason, StringComparison.Ordinal), run.Output);
        Assert.Empty(TakenOver());
    }

    private ScriptedNode[] TakenOver() => [.. ((ScriptedNode[])[_b, _c]).Where(static node => node.Server.Asked.Contains(Takeover))];

    private (int Code, string Output) Recover(string? answer, params string[] options)
    {
        _dead.Server.Dispose();
        return RunWithAnswer(answer, ["recover", "--patience", "0", .. options, _b.Address]);
    }

    // Of two lines with one name, the first counts.
    private void Says(ScriptedNode? node, int keys, string fields) => node?.Replies["INFO everything"] = Bulk($"db0:keys={keys}\r\n"
        + string.Concat($"{fields} mode:on state:stopped shard:s term:2 in_sync:{_dead.Id},{_b.Id} waits_for:{_dead.Id}".Split(' ')
            .Append($"voters:{_dead.Id},{_b.Id},{_c.Id}").Select(static field => $"durability_{field}\r\n")));
}
