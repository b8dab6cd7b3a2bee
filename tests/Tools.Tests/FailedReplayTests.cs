using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Backup;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Core;
using Hexad.Life;
using Hexad.Processes;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A restore to a time, from a recorded backup, that meets a change which cannot be replayed, or loses a node.</summary>
public sealed class FailedReplayTests : IDisposable
{
    // In the shard that is restored first.
    private const string Key = "{b}replayed";

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-replay-").FullName;

    private string History => Path.Combine(_folder, "history");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_restore_names_the_command_asks_before_it_overwrites_and_fails()
    {
        CopyRecorded();
        Append($"SET {Key} a", $"LPUSH {Key} b", $"APPEND {Key} c");
        using var node = ServerProcess.Started([SourceTree.Hexad, "server"], "--cluster-enabled", "yes");
        node.Ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
        Patience.Until(() => node.Ask("SET", Key, "present") == "OK", "the node serves");

        Assert.Matches("(?s)could not be replayed.*'lpush'.*WRONGTYPE.*Overwrite keys", Restore(answer: "no"));
        Assert.Equal(("present", 1), (node.Ask("GET", Key), node.Call("DBSIZE").Integer));
        Assert.Matches(@"\[ERR\] Restored \d+ keys .*, but some changes could not be replayed", Restore(answer: "yes"));
        Assert.Equal("ac", node.Ask("GET", Key));

        string Restore(string answer)
        {
            Outcome outcome = Shell.Run("/usr/bin/env", [$"XDG_STATE_HOME={_folder}", SourceTree.Hexad, "cli", "--cluster", "restore",
                node.Address, History, "--cluster-until", "latest", "--cluster-replace"], answer + "\n");
            Assert.True(outcome.Code == 1, $"{outcome}");
            return outcome.Output;
        }
    }

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void The_next_worker_reports_a_failed_change_of_a_dump_that_the_last_has_finished() => SimulatedMachines.Play(machines =>
    {
        // These keys are in the second and the third dump.
        var scene = new RestoreScene(machines, isSharded: true, isBucket: false);
        scene.Call("set a 1");
        Ambient.Sleep(3000);
        machines.Type(1, "backup off --yes");
        Ambient.Sleep(5000);
        RestoreScene.RunOn(machines, 1, static () => Append(RestoreScene.Folder, "c", ["SET c a", "LPUSH c b"]));
        scene.Call("flushall");
        VirtualTool verb = scene.BeginAndHold($"restore {RestoreScene.Folder} --until latest", "RESTORE\r\n$1\r\na\r", skippedCount: 0);
        scene.Worker.Kill();
        Assert.Contains("but some changes could not be replayed", SimulatedMachines.AssertExit(1, verb));
    });

    [Fact]
    public void A_restore_that_loses_a_primary_before_its_first_key_says_so_once_and_how_to_finish()
    {
        CopyRecorded();
        var node = new ScriptedNode('a', "0-16383") { Unknown = { "CLUSTER|KEY-GROUPS" }, Databases = { new() } };
        node.OnCommand = command =>
        {
            if (command.Split(' ')[0] is "FUNCTION" or "FT._LIST" or "RESTORE") node.Replies[command] = null!;
        };
        using var cluster = new ScriptedCluster(node);
        string output = Shell.Run("/usr/bin/env", [$"XDG_STATE_HOME={_folder}", SourceTree.Hexad, "cli", "--cluster", "restore",
            node.Address, History, "--cluster-until", "latest"]).Output;
        Assert.True(output.Split("Lost the connection").Length == 2, output);
        Assert.Matches(@"To finish, run the same command with --cluster-until \d+", output);
    }

    [Theory]
    [InlineData("Asia/Kolkata", "The data until 2001-03-01T14:03:00.000+05:30")]
    [InlineData("XXX-5:30", "no rules for its time zone 'XXX-5:30'")]
    [InlineData("Europe/Nowhere", "no rules for its time zone 'Europe/Nowhere'")]
    public void A_local_time_is_never_taken_for_UTC(string zone, string expected)
    {
        CopyRecorded();
        using var node = new ScriptedServer(static _ => null);
        Assert.Contains(expected, Shell.Run("/usr/bin/env", [$"TZ={zone}", SourceTree.Hexad, "cli", "--cluster", "restore",
            $"127.0.0.1:{node.Port}", History, "--cluster-until", "2001-03-01 14:03"]).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_of_format_1_gets_its_identity_from_its_snapshots()
    {
        CopyRecorded();
        Append($"SET {Key} a");
        Assert.Matches(@"(?s)^hexad-history 2\nid \w+\n.*\ncluster \d+ \S+ \S+ \S+\n", File.ReadAllText($"{History}/history.txt"));
    }

    private void CopyRecorded()
    {
        string recorded = SourceTree.PathTo("tests/Releases.Tests/data/dd553539/history");
        foreach (string file in Directory.GetFiles(recorded, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(History, Path.GetRelativePath(recorded, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private void Append(params string[] lines) => Append(History, Key, lines);

    private static void Append(string history, string key, string[] lines)
    {
        using var writer = new HistoryWriter(new HistoryFolder(history));
        writer.Resume();
        (long stamp, int slot) = (writer.Span!.End.Position.Stamp + 1, SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value);
        writer.Append([.. lines.Select(line => new SavedChange(stamp, slot, 0, ChangeKind.Write,
            SavedChange.Encode(Array.ConvertAll(line.Split(' '), Encoding.ASCII.GetBytes))))], ChangePosition.EndOf(stamp));
        writer.Commit();
    }
}
