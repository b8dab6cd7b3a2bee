using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Simulator.Load;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Faults;

/// <summary>
/// All members of one shard hang, or its primary runs an endless script, while clients of primary-port repeat calls that include it. Other
/// clients use the same keys and slots of the healthy shards. Each of their calls must succeed within <see cref="BoundUs"/>, not counting
/// the time in which an intent has one of its keys, or in which a node of another shard is in a long script itself.
/// </summary>
public sealed class SickShard(VirtualCluster cluster, SeededRandom random) : FaultSource(cluster, random)
{
    private const int SlotsEach = 3, Repeaters = 4, Probes = 3, RunLength = 12;
    private const long LookUs = 10_000, SickUs = 4 * Second;
    private const string Coverage = "cluster-require-full-coverage";

    private readonly List<RepeatingClient> _clients = [];
    private readonly List<Probe> _probes = [];
    private NodeSeat[] _healthy = [], _spared = [];
    private string[][] _tags = [];
    private string[] _unrelated = [];
    private bool _isSick;

    private long BoundUs => (Second / 2) + (20L * Cluster.Plan.LatencyUs);

    public async Task<Mend?> Begin()
    {
        bool wasPaused = Cluster.Load.Workload.IsPaused;
        Cluster.Load.Workload.IsPaused = true;
        await SetCoverage("no");
        bool isDone = await UntilCalm() && AnySeat(CanBeSpared) is { } primary && await Check(primary);
        await SetCoverage(Cluster.Plan.FullCoverage ? "yes" : "no");
        Cluster.Load.Workload.IsPaused = wasPaused;
        return isDone ? Nothing : null;
    }

    private async Task<bool> Check(NodeSeat primary)
    {
        List<NodeSeat> sick = ShardOf(primary);
        _healthy = [.. Cluster.Seats.Where(seat => seat != primary && IsPrimary(seat))];
        _tags = [TagsOf(primary), .. _healthy.Select(TagsOf)];
        _unrelated = [.. _tags[1..].Select(static tags => UnrelatedKeyIn(SlotOf(tags[0])))];
        _spared = [.. Cluster.Seats.Except(sick)];
        StartClients(_spared);
        AddClient(Cluster.ClientMachines[0], primary, RunOfWrites, 10 * SickUs);
        if (await Until(() => _probes.TrueForAll(static probe => probe.Successes >= 10), Cluster.HealBoundUs))
        {
            if (OneIn(2)) await Until(() => _tags.Any(tags => tags.Any(tag => HasIntent(tag + "run"))), Second);
            List<Mend?> cures = OneIn(3) ? [RunEndlessScript(primary)] : sick.ConvertAll(new ProcessFaults(Cluster, Random).Pause);
            _probes.ForEach(static probe => (probe.WaitedUs, probe.HasMetIntent) = (0, false));
            _isSick = true;
            for (long us = 0; us < SickUs && Cluster.Verdict.IsClean; us += LookUs)
            {
                await Delay(LookUs);
                _probes.ForEach(Look);
            }

            foreach (Mend cure in cures.OfType<Mend>()) await cure();
        }
        else Cluster.Verdict.Violated("primary-port does not serve a cluster at rest", nameof(SickShard));

        _clients.ForEach(static client => client.Stop());
        return _isSick;
    }

    private void StartClients(NodeSeat[] entries)
    {
        for (int i = 0; i < Repeaters + Probes; i++)
        {
            bool isProbe = i >= Repeaters;
            NodeSeat entry = entries[Random.Below(entries.Length)];
            long patienceUs = isProbe || OneIn(2) ? 10 * SickUs : (Second / 5) + Random.Below(Second);
            Machine machine = Cluster.ClientMachines[i % Cluster.ClientMachines.Count];
            AddClient(machine, entry, isProbe ? HealthyCall : CallWithSickShard, patienceUs);
            if (!isProbe) continue;
            var probe = new Probe(_clients[^1]);
            probe.Client.Ended = error => Ended(probe, error);
            _probes.Add(probe);
        }

        Cluster.Load.Hurry(SickUs + Second);
    }

    private void AddClient(Machine machine, NodeSeat entry, Func<string[][]> next, long patienceUs) =>
        Cluster.Load.AddClient(machine, transport =>
        {
            string address = $"{entry.Machine.Address}:{entry.PrimaryPort}";
            _clients.Add(new RepeatingClient(transport, address, next, 5_000 + Random.Below(20_000), patienceUs));
            return _clients[^1];
        });

    // A pipeline that becomes one transaction. No other client uses its keys, but all use its slots.
    private string[][] RunOfWrites() =>
        [.. Enumerable.Range(0, RunLength).Select(i => (string[])["SET", KeyOf(_tags[i % _tags.Length], "run"), "v"])];

    private string[][] CallWithSickShard()
    {
        string[] keys = [.. _tags.Where((_, shard) => shard <= 1 || !OneIn(3)).Select(tags => KeyOf(tags, "all"))];
        return Random.Below(4) switch
        {
            0 => [MultiSet(keys)],
            1 => [.. keys.Reverse().Select(static key => (string[])["SET", key, "v"]), ["MGET", .. keys]],
            _ => [["MGET", .. keys]],
        };
    }

    private string[][] HealthyCall()
    {
        string[] keys = [.. _tags[1..].Select(tags => KeyOf(tags, OneIn(2) ? "all" : "healthy"))];
        return Random.Below(6) switch
        {
            0 => [MultiSet(keys)],
            1 => [["MGET", .. keys]],
            2 => [["GET", keys[Random.Below(keys.Length)]]],
            3 => [["EVAL", "return redis.call('SET', KEYS[1], 'v')", "1", _unrelated[Random.Below(_unrelated.Length)]]],
            _ => [["SET", keys[Random.Below(keys.Length)], "v"]],
        };
    }

    private void Look(Probe probe)
    {
        if (probe.Client.Pending is not [var call]) return;
        if (call.Any(argument => argument.StartsWith('{') && HasIntent(argument))) probe.HasMetIntent = true;
        else if (!IsSparedNodeBusy() && (probe.WaitedUs += LookUs) > BoundUs) Blame(probe, $"has waited for {probe.WaitedUs / 1000} ms");
    }

    // A long script of the paused load may still be under way. Also, all nodes share a thread: if the endless script begins while a short
    // one on another node lets the world run, the short one cannot end first.
    private bool IsSparedNodeBusy() => Array.Exists(_spared, static seat => seat.Process is { IsInLongScript: true });

    private bool HasIntent(string key) => Array.Exists(_healthy, seat => TransactionFaults.HasIntent(seat, SlotOf(key), key));

    private void Ended(Probe probe, string? error)
    {
        if (error is null) probe.Successes++;
        if (_isSick && error is null) World.Counters.Count(Counter.CallsBesideSickShards);
        else if (_isSick && !probe.HasMetIntent) Blame(probe, $"has failed: {error}");
        (probe.WaitedUs, probe.HasMetIntent) = (0, false);
    }

    private void Blame(Probe probe, string what) => Cluster.Verdict.Violated(
        $"{string.Join(' ', probe.Client.Pending![0])} of {probe.Client} needs only healthy shards, and {what}", nameof(SickShard));

    private Mend RunEndlessScript(NodeSeat primary)
    {
        Tell($"{primary} runs a script that does not end");
        World.EndlessScripts++;
        Cluster.Operator.Send(primary.Address, null, "EVAL", $"for i = 1, {Process.EndlessSteps} do end", "0");
        return MendBy(() => World.EndlessScripts--);
    }

    private async Task SetCoverage(string value)
    {
        foreach (NodeSeat seat in Cluster.Seats) await Cluster.Operator.AskAsync(seat.Address, "CONFIG", "SET", Coverage, value);
    }

    /// <summary>Whether two other shards keep their majorities without this one.</summary>
    private bool CanBeSpared(NodeSeat primary)
    {
        List<NodeSeat> shard = ShardOf(primary), others = Cluster.Seats.FindAll(seat => seat != primary && IsPrimary(seat));
        bool Stays(NodeId id) => Cluster.Find(id) is { } voter && !shard.Contains(voter);
        return IsPrimary(primary) && others.Count >= 2 && primary.View!.Voters.Members.Length == 0
            && others.TrueForAll(seat => !Cluster.Plan.IsDurable || seat.Shards?.Leading?.HasMajority(Stays) == true);
    }

    private string[] TagsOf(NodeSeat primary) => [.. Enumerable.Range(Random.Below(1_000), 1 << 20).Select(static n => $"{{sick{n}}}")
        .Where(tag => primary.View!.Myself.Slots.Has(SlotOf(tag))).Take(SlotsEach)];

    private string KeyOf(string[] tags, string name) => tags[Random.Below(tags.Length)] + name;

    // A script waits for locked keys that have its hash tag, since it may reach them.
    private static string UnrelatedKeyIn(int slot) =>
        Enumerable.Range(0, int.MaxValue).Select(static n => $"other{n}").First(key => SlotOf(key) == slot);

    private static int SlotOf(string key) => SlotIndex.Of(Encoding.ASCII.GetBytes(key)).Value;

    private static string[] MultiSet(string[] keys) => ["MSET", .. keys.SelectMany(static key => (string[])[key, "v"])];

    /// <summary>A client whose calls need only healthy shards.</summary>
    private sealed class Probe(RepeatingClient client)
    {
        public RepeatingClient Client => client;

        public int Successes { get; set; }

        public long WaitedUs { get; set; }

        public bool HasMetIntent { get; set; }
    }
}
