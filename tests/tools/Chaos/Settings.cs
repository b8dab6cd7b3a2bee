using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Histories;
using Hexad.Processes;

namespace Hexad.Chaos;

/// <summary>The command line is wrong, or the machine cannot run it.</summary>
internal sealed class SetupException(string message) : Exception(message);

/// <summary>A mode of the servers: their options, and what Hexad promises with them.</summary>
internal sealed record Mode(Promise Promise, params string[] Options);

/// <summary>The command line.</summary>
internal sealed record Settings
{
    public const string Usage = """
        usage: Hexad.Chaos [OPTION...] [SERVER...]
        Runs a load with faults against a cluster of each server, and prints what each has lost.
          SERVER             hexad, a name in tests/libraries/Processes/versions.txt, or the path of a program (default: hexad redis-8.8)
          --faults N         the number of faults for each server (10)
          --minutes N        causes faults for this long instead
          --kinds A,B        the faults that take turns: kill, isolate, pause, one-way, kill-shard (all)
          --mode MODE        none, snapshots, everysec or always (everysec)
          --durable          switches durable shards on; other servers get WAIT 1 after every write instead
          --transactions     adds transactions and scripts across shards, and moves slots; Hexad only, with --durable
          --changes          the same, and adds a reader of the stream of changes, who resumes at random
          --skew MS          sets the clocks of the machines this far apart; needs Debian's libfaketime
          --older PATH       a released program of Hexad for every other node, also among the first primaries
          --series           adds time series with compaction rules; Hexad only
          --strict           allows no loss at all, whatever the mode
          --wait             sends WAIT after every write
          --shards N         (3)
          --replicas N       for each shard, 1 or 2 (1)
          --node-timeout MS  (3000)
          --rate N           about how many operations a second (150)
          --seed N           chooses the victims and the load (1)
          --logs FOLDER      gets the logs of a cluster that breaks its promise (TestResults/chaos)
        Exit code: 1 if Hexad has broken the promise of the mode, 2 if a run could not be made.
        """;

    private static readonly Dictionary<string, Mode> Modes = new()
    {
        ["none"] = new(Promise.NoPersistence, "--save", ""),
        ["snapshots"] = new(Promise.Snapshots),
        ["everysec"] = new(Promise.EverySecond, "--appendonly", "yes", "--appendfsync", "everysec"),
        ["always"] = new(Promise.Always, "--appendonly", "yes", "--appendfsync", "always"),
    };

    private static readonly Dictionary<string, FaultKind> KindNames = new()
    {
        ["kill"] = FaultKind.Kill,
        ["isolate"] = FaultKind.Isolate,
        ["pause"] = FaultKind.Pause,
        ["one-way"] = FaultKind.OneWayCut,
        ["kill-shard"] = FaultKind.KillShard,
    };

    public string[] Servers { get; init; } = [];

    public int FaultCount { get; init; } = 10;

    /// <summary>For how long faults are caused; 0 if <see cref="FaultCount"/> decides.</summary>
    public int Minutes { get; init; }

    public FaultKind[] Kinds { get; init; } = [.. KindNames.Values];

    public Mode Mode { get; init; } = Modes["everysec"];

    public bool IsDurable { get; init; }

    public bool HasTransactions { get; init; }

    public bool HasChanges { get; init; }

    /// <summary>By how much the clock of the last machine is ahead of that of the first.</summary>
    public int SkewMs { get; init; }

    /// <summary>The program of every other node, or null.</summary>
    public string? Older { get; init; }

    public bool HasSeries { get; init; }

    public bool IsStrict { get; init; }

    public bool AlwaysWaits { get; init; }

    public int Shards { get; init; } = 3;

    public int Replicas { get; init; } = 1;

    public int NodeTimeoutMs { get; init; } = 3000;

    public int Rate { get; init; } = 150;

    public int Seed { get; init; } = 1;

    public string Logs { get; init; } = SourceTree.PathTo("TestResults/chaos");

    public Promise Promise => IsStrict ? Promise.Strict : IsDurable ? Promise.Durable(Mode.Promise) : Mode.Promise;

    /// <summary>How long a cluster may take to come to rest, and an audit to end.</summary>
    public int PatienceMs => 60_000 + (10 * NodeTimeoutMs);

    public static Settings Parse(IEnumerable<string> arguments)
    {
        var settings = new Settings();
        var left = new Queue<string>(arguments);
        while (left.TryDequeue(out string? name))
        {
            string Value() => left.TryDequeue(out string? value) ? value : throw new SetupException($"{name} needs a value");
            int Number(int least, int most) => int.TryParse(Value(), out int number) && number >= least && number <= most
                ? number : throw new SetupException($"{name} needs a number from {least} to {most}");
            T Choice<T>(Dictionary<string, T> choices, string value) => choices.TryGetValue(value, out T? choice)
                ? choice : throw new SetupException($"{name} needs one of: {string.Join(", ", choices.Keys)}");
            settings = name switch
            {
                "--faults" => settings with { FaultCount = Number(1, 1000) },
                "--minutes" => settings with { Minutes = Number(1, 600) },
                "--durable" => settings with { IsDurable = true },
                "--transactions" => settings with { HasTransactions = true },
                "--changes" => settings with { HasTransactions = true, HasChanges = true },
                "--skew" => settings with { SkewMs = Number(0, 60_000) },
                "--older" => settings with { Older = CommandOf(Value())[0] },
                "--series" => settings with { HasSeries = true },
                "--kinds" => settings with { Kinds = [.. Value().Split(',').Select(kind => Choice(KindNames, kind))] },
                "--mode" => settings with { Mode = Choice(Modes, Value()) },
                "--strict" => settings with { IsStrict = true },
                "--wait" => settings with { AlwaysWaits = true },
                "--shards" => settings with { Shards = Number(1, 9) },
                "--replicas" => settings with { Replicas = Number(1, Network.MachineCount - 1) },
                "--node-timeout" => settings with { NodeTimeoutMs = Number(500, 60_000) },
                "--rate" => settings with { Rate = Number(1, 10_000) },
                "--seed" => settings with { Seed = Number(0, int.MaxValue) },
                "--logs" => settings with { Logs = Path.GetFullPath(Value()) },
                ['-', ..] => throw new SetupException($"unknown option {name}\n{Usage}"),
                _ => settings with { Servers = [.. settings.Servers, name] },
            };
        }

        if (settings is { IsDurable: true, Shards: 1, Replicas: 1 }) throw new SetupException("--durable needs three nodes");
        if (settings.HasTransactions && (!settings.IsDurable || settings.Shards == 1 || settings.Mode.Promise.Allows(Fault.ProcessRestart)))
            throw new SetupException("--transactions needs --durable, several shards, and the mode everysec or always");
        if (settings is { HasChanges: true, Older: not null }) throw new SetupException("--changes needs the same release on all nodes");
        if (settings.Servers.Length > 0) return settings;
        return settings with { Servers = settings.HasTransactions || settings.HasSeries ? ["hexad"] : ["hexad", "redis-8.8"] };
    }

    /// <summary>The command that starts a server, without its options.</summary>
    public static string[] CommandOf(string server)
    {
        bool isPeer = OtherVersions.All.Contains(server);
        string program = server == "hexad" ? SourceTree.Hexad
            : isPeer ? Path.Combine(OtherVersions.Programs(server), "redis-server")
            : Path.GetFullPath(server);
        if (!File.Exists(program))
            throw new SetupException($"{server}: {(isPeer ? OtherVersions.HowToInstall : $"there is no {program}")}");
        return Path.GetFileName(program) == "hexad" ? [program, "server"] : [program];
    }
}
