// Scripts on the undeclared keys of a key group, through primary-port, all faults and slot moves. Checked at rest:
//
//   every node has the groups of the cluster, also one that has joined later
//   a script finds each job that was acknowledged, unless a fault may have lost writes
using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Load;

/// <summary>Jobs whose names would put them into all slots.</summary>
public sealed class GroupLoad : ISideLoad
{
    public const string Name = "groups", Groups = "jobs=jobs:";

    private const int MaxOpenCalls = 4;
    private const string AddScript = "return redis.call('SET', 'jobs:job:' .. ARGV[1], 1)";
    private const string ListScript = "return table.concat(redis.call('KEYS', 'jobs:job:*'), ' ')";

    private readonly VirtualCluster _cluster;
    private readonly List<string> _acknowledged = [];
    private long _restUs;
    private int _jobCount, _openCalls;

    public GroupLoad(VirtualCluster cluster)
    {
        (_cluster, _restUs) = (cluster, cluster.World.NowUs);
        cluster.Every(100_000, Add);
    }

    private static int Slot => KeyGroups.Parse(Groups).All[0].Slot.Value;

    public async Task Audit()
    {
        string[] expected = [.. _acknowledged];
        if (_cluster.Server(Slot) is not { } owner) return;
        foreach (NodeSeat seat in _cluster.Seats.Where(static seat => seat.View is { Nodes.Count: > 1, KeyGroups.IsAlone: false }))
            if ($"{seat.View!.KeyGroups.Active.InUse.Find("jobs")}" != Groups) _cluster.Verdict.Violated($"{seat} lacks the key group");
        Reply? listed = await ListJobs(owner);
        bool mayHaveLost = _cluster.Inspector.Rulings.FirstLapseUs(_restUs) != long.MaxValue;
        if (listed is not { Sign: '$', Text: var text }) _cluster.Verdict.Violated($"A script cannot list its key group: {listed}");
        else if (mayHaveLost) _acknowledged.Clear();
        else if (expected.Except(text.Split(' ')).FirstOrDefault() is { } missing) _cluster.Verdict.Violated($"The group lacks {missing}");
        else if (expected.Length > 0) _cluster.World.Counters.Count(Counter.KeyGroupsCompared);
        _restUs = _cluster.World.NowUs;
    }

    // Clients send long scripts also at rest, and in the simulator one lasts until those that began during it on other nodes have ended.
    private async Task<Reply?> ListJobs(NodeSeat owner)
    {
        long deadlineUs = _cluster.World.NowUs + _cluster.AuditBoundUs;
        while (true)
        {
            (bool hasEnded, Reply? listed, long sentUs) = (false, null, _cluster.World.NowUs);
            _cluster.Operator.Send(owner.Address, reply => (hasEnded, listed) = (true, reply), "EVAL", ListScript, "1", "jobs:queue");
            await _cluster.World.Timeline.Until(() => hasEnded, _cluster.AuditBoundUs, VirtualCluster.LookEveryUs);
            bool isBusy = listed is { Sign: '-', Text: var error } && error.StartsWith("BUSY ", StringComparison.Ordinal);
            bool hasMetScript = isBusy && owner.Process?.StalledAtUs >= sentUs;
            if (!hasMetScript || _cluster.World.NowUs >= deadlineUs) return listed;
        }
    }

    // A reply from before the last rest says nothing: a fault of that time may have undone it.
    private void Add()
    {
        NodeSeat seat = _cluster.Seats[_cluster.World.ChanceOfClients.Below(_cluster.Seats.Count)];
        if (_openCalls == MaxOpenCalls || seat.View is null) return;
        (int job, long sentUs) = (_jobCount++, _cluster.World.NowUs);
        _openCalls++;
        _cluster.Operator.Send(new Endpoint(seat.Machine.Address, seat.PrimaryPort), reply =>
        {
            _openCalls--;
            if (reply is { Sign: '+' } && sentUs >= _restUs) _acknowledged.Add($"jobs:job:{job}");
        }, "EVAL", AddScript, "1", "jobs:queue", $"{job}");
    }
}
