using System;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>Moving keys when a server lacks the commands for this: nothing is changed, and no slot stays open.</summary>
public sealed class MoveWithoutMigrateTests : IDisposable
{
    private readonly ScriptedNode _a = new('a', "0-8191");
    private readonly ScriptedNode _b = new('b', "8192-16383");
    private readonly ScriptedCluster _cluster;

    public MoveWithoutMigrateTests() => _cluster = new ScriptedCluster(_a, _b);

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("MIGRATE", true)]
    [InlineData("RESTORE-ASKING", false)]
    public void Reshard_refuses_the_whole_plan_when_one_slot_in_it_has_keys(string command, bool isMissingAtSource)
    {
        (isMissingAtSource ? _a : _b).Unknown.Add(command);
        _a.Keys[2] = ["hello"];
        (int code, string output) = Reshard();
        Assert.Equal(1, code);
        Assert.Contains(
            $"[ERR] Slot 2 of {_a.Address} has 1 keys, which cannot be moved: node {(isMissingAtSource ? _a : _b).Address} does not know "
            + $"the command {command}.", output, StringComparison.Ordinal);
        Assert.Empty(_a.Changes);
        Assert.Empty(_b.Changes);
    }

    [Fact]
    public void Reshard_moves_slots_without_keys_all_the_same()
    {
        _a.Unknown.Add("MIGRATE");
        _a.Keys[3] = ["elsewhere"];
        Assert.Equal(0, Reshard().Code);
        Assert.Contains($"CLUSTER SETSLOT 2 NODE {_b.Id}", _b.Changes);
    }

    [Fact]
    public void Reshard_moves_keys_between_servers_that_know_how()
    {
        _a.Keys[2] = ["hello"];
        Assert.Equal(0, Reshard().Code);
        Assert.Contains($"MIGRATE 127.0.0.1 {_b.Server.Port}  0 60000 KEYS hello", _a.Changes);
    }

    [Fact]
    public void Keys_go_to_the_own_port_of_a_target_that_the_tool_reaches_through_a_tunnel()
    {
        _a.Keys[2] = ["hello"];
        using var tunnel = new Processes.LoadBalancer([_b.Server.Port]);
        Assert.Equal(0, ScriptedCluster.Run("reshard", tunnel.Address, "--from", _a.Id, "--to", _b.Id, "--slots", "3", "--yes").Code);
        Assert.Contains($"MIGRATE 127.0.0.1 {_b.Server.Port}  0 60000 KEYS hello", _a.Changes);
    }

    [Fact]
    public void Reshard_moves_the_keys_of_all_databases()
    {
        _a.Databases.AddRange([[], []]);
        _a.Databases[0][2] = ["hello"];
        _a.Databases[2][2] = ["world"];
        Assert.Equal(0, Reshard().Code);
        Assert.Contains($"MIGRATE 127.0.0.1 {_b.Server.Port}  0 60000 KEYS hello", _a.Changes);
        Assert.Contains($"MIGRATE 127.0.0.1 {_b.Server.Port}  2 60000 KEYS world", _a.Changes);
        Assert.Equal(0, _a.Selected);
    }

    [Fact]
    public void A_move_that_fails_names_the_command_that_finishes_it()
    {
        _a.Keys[2] = ["hello"];
        _a.MigrateError = "IOERR error or timeout writing to target instance";
        (int code, string output) = Reshard();
        Assert.Equal(1, code);
        Assert.Contains($"Slot 2 is still open. To finish the move, run: redis-cli --cluster fix {_a.Address}", output,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_slot_that_gets_its_first_key_while_it_moves_is_closed_again()
    {
        _a.Unknown.Add("MIGRATE");
        _a.OnChange = () => _a.Keys[0] = ["hello"];
        Assert.Equal(1, Reshard().Code);
        Assert.Equal([$"CLUSTER SETSLOT 0 MIGRATING {_b.Id}", "MIGRATE", "CLUSTER SETSLOT 0 STABLE"],
            _a.Changes.ConvertAll(c => c.StartsWith("MIGRATE", StringComparison.Ordinal) ? "MIGRATE" : c));
        Assert.Equal([$"CLUSTER SETSLOT 0 IMPORTING {_a.Id}", "CLUSTER SETSLOT 0 STABLE"], _b.Changes);
    }

    /// <summary>They are from an older dump: keys that were deleted since would be back.</summary>
    [Fact]
    public void Reshard_does_not_mix_keys_with_old_ones_of_the_target()
    {
        _a.Keys[1] = ["hello"];
        _b.Keys[1] = ["deleted"];
        (int code, string output) = Reshard();
        Assert.Equal(1, code);
        Assert.Contains($"Slot 1 was not moved, because {_b.Address} has 1 old keys of it", output, StringComparison.Ordinal);
        Assert.DoesNotContain(_a.Changes, change => change.Contains("SETSLOT 1 ", StringComparison.Ordinal));
        Assert.Equal("CLUSTER SETSLOT 1 STABLE", _b.Changes[^1]);
    }

    [Fact]
    public void Rebalance_refuses_before_the_first_slot_moves()
    {
        (_a.Slots, _b.Slots) = ("0-12000", "12001-16383");
        _a.Unknown.Add("MIGRATE");
        _a.Keys[3000] = ["hello"];
        (int code, string output) = ScriptedCluster.Run("rebalance", _a.Address);
        Assert.Equal(1, code);
        Assert.Contains("Slot 3000", output, StringComparison.Ordinal);
        Assert.Empty(_a.Changes);
        Assert.Empty(_b.Changes);
    }

    [Fact]
    public void Fix_closes_an_open_slot_whose_keys_cannot_move()
    {
        _a.Unknown.Add("MIGRATE");
        _a.Keys[5] = ["hello"];
        _a.Slots += $" [5->-{_b.Id}]";
        _b.Slots += $" [5-<-{_a.Id}]";
        Assert.Equal(0, ScriptedCluster.Run("fix", _a.Address).Code);
        Assert.Equal(["CLUSTER SETSLOT 5 STABLE"], _a.Changes);
        Assert.Equal(["CLUSTER SETSLOT 5 STABLE"], _b.Changes);
    }

    /// <summary>The target had confirmed a key when the source was killed, before it could delete it.</summary>
    [Fact]
    public void A_key_that_both_nodes_have_with_the_same_value_is_replaced_although_DEBUG_is_off()
    {
        _a.Keys[5] = ["hello", "you"];
        _a.Gone.Add("you");
        _a.MigrateError = "BUSYKEY Target key name already exists.";
        _a.Unknown.Add("DEBUG");
        _a.Slots += $" [5->-{_b.Id}]";
        _b.Slots += $" [5-<-{_a.Id}]";
        ScriptedCluster.Run("fix", _a.Address);
        Assert.Contains($"MIGRATE 127.0.0.1 {_b.Server.Port}  0 60000 REPLACE KEYS hello you", _a.Changes);
    }

    /// <summary>The owner was killed before it knew that the slot was to move.</summary>
    [Fact]
    public void Copies_go_back_to_an_owner_that_does_not_move_the_slot()
    {
        _a.Keys[5] = _b.Keys[5] = ["hello"];
        _b.MigrateError = "BUSYKEY Target key name already exists.";
        _b.Unknown.Add("DEBUG");
        _b.Slots += $" [5-<-{_a.Id}]";
        ScriptedCluster.Run("fix", _a.Address);
        Assert.Contains($"MIGRATE 127.0.0.1 {_a.Server.Port}  0 60000 REPLACE KEYS hello", _b.Changes);
    }

    /// <summary>Until the end, the source redirects clients to the keys that the target has already.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Fix_finishes_a_move_that_was_interrupted_between_two_keys(bool targetRemembers)
    {
        _a.Keys[5] = ["hello", "you"];
        _b.Keys[5] = ["foo"];
        _a.Slots += $" [5->-{_b.Id}]";
        if (targetRemembers) _b.Slots += $" [5-<-{_a.Id}]";
        Assert.Equal(0, ScriptedCluster.Run("fix", _a.Address).Code);
        Assert.Equal([$"CLUSTER SETSLOT 5 MIGRATING {_b.Id}", $"MIGRATE 127.0.0.1 {_b.Server.Port}  0 60000 KEYS hello you",
            $"CLUSTER SETSLOT 5 NODE {_b.Id}"], _a.Changes);
    }

    /// <summary>As redis-cli.</summary>
    [Fact]
    public void Fix_closes_a_slot_of_which_nothing_has_been_moved()
    {
        _a.Keys[5] = ["hello"];
        _a.Slots += $" [5->-{_b.Id}]";
        Assert.Equal(0, ScriptedCluster.Run("fix", _a.Address).Code);
        Assert.Equal(["CLUSTER SETSLOT 5 STABLE"], _a.Changes);
    }

    [Fact]
    public void Fix_leaves_a_slot_alone_whose_keys_are_on_two_nodes()
    {
        _a.Unknown.Add("MIGRATE");
        _b.Unknown.Add("MIGRATE");
        _a.Keys[5] = ["hello"];
        _b.Keys[5] = ["foo"];
        _a.Slots += $" [5->-{_b.Id}]";
        _b.Slots += $" [5-<-{_a.Id}]";
        (int code, string output) = ScriptedCluster.Run("fix", _a.Address);
        Assert.Equal(1, code);
        Assert.Contains("[ERR] Slot 5 is left as it is", output, StringComparison.Ordinal);
        Assert.Empty(_a.Changes);
        Assert.Empty(_b.Changes);
    }

    [Fact]
    public void Import_refuses_before_the_first_key()
    {
        using var source = new ScriptedServer(words => words[0] switch
        {
            "INFO" => "$19\r\ncluster_enabled:0\r\n\r\n",
            "DBSIZE" => ":1\r\n",
            "COMMAND" => "*1\r\n*-1\r\n",
            _ => "-ERR unknown command\r\n",
        });
        (int code, string output) = ScriptedCluster.Run("import", _a.Address, "--from", $"127.0.0.1:{source.Port}");
        Assert.Equal(1, code);
        Assert.Contains($"[ERR] Keys cannot be imported: node 127.0.0.1:{source.Port} does not know the command MIGRATE.", output,
            StringComparison.Ordinal);
        Assert.DoesNotContain(source.Asked, a => a.StartsWith("SCAN", StringComparison.Ordinal));
    }

    // The plan takes the lowest slots of the source: 0, 1 and 2.
    private (int Code, string Output) Reshard() =>
        ScriptedCluster.Run("reshard", _a.Address, "--from", _a.Id, "--to", _b.Id, "--slots", "3", "--yes");
}
