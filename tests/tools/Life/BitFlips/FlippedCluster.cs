// One flip:   write ─▶ stop a machine, or cut its power ─▶ flip ─▶ start it ─▶ read until status says OK ─▶ let the copy serve ─▶ read
using System;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;
using Hexad.Control;
using Hardware = Hexad.Simulator.Virtual.Machine;

namespace Hexad.Life;

/// <summary>Three machines of a <see cref="FlipTrial"/>, and their operator.</summary>
internal sealed class FlippedCluster(VirtualWorld world, Dice dice, TextWriter story, string? filePattern)
{
    private const int CommandMs = 300_000, MendMs = 90_000;

    private readonly Hardware[] _machines = [.. Enumerable.Range(1, 3).Select(number => world.AddHardware($"10.1.0.{number}"))];

    /// <summary>The file of the last flip.</summary>
    public StoredFile? Flipped { get; private set; }

    /// <summary>Whether that was an increment with zeros at its end.</summary>
    public bool WasPadded { get; private set; }

    private KnownKeys Keys => field ??= new KnownKeys(_machines[0]);

    public void Form()
    {
        world.Journal = (machine, text) => story.Write($"{machine.Address}: {text}");
        Achieve(_machines[0], ["create", "--sharded", "--replicas", "1", .. dice.OneIn(4) ? ["--cache"] : (string[])[]]);
        foreach (Hardware machine in _machines[1..]) Achieve(machine, "join", Achieve(_machines[0], "token"));
        Achieve(_machines[0], "status", "--wait");
        Keys.Write(KnownKeys.PortOf(_machines[0]), 60);
    }

    public void Preallocate() => Achieve(_machines[0], "cli", "-e", "config", "set", "aof-preallocate", "yes");

    public FlipOutcome FlipOne()
    {
        Hardware machine = dice.Of(_machines);
        if (dice.OneIn(2))
            Keys.Call(KnownKeys.NodeOf(machine, dice.Below(Region.ShardedNodesPerServer)), dice.OneIn(4) ? "BGSAVE" : "BGREWRITEAOF");
        Keys.Write(KnownKeys.PortOf(machine), 12);
        // A shutdown removes the zeros.
        bool aimsAtPadded = StoredFile.AllOn(machine.Disk).Any(static each => each.IsPadded) && dice.OneIn(2);
        Stop(machine, isOrderly: !aimsAtPadded && dice.OneIn(2));

        StoredFile file = Flipped = StoredFile.Draw(dice, Candidates(StoredFile.AllOn(machine.Disk), aimsAtPadded));
        (byte[] original, int bit) = (file.Bytes!, file.DrawBit(dice));
        story.WriteLine($"! bit {bit % 8} of byte {bit / 8} flips in {file.Path} on {machine.Address}");
        WasPadded = file.IsPadded;
        file.Flip(bit);
        byte[] damaged = file.Bytes!;

        FlipOutcome outcome = Restart(machine, file, original);
        LetServe(KnownKeys.NodeOf(machine, file.NodeIndex ?? dice.Below(Region.ShardedNodesPerServer)));
        Keys.RequireAll(KnownKeys.PortOf(machine));
        // The next flip in this file would not be a single one.
        if (!file.IsOfNode && damaged.AsSpan().SequenceEqual(file.Bytes)) file.Flip(bit);
        AwaitOk(machine);
        return outcome;
    }

    private StoredFile[] Candidates(StoredFile[] files, bool aimsAtPadded)
    {
        if (filePattern is not null)
        {
            return Array.FindAll(files, file => Regex.IsMatch(file.Path, filePattern)) is [_, ..] matching
                ? matching : throw new FormatException($"No file matches {filePattern}.");
        }

        if (aimsAtPadded && Array.FindAll(files, static file => file.IsPadded) is [_, ..] padded) return padded;
        // Most kinds of files are not the nodes', but most bytes are.
        bool isOfNode = !dice.OneIn(3);
        return Array.FindAll(files, file => file.IsOfNode == isOfNode);
    }

    private void Stop(Hardware machine, bool isOrderly)
    {
        if (isOrderly)
        {
            Achieve(machine, "service", "stop");
            return;
        }

        machine.PowerFailure();
        machine.SwitchOn();
    }

    private FlipOutcome Restart(Hardware machine, StoredFile file, byte[] original)
    {
        Result start = Type(machine, "service", "start");
        bool needsOperator = !file.IsOfNode && FollowAdvice(machine, file, original, start);
        PrintedFinding[] aside = Array.FindAll(AwaitOk(machine), static found => found.Code == FindingCode.FilesSetAside);
        foreach (PrintedCommand discard in aside.SelectMany(static found => found.Commands)) Follow(machine, discard);
        return needsOperator ? FlipOutcome.Named : aside.Length > 0 ? FlipOutcome.Replaced : FlipOutcome.Harmless;
    }

    // False unless a refusal or a problem names the file.
    private bool FollowAdvice(Hardware machine, StoredFile file, byte[] original, Result start)
    {
        Result status = Type(machine, "status", "--json");
        PrintedFinding? finding = Array.Find(PrintedFinding.AllIn(status.Output),
            found => found.Severity > Severity.Note && (found.Problem + found.Remedy).Contains(file.Path));
        if (finding is null && (start.IsOk || !start.Output.Contains(file.Path))) return false;

        // The operator can correct a line of a configuration file that is named. All else needs a command.
        if (file.Path.EndsWith(".conf", StringComparison.Ordinal))
        {
            machine.Disk.Place(file.Path, original);
            Achieve(machine, "service", "restart");
            return true;
        }

        ClusterLife.Require(finding is { Commands: [_, ..] }, Rule.NoDeadEnd, $"no command mends it\n{start.Output}");
        foreach (PrintedCommand command in finding!.Commands) Follow(machine, command, finding.Remedy);
        return true;
    }

    private void Follow(Hardware machine, PrintedCommand command, string remedy = "")
    {
        machine = Array.Find(_machines, other => other.Address == command.Machine) ?? machine;
        string[] token = remedy.Contains($"hexad token --for {machine.Address}") ? ["token", "--for", machine.Address] : ["token"];
        string? ValueOf(Placeholder name) => name == Placeholder.Token ? Achieve(_machines.First(it => it != machine), token) : null;
        Achieve(machine, command.Fill(ValueOf) ?? throw new ViolationException(Rule.NoDeadEnd, $"nobody can complete {command.Text}"));
    }

    // Returns the notes.
    private PrintedFinding[] AwaitOk(Hardware machine)
    {
        long endMs = Ambient.NowMs + MendMs;
        for (int pauseMs = 1000; ; Ambient.Sleep(pauseMs), pauseMs += 500)
        {
            Result status = Type(machine, "status", "--json");
            if (status.IsOk) return PrintedFinding.AllIn(status.Output);
            ClusterLife.Require(Ambient.NowMs < endMs, Rule.NoDeadEnd, $"status does not say OK\n{PrintedFinding.ProseOf(status.Output)}");
            for (int index = 0; index < Region.ShardedNodesPerServer; index++) Keys.Read(KnownKeys.NodeOf(machine, index));
        }
    }

    // A spare has nothing to serve. The manager may take a failover back at once.
    private void LetServe(Endpoint node) => ClusterLife.Eventually(Rule.NoDeadEnd, MendMs, () =>
    {
        if (Keys.Read(node) > 0 || InfoText.Field(Keys.Call(node, "INFO", "replication").Text, "role") == "master") return null;
        Reply reply = Keys.Call(node, "CLUSTER", "FAILOVER");
        Ambient.Sleep(200);
        return Keys.Read(node) > 0 ? null : $"{node} does not take over: {reply.Text}";
    });

    private string Achieve(Hardware machine, params string[] arguments)
    {
        Result result = Type(machine, arguments);
        ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"{string.Join(' ', arguments)} fails: {result.Output}");
        return result.Output.Trim();
    }

    private Result Type(Hardware machine, params string[] arguments)
    {
        VirtualTool tool = world.StartHexad(machine, arguments, Stream.Null);
        ClusterLife.Require(tool.WaitForExit(CommandMs), Rule.NoDeadEnd, $"{string.Join(' ', arguments)} does not end");
        story.WriteLine($"{machine.Address}$ hexad {string.Join(' ', arguments)}\n{PrintedFinding.ProseOf(tool.Output)}");
        return new Result(arguments, tool.ExitCode!.Value, tool.Output);
    }
}
