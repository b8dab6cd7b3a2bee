using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Xunit;
using static Hexad.Simulation.Tests.DurableScene;

namespace Hexad.Simulation.Tests;

/// <summary>A durable cluster with the log of changes, and a reader. Node 0 has the key b, node 1 has c, and node 2 has a.</summary>
public abstract partial class ChangeScene : IDisposable
{
    protected const string Stream = "__changes__:7";

    private protected ChangeScene(ClusterPlan? plan = null, bool switchesOn = true)
    {
        Scene = new DurableScene((plan ?? new ClusterPlan()) with { Log = AppendFsync.Always, HasPrimaryPort = true });
        if (switchesOn) SwitchOn();
    }

    private protected DurableScene Scene { get; }

    /// <summary>The last id that the reader has got.</summary>
    protected string Position { get; set; } = "";

    public void Dispose()
    {
        Scene.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static int SlotOf(string key) => SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value;

    /// <summary>The ids of a reply, each with the values of its fields.</summary>
    protected static (string Id, string Text)[] EntriesOf(string reply) => [.. Entry().Matches(reply).Select(static match =>
        (match.Groups[1].Value, string.Join(' ', match.Groups[2].Value.Split(' ').Where(static (_, i) => i % 2 == 1))))];

    protected static long StampOf(string id) => long.Parse(id.Split('-')[0]);

    protected void SwitchOn(long maxAgeMs = 3_600_000, long maxBytes = 1L << 30)
    {
        for (int i = 0; i < Scene.Cluster.Plan.Primaries; i++)
            Assert.Equal("OK", Scene.Ask(i, "CLUSTER", "CHANGES", "ON", "7", $"{maxAgeMs}", $"{maxBytes}"));
        if (Position.Length == 0) Position = Assert.Single(EntriesOf(Scene.Ask(0, "XREAD", "STREAMS", Stream, "$"))).Id;
    }

    /// <summary>Sends a command to the primary-port of a node.</summary>
    protected string OnPort(int seat, params string[] words) =>
        Scene.Cluster.Operator.Ask(new Endpoint(Scene[seat].Machine.Address, Scene[seat].PrimaryPort), words)?.Text ?? "no answer";

    /// <summary>Reads at a node until nothing is left. Returns the changes without the progress entries.</summary>
    protected (string Id, string Text)[] ReadEntries(int seat = 0, string stream = Stream, int count = 1000)
    {
        List<(string Id, string Text)> all = [];
        for (string reply; (reply = Scene.Ask(seat, "XREAD", "COUNT", $"{count}", "STREAMS", stream, Position)).Length > 0;)
        {
            Assert.StartsWith(stream, reply);
            Assert.InRange(EntriesOf(reply).Length, 1, count);
            all.AddRange(EntriesOf(reply));
            Position = all[^1].Id;
        }

        return [.. all.Where(static entry => entry.Text != "progress")];
    }

    protected string[] Read(int seat = 0, string stream = Stream, int count = 1000) =>
        [.. ReadEntries(seat, stream, count).Select(static entry => entry.Text)];

    protected string Info(int seat, string field, string section = "changes") => Scene.Ask(seat, "INFO", section).Split("\r\n")
        .FirstOrDefault(line => line.StartsWith($"{field}:", StringComparison.Ordinal))?.Split(':', 2)[1] ?? "";

    protected void Rewrite(params int[] seats)
    {
        foreach (int seat in seats) Assert.StartsWith("Background", Scene.Ask(seat, "BGREWRITEAOF"));
        Scene.World.RunFor(Second);
    }

    /// <summary>The names in the directory of a node's append-only file.</summary>
    protected string[] FilesOf(int seat) => [.. Scene[seat].Machine.Disk.List($"{Scene[seat].Folder}/appendonlydir")];

    protected bool HasOnDisk(int seat, string text) =>
        FilesOf(seat).Any(name => Scene.File(seat, $"appendonlydir/{name}")!.Contains(text, StringComparison.Ordinal));

    protected void Move(string key, int target)
    {
        Assert.DoesNotContain(' ', Scene.Ask(target, "CLUSTER", "MIGRATION", "IMPORT", $"{SlotOf(key)}", $"{SlotOf(key)}"));
        Scene.Await(() => Scene.Ask(target, "EXISTS", key) is "0" or "1", 5 * Second, "the slot has moved");
        Scene.World.RunFor(Second);
    }

    [GeneratedRegex(@"(\d+-\d+) (event .*?)(?= \d+-\d+ event |$)", RegexOptions.Singleline)]
    private static partial Regex Entry();
}
