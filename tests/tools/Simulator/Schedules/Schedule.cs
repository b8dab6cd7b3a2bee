using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Histories;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Regions;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Schedules;

/// <summary>What came of playing a scenario.</summary>
/// <param name="Scenario">The scenario, without the faults that had not begun when a violation ended the run.</param>
/// <param name="Violations">What was found.</param>
/// <param name="Kind">The check that found the first of them.</param>
/// <param name="Coverage">What was reached.</param>
/// <param name="Trace">The hash of all events.</param>
/// <param name="VirtualUs">The duration.</param>
/// <param name="Events">The number of events.</param>
/// <param name="Story">The faults and their consequences.</param>
public sealed record ScheduleResult(Scenario Scenario, IReadOnlyList<string> Violations, string? Kind, Coverage Coverage, ulong Trace,
    long VirtualUs, long Events, string Story)
{
    public bool IsClean => Violations.Count == 0;

    public override string ToString() =>
        $"{Scenario.Cluster}\n{(Scenario.Standby is null ? "" : $"{Scenario.Standby}\n")}{Story}" +
        $"{string.Concat(Violations.Select(static each => $"VIOLATION {each}\n"))}";
}

/// <summary>
/// Plays a scenario: a cluster is made, clients write and read, and faults come, alone and together, and are mended. After each episode the
/// cluster must come to rest within a bound, and then all keys are read and the history is judged. After the loss of a single primary its
/// replica must serve within another bound. The first violation ends the run.
/// </summary>
public sealed class Schedule
{
    private const long Second = 1_000_000;
    private const long HurryUs = 300_000;
    private const int Slowdown = 25;
    private readonly Scenario _scenario;
    private readonly Coverage _coverage = new();
    private readonly HashSet<PlannedFault> _begun = [];

    public Schedule(Scenario scenario)
    {
        _scenario = scenario;
        Cluster = new VirtualCluster(scenario.Seed ^ ((ulong)scenario.Variant << 48), scenario.Cluster);
        if (scenario.Standby is { } standby) (Other, Cluster.LogsChanges) = (new VirtualCluster(Cluster, standby.Cluster), true);
        World.Network.DuplicatePermille = 300;
        Cluster.Load.Slowdown = Slowdown;
    }

    public VirtualCluster Cluster { get; }

    /// <summary>The cluster that begins as the standby, or null.</summary>
    public VirtualCluster? Other { get; }

    private World World => Cluster.World;

    private Timeline Timeline => World.Timeline;

    private bool IsClean => Cluster.Verdict.IsClean;

    private bool IsAnyInScript => Cluster.Seats.Exists(static seat => seat.Process is { IsInLongScript: true });

    private long NodeTimeoutUs => 1000L * Cluster.Plan.SilenceMs;

    public ScheduleResult Run()
    {
        try
        {
            if (Cluster.Create() && Other?.Create() != false)
                Timeline.Play(() => Other is null ? Play() : new StandbySchedule(this, _scenario).Play());
        }
        catch (Exception thrown)
        {
            Cluster.Verdict.Violated($"the run itself failed: {thrown}");
        }

        Cluster.End();
        Other?.End();
        _coverage.Add(Cluster);
        foreach (ExcusedLoss loss in Cluster.Judgment?.Losses ?? []) Tell($"excused: {loss.Writes} writes lost by {loss.Excuse}");
        return new ScheduleResult(_scenario.Only(_begun.Contains), Cluster.Verdict.Violations, Cluster.Verdict.Kind,
            _coverage, World.Trace.Value, World.NowUs, World.EventCount, Cluster.Inspector.Story.ToString());
    }

    /// <summary>Returns what mends a fault, or null if it has not taken effect.</summary>
    internal async Task<Mend?> Begin(PlannedFault fault, SeededRandom random)
    {
        VirtualCluster cluster = fault.IsOfSecond ? Other! : Cluster;
        _begun.Add(fault);
        cluster.ActiveFaults++;
        Cluster.Load.Hurry(HurryUs);
        Mend? mend = await FaultTable.Begin(fault, cluster, random);
        if (mend is null) cluster.ActiveFaults--;
        else _coverage.Add(fault.Kind);
        return mend;
    }

    internal async Task Mend(PlannedFault fault, Mend mend)
    {
        Tell($"mending {fault.Kind}");
        await mend();
        (fault.IsOfSecond ? Other! : Cluster).ActiveFaults--;
    }

    /// <summary>Starts what is missing, and waits until all nodes of a cluster agree.</summary>
    internal async Task<bool> Converge(VirtualCluster cluster)
    {
        cluster.SwitchOnAll();
        cluster.Load.Workload.HotSlots = null;
        if (!await Agree(cluster)) return false;
        await CloseOpenSlots();
        cluster.Inspector.Wire.Settled();
        cluster.Inspector.Excuses.Settled();
        cluster.Durable?.Settled();
        return true;
    }

    private async Task<bool> Play()
    {
        Tell("the cluster is created");
        Cluster.StartClients();
        await Hurry();
        foreach (IGrouping<int, PlannedFault> episode in _scenario.Faults.GroupBy(static fault => fault.Episode))
        {
            await Episode([.. episode]);
            if (!IsClean || !await Rest()) return false;
        }

        return await End();
    }

    private async Task Episode(PlannedFault[] faults)
    {
        var mends = new List<(PlannedFault Fault, Mend Mend, SeededRandom Random)>();
        foreach (PlannedFault fault in faults.TakeWhile(_ => IsClean))
        {
            var random = new SeededRandom(new SeededRandom(_scenario.Seed).Next() + (ulong)fault.Number);
            var pace = new SeededRandom(random.Next());
            if (mends.Count == 0 && pace.Below(3) != 0) await Timeline.Delay(Second + pace.Below(4 * Second));
            await Hurry();
            bool wasWell = faults.Length == 1 && IsWell();
            if (await Begin(fault, random) is not { } mend) continue;
            mends.Add((fault, mend, pace));
            bool isChecked = Cluster.Plan.IsDurable
                ? pace.Below(3) == 0 || fault.Kind is >= FaultKind.FullMember and <= FaultKind.FailingMember
                : wasWell && fault.Kind is FaultKind.KillPrimary or FaultKind.PowerFailure && pace.Below(3) != 0;
            if (isChecked) await (Cluster.Plan.IsDurable ? new Availability(Cluster).Check() : CheckFailover());
            else await Timeline.Delay(pace.Below(pace.Below(4) == 0 ? Second / 4 : 3 * NodeTimeoutUs));
        }

        foreach ((PlannedFault fault, Mend mend, SeededRandom pace) in mends.OrderBy(static each => each.Random.Next()))
        {
            await Hurry();
            await Mend(fault, mend);
            if (Cluster.ActiveFaults == 0) break;
            await (Cluster.Plan.IsDurable && pace.Below(3) == 0 ? new Availability(Cluster).Check() : Timeline.Delay(pace.Below(Second)));
        }
    }

    private Task Hurry()
    {
        Cluster.Load.Hurry(HurryUs);
        return Timeline.Delay(HurryUs * 2 / 3);
    }

    private bool IsWell() =>
        Cluster.IsUndisturbed(World.NowUs - NodeTimeoutUs) && Cluster.IsConverged() && Cluster.AllInSync() && Cluster.AgreesOnVoters();

    /// <summary>A primary or a machine is lost while all else is well: whoever has an heir must be replaced within the bound.</summary>
    private async Task CheckFailover()
    {
        if (!MajorityAndHeirsLive() || await Timeline.Until(Cluster.IsServed, Cluster.FailoverBoundUs, VirtualCluster.LookEveryUs)) return;
        Cluster.Verdict.Violated(
            $"{Cluster.FailoverBoundUs / 1000} ms after a loss with a living majority and replicas in sync, not every slot is served");
    }

    private bool MajorityAndHeirsLive()
    {
        if (Cluster.Seats.Find(static seat => seat.IsRunning)?.View is not { } view) return false;
        bool Runs(NodeId id) => Cluster.Find(id) is { IsRunning: true };
        bool HasHeir(ClusterNode primary) => Cluster.Seats.Exists(seat => seat.IsRunning && seat.View?.Myself.Primary?.Id == primary.Id);
        ClusterNode[] primaries = [.. view.Nodes.All.Where(static node => node.ServesSlots)];
        int voting = view.Voters.Members.Count(Runs);
        return voting * 2 >= view.Voters.Members.Length && primaries.All(primary => Runs(primary.Id) || HasHeir(primary))
            && (voting > 0 || primaries.Count(primary => Runs(primary.Id)) > primaries.Length / 2);
    }

    /// <summary>Waits until all nodes agree, and judges the history.</summary>
    private async Task<bool> Rest()
    {
        if (!await Converge(Cluster) || await Cluster.JudgeAsync() is not { } judgment) return false;
        Cluster.JudgeReplicas();
        Tell($"at rest; {judgment.LostWrites} of {judgment.AcknowledgedWrites} acknowledged writes are lost so far");
        return IsClean;
    }

    private async Task<bool> Agree(VirtualCluster cluster)
    {
        long mendedAtUs = World.NowUs;
        string? WhyNot() => cluster.Durable?.Tend() ?? cluster.WhyNot() ?? cluster.WhoIsBehind(mendedAtUs);
        long scriptsUs = 0;
        bool IsAtRest()
        {
            if (IsAnyInScript) scriptsUs += VirtualCluster.LookEveryUs;
            foreach (NodeSeat seat in cluster.Seats)
                if (seat.Process is { ExitCode: not (null or 0) } failed && failed.StartedAtUs > mendedAtUs)
                    cluster.Verdict.Violated($"{seat.Name} does not start: {failed.LastLog.LastOrDefault()?.Trim()}", "Refusal");
            cluster.StartMissing();
            return !IsClean || WhyNot() is null;
        }

        if (await Timeline.Until(IsAtRest, cluster.HealBoundUs, VirtualCluster.LookEveryUs)) return IsClean;
        // Clients that give up on long scripts send more of them than a primary can run, and each step of a handshake queues behind those.
        if (cluster.Plan.IsDurable && scriptsUs > cluster.HealBoundUs * 3 / 4 && await UntilWithoutLoad(IsAtRest)) return IsClean;
        cluster.Verdict.Violated($"{cluster.HealBoundUs / 1000} ms after everything was mended the cluster is not at rest: {WhyNot()}");
        return false;
    }

    private async Task<bool> UntilWithoutLoad(Func<bool> holds)
    {
        Tell("a node is overloaded with scripts, so the clients wait");
        bool wasPaused = Cluster.Load.Workload.IsPaused;
        Cluster.Load.Workload.IsPaused = true;
        long scriptAtUs = World.NowUs;
        bool HasWorkedOff()
        {
            if (IsAnyInScript) scriptAtUs = World.NowUs;
            return World.NowUs - scriptAtUs >= Second;
        }

        bool isReached = await Timeline.Until(HasWorkedOff, 10 * Cluster.HealBoundUs, VirtualCluster.LookEveryUs)
            && await Timeline.Until(holds, Cluster.HealBoundUs, VirtualCluster.LookEveryUs);
        Cluster.Load.Workload.IsPaused = wasPaused;
        return isReached;
    }

    /// <summary>The operator ends the moves of single slots that a fault has interrupted, on every primary.</summary>
    private async Task CloseOpenSlots()
    {
        foreach (int slot in Cluster.OpenSlots)
            foreach (NodeSeat seat in Cluster.Seats.Where(static seat => seat.View is { Myself.IsPrimary: true }))
                await Cluster.Operator.AskAsync(seat.Address, "CLUSTER", "SETSLOT", $"{slot}", "STABLE");
        Cluster.OpenSlots.Clear();
    }

    /// <summary>Without load, every replica catches up, and nothing is left of a migration.</summary>
    private async Task<bool> End()
    {
        Cluster.Load.Workload.IsPaused = true;
        bool IsOver() => Cluster.AllLevel() && Cluster.WithIncomingKeys() is null;
        if (await Timeline.Until(IsOver, 2 * Cluster.HealBoundUs, VirtualCluster.LookEveryUs)) return await Rest();
        Cluster.Verdict.Violated(Cluster.WithIncomingKeys() is { } seat
            ? $"{seat.Name} still holds keys that came for slots of others" : "a replica does not catch up with its primary");
        return false;
    }

    private void Tell(string line) => Cluster.Inspector.Story.Add(line);
}
