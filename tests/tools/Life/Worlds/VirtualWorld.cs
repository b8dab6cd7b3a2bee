using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Cli;
using Hexad.Client;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>The simulator, with the real code of nodes and tools.</summary>
internal sealed class VirtualWorld : IWorld
{
    private const int LongestLifeMs = 4 * 3600 * 1000;

    private readonly List<VirtualTool> _tools = [];
    private int _lastPort = 20_000;

    public VirtualWorld(ulong seed, TextWriter? log)
    {
        // Scripts take no time: a long one runs the world from within, where no thread can go on.
        World = new World(seed) { ScriptLimitUs = long.MinValue };
        (Scheduler, Desk) = (new Scheduler(World), World.AddMachine("10.0.0.1"));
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

    public int TakePort() => ++_lastPort;

    public void Run(Action life)
    {
        var main = new VirtualTool(this, _ =>
        {
            life();
            return 0;
        });
        Scheduler.Wait(() => main.ExitCode is not null, LongestLifeMs);
        bool hasEnded = main.ExitCode is not null;
        main.Kill();
        _tools.ForEach(static tool => tool.Kill());
        if (Scheduler.Crash is { } crash) throw crash as ViolationException ?? new(Rule.NoCrash, $"{crash}");
        if (!hasEnded) throw new ViolationException(Rule.NoDeadEnd, "the life does not end");
    }

    public Machine AddMachine(string host, string balancer)
    {
        // Clocks are synchronized unless a fault steps them.
        Simulator.Virtual.Machine machine = World.AddMachine(host);
        machine.SetDrift(Desk.DriftPpm);
        machine.StepWallClock(Desk.WallErrorUs);
        return new VirtualMachine(machine);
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

    public ITool StartTool(string[] arguments, string input)
    {
        _tools.Add(new VirtualTool(this, output =>
        {
            var console = new ToolConsole(new MemoryStream(Encoding.UTF8.GetBytes(input)), output, output);
            byte[][] raw = Array.ConvertAll(arguments, Encoding.UTF8.GetBytes);
            int exitCode = CliProgram.Run("hexad cli", arguments, raw, console, name => name == "XDG_STATE_HOME" ? Folder : null);
            console.Flush();
            return exitCode;
        }));
        return _tools[^1];
    }

    public void Dispose()
    {
        foreach (Process process in World.Machines.SelectMany(static machine => machine.Processes).ToArray()) process.Discard();
    }
}
