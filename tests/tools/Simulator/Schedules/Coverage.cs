using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Histories;
using Hexad.Simulator.Faults;
using Hexad.Simulator.Virtual;
using Hexad.Traffic;

namespace Hexad.Simulator.Schedules;

/// <summary>How often each fault, rare state and kind of request was reached, and the excused losses, in one run or many.</summary>
public sealed class Coverage
{
    private static readonly Enum[] Expected =
        [.. Enum.GetValues<FaultKind>(), .. Enum.GetValues<Counter>(), .. Enum.GetValues<LoadEvent>()];

    private readonly Dictionary<Enum, long> _counts = Expected.ToDictionary(static each => each, static _ => 0L);
    private readonly SortedDictionary<string, (long Faults, long Writes, long Largest)> _losses = new(StringComparer.Ordinal);

    /// <summary>What has to be reached, and never was.</summary>
    public Enum[] Missing => Array.FindAll(Expected, each => _counts[each] == 0 && each is not >= Counter.Gaps);

    /// <summary>What only durable clusters can reach, and was never reached.</summary>
    public Enum[] MissingOfDurable => Array.FindAll(Missing,
        static each => each is >= Counter.DurableClusters or LoadEvent.Uncommitted or >= FaultKind.LaggingMember
            or (>= FaultKind.SwitchedDurability and < FaultKind.LossInTransaction));

    /// <summary>The count of a <see cref="FaultKind"/>, a <see cref="Counter"/> or a <see cref="LoadEvent"/>.</summary>
    public long this[Enum what] => _counts[what];

    /// <summary>Counts a fault that has taken effect.</summary>
    public void Add(FaultKind kind) => _counts[kind]++;

    /// <summary>Adds what a cluster has reached, after its end.</summary>
    public void Add(VirtualCluster cluster)
    {
        foreach (Counter counter in Enum.GetValues<Counter>()) _counts[counter] += cluster.World.Counters[counter];
        foreach ((LoadEvent kind, long count) in cluster.Load.Workload.Counts) _counts[kind] += count;
        History history = cluster.Load.Workload.History;
        _counts[Counter.WritesAcknowledged] += history.AcknowledgedWrites;
        _counts[Counter.ReadsAnswered] += history.Reads;
        _counts[Counter.UnknownOutcomes] += history.UnknownOutcomes;
        Promise promise = cluster.Plan.Persistence;
        if (cluster.Plan.IsDurable) _counts[Counter.DurableClusters]++;
        _counts[cluster.Plan.IsSmall ? Counter.SmallClusters : Counter.LargeClusters]++;
        _counts[promise == Promise.Always ? Counter.WithSyncAlways : promise == Promise.EverySecond ? Counter.WithSyncEverySecond
            : promise == Promise.Snapshots ? Counter.WithSnapshots : Counter.WithoutPersistence]++;
        foreach (ExcusedLoss loss in cluster.Judgment?.Losses ?? [])
            AddLoss($"{cluster.Plan.Promise.Name}, {cluster.Inspector.Rulings.NameOf(loss.Excuse)}", (1, loss.Writes, loss.Writes));
    }

    public void Add(Coverage other)
    {
        foreach (Enum each in Expected) _counts[each] += other._counts[each];
        foreach ((string name, (long, long, long) loss) in other._losses) AddLoss(name, loss);
    }

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach (IGrouping<Type, Enum> group in Expected.GroupBy(static each => each.GetType()))
        {
            text.Append(group.Key == typeof(FaultKind) ? "faults\n" : group.Key == typeof(Counter) ? "states\n" : "load\n");
            foreach (Enum[] row in group.Chunk(3))
                text.AppendJoin("", row.Select(each => $"  {each,-24}{(_counts[each] == 0 ? "never" : _counts[each]),10}")).Append('\n');
        }

        text.Append($"{"excused losses",-52}{"faults",10}{"writes",10}{"largest",10}\n");
        foreach ((string name, (long faults, long writes, long largest)) in _losses)
            text.Append($"  {name,-50}{faults,10}{writes,10}{largest,10}\n");
        return text.ToString();
    }

    private void AddLoss(string name, (long Faults, long Writes, long Largest) loss)
    {
        (long faults, long writes, long largest) = _losses.GetValueOrDefault(name);
        _losses[name] = (faults + loss.Faults, writes + loss.Writes, Math.Max(largest, loss.Largest));
    }
}
