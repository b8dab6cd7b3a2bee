using System;
using System.Linq;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What the cluster tool does when nodes have begun to move slots in one step, and do not finish.</summary>
public sealed class SlotImportTests : IDisposable
{
    private readonly ScriptedNode _a = new('a', "0-8191");
    private readonly ScriptedNode _b = new('b', "8192-16383");
    private readonly ScriptedCluster _cluster;

    public SlotImportTests() => _cluster = new ScriptedCluster(_a, _b);

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Slots_that_could_not_be_moved_in_one_step_are_moved_one_by_one_when_the_source_has_noticed_it()
    {
        int looks = 0;
        _a.SetSlotError = "ERR Slot export in progress.";
        _a.OnMigration = words =>
        {
            if (words[^1] == "ALL") return "*0\r\n";
            if (++looks < 3) return Task("following", "");
            _a.SetSlotError = null;
            return Task("failed", "the target is gone");
        };
        _b.OnMigration = words => Reply(words, Task("failed", "no memory"));
        (int code, string output) = Reshard();
        Assert.True(code == 0, output);
        Assert.Contains("could not be moved in one step: no memory\n", output, StringComparison.Ordinal);
        Assert.Contains($"CLUSTER SETSLOT 0 NODE {_b.Id}", _b.Changes);
    }

    [Fact]
    public void A_move_ends_when_the_source_has_dropped_its_keys()
    {
        int looks = 0;
        bool isMoved = false;
        _a.Keys[0] = ["old"];
        _a.OnMigration = words => Reply(words, Task("completed", ""));
        _a.OnCommand = command =>
        {
            if (isMoved && command == "CLUSTER COUNTKEYSINSLOT 0" && ++looks == 3) _a.Keys.Clear();
        };
        _b.OnMigration = words =>
        {
            if (words[2] == "IMPORT") (isMoved, _a.Slots, _b.Slots) = (true, "1-8191", "0-0");
            return Reply(words, Task("completed", ""));
        };
        (int code, string output) = Reshard();
        Assert.True(code == 0, output);
        Assert.Empty(_a.Keys);
    }

    /// <summary>Moved one by one, the slots would stay open halfway, or their keys would be less safe than before.</summary>
    [Theory]
    [InlineData("canceled", "", "[ERR] The move from {0} to {1} was cancelled.")]
    [InlineData("failed", "the target has no memory left", "[ERR] Slots cannot be moved to {1}: the target has no memory left")]
    public void A_move_that_was_cancelled_or_that_the_target_cannot_take_ends_the_command(string state, string reason, string error)
    {
        _a.OnMigration = words => Reply(words, Task("failed", ""));
        _b.OnMigration = words => Reply(words, state == "failed" ? Failed(reason, "target-unfit") : Task(state, reason));
        (int code, string output) = Reshard();
        Assert.Equal(1, code);
        Assert.Contains(string.Format(null, error, _a.Address, _b.Address), output, StringComparison.Ordinal);
        Assert.Empty(_a.Changes.Concat(_b.Changes));
    }

    [Fact]
    public void The_code_of_a_failure_counts_and_not_its_text()
    {
        _a.OnMigration = words => Reply(words, Task("failed", ""));
        _b.OnMigration = words => Reply(words, Failed("no room", "target-unfit"));
        (int code, string output) = Reshard();
        Assert.Equal(1, code);
        Assert.Contains($"[ERR] Slots cannot be moved to {_b.Address}: no room", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("reshard", true)]
    [InlineData("reshard", false)]
    [InlineData("rebalance", true)]
    [InlineData("rebalance", false)]
    public void A_missing_replica_of_the_target_ends_the_command_unless_that_is_allowed(string command, bool isRefusedAtOnce)
    {
        const string Refusal = "a replica of the target is missing: ccc (10.0.0.3:7000). It could be elected without the keys. "
            + "Bring it back, or remove it with CLUSTER FORGET on all nodes.";
        const string Reason = Refusal + " To accept the risk, add FORCE to the command [replica-missing]";
        bool isForced = false;
        _a.Replies["INFO server"] = _b.Replies["INFO server"] = ScriptedCluster.Bulk("hexad_version:0.2.0\r\n");
        _a.OnMigration = words => Reply(words, Task("failed", ""));
        _b.OnMigration = words =>
        {
            isForced |= words[^1] == "FORCE";
            if (isForced) _b.Slots = "0-16383";
            if (isForced) return Reply(words, Task("completed", ""));
            return isRefusedAtOnce && words[2] == "IMPORT" ? $"-ERR {Reason}\r\n" : Reply(words, Failed(Reason, "replica-missing"));
        };
        string[] arguments = command == "reshard"
            ? [command, "--from", _a.Id, "--to", _b.Id, "--slots", "1", "--yes", _a.Address]
            : [command, "--weight", $"{_a.Id}=0.9", _a.Address];
        (int code, string output) = ScriptedCluster.Run(arguments);
        Assert.Equal(1, code);
        Assert.Contains($"{_b.Address}: {Refusal} To accept the risk, add --cluster-allow-missing-replicas.", output);
        Assert.Equal(0, ScriptedCluster.Run([.. arguments, "--allow-missing-replicas"]).Code);
        Assert.Empty(_a.Changes.Concat(_b.Changes));
    }

    [Theory]
    [InlineData("slave,fail", 1)]
    [InlineData("slave,fail?", 1)]
    [InlineData("slave,fail,nofailover", 0)]
    public void Keys_do_not_move_one_by_one_to_a_Hexad_node_whose_replica_is_missing(string flags, int expected)
    {
        string replica = new('c', 40);
        _b.Replies["INFO server"] = ScriptedCluster.Bulk("hexad_version:0.2.0\r\n");
        _b.Replies["CLUSTER NODES"] = ScriptedCluster.Bulk($"{_a.Id} {_a.Address}@1 master - 0 0 1 connected {_a.Slots}\n"
            + $"{_b.Id} {_b.Address}@1 myself,master - 0 0 1 connected {_b.Slots}\n"
            + $"{replica} 127.0.0.1:1@1 {flags} {_b.Id} 0 0 1 disconnected\n");
        (int code, string output) = Reshard();
        Assert.True(code == expected, output);
        Assert.Equal(expected == 1, output.Contains($"is missing: {replica}", StringComparison.Ordinal));
        Assert.Equal(expected == 1, _b.Changes.Count == 0);
    }

    [Fact]
    public void The_tool_warns_before_keys_are_left_without_a_replica()
    {
        ScriptedNode a = new('a', "0-8191"), b = new('b', "8192-16383"), replica = new('c', "") { Primary = a };
        using var cluster = new ScriptedCluster(a, b, replica);
        Assert.Contains($"[WARNING] {b.Address} gets slots, and has no replica.",
            ScriptedCluster.Run("reshard", "--from", a.Id, "--to", b.Id, "--slots", "1", "--dry-run", a.Address).Output);
        Assert.Contains($"[WARNING] This is the last replica of {a.Address}.",
            ScriptedCluster.Run("del-node", "--dry-run", a.Address, replica.Id).Output);
    }

    [Fact]
    public void A_slot_that_the_source_does_not_open_is_closed_at_the_target()
    {
        _a.SetSlotError = "ERR Slot export in progress.";
        Assert.Equal(1, Reshard().Code);
        Assert.Equal([$"CLUSTER SETSLOT 0 IMPORTING {_a.Id}", "CLUSTER SETSLOT 0 STABLE"], _b.Changes);
    }

    [Fact]
    public void Between_Hexad_and_Redis_slots_move_one_by_one()
    {
        _a.Replies["INFO server"] = ScriptedCluster.Bulk("hexad_version:1.0\r\n");
        _b.OnMigration = words => Reply(words, Task("failed", ""));
        Assert.Equal(0, Reshard().Code);
        Assert.DoesNotContain(_b.Server.Asked, static asked => asked.StartsWith("CLUSTER MIGRATION IMPORT", StringComparison.Ordinal));
    }

    private (int Code, string Output) Reshard() =>
        ScriptedCluster.Run("reshard", "--from", _a.Id, "--to", _b.Id, "--slots", "1", "--yes", _a.Address);

    private static string Reply(string[] words, string task) => words switch
    {
        [.., "ALL"] => "*0\r\n",
        [_, _, "IMPORT", ..] => "$2\r\nid\r\n",
        _ => task,
    };

    private static string Failed(string reason, string code) =>
        Task("failed", reason).Replace("*4", "*6", StringComparison.Ordinal) + $"$10\r\nerror_code\r\n{ScriptedCluster.Bulk(code)}";

    private static string Task(string state, string reason) =>
        $"*1\r\n*4\r\n$5\r\nstate\r\n${state.Length}\r\n{state}\r\n$10\r\nlast_error\r\n${reason.Length}\r\n{reason}\r\n";
}
