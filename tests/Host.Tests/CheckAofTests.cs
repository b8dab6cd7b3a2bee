using System;
using System.IO;
using System.Text;
using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary><c>check-aof --truncate-to-timestamp</c>, with a snapshot of 02:37:40 and writes at 02:37:50 and 02:37:55.</summary>
public sealed class CheckAofTests : IDisposable
{
    private const string Set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n";
    private const string Writes = $"#note\r\n#TS:1628217470\r\n{Set}#TS:1628217475\r\n{Set}{Set}";
    private const string Times =
        "The AOF has the times from 1628217460 (2021-08-06 02:37:40 +00:00) to 1628217475 (2021-08-06 02:37:55 +00:00)\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-aof-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("1628217472", 0, 50, Times, "(2021-08-06 02:37:52 +00:00): removed 2 commands, 70 of 120 bytes")]
    [InlineData("1628217465", 0, 7, Times, "removed 3 commands")]
    [InlineData("1628217459", 1, 120, Times, "Nothing is truncated")]
    [InlineData("1628217472000", 1, 120, "is in the future", "not in milliseconds")]
    [InlineData("14:30", 1, 120, "'14:30' is no timestamp", "date -d 14:30 +%s")]
    public void A_file_is_cut_only_at_a_time_that_it_can_go_back_to(string time, int code, int length, params string[] texts)
    {
        File.WriteAllBytes(At("base.rdb"), [.. "REDIS0010"u8, 0xFA, 5, .. "ctime"u8, 10, .. "1628217460"u8, 0xFF, .. new byte[8]]);
        File.WriteAllText(At("incr.aof"), Writes);
        File.WriteAllText(At("manifest"), "file base.rdb seq 1 type b\nfile incr.aof seq 1 type i\n");
        Outcome outcome =
            Shell.Run("/usr/bin/env", ["TZ=UTC", SourceTree.Hexad, "check-aof", "--truncate-to-timestamp", time, At("manifest")]);
        Assert.All(texts, text => Assert.Contains(text, outcome.Output + outcome.Error, StringComparison.Ordinal));
        Assert.Equal((code, Writes[..length]), (outcome.Code, File.ReadAllText(At("incr.aof"))));
    }

    [Theory]
    [InlineData("#MEMBER:x\r\n", "#CUT\r\n")]
    [InlineData("#REPL:1:0\r\n", "")]
    public void A_cut_ends_the_life_of_a_member_of_a_durable_shard(string note, string end)
    {
        File.WriteAllText(At("1.aof"), note);
        File.WriteAllText(At("2.aof"), Set + "damage");
        File.WriteAllText(At("manifest"), "file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n");
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, ["check-aof", "--fix", At("manifest")], input: "y\n").Code);
        Assert.Equal(Set + end, File.ReadAllText(At("2.aof")));
    }

    [Theory]
    [InlineData("a.1.base.rdb", "", "a.manifest", 1, "a.1.base.rdb is empty")]
    [InlineData("a.1.base.rdb", "", "a.1.base.rdb", 1, "a.1.base.rdb is empty")]
    [InlineData("a.1.base.rdb", "RED", "a.manifest", 1, "does not begin with an RDB header")]
    [InlineData("a.1.base.aof", "", "a.manifest", 0, "All AOF files and manifest are valid")]
    [InlineData("a.1.base.aof", "", "empty.manifest", 1, "Found an empty AOF manifest")]
    [InlineData("a.1.base.aof", "", "a.manifest", 0, "a.2.incr.aof is not in the manifest")]
    public void An_empty_or_cut_file_is_named(string baseName, string content, string checkedName, int code, string text)
    {
        File.WriteAllText(At(baseName), content);
        File.WriteAllText(At("a.1.incr.aof"), Set);
        File.WriteAllText(At("a.2.incr.aof"), Set);
        File.WriteAllText(At("empty.manifest"), "");
        File.WriteAllText(At("a.manifest"), $"file {baseName} seq 1 type b\r\nfile a.1.incr.aof seq 1 type i");
        Outcome outcome = Shell.Run(SourceTree.Hexad, ["check-aof", At(checkedName)]);
        Assert.Contains(text, outcome.Output, StringComparison.Ordinal);
        Assert.Equal(code, outcome.Code);
    }

    [Theory]
    [InlineData("damage", true)]
    [InlineData("*1\r\n$5\r\nNEWER\r\n", false)]
    public void Cutting_is_advised_only_for_damage_and_costs_the_bytes_that_it_names(string fault, bool isAdvised)
    {
        File.WriteAllText(At("a.aof"), Set + fault + Set);
        string output = Shell.Run(SourceTree.Hexad, ["check-aof", At("a.aof")]).Output;
        Assert.Equal(isAdvised, output.Contains("--fix", StringComparison.Ordinal));
        if (!isAdvised) return;
        Assert.Contains($"loses all writes in its last {fault.Length + Set.Length} bytes", output, StringComparison.Ordinal);
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, ["check-aof", "--fix", At("a.aof")], input: "y\n").Code);
        Assert.Equal(Set, File.ReadAllText(At("a.aof")));
    }

    [Fact]
    public void An_earlier_file_is_cut_when_the_later_ones_are_moved_aside_as_advised()
    {
        File.WriteAllText(At("1.aof"), Set + "damage");
        File.WriteAllText(At("2.aof"), Set);
        File.WriteAllText(At("manifest"), "file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n");
        string[] fix = ["check-aof", "--fix", At("manifest")];
        Assert.Contains("loses all writes in the later files", Shell.Run(SourceTree.Hexad, fix, "y\n").Output, StringComparison.Ordinal);
        File.Move(At("2.aof"), At("aside"));
        File.WriteAllText(At("manifest"), "file 1.aof seq 1 type i\n");
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, fix, "y\n").Code);
        Assert.Equal(Set, File.ReadAllText(At("1.aof")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_wrong_checksum_is_found_and_the_file_is_cut_before_its_range(bool isOfBlock)
    {
        static string Crc(string text) => $"{Crc64.Of(Encoding.ASCII.GetBytes(text)):x16}";
        string AppendSet(string file) => file + Set + (isOfBlock ? $"#CHANGES-SUM:{file.Length:x}:{Set.Length:x}:{Crc(Set)}\r\n"
            : $"#SUM:{file.Length + Set.Length:x}:{Crc(file + Set)}\r\n");
        string first = AppendSet(""), both = AppendSet(first);
        File.WriteAllText(At("a.aof"), both);
        Assert.Equal(0, Shell.Run(SourceTree.Hexad, ["check-aof", At("a.aof")]).Code);
        File.WriteAllText(At("a.aof"), first + both[first.Length..].Replace('v', 'w'));
        Outcome outcome = Shell.Run(SourceTree.Hexad, ["check-aof", "--fix", At("a.aof")], input: "y\n");
        Assert.Contains("has a wrong checksum", outcome.Output, StringComparison.Ordinal);
        Assert.Equal(isOfBlock ? first : Set, File.ReadAllText(At("a.aof")));
    }

    [Theory]
    [InlineData("whole", 0, "All AOF files and manifest are valid")]
    [InlineData("edited", 0, "Warning: AOF 1.aof has only")]
    [InlineData("short", 1, "AOF 1.aof has only")]
    [InlineData("empty", 1, "AOF 1.aof has only 0 of")]
    public void An_increment_is_compared_with_the_length_that_the_next_one_notes(string state, int code, string text)
    {
        static string Seal(string file) => $"{file}#SUM:{file.Length:x}:{Crc64.Of(Encoding.ASCII.GetBytes(file)):x16}\r\n";
        string first = Seal(Set), both = Seal(first + Set);
        File.WriteAllText(At("1.aof"), state switch { "whole" => both, "edited" => both[Set.Length..], "short" => first, _ => "" });
        File.WriteAllText(At("2.aof"), $"#FOLLOWS:{both.Length}\r\n{Set}");
        File.WriteAllText(At("manifest"), "file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n");
        Outcome outcome = Shell.Run(SourceTree.Hexad, ["check-aof", At("manifest")]);
        Assert.Contains(text, outcome.Output, StringComparison.Ordinal);
        Assert.Equal(code, outcome.Code);
    }

    [Theory]
    [InlineData(Set, "", "", 0, null)]
    [InlineData(Set, "", "--fix", 0, Set)]
    [InlineData("#MEMBER:x\r\n", "", "--fix", 0, null)]
    [InlineData(Set + "#SU", "", "", 1, null)]
    [InlineData(Set, Set, "", 1, null)]
    [InlineData(Writes, "", "--truncate-to-timestamp 1628217480", 0, null)]
    public void Zeros_are_valid_only_behind_the_last_whole_command(string data, string next, string flags, int code, string? changedTo)
    {
        string padded = data.PadRight(200_000, '\0');
        File.WriteAllText(At("1.aof"), padded);
        File.WriteAllText(At("2.aof"), next);
        File.WriteAllText(At("manifest"), "file 1.aof seq 1 type i\nfile 2.aof seq 2 type i\n");
        string[] arguments = ["check-aof", .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries), At("manifest")];
        Assert.Equal(code, Shell.Run(SourceTree.Hexad, arguments).Code);
        Assert.Equal(changedTo ?? padded, File.ReadAllText(At("1.aof")));
    }

    private string At(string name) => Path.Combine(_folder, name);
}
