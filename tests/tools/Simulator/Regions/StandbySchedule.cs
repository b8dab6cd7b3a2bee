// Two clusters in one world, 80 ms apart, each behind a load balancer. Writers try both all the time.
//
//   each episode   faults of either side overlap with a stage: the first copy, an outage, a switch or the disaster
//   after it       both come to rest, the standby catches up without a new copy, and both have the same keys
//   a switch       no write of the old source was sent after one of the new was acknowledged, and the new one has all
//   the disaster   the promoted standby is a cut of the source's history (CutCheck), and serves writes and their stream
using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Control;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving.Seam;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Traffic.Changes;

namespace Hexad.Simulator.Regions;

/// <summary>Plays the episodes of a scenario that has a standby. The first violation ends them.</summary>
internal sealed class StandbySchedule
{
    private const long Second = 1_000_000, HurryUs = 400_000;
    private const int OneWayUs = 40_000;

    private readonly Schedule _schedule;
    private readonly Scenario _scenario;
    private readonly VirtualCluster _first;
    private readonly SeededRandom _random;
    private readonly StandbyOperator _operator;
    private VirtualCluster _source, _standby;
    private long? _copyRequests;
    private long _restStamp;
    private long _restedAtUs = long.MaxValue;

    public StandbySchedule(Schedule schedule, Scenario scenario)
    {
        (_schedule, _scenario, _random) = (schedule, scenario, new SeededRandom(scenario.Seed ^ 0x2E61));
        (_first, _source, _standby) = (schedule.Cluster, schedule.Cluster, schedule.Other!);
        _operator = new StandbyOperator(World, World.ChanceOfFaults);
        foreach ((Machine from, Machine to) in PathsBetween()) World.Network.Path(from, to).LatencyUs = OneWayUs;
        foreach (VirtualCluster cluster in Both) World.Balancers.Add(StandbyOperator.BalancerOf(cluster), () => Balance(cluster));
    }

    private VirtualCluster[] Both => [_source, _standby];

    private ChangeLoad Changes => field ??= new ChangeLoad(_first, _schedule.Other!);

    private World World => _first.World;

    private Timeline Timeline => World.Timeline;

    private bool IsClean => _first.Verdict.IsClean;

    private CutCheck Cut => new(Changes.Traffic, _source, _standby);

    public async Task<bool> Play()
    {
        // From here on, the log has to stay on by itself, and to change sides.
        _first.LogsChanges = false;
        _first.SeedsChanged();
        _standby.SeedsChanged();
        for (int i = 0; i < _first.Plan.Clients; i++) _first.Load.AddClient(_first.ClientMachines[i % _first.ClientMachines.Count]);
        Changes.Unused = _standby;
        await Hurry(Second / 2);
        foreach ((int episode, Stage stage) in _scenario.Standby!.Stages.Index().TakeWhile(_ => IsClean))
        {
            Tell($"{stage}, with the source {_source.Seats[0].Name[0]}");
            PlannedFault[] faults = [.. _scenario.Faults.Where(fault => fault.Episode == episode)];
            if (stage == Stage.Disaster) await Disaster(faults);
            else if (!await Episode(stage, faults) || !await Rest()) break;
        }

        return IsClean;
    }

    private async Task<bool> Episode(Stage stage, PlannedFault[] faults)
    {
        long beganUs = World.NowUs;
        Task<long> run = Task.FromResult(0L);
        Mend? outage = null;
        await Overlap(faults, async () =>
        {
            if (stage == Stage.FirstCopy) run = _operator.Follow(_standby, _source);
            if (stage == Stage.Switch) run = _operator.Switch(_source, _standby);
            await Hurry(_random.Below(HurryUs));
            if (stage is Stage.Outage or Stage.TenMinuteOutage || _random.Below(4) == 0) outage = Separate(_random.Below(3) == 0);
        });
        await Timeline.Delay(stage == Stage.TenMinuteOutage ? 600 * Second
            : stage == Stage.Outage ? _random.Below(_random.Below(8) == 0 ? 60 * Second : 8 * Second) : 0);
        if (outage is not null) Tell("the regions reach each other again");
        if (outage is not null) await outage();
        if (!await Converge() || !await Finish(run, $"{stage}")) return false;
        if (stage == Stage.Switch) await Switched(beganUs);
        else if (AcknowledgedBy(_standby, beganUs).FirstOrDefault() is { } write)
            Violated($"The standby has accepted {write}", "TwoSources");
        Changes.Unused = null;
        return IsClean;
    }

    /// <summary>Begins the faults, and somewhere among them an event. Then mends the faults.</summary>
    private async Task Overlap(PlannedFault[] faults, Func<Task> begin)
    {
        List<(PlannedFault Fault, Mend Mend)> mends = [];
        int place = _random.Below(faults.Length + 1);
        for (int i = 0; i <= faults.Length && IsClean; i++)
        {
            await Hurry(_random.Below(HurryUs));
            if (i == place) await begin();
            if (i == faults.Length) break;
            var random = new SeededRandom(new SeededRandom(_scenario.Seed).Next() + (ulong)faults[i].Number);
            if (await _schedule.Begin(faults[i], random) is { } mend) mends.Add((faults[i], mend));
            if (random.Below(3) == 0) await Timeline.Delay(random.Below(2 * Second));
        }

        await Timeline.Delay(_random.Below(3 * Second));
        foreach ((PlannedFault fault, Mend mend) in mends.OrderBy(_ => _random.Next()))
        {
            await Hurry(_random.Below(HurryUs));
            await _schedule.Mend(fault, mend);
        }
    }

    private async Task Switched(long beganUs)
    {
        long openedUs = AcknowledgedBy(_standby, beganUs).Select(static write => write.AcknowledgedUs).Append(World.NowUs).Min();
        (_source, _standby) = (_standby, _source);
        Changes.MoveTo(_source);
        await Changes.Audit();
        if (AcknowledgedBy(_standby, openedUs).FirstOrDefault() is { } write)
            Violated($"Both sides have accepted writes: the new one at {openedUs / 1000} ms, and the old one {write}", "TwoSources");
        World.Counters.Count(Counter.Switches);
    }

    private async Task Disaster(PlannedFault[] faults)
    {
        Changes.Unused = _standby;
        await Timeline.Delay(HurryUs);
        Task<long> promotion = Task.FromResult(0L);
        Task<long?> promised = Task.FromResult<long?>(null);
        await Overlap(faults, async () =>
        {
            promised = _operator.Promotable(_standby);
            await Hurry(_random.Below(HurryUs));
            LoseSource();
            await Timeline.Delay(_random.Below(_random.Below(2) == 0 ? 100_000 : 2 * Second));
            promotion = _operator.Promote(_standby);
        });
        if (!await _schedule.Converge(_standby) || !await Finish(promotion, "The promotion")) return;
        long stamp = await promotion, least = Math.Max(_restStamp, promised.IsCompleted ? await promised ?? 0 : 0);
        if (stamp < least) Violated($"The promotion is at {stamp}, but the standby has had {least}", "CutDiffers");
        await Cut.CheckWhole(Changes.Watch.TimeOf(stamp));
        if (!IsClean || !await _schedule.Converge(_source)) return;
        _first.Load.Workload.IsPaused = true;
        await Changes.Audit();
        await Settle();
        await Changes.CatchUp();
        if (IsClean) await Cut.CheckCut(stamp, hasOwnLoad: _standby == _first);
        World.Counters.Count(Counter.Disasters);
        Changes.Unused = _source;
        Changes.MoveTo(_standby);
        if (IsClean) await Changes.Audit();
        _standby.JudgeReplicas();
    }

    // Only a source that syncs each write comes back from its death in the same era, so that its stream says what was lost.
    // It stays cut off in any case.
    private void LoseSource()
    {
        int way = _source.Plan.Log == AppendFsync.Always ? _random.Below(4) : 0;
        var processes = new ProcessFaults(_source, _random);
        if (way == 1) processes.KillEverything();
        else if (way > 1) processes.PowerFailureEverywhere();
        Separate(isOneWay: false);
    }

    private Mend Separate(bool isOneWay)
    {
        bool isOutgoing = _random.Below(2) == 0;
        Tell(isOneWay ? $"nothing passes {(isOutgoing ? "from" : "to")} the region of the source" : "the regions are separated");
        return new NetworkFaults(_source, _random)
            .Cut([.. PathsBetween().Where(path => !isOneWay || _source.Region.Contains(path.From) == isOutgoing)]);
    }

    private async Task<bool> Converge() => await _schedule.Converge(_source) && await _schedule.Converge(_standby);

    private async Task<bool> Finish(Task run, string what)
    {
        if (await Timeline.Until(() => run.IsCompleted || !IsClean, _source.HealBoundUs, Second / 100) && IsClean) await run;
        else if (IsClean) await Stalled($"{what} does not end: {_operator.Obstacle}");
        return run.IsCompleted && IsClean;
    }

    private async Task<bool> Rest()
    {
        await Changes.Audit();
        if (IsClean && _first.Plan.Clients > 0) await _first.JudgeAsync();
        _first.Load.Workload.IsPaused = true;
        await Settle();
        if (!await Timeline.Until(() => !IsClean || !Cut.Differences().Any(), _source.HealBoundUs, 2 * VirtualCluster.LookEveryUs))
        {
            await Stalled($"The standby does not catch up: {string.Join(", ", Cut.Differences().Take(4))}");
            return false;
        }

        if (IsClean) await Cut.CheckWhole(beforeUs: long.MaxValue);
        Task<long?> stamp = _operator.Promotable(_standby);
        await Timeline.Until(() => stamp.IsCompleted, 10 * Second);
        (_restStamp, _restedAtUs) = (await stamp ?? _restStamp, World.NowUs);
        foreach (VirtualCluster cluster in Both) cluster.JudgeReplicas();
        long requests = World.Counters[Counter.CopyRequests];
        if (requests == 0 || requests != (_copyRequests ??= requests))
            Violated($"There were {_copyRequests} requests for the first copy, and there are {requests} now", "NewCopy");
        _first.Load.Workload.IsPaused = false;
        Tell("at rest, with the same data on both sides");
        return IsClean;
    }

    /// <summary>Lets the last writes end.</summary>
    private Task Settle() => Timeline.Delay(HurryUs);

    // A gap, or a takeover in the source, ends the scenario, since the standby would need a new copy.
    private async Task Stalled(string text)
    {
        Task<StandbyStatus?> asking = _operator.Status(_standby);
        await Timeline.Until(() => asking.IsCompleted, 10 * Second);
        bool isExcused = (await asking)?.Cause switch
        {
            "changes-lost" => Changes.Watch.MayLack(_restStamp),
            "new-era" => _source.Inspector.Rulings.FirstLapseUs(_restedAtUs) != long.MaxValue,
            _ => false,
        };
        if (isExcused) World.Counters.Count(Counter.StandbysAtGaps);
        else Violated($"{text}\n    {_operator.Obstacle}", "StandbyStalls");
    }

    private IEnumerable<Write> AcknowledgedBy(VirtualCluster cluster, long sentAfterUs)
    {
        string[] ports = cluster.PrimaryPorts();
        return Changes.Traffic.Writes
            .Where(write => write.SentUs > sentAfterUs && write.Outcome == Histories.Outcome.Acknowledged && ports.Contains(write.Server));
    }

    // Its checks of the nodes' health are sometimes out of date.
    private Endpoint Balance(VirtualCluster cluster)
    {
        List<NodeSeat> seats = cluster.Seats.FindAll(static seat => seat.IsRunning);
        if (seats.Count == 0 || World.ChanceOfNetwork.Below(4) == 0) seats = cluster.Seats;
        NodeSeat seat = seats[World.ChanceOfNetwork.Below(seats.Count)];
        return new Endpoint(seat.Machine.Address, seat.PrimaryPort);
    }

    private IEnumerable<(Machine From, Machine To)> PathsBetween() =>
        _source.Region.SelectMany(one => _standby.Region.SelectMany(other => ((Machine, Machine)[])[(one, other), (other, one)]));

    private Task Hurry(long us)
    {
        _first.Load.Hurry(us + HurryUs / 2);
        return Timeline.Delay(us);
    }

    private void Violated(string text, string kind) => _first.Verdict.Violated(text, kind);

    private void Tell(string line) => _first.Inspector.Story.Add(line);
}
