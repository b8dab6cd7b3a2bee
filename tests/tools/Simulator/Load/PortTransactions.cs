using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Traffic.Transactions;

namespace Hexad.Simulator.Load;

/// <summary>Transactions and scripts across shards. At rest there must be no cycle, no wrong sum and no lock.</summary>
public sealed class PortTransactions : ISideLoad
{
    public const string Name = "transactions";

    private const long OverloadUs = 15_000;

    // Some clients leave in the middle of a transaction, and one stays to see how the port ends it.
    private static readonly long[] TimeoutsUs = [500_000, 1_500_000, 4_000_000, 20_000_000];
    private readonly VirtualCluster _cluster;
    private readonly TransactionLoad _load;
    private readonly List<object> _clients = [];
    private long _judgedAtUs;

    public PortTransactions(VirtualCluster cluster)
    {
        (_cluster, _judgedAtUs) = (cluster, cluster.World.NowUs);
        // A batch waits only if its keys are on many shards.
        _load = new TransactionLoad(cluster.Load.Workload, World.ChanceOfClients.Next(), listCount: cluster.Plan.IsOverloaded ? 12 : 6)
        {
            UsesCopies = cluster.Plan.UsesCopies,
            VariesBursts = cluster.Plan.HasBatches,
        };
        foreach ((int index, long timeoutUs) in TimeoutsUs.Index())
        {
            _clients.Add(cluster.Load.AddClient(cluster.ClientMachines[index % cluster.ClientMachines.Count],
                transport => new TransactionClient(_load, transport, cluster.PrimaryPorts, timeoutUs)));
        }

        foreach (long timeoutUs in cluster.Plan.HasBatches ? [.. TimeoutsUs, TimeoutsUs[1]] : TimeoutsUs[..2])
        {
            _clients.Add(cluster.Load.AddClient(cluster.ClientMachines[0],
                transport => new TransactionClient(_load, transport, PortsForBurst, timeoutUs) { SendsBursts = true }));
        }
    }

    private World World => _cluster.World;

    public async Task Audit()
    {
        _load.BeginAudit();
        bool isRead = await ReadAll() || (_cluster.Plan.ScriptSteps > 0 && await _cluster.Load.Workload.WhilePaused(ReadAll));
        long deadlineUs = World.NowUs + _cluster.AuditBoundUs;
        string? left;
        while ((left = await FindLeftovers()) is not null && isRead && World.NowUs < deadlineUs)
            await World.Timeline.Delay(5 * VirtualCluster.LookEveryUs);

        long lapseUs = _cluster.Inspector.Rulings.FirstLapseUs(_judgedAtUs);
        _judgedAtUs = World.NowUs;
        _cluster.Inspector.Story.Add($"{_load.Acknowledged} transactions are acknowledged so far, and {_load.Unknown} unknown"
            + (lapseUs == long.MaxValue ? "" : $"; parts may be lost since {lapseUs / 1000} ms"));
        if (_load.Judge(lapseUs) is { } found) _cluster.Verdict.Violated($"{found}", $"{found.Kind}");
        if (!isRead)
            _cluster.Verdict.Violated($"primary-port does not serve all keys\n    {string.Join("\n    ", _clients)}", "Unreadable");
        if (left is not null) _cluster.Verdict.Violated($"no client has a transaction open, but {left}", "LockLeft");
    }

    // The nodes are busy while a burst is on its way, so that all of it arrives in one iteration.
    private string[] PortsForBurst()
    {
        if (_cluster.Plan.HasBatches) _cluster.Seats.ForEach(seat => seat.Process?.StayBusy(Math.Min(4 * _cluster.Plan.LatencyUs, 2_000)));
        if (_cluster.Plan.IsOverloaded) _cluster.Seats[World.ChanceOfClients.Below(_cluster.Seats.Count)].Process?.StayBusy(OverloadUs);
        return _cluster.PrimaryPorts();
    }

    private Task<bool> ReadAll() => World.Timeline.Until(() => !_load.IsAuditing, _cluster.AuditBoundUs + TimeoutsUs[^1]);

    private async Task<string?> FindLeftovers()
    {
        foreach (NodeSeat seat in _cluster.Seats.Where(static seat => seat.ShouldRun))
        {
            Reply? info = await _cluster.Operator.AskAsync(seat.Address, "INFO", "transactions");
            if (TransactionLoad.LeftIn(info?.Text ?? "no reply") is { } left) return $"{seat} has {left}";
        }

        return null;
    }
}
