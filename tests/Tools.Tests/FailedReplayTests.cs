using System;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Processes;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A restore to a time, from a recorded continuous backup that has got a change which cannot be replayed.</summary>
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

    private void CopyRecorded()
    {
        string recorded = Directory.GetDirectories(SourceTree.PathTo("tests/Releases.Tests"), "history", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal).First();
        foreach (string file in Directory.GetFiles(recorded, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(History, Path.GetRelativePath(recorded, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private void Append(params string[] lines)
    {
        using var writer = new HistoryWriter(new HistoryFolder(History));
        writer.Resume();
        (long stamp, int slot) = (writer.Span!.End.Position.Stamp + 1, SlotIndex.Of(Encoding.ASCII.GetBytes(Key)).Value);
        writer.Append([.. lines.Select(line => new StoredChange(stamp, slot, 0, ChangeKind.Write,
            StoredChange.Encode(Array.ConvertAll(line.Split(' '), Encoding.ASCII.GetBytes))))], StreamPosition.EndOf(stamp));
        writer.Commit();
    }
}
