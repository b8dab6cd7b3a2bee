using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Cli;
using Hexad.Client;
using Hexad.Machines;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>The simulator, with the real code of nodes and tools.</summary>
internal sealed class VirtualWorld : IWorld
{
    private const int LongestLifeMs = 4 * 3600 * 1000;

    private readonly List<VirtualTool> _tools = [];
    private int _lastPort = 20_000, _lastProcessId;
    private string? _toolAdvice;

    public VirtualWorld(ulong seed, TextWriter? log)
    {
        // Scripts take no time: a long one runs the world from within, where no thread can go on.
        World = new World(seed) { ScriptLimitUs = long.MinValue };
        (Scheduler, Desk) = (new Scheduler(World), World.AddMachine("10.0.0.1"));
        Desk.SetDrift(0);
        Desk.Disk.MakeFolder(Folder);
        World.Watcher = new Simulator.Checks.WorldInspector(World)
        {
            Violated = text => Scheduler.Crash ??= new ViolationException(Rule.NoCrash, $"a step breaks an invariant {text}"),
            ProcessEnding = Scheduler.Notify,
        };
        World.LogSink = (ms, process, _, text) =>
        {
            if (process.Notes is VirtualScratchFolder scratch) scratch.Log(text);
            else log?.WriteLine($"{ms / 1000.0,8:F3}     {process.Name}: {text}");
        };
    }

    public World World { get; }

    public Scheduler Scheduler { get; }

    /// <summary>The machine of the operator, the clients and the backup.</summary>
    public Simulator.Virtual.Machine Desk { get; }

    public VirtualBuckets Buckets { get; } = new();

    public string Folder => "/home/operator";

    public string[] TlsOptions => [];

    public ClientTls? Tls => null;

    /// <summary>Gets the output of processes in the background.</summary>
    public Action<Simulator.Virtual.Machine, string>? Journal { get; set; }

    /// <summary>Raised before a process of <see cref="StartHexad"/> runs.</summary>
    public event Action<VirtualTool>? HexadStarted;

    /// <summary>Stands for the programs besides <c>hexad</c>: it gets the command and the input, and returns the exit code.</summary>
    public Func<string[], string, int>? OtherPrograms { get; set; }

    /// <summary>The message of an exception that a test throws into a duty. Any other crash of a duty fails the run.</summary>
    public string? PlantedCrash { get; set; }

    public void WriteJournal(Simulator.Virtual.Machine machine, string text)
    {
        Journal?.Invoke(machine, text);
        if (text.Contains(DutySupervisor.CrashNotice) && (PlantedCrash is null || !text.Contains(PlantedCrash)))
            Scheduler.Crash ??= new ViolationException(Rule.NoCrash, text);
    }

    public int TakePort() => ++_lastPort;

    /// <summary>Returns the process id for a new tool.</summary>
    public int Register(VirtualTool tool)
    {
        _tools.RemoveAll(static other => other.ExitCode is not null);
        _tools.Add(tool);
        return ++_lastProcessId;
    }

    public VirtualTool[] ToolsOn(Simulator.Virtual.Machine machine) => [.. _tools.Where(tool => tool.Machine == machine && !tool.HasEnded)];

    public void Run(Action life)
    {
        var main = new VirtualTool(this, _ =>
        {
            life();
            return 0;
        });
        Scheduler.Wait(() => main.ExitCode is not null, LongestLifeMs);
        bool hasEnded = main.ExitCode is not null;
        _tools.ForEach(static tool => tool.Abort());
        while (_tools.Find(static tool => tool.ExitCode is null) is { } left) left.Kill();
        if (Scheduler.Crash is { } crash) throw crash as ViolationException ?? new(Rule.NoCrash, $"{crash}");
        if (!hasEnded) throw new ViolationException(Rule.NoDeadEnd, "the life does not end");
        if (_toolAdvice is not null) throw new ViolationException(Rule.NoDeadEnd, _toolAdvice);
    }

    public Machine AddMachine(string host, string balancer) => new VirtualMachine(AddHardware(host));

    public Simulator.Virtual.Machine AddHardware(string host)
    {
        // Clocks are synchronized unless a fault steps them.
        Simulator.Virtual.Machine machine = World.AddMachine(host);
        machine.SetDrift(Desk.DriftPpm);
        machine.StepWallClock(Desk.WallErrorUs);
        machine.PowerFailed += () => Array.ForEach(ToolsOn(machine), static tool => tool.Abort());
        return machine;
    }

    public void AddBalancer(string host, Func<Machine?> target) =>
        World.Balancers[host] = () => new(target()?.Host ?? Desk.Address, Machine.PrimaryPort);

    public Action Cut(Machine[] from, Machine[] to)
    {
        Change(1);
        return () => Change(-1);

        void Change(int by)
        {
            foreach (VirtualMachine one in from.Cast<VirtualMachine>())
                foreach (VirtualMachine other in to.Cast<VirtualMachine>()) World.Network.Cut(one.Simulated, other.Simulated, by);
        }
    }

    public ITool StartTool(string[] arguments, string input) =>
        StartHexad(Desk, ["cli", .. arguments], new MemoryStream(Encoding.UTF8.GetBytes(input)));

    /// <summary>Starts <c>hexad cli</c>, or a command for machines. Without a stream for its output, the tool keeps that.</summary>
    public VirtualTool StartHexad(
        Simulator.Virtual.Machine machine, string[] arguments, Stream input, Stream? output = null, bool hasTerminal = false)
    {
        var tool = new VirtualTool(this, kept => RunHexad(arguments[0], arguments[1..], input, output ?? kept, hasTerminal))
        {
            Machine = machine,
            Arguments = arguments,
            Variables = { ["XDG_STATE_HOME"] = Folder },
        };
        HexadStarted?.Invoke(tool);
        return tool;
    }

    public void Dispose()
    {
        foreach (Process process in World.Machines.SelectMany(static machine => machine.Processes).ToArray()) process.Discard();
    }

    private int RunHexad(string program, string[] arguments, Stream input, Stream output, bool hasTerminal = false)
    {
        if (program != "cli") output = new VerbOutput(output, line => _toolAdvice ??= $"hexad {program} advises the cluster tool\n{line}");
        var console = new ToolConsole(input, output, output) { InputIsTerminal = hasTerminal, OutputIsTerminal = hasTerminal };
        if (program != "cli") return new MachinePrograms(static _ => new VirtualNodeLauncher()).Run(program, arguments, console);
        byte[][] raw = Array.ConvertAll(arguments, Encoding.UTF8.GetBytes);
        int exitCode = CliProgram.Run("hexad cli", arguments, raw, console, Ambient.Variable);
        console.Flush();
        return exitCode;
    }
}
