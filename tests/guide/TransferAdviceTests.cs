using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>Runs the commands that key-groups and restore print, as they are printed, on three shards.</summary>
public sealed class TransferAdviceTests : TransferScene
{
    private readonly ServerProcess[] _nodes;

    public TransferAdviceTests() => _nodes = StartCluster(3);

    private string Address => _nodes[0].Address;

    private string Backup => Path.Combine(Folder, "backup");

    private long KeyCount => _nodes.Sum(static node => node.Call("DBSIZE").Integer);

    [Fact]
    public void No_key_is_deleted_for_a_group_that_does_not_fit_splits_a_rule_or_meets_an_open_slot()
    {
        Fill("q:", 20, bytes: 500_000);
        string[] series = ["q:raw{7}", "sums{7}"], change = ["key-groups", Address, "add", "q=q:", "--cluster-delete-keys"];
        foreach (string key in series) Call(_nodes, 0, "TS.CREATE", key);
        Call(_nodes, 0, ["TS.CREATERULE", .. series, "AGGREGATION", "sum", "10"]);
        Succeed("backup", Address, Backup);
        Assert.Contains("from \"q:raw{7}\" to \"sums{7}\"", Fail(change));
        Call(_nodes, 0, ["TS.DELETERULE", .. series]);

        Limit(moreBytes: 2_000_000);
        Assert.Contains("do not fit", Fail(change));
        Assert.Contains("do not fit", Fail([.. change, "--cluster-dry-run"]));
        Assert.DoesNotContain("--cluster-move-keys", Fail(change[..^1]));
        Assert.Contains("do not fit", Fail([.. change[..^1], "--cluster-move-keys"]));
        OnAll("CONFIG", "SET", "maxmemory", "0");

        Call([_nodes[1]], 0, "CLUSTER", "SETSLOT", "0", "IMPORTING", _nodes[0].Call("CLUSTER", "MYID").Text);
        Assert.Contains("slots are open", Fail(change));
        Call([_nodes[1]], 0, "CLUSTER", "SETSLOT", "0", "STABLE");
        Assert.Equal(22, KeyCount);

        Succeed(change);
        Assert.Contains("rule from \"q:raw{7}\" to \"sums{7}\" is not", Succeed("restore", Address, Backup, "--cluster-only-regrouped"));
        Assert.Equal(22, KeyCount);
    }

    [Fact]
    public void A_refusal_prints_the_move_which_keeps_large_values_and_compaction_rules()
    {
        Fill("q:", 2);
        FillList(_nodes, "q:backlog", megabytes: 2);
        string[] series = ["q:raw{7}", "q:sums{7}"];
        foreach (string key in series) Call(_nodes, 0, "TS.CREATE", key);
        Call(_nodes, 0, ["TS.CREATERULE", .. series, "AGGREGATION", "sum", "10"]);
        Play(Printed(Fail("key-groups", Address, "add", "q=q:")));
        Assert.Contains("whole slot: 5 keys |", Succeed("key-groups", Address));
        Play(Printed(Fail("key-groups", Address, "remove", "q")));
        Assert.Equal((5, 32), (KeyCount, Call(_nodes, 0, "LLEN", "q:backlog").Integer));
        Call(_nodes, 0, "TS.MADD", series[0], "1", "4", series[0], "11", "5");
        Assert.Equal("4", Call(_nodes, 0, "TS.GET", series[1]).Elements[1].Text);
    }

    [Fact]
    public void The_backup_of_an_open_move_takes_no_pattern_and_its_restore_prints_the_rest()
    {
        Fill("q:", 10);
        OnAll("ACL", "SETUSER", "default", "-renamenx");
        string interrupted = Fail("key-groups", Address, "add", "q=q:", "--cluster-move-keys");
        OnAll("ACL", "SETUSER", "default", "+renamenx");
        Succeed("backup", Address, Backup);
        Play(Printed(interrupted));
        Assert.Contains("had other names", Fail("restore", Address, Backup, "--cluster-pattern", "q:*", "--cluster-delete-keys"));
        Assert.Equal(10, KeyCount);
        OnAll("FLUSHALL");
        Succeed("key-groups", Address, "add", "r=r:");
        Play(Printed(Succeed("restore", Address, Backup)));
        Assert.Equal((10, 1), (KeyCount, Call(_nodes, 0, "EXISTS", "q:7").Integer));
    }

    [Fact]
    public void A_move_stays_open_if_a_slot_has_taken_parked_keys_to_a_new_shard()
    {
        ServerProcess added = Start([SourceTree.Hexad, "server"], "--cluster-enabled", "yes", "--cluster-databases", "2");
        Succeed("add-node", added.Address, Address);
        ServerProcess[] all = [.. _nodes, added];
        Patience.Until(() => all.All(static node => node.Field("cluster_known_nodes", "CLUSTER", "INFO") == "4"
            && node.Field("cluster_state", "CLUSTER", "INFO") == "ok"), "the node has joined");
        // The least number with the slot of "q:".
        string parked = "{{15678}moving:q:1", slot = added.Call("CLUSTER", "KEYSLOT", parked).Text;
        Call(_nodes, 0, "SET", parked, "v");
        // As from the backup of another cluster, so that the tool waits for an answer.
        Call(_nodes, 0, "SET", "{{}key-groups-move", "q=other:|q=q:");

        using Process tool = Shell.Start(SourceTree.Hexad, ["cli", "--cluster", "key-groups", Address, "--cluster-move-keys"]);
        while (tool.StandardOutput.ReadLine()?.Contains("slots covered", StringComparison.Ordinal) == false) continue;
        Call([added], 0, "CLUSTER", "MIGRATION", "IMPORT", slot, slot);
        Patience.Until(() => added.Call("GET", parked).Text == "v", "the slot has moved");
        tool.StandardInput.WriteLine("yes");
        tool.StandardInput.Close();
        Assert.Contains("may not have their names back", tool.StandardOutput.ReadToEnd());
        Succeed("key-groups", Address, "--cluster-move-keys");
        Assert.Equal("v", added.Call("GET", "q:1").Text);
    }

    [Fact]
    public void A_move_that_cannot_copy_its_keys_is_called_off()
    {
        Fill("q:", 10);
        Call([_nodes[1]], 0, "ACL", "SETUSER", "default", "-dump");
        Assert.Contains("has been called off", Fail("key-groups", Address, "add", "q=q:", "--cluster-move-keys"));
        Assert.Equal((10, 1), (KeyCount, Call(_nodes, 0, "EXISTS", "q:7").Integer));
    }

    [Fact]
    public void A_change_that_fails_after_the_deletion_prints_the_restore_for_the_deleted_keys()
    {
        Fill("q:", 10);
        Call(_nodes, 0, "SET", "other", "v");
        Succeed("backup", Address, Backup);
        Call(_nodes, 0, "DEL", "other");
        Call([_nodes[1]], 0, "ACL", "SETUSER", "default", "-unlink");
        string output = Fail("key-groups", Address, "add", "q=q:", "--cluster-delete-keys");
        Assert.Contains("have been deleted already", output);
        Assert.InRange(KeyCount, 1, 9);
        Play(Printed(output.Replace("BACKUP", Backup, StringComparison.Ordinal)));
        Assert.Equal(10, KeyCount);
    }

    [Fact]
    public void A_backup_that_is_older_than_two_groups_serves_both_changes_and_the_restore_of_each_shard()
    {
        Fill("q:", 10);
        Fill("r:", 10);
        Succeed("backup", Address, Backup);
        foreach (string group in (string[])["q=q:", "r=r:"])
        {
            Succeed("key-groups", Address, "add", group, "--cluster-delete-keys");
            Assert.Contains("Restored 10 keys", Succeed("restore", Address, Backup, "--cluster-only-regrouped"));
        }

        long slot = _nodes[0].Call("CLUSTER", "KEYSLOT", "q:").Integer;
        OnAll("FLUSHALL");
        Succeed("restore", Address, Backup, "--cluster-only-slots", $"{slot}", "--cluster-only-missing");
        Assert.Equal((10, 1), (KeyCount, Call(_nodes, 0, "EXISTS", "q:7").Integer));
    }

    [Fact]
    public void The_known_groups_are_removed_by_their_word_and_a_restore_says_how_to_add_them_again()
    {
        Succeed("key-groups", Address, "add", "known", "mine=mine:");
        Succeed("backup", Address, Backup);
        Assert.Contains("has no key group nope", Fail("key-groups", Address, "remove", "nope"));
        Assert.Contains("has 1 key groups", Succeed("key-groups", Address, "remove", "known"));
        Play(Printed(Succeed("restore", Address, Backup)));
        Assert.Contains("has 7 key groups", Succeed("key-groups", Address));
    }

    [Fact]
    public void A_restore_that_runs_out_of_memory_counts_its_keys_and_prints_the_command_for_the_rest()
    {
        Fill("k", 40, bytes: 500_000);
        Succeed("backup", Address, Backup);
        OnAll("FLUSHALL", "SYNC");
        Limit(moreBytes: 4_000_000);
        string output = Fail("restore", Address, Backup);
        // Applications stay paused, and so would DBSIZE.
        long keyCount = _nodes.SelectMany(static node => Regex.Matches(node.Call("INFO", "keyspace").Text, @":keys=(\d+)"))
            .Sum(static match => CNumber.Integer(match.Groups[1].Value));
        Assert.Contains($"is partial: {keyCount} keys have arrived", output);
        OnAll("CONFIG", "SET", "maxmemory", "0");
        Play(Printed(output));
        Assert.Equal(40, KeyCount);
    }

    [Fact]
    public void A_restore_prints_the_commands_that_take_an_alias_and_the_libraries_of_the_backup()
    {
        Define(index: "old", library: "first", result: 1);
        Succeed("backup", Address, Backup);
        OnAll("FUNCTION", "FLUSH");
        Call(_nodes, 0, "FT.ALIASDEL", "alias");
        Define(index: "new", library: "second", result: 2);
        Assert.Contains("since the library second", Succeed("restore", Address, Backup, "--cluster-dry-run"));
        Play(Printed(Fail("restore", Address, Backup)));
        Assert.Equal((1, "old"), (_nodes[1].Call("FCALL", "f", "0").Integer, Call(_nodes, 0, "FT.INFO", "alias").Find("index_name")!.Text));

        OnAll("FUNCTION", "LOAD", "REPLACE", Library("first", result: 3));
        Assert.Contains("library first of the backup replaces", Succeed("restore", Address, Backup, "--cluster-dry-run"));
        string kept = Succeed("restore", Address, Backup, "--cluster-only-missing");
        Assert.Equal(3, _nodes[1].Call("FCALL", "f", "0").Integer);
        Play(Printed(kept));
        Assert.Equal(1, _nodes[1].Call("FCALL", "f", "0").Integer);

        void Define(string index, string library, int result)
        {
            Call(_nodes, 0, "FT.CREATE", index, "SCHEMA", "t", "TEXT");
            Call(_nodes, 0, "FT.ALIASADD", "alias", index);
            OnAll("FUNCTION", "LOAD", Library(library, result));
        }

        static string Library(string name, int result) =>
            $"#!lua name={name}\nredis.register_function('f', function() return {result} end)";
    }

    [Fact]
    public void The_check_of_a_backup_without_checksums_finds_a_file_with_the_keys_of_another_shard()
    {
        Fill("k", 10);
        Succeed("backup", Address, Backup);
        string manifest = Path.Combine(Backup, "nodes.json");
        File.WriteAllText(manifest, File.ReadAllText(manifest).Replace("checksum", "other", StringComparison.Ordinal));
        Assert.Contains("has no checksums", Succeed("backup-check", Backup));
        string[] files = Directory.GetFiles(Backup, "*.rdb");
        File.Copy(files[0], files[1], overwrite: true);
        Assert.Matches($"{Path.GetFileName(files[1])} has [1-9] keys of other slots", Fail("backup-check", Backup));
    }

    private static string[] Printed(string output) => [.. output.Split('\n', StringSplitOptions.TrimEntries)
        .Where(static line => line.StartsWith(SourceTree.Hexad, StringComparison.Ordinal))];

    private void Play(params string[] commands)
    {
        Assert.NotEmpty(commands);
        foreach (string command in commands)
        {
            Outcome outcome = Shell.Run("/bin/sh", ["-c", $"cd {Folder} && echo yes | XDG_STATE_HOME=. {command}"]);
            Assert.True(outcome.Code == 0, $"{command}: {outcome}");
        }
    }

    private string Fail(params string[] arguments)
    {
        Outcome outcome = Tool(arguments);
        Assert.True(outcome.Code == 1, $"{string.Join(' ', arguments)}: {outcome}");
        return outcome.Output;
    }

    private void Fill(string prefix, int count, int bytes = 1)
    {
        for (int i = 0; i < count; i++) Call(_nodes, 0, "SETRANGE", $"{prefix}{i}", $"{bytes - 1}", "x");
    }

    private void Limit(long moreBytes)
    {
        foreach (ServerProcess node in _nodes)
        {
            long limit = InfoText.Number(node.Call("INFO", "memory").Text, "used_memory") + moreBytes;
            Call([node], 0, "CONFIG", "SET", "maxmemory", $"{limit}");
        }
    }

    private void OnAll(params string[] command)
    {
        foreach (ServerProcess node in _nodes) Call([node], 0, command);
    }
}
