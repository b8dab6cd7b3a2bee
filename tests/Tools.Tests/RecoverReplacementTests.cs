using System;
using System.Linq;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>
/// <c>recover --to</c> names an empty node at the address of a lost replica. By itself, that node joins a single shard, and the primary
/// drops the address of the lost one. Each can happen while the operator reads the question.
/// </summary>
public sealed class RecoverReplacementTests : IDisposable
{
    private static readonly string Lost = new('c', 40), OtherLost = new('d', 40);
    private readonly ScriptedNode _primary = new('a', "0-16383"), _spare = new('b', "");
    private readonly ScriptedCluster _cluster;

    public RecoverReplacementTests() => _cluster = new ScriptedCluster(_primary, _spare);

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void One_confirmation_is_enough_when_the_nodes_go_ahead_by_themselves(bool joins, bool dropsAddress)
    {
        (int code, string output) = Recover(() => Describe(joins, Replica(Lost, dropsAddress ? null : _spare.Address)));
        Assert.True(code == 0, output);
        Assert.Contains($"CLUSTER FORGET {Lost}", _primary.Server.Asked);
        Assert.Equal(!joins, _spare.Server.Asked.Contains($"CLUSTER REPLICATE {_primary.Id}"));
        Assert.DoesNotContain("two primaries", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_only_runs_a_script_does_not_replace_itself()
    {
        Describe(hasJoined: true, "");
        _spare.Replies["INFO everything"] = "-BUSY A script runs\r\n";
        (int code, string output) = RunWithAnswer("yes", "recover", "--patience", "0", "--to", _spare.Address, _primary.Address);
        Assert.True(code == 1 && output.Contains("does nothing about it now", StringComparison.Ordinal), output);
        Assert.Empty(_primary.Changes.Concat(_spare.Changes));
    }

    [Fact]
    public void A_member_that_answers_again_after_the_confirmation_is_not_removed()
    {
        int polls = 0;
        Describe(hasJoined: true, "");
        string member = _primary.Replies["CLUSTER NODES"];
        _primary.Replies["CLUSTER NODES"] = Bulk($"{_primary.Id} {_primary.Address}@1 myself,master - 0 0 1 connected 0-16383\n"
            + Replica(_spare.Id, _spare.Address));
        _spare.Replies["INFO everything"] = null!;
        _primary.OnCommand = command =>
        {
            if (command != "CLUSTER NODES" || ++polls != 3) return;
            _primary.Replies[command] = member;
            _spare.Replies.Remove("INFO everything");
        };
        (int code, string output) = RunWithAnswer("yes", "recover", "--patience", "0", "--to", _spare.Address, _primary.Address);
        Assert.True(code == 1 && output.Contains("responds again", StringComparison.Ordinal), output);
        Assert.Empty(_primary.Changes.Concat(_spare.Changes));
    }

    [Fact]
    public void A_replica_that_the_primary_has_forgotten_has_not_joined()
    {
        (int code, string output) = Recover(() => _spare.Replies["CLUSTER NODES"] = Bulk(
            $"{_spare.Id} {_spare.Address}@1 myself,slave {_primary.Id} 0 0 1 connected\n"
            + $"{_primary.Id} {_primary.Address}@1 master - 0 0 1 connected 0-16383\n"));
        Assert.True(code == 1 && output.Contains("is not empty", StringComparison.Ordinal), output);
        Assert.Empty(_primary.Changes);
    }

    /// <summary>The first node names only the lost one at that address. The other replies after the new node, and knows it.</summary>
    [Fact]
    public void A_new_node_that_only_a_later_reply_names_is_not_taken_for_the_lost_one()
    {
        var first = new ScriptedNode('e', "");
        using var third = new ScriptedCluster(first);
        Describe(hasJoined: true, Replica(Lost, _spare.Address));
        first.Replies["CLUSTER NODES"] = Bulk($"{first.Id} {first.Address}@1 myself,slave {_primary.Id} 0 0 1 connected\n"
            + Replica(Lost, _spare.Address) + $"{_primary.Id} {_primary.Address}@1 master - 0 0 1 connected 0-16383\n");
        string output = Run("recover", "--patience", "0", "--dry-run", "--to", _spare.Address, first.Address).Output;
        Assert.Contains($"(this command): Remove node {Lost}", output, StringComparison.Ordinal);
        Assert.DoesNotContain(_spare.Id, output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_command_ends_when_the_new_node_has_forgotten_the_lost_one_too()
    {
        int polls = 0;
        (int code, string output) = Recover(() =>
        {
            Describe(hasJoined: true, Replica(Lost, null));
            _spare.OnCommand = command =>
            {
                if (command != "CLUSTER NODES" || _primary.Changes.Count == 0) return;
                Describe(hasJoined: true, "", knownToSpare: ++polls < 3 ? Replica(Lost, null) : "");
            };
        }, patience: "60");
        Assert.True(code == 0, output);
        Assert.Equal(3, polls);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public void A_node_that_joins_by_itself_in_the_middle_of_add_node_counts_as_added(string host)
    {
        (int code, string output) = Recover(() => _spare.OnCommand = command =>
        {
            if (command != "DBSIZE") return;
            Describe(hasJoined: true, Replica(Lost, null));
            _spare.Keys[1] = ["copied"];
        }, host: host);
        Assert.True(code == 0 && output.Contains("has joined by itself", StringComparison.Ordinal), output);
        Assert.Contains($"CLUSTER FORGET {Lost}", _primary.Server.Asked);
    }

    [Fact]
    public void A_node_with_keys_of_its_own_is_not_added_and_nothing_is_removed()
    {
        _spare.Keys[1] = ["own"];
        (int code, string output) = Recover(static () => { });
        Assert.True(code == 1 && output.Contains("is not empty", StringComparison.Ordinal), output);
        Assert.Empty(_primary.Changes);
    }

    [Fact]
    public void A_confirmation_does_not_count_for_the_removal_of_another_node()
    {
        (int code, string output) = Recover(() => Describe(hasJoined: true, Replica(OtherLost, _spare.Address)));
        Assert.True(code == 1 && output.Contains("has changed meanwhile", StringComparison.Ordinal), output);
        Assert.Empty(_primary.Changes);
    }

    [Fact]
    public void A_node_with_slots_replaces_no_other()
    {
        Describe(hasJoined: false, Replica(Lost, null));
        (int code, string output) = RunWithAnswer("yes", "recover", "--patience", "0", "--to", _primary.Address, _primary.Address);
        Assert.True(code == 1 && output.Contains($"{_primary.Address} has slots", StringComparison.Ordinal), output);
        Assert.Empty(_primary.Changes);
    }

    /// <summary>Answers yes once. The cluster changes before the tool asks the nodes for the second time.</summary>
    private (int Code, string Output) Recover(Action change, string patience = "0", string host = "127.0.0.1")
    {
        int polls = 0;
        Describe(hasJoined: false, Replica(Lost, _spare.Address));
        _primary.OnCommand = command =>
        {
            if (command == "CLUSTER NODES" && ++polls == 2) change();
            if (command.StartsWith("CLUSTER FORGET", StringComparison.Ordinal)) Describe(hasJoined: true, "");
        };
        _spare.OnCommand = command =>
        {
            if (command.StartsWith("CLUSTER MEET", StringComparison.Ordinal)) Describe(hasJoined: true, Replica(Lost, null));
        };
        return RunWithAnswer("yes", "recover", "--patience", patience, "--to", _spare.Address, $"{host}:{_primary.Server.Port}");
    }

    private string Replica(string id, string? address) =>
        $"{id} {address ?? ":0"}@0 slave,fail{(address is null ? ",noaddr" : "")} {_primary.Id} 0 0 1 disconnected\n";

    private void Describe(bool hasJoined, string lost, string knownToSpare = "")
    {
        string Primary(string myself) => $"{_primary.Id} {_primary.Address}@1 {myself}master - 0 0 1 connected 0-16383\n";
        string Spare(string myself) =>
            $"{_spare.Id} {_spare.Address}@1 {myself}{(hasJoined ? $"slave {_primary.Id}" : "master -")} 0 0 1 connected\n";
        _primary.Replies["CLUSTER NODES"] = Bulk(Primary("myself,") + (hasJoined ? Spare("") : "") + lost);
        _spare.Replies["CLUSTER NODES"] = Bulk(Spare("myself,") + (hasJoined ? Primary("") : "") + knownToSpare);
        _spare.Replies["CLUSTER INFO"] = Bulk($"cluster_known_nodes:{(hasJoined ? 2 : 1)}\r\n");
    }
}
