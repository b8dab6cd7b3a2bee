using System;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json;
using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What all commands have in common: a plan, --dry-run, --json, and the end of an interrupted run.</summary>
public sealed class PlanRunTests : IDisposable
{
    private readonly ScriptedNode _a = new('a', "0-8191"), _b = new('b', "8192-16383"), _c;
    private readonly ScriptedCluster _cluster;
    private readonly string _state = Directory.CreateTempSubdirectory("hexad-state-").FullName;

    public PlanRunTests()
    {
        _c = new ScriptedNode('c', "") { Primary = _b };
        _cluster = new ScriptedCluster(_a, _b, _c);
    }

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_state, recursive: true);
    }

    [Theory]
    [InlineData("move-slots", "reshard NODE --from a --to b --slots 3")]
    [InlineData("move-slots", "rebalance NODE --weight a=3")]
    [InlineData("forget", "del-node NODE c")]
    [InlineData("set-timeout", "set-timeout NODE 5000")]
    [InlineData("call", "call --dry-run NODE flushall")]
    [InlineData("close-slot", "fix NODE")]
    [InlineData("save", "backup NODE /nowhere")]
    public void A_dry_run_shows_the_plan_and_changes_nothing(string action, string command)
    {
        if (action == "close-slot") _a.Slots += $" [5->-{_b.Id}]";
        string[] words = [.. command.Replace("NODE", _a.Address, StringComparison.Ordinal).Split(' ')
            .Select(w => w is "a" or "b" or "c" ? new string(w[0], 40) : w)];
        (int code, JsonElement document, string text) = Run([words[0], "--dry-run", "--json", .. words[1..]]);
        Assert.Equal(0, code);
        Assert.Contains(document.GetProperty("plan").EnumerateArray(), step => step.GetProperty("action").GetString() == action);
        Assert.True(document.GetProperty("dry_run").GetBoolean() && document.GetProperty("done_steps").GetInt32() == 0, text);
        Assert.All([_a, _b, _c], static node => Assert.Empty(node.Changes));
        Assert.DoesNotContain(_a.Server.Asked, static asked => asked.Split(' ') is ["CONFIG", "SET", ..] or ["flushall" or "SYNC", ..]);
    }

    [Fact]
    public void A_failed_command_gives_its_reason_in_the_document()
    {
        (int code, JsonElement document, _) = Run("del-node", "--json", _a.Address, _b.Id);
        Assert.Equal(1, code);
        Assert.False(document.GetProperty("ok").GetBoolean());
        Assert.Contains("is not empty!", document.GetProperty("errors")[0].GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public void When_nobody_answers_a_question_the_error_names_the_option()
    {
        (int code, JsonElement document, _) =
            Run("reshard", "--json", _a.Address, "--from", _a.Id, "--to", _b.Id, "--slots", "3");
        Assert.Equal(1, code);
        Assert.Contains("add --yes", document.GetProperty("errors")[0].GetString(), StringComparison.Ordinal);
        Assert.Empty(_a.Changes);
    }

    [Fact]
    public void A_backup_that_cannot_be_written_says_why()
    {
        (int code, JsonElement document, _) = Run("backup", "--json", _a.Address, "/dev/null/backup");
        Assert.Equal(1, code);
        Assert.Contains("/dev/null/backup", document.GetProperty("errors")[0].GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_without_the_keys_of_a_lost_master_fails()
    {
        _b.Server.Dispose();
        (int code, JsonElement document, _) = Run("backup", "--dry-run", "--json", _a.Address, "/nowhere");
        Assert.Equal(1, code);
        Assert.Contains(document.GetProperty("errors").EnumerateArray(), error =>
            error.GetString()!.Contains($"{_b.Address} does not respond", StringComparison.Ordinal));
    }

    [Fact]
    public void The_same_reshard_again_finishes_an_interrupted_one_and_moves_no_more()
    {
        _a.Keys[2] = ["hello"];
        _a.MigrateError = "IOERR error or timeout writing to target instance";
        Assert.Equal(1, Reshard());
        // The target has slot 1 already, but the source does not know it yet.
        (_a.Slots, _b.Slots, _a.MigrateError) = ("1-8191", "0-1 8192-16383", null);
        _a.Server.Asked.Clear();
        _b.Server.Asked.Clear();
        Assert.Equal(0, Reshard());
        Assert.Equal([$"CLUSTER SETSLOT 2 IMPORTING {_a.Id}", $"CLUSTER SETSLOT 2 NODE {_b.Id}"], _b.Changes);
        Assert.Equal(
            [$"CLUSTER SETSLOT 1 NODE {_b.Id}", $"CLUSTER SETSLOT 2 MIGRATING {_b.Id}", "MIGRATE", $"CLUSTER SETSLOT 2 NODE {_b.Id}"],
            _a.Changes.ConvertAll(static c => c.StartsWith("MIGRATE", StringComparison.Ordinal) ? "MIGRATE" : c));
        Assert.Empty(Directory.GetFiles(_state));
    }

    /// <summary>Somebody may have given the first node slots again, after that run was interrupted.</summary>
    [Fact]
    public void The_same_rebalance_again_also_moves_what_the_interrupted_one_had_not_planned()
    {
        _a.Keys[0] = ["hello"];
        _a.MigrateError = "IOERR error or timeout writing to target instance";
        Assert.Equal(1, Rebalance());
        (_a.Slots, _b.Slots, _a.MigrateError) = ("0-99", "100-16383", null);
        File.WriteAllLines(Directory.GetFiles(_state)[0], [$"100 {_a.Id} {_b.Id}"]);
        _b.Server.Asked.Clear();
        Assert.Equal(0, Rebalance());
        Assert.Contains($"CLUSTER SETSLOT 0 NODE {_b.Id}", _b.Changes);
        Assert.Empty(Directory.GetFiles(_state));
    }

    [Fact]
    public void The_file_of_an_interrupted_plan_is_named()
    {
        _a.Keys[0] = ["hello"];
        _a.MigrateError = "IOERR error or timeout writing to target instance";
        Assert.Equal(1, Reshard());
        (_, _, string text) = Run("reshard", _a.Address, "--json", "--from", _a.Id, "--to", _b.Id, "--slots", "3", "--dry-run");
        Assert.Contains($"delete {Directory.GetFiles(_state).Single()}\n", text, StringComparison.Ordinal);
        File.Delete(Directory.GetFiles(_state).Single());
        (_, _, text) = Run("reshard", _a.Address, "--json", "--from", _a.Id, "--to", _b.Id, "--slots", "3", "--dry-run");
        Assert.DoesNotContain("An earlier run", text, StringComparison.Ordinal);
        Assert.Equal(["hello"], _a.Keys[0]);
    }

    [Fact]
    public void A_reshard_announces_no_more_slots_than_its_sources_have()
    {
        (_, _, string text) = Run("reshard", _a.Address, "--json", "--from", _a.Id, "--to", _b.Id, "--slots", "10000", "--dry-run");
        Assert.Contains("only 8192 slots, not 10000. All of them are moved.\n\nReady to move 8192 slots.", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Moves_that_no_longer_fit_the_cluster_are_planned_anew()
    {
        _a.Keys[0] = ["hello"];
        _a.MigrateError = "IOERR error or timeout writing to target instance";
        Assert.Equal(1, Reshard());
        (_a.Slots, _b.Slots, _a.MigrateError) = ("100-8191", "0 8192-16383", null);
        _b.Server.Asked.Clear();
        Assert.Equal(1, Reshard());
        Assert.Empty(_b.Changes);
    }

    [Theory]
    [InlineData(0, 400, 90, "0%, 0 of 400 slots")]
    [InlineData(100, 400, 30, "25%, 100 of 400 slots, 1 min 30 s left")]
    [InlineData(3, 400, 30, "0%, 3 of 400 slots")]
    [InlineData(4, 400, 300, "1%, 4 of 400 slots, 8 h 15 min left")]
    [InlineData(400, 400, 30, "100%, 400 of 400 slots, 0 s left")]
    public void The_time_left_follows_from_the_time_so_far(long done, long total, int seconds, string text) =>
        Assert.Equal(text, Progress.Text(done, total, "slots", TimeSpan.FromSeconds(seconds)));

    private int Rebalance() => Run("rebalance", _a.Address, "--json", "--weight", $"{_a.Id}=0", "--yes").Code;

    private int Reshard() => Run("reshard", _a.Address, "--json", "--from", _a.Id, "--to", _b.Id, "--slots", "3", "--yes").Code;

    private (int Code, JsonElement Document, string Text) Run(params string[] arguments)
    {
        var output = new MemoryStream();
        var error = new MemoryStream();
        ClusterRequest request = TribArguments.Parse(arguments, name => name == "XDG_STATE_HOME" ? _state : null, out _)!;
        int code = ClusterCommands.Run(request with { StateFolder = _state }, new ToolConsole(Stream.Null, output, error),
            CommandLineForm.RedisTrib);
        return (code, JsonDocument.Parse(output.ToArray()).RootElement, Encoding.UTF8.GetString(error.ToArray()));
    }
}
