using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Engine;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Traffic;
using Hexad.Traffic.Comparing;
using Hexad.Wire;

namespace Hexad.Simulator.Faults;

/// <summary>Plays a <see cref="PortComparison"/> on the cluster as earlier faults have left it, against a standalone node.</summary>
public sealed class ComparedPort(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random), ITestBed
{
    private const int ReferencePort = 6379, Repeats = 3;

    private static readonly (Conditions Condition, Counter Counter)[] Counted =
    [
        (Conditions.Renames, Counter.ComparedRenames), (Conditions.Pauses, Counter.ComparedPauses),
        (Conditions.Disconnects, Counter.ComparedDisconnects), (Conditions.Revocations, Counter.ComparedRevocations),
        (Conditions.Skew, Counter.ComparedSkew), (Conditions.TightMemory, Counter.ComparedTightMemory),
        (Conditions.KeyMoves, Counter.ComparedKeyMoves),
    ];

    public string Reference => $"{Cluster.Operator.Machine.Address}:{ReferencePort}";

    public IReadOnlyList<string> Ports => Cluster.PrimaryPorts();

    public IReadOnlyList<string> Nodes => [.. Cluster.Seats.Select(static seat => $"{seat.Address}")];

    public IReadOnlyList<string> Primaries => [.. Cluster.Seats.Where(IsPrimary).Select(static seat => $"{seat.Address}")];

    public Renames Renames => Cluster.Plan.Renames;

    public long NowUs => World.NowUs;

    public async Task<Mend?> Begin()
    {
        bool wasPaused = Cluster.Load.Workload.IsPaused;
        Cluster.Load.Workload.IsPaused = true;
        bool isReady = await UntilCalm() && Primaries.Count > 1;
        if (isReady) await Compare(Cluster.Plan.Conditions);
        Cluster.Load.Workload.IsPaused = wasPaused;
        return isReady ? Nothing : null;
    }

    public ITransport Attach(IClient client) => Cluster.Load.AddClient(Cluster.ClientMachines[0], _ => client);

    Task<bool> ITestBed.Until(Func<bool> holds, long withinUs) => Until(holds, withinUs);

    private async Task Compare(Conditions conditions)
    {
        Tell($"primary-port is compared with one server, under {conditions}");
        var reference = new Process(World, Cluster.Operator.Machine, "reference", "/reference",
            (process, seed) => new Standalone(process, seed, Renames));
        int[] skewMs = conditions.HasFlag(Conditions.Skew) ? PortComparison.DrawSkewMs(Random, Cluster.Machines.Count) : [];
        foreach ((Machine machine, int ms) in Cluster.Machines.Zip(skewMs))
        {
            Tell($"the wall clock of {NameOf(machine)} jumps by {ms} ms");
            Cluster.StepWallClock(machine, 1000L * ms);
        }

        await Delay(Second);
        var comparison = new PortComparison(this, Random.Next(), conditions);
        // One server has no time limit for scripts. These stay below that of copies, but outlast their first locks.
        World.ScriptLimitUs = 350_000;
        if (await comparison.Play(Repeats) is { } difference) Cluster.Verdict.Violated(difference, nameof(ComparedPort));
        World.ScriptLimitUs = null;
        foreach ((Conditions condition, Counter counter) in Counted)
            if (comparison.Reached.HasFlag(condition)) World.Counters.Count(counter);
        foreach ((Machine machine, int ms) in Cluster.Machines.Zip(skewMs)) Cluster.StepWallClock(machine, -1000L * ms);
        reference.Kill();
    }

    /// <summary>A production node without cluster mode.</summary>
    private sealed class Standalone : Occupant
    {
        private readonly Node _node;

        public Standalone(Process process, ulong seed, Renames renames)
        {
            Invariant.That(SaveRules.TryParse([""], null, default, out SaveRules never) is null);
            var options = new NodeOptions { Port = ReferencePort, Directory = process.Folder, ProtectedMode = false, Save = never };
            options.RenamedCommands.AddRange(renames.Lines);
            _node = new Node(options, process, seed);
        }

        public override INode Node => _node;

        public override SegmentPool Segments => _node.State.Segments;

        public override void Free() => _node.Dispose();
    }
}
