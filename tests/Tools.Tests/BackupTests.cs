using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What <c>backup</c> does with a folder that is in use, and what <c>restore</c> checks before it begins.</summary>
public sealed class BackupTests : IDisposable
{
    private readonly ScriptedNode _a = new('a', "0-8191"), _b = new('b', "8192-16383"), _other = new('c', "0-16383");
    private readonly ScriptedCluster _cluster, _otherCluster;
    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-backup-").FullName;

    public BackupTests()
    {
        (_cluster, _otherCluster) = (new ScriptedCluster(_a, _b), new ScriptedCluster(_other));
        byte[] empty = [.. "REDIS0010"u8, 0xFF];
        string dump = Encoding.Latin1.GetString([.. empty, .. BitConverter.GetBytes(Crc64.Of(empty))]);
        foreach (ScriptedNode node in (ScriptedNode[])[_a, _b, _other]) node.Replies["SYNC"] = $"${dump.Length}\r\n{dump}";
        Assert.Equal(0, ScriptedCluster.Run("backup", _a.Address, _folder).Code);
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _otherCluster.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(null, "is missing", "--dry-run")]
    [InlineData(null, "is missing", "--yes")]
    [InlineData("", "is damaged", "--dry-run")]
    [InlineData("REDIS0010 and the first half of the keys", "is damaged", "--yes")]
    public void A_restore_checks_all_files_before_it_asks_the_cluster(string? content, string fault, string option)
    {
        if (content is null) File.Delete(DumpOf(_b));
        else File.WriteAllText(DumpOf(_b), content);
        (int code, string output) = ScriptedCluster.Run("restore", option, _other.Address, _folder);
        Assert.Equal(1, code);
        Assert.Contains($"[ERR] {DumpOf(_b)} {fault}", output, StringComparison.Ordinal);
        Assert.DoesNotContain(DumpOf(_a), output, StringComparison.Ordinal);
        Assert.Empty(_other.Server.Asked);
    }

    [Fact]
    public void The_files_of_one_node_delete_no_keys_that_they_lack()
    {
        string log = Directory.CreateDirectory(Path.Combine(_folder, "appendonlydir")).FullName;
        File.WriteAllText(Path.Combine(log, "appendonly.aof.manifest"), "");
        foreach (string path in (string[])[DumpOf(_a), log])
        {
            (int code, string output) = ScriptedCluster.Run("restore", "--pattern", "a*", "--delete-keys", "--yes", _other.Address, path);
            Assert.Equal(1, code);
            Assert.Contains("the keys of other shards would be deleted", output, StringComparison.Ordinal);
            Assert.Empty(_other.Server.Asked);
        }
    }

    [Theory]
    [InlineData("takes slots and ranges", "--only-slots", "5-1")]
    [InlineData("takes slots and ranges", "--only-slots", "16384")]
    [InlineData("takes slots and ranges", "--only-slots", "")]
    [InlineData("copies no keys", "--only-definitions", "--only-slots", "5")]
    [InlineData("takes key groups", "--regrouped-by", "a")]
    [InlineData("Choose one", "--only-missing", "--replace")]
    public void A_restore_refuses_options_that_make_no_sense(string fault, params string[] options)
    {
        (int code, string output) = ScriptedCluster.Run(["restore", .. options, _other.Address, _folder]);
        Assert.Equal(1, code);
        Assert.Contains(fault, output, StringComparison.Ordinal);
        Assert.Empty(_other.Server.Asked);
    }

    [Theory]
    [InlineData("backup")]
    [InlineData("restore")]
    public void Swapped_arguments_get_their_order(string command) =>
        Assert.Matches($"Invalid arguments.*\nThe address comes first: {command} ", ScriptedCluster.Run(command, "dir", _a.Address).Output);

    [Fact]
    public void A_restore_of_chosen_slots_needs_only_their_files()
    {
        File.Delete(DumpOf(_b));
        (int code, string output) = ScriptedCluster.Run("restore", "--dry-run", "--only-slots", "7,100-200", _other.Address, _folder);
        Assert.Equal(0, code);
        Assert.Contains($"2. Copy the keys of {DumpOf(_a)} in slots 7,100-200 to 1 masters\nNothing", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_into_a_node_without_a_cluster_suggests_create()
    {
        _other.Slots = "";
        (int code, string output) = ScriptedCluster.Run("restore", _other.Address, _folder);
        Assert.Equal(1, code);
        Assert.Contains("--cluster create", output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_backup_deletes_the_dumps_of_the_earlier_one_and_no_other_files()
    {
        string foreign = Path.Combine(_folder, "redis-node-kept.rdb");
        File.WriteAllText(foreign, "");
        (int code, string output) = ScriptedCluster.Run("backup", _other.Address, _folder);
        Assert.Equal(0, code);
        Assert.Contains("has a backup already", output, StringComparison.Ordinal);
        Assert.Equal([DumpOf(_other), foreign], Directory.GetFiles(_folder, "*.rdb").Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_backup_that_lacks_a_master_replaces_no_other_and_a_restore_warns()
    {
        _b.Server.Dispose();
        Assert.Equal(1, ScriptedCluster.Run("backup", _a.Address, _folder).Code);
        Assert.DoesNotContain(" of 16384 slots", Plan(_folder), StringComparison.Ordinal);
        string other = Path.Combine(_folder, "other");
        Assert.Equal(1, ScriptedCluster.Run("backup", _a.Address, other).Code);
        Assert.Contains("only 8192 of 16384 slots", Plan(other), StringComparison.Ordinal);

        string Plan(string folder) => ScriptedCluster.Run("restore", "--dry-run", _other.Address, folder).Output;
    }

    [Fact]
    public void A_backup_that_fails_names_the_node_and_leaves_the_earlier_one_as_it_was()
    {
        string[] before = Files();
        _a.Replies["SYNC"] = "$5\r\nnewer";
        _b.Replies["SYNC"] = "-ERR BGSAVE failed\r\n";
        (int code, string output) = ScriptedCluster.Run("backup", _a.Address, _folder);
        Assert.Equal(1, code);
        Assert.Equal(before, Files());
        Assert.Contains($"[ERR] The snapshot of node {_b.Address}", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_backup_that_was_interrupted_in_its_renames_is_whole_and_survives_one_that_fails(int renamedCount)
    {
        string manifest = Path.Combine(_folder, "nodes.json");
        string[] before = Files(), drafts = [.. ((string[])[DumpOf(_a), DumpOf(_b)]).Skip(renamedCount)];
        foreach (string file in drafts.Append(manifest)) File.Move(file, file + ".new");
        foreach (string file in drafts) File.WriteAllText(file, "of the earlier backup");
        (int code, string output) = ScriptedCluster.Run("restore", "--dry-run", _other.Address, _folder);
        Assert.True(code == 0, output);
        Assert.All(drafts, file => Assert.Contains($"Copy the keys of {file}.new ", output, StringComparison.Ordinal));

        _b.Replies["SYNC"] = "-ERR BGSAVE failed\r\n";
        Assert.Equal(1, ScriptedCluster.Run("backup", _a.Address, _folder).Code);
        Assert.Equal(before, Files());
    }

    [Fact]
    public void A_backup_stays_out_of_a_folder_to_which_another_is_written_but_not_after_a_crash_of_that()
    {
        string[] before = Files();
        using (new FileStream(Path.Combine(_folder, "backup.lock"), FileMode.Create, FileAccess.Write, FileShare.None))
        {
            (int code, string output) = ScriptedCluster.Run("backup", _other.Address, _folder);
            Assert.True(code == 1 && output.Contains("Another backup is being written", StringComparison.Ordinal), output);
            Assert.DoesNotContain("SYNC", _other.Server.Asked);
        }

        Assert.Equal(0, ScriptedCluster.Run("backup", _a.Address, _folder).Code);
        Assert.Equal(before, Files());
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void A_manifest_that_an_editor_has_saved_with_a_byte_order_mark_is_read(string encoding)
    {
        string manifest = Path.Combine(_folder, "nodes.json");
        File.WriteAllText(manifest, File.ReadAllText(manifest).ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));
        Assert.Equal(0, ScriptedCluster.Run("restore", "--dry-run", _other.Address, _folder).Code);
    }

    [Fact]
    public void The_check_of_a_single_dump_names_the_program_for_that() =>
        Assert.Contains($"check-rdb {DumpOf(_a)}", ScriptedCluster.Run("backup-check", DumpOf(_a)).Output, StringComparison.Ordinal);

    [Fact]
    public void A_backup_asks_for_a_snapshot_that_needs_no_disk() =>
        Assert.Equal("REPLCONF capa eof rdb-only 1", _b.Server.Asked.TakeWhile(static asked => asked != "SYNC").Last());

    [Fact]
    public void An_intact_dump_of_another_backup_is_refused()
    {
        byte[] other = [.. "REDIS0009"u8, 0xFF];
        File.WriteAllBytes(DumpOf(_b), [.. other, .. BitConverter.GetBytes(Crc64.Of(other))]);
        (int code, string output) = ScriptedCluster.Run("restore", "--dry-run", _other.Address, _folder);
        Assert.Equal(1, code);
        Assert.Contains($"{DumpOf(_b)} is damaged, or belongs to another backup", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no", 1)]
    [InlineData("yes", 0)]
    public void On_a_terminal_a_backup_asks_before_it_replaces_another(string answer, int code)
    {
        Assert.Equal(code, ScriptedCluster.RunWithAnswer(answer, "backup", _other.Address, _folder).Code);
        Assert.Equal((code == 1, code == 0), (File.Exists(DumpOf(_a)), File.Exists(DumpOf(_other))));
    }

    private string[] Files() => [.. Directory.GetFiles(_folder).Order(StringComparer.Ordinal).Select(static f => f + File.ReadAllText(f))];

    private string DumpOf(ScriptedNode node) => Path.Combine(_folder, $"redis-node-127.0.0.1-{node.Server.Port}-{node.Id}.rdb");
}
