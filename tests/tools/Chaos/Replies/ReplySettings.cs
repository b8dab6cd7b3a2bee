using System;
using System.Linq;
using Hexad.Processes;

namespace Hexad.Chaos.Replies;

internal enum SetUp
{
    Plain,
    Classic,
    Direct,
    Relayed,
    Sharded,
}

/// <summary>The command line of the load that checks every reply.</summary>
internal sealed class ReplySettings
{
    public const string Usage = """
        usage: Hexad.Chaos --replies SET-UP [OPTION...]
        Runs clients that predict every reply, over TLS. Then compares all copies with their model, also after a restart.
          --replies plain    one server
          --replies classic  a cluster of three shards with replicas, and clients that go to the primaries
          --replies direct   three machines of "hexad create", and clients of the primary's machine
          --replies relayed  the same, and clients of the other machines
          --replies sharded  three machines of "hexad create --sharded", and clients of all
          --server SERVER    hexad, a name in tests/libraries/Processes/versions.txt, or the path of a program (hexad)
          --seconds N        the least duration; the load goes on until each kind of action has happened (60)
          --io-threads N     (1)
          --host HOST        native, or portable with a build for the .NET runtime (native)
          --with A,B         the faults that take turns: failovers (planned), crashes (of a machine), moves (of slots); or all that apply
          --clients N        (30)
          --seed N           chooses the load and the faults (1)
          --logs FOLDER      gets the logs of a run that fails (TestResults/chaos)
        Exit code: 1 if a check or the run has failed, 2 if the command line is wrong.
        """;

    public ReplySettings(string[] arguments)
    {
        var given = new GivenOptions(arguments, Usage);
        SetUp = Enum.TryParse(given.Required("replies"), ignoreCase: true, out SetUp setUp) && Enum.IsDefined(setUp) ? setUp
            : throw new UsageException("--replies needs one of: plain, classic, direct, relayed, sharded");
        Server = Cases.Case.CommandOf(given.Text("server", "hexad"));
        Seconds = given.Number("seconds", 60, least: 1);
        IoThreads = given.Number("io-threads", 1, least: 1);
        Host = given.Text("host", "native");
        Clients = given.Number("clients", 30, least: 2);
        Seed = given.Number("seed", 1, least: 0);
        Logs = given.Text("logs", new Settings().Logs);
        Faults = given.Find("with") is not { } names ? [] : names == "all" ? PossibleFaults : [.. names.Split(',').Select(FaultNamed)];
        if (Host is not ("native" or "portable")) throw new UsageException("--host needs one of: native, portable");
        if (Clients >= Identity.Administrator.Number) throw new UsageException($"--clients must be below {Identity.Administrator.Number}");
        if (!IsHexad && (HasMachines || Host == "portable")) throw new UsageException("this set-up needs a program that is named hexad");
        if (Host == "portable" && (HasMachines || IoThreads > 1))
            throw new UsageException("the portable host runs only plain and classic, and has no I/O threads");
    }

    public SetUp SetUp { get; }

    /// <summary>The program, and the arguments that make it a server.</summary>
    public string[] Server { get; }

    public int Seconds { get; }

    public int IoThreads { get; }

    public string Host { get; }

    public Kind[] Faults { get; }

    public int Clients { get; }

    public int Seed { get; }

    public string Logs { get; }

    public bool IsHexad => Server is [_, "server"];

    public bool HasMachines => SetUp is not (SetUp.Plain or SetUp.Classic);

    /// <summary>The environment of the servers.</summary>
    public string[] Variables => [$"HEXAD_HOST={Host}", $"HEXAD_IO_THREADS={IoThreads}"];

    // A crash may lose acknowledged writes of an asynchronous shard, so no reply could be predicted after it.
    private Kind[] PossibleFaults => SetUp switch
    {
        SetUp.Plain => [],
        SetUp.Classic => [Kind.Failovers, Kind.SlotMoves],
        SetUp.Sharded => [Kind.Failovers, Kind.SlotMoves, Kind.Crashes],
        _ => [Kind.Failovers, Kind.Crashes],
    };

    private Kind FaultNamed(string name)
    {
        Kind fault = name switch
        {
            "failovers" => Kind.Failovers,
            "crashes" => Kind.Crashes,
            "moves" => Kind.SlotMoves,
            _ => throw new UsageException("--with needs all, or some of: failovers, crashes, moves"),
        };
        return PossibleFaults.Contains(fault) ? fault : throw new UsageException($"this set-up has no {name}");
    }
}
