using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Simulator.Checks;
using Hexad.Simulator.Schedules;
using Hexad.Simulator.Virtual;
using Hexad.Traffic.Changes;

namespace Hexad.Simulator.Load;

/// <summary>
/// Writers and a reader of the stream of changes, while clocks are up to five seconds apart. Only a takeover excuses a new era, and only
/// the failure of all members of a shard a gap.
/// </summary>
public sealed class ChangeLoad : ISideLoad
{
    public const string Name = "changes";

    private static readonly long[] TimeoutsUs = [500_000, ChangeTraffic.AuditTimeoutUs];

    private readonly Dictionary<VirtualCluster, HistoryWatch> _watches = [];
    private readonly List<VirtualClient> _clients = [];
    private long _auditedAtUs;

    /// <param name="clusters">Each gets clients. The first is the source, and its load sets the pace.</param>
    public ChangeLoad(params VirtualCluster[] clusters)
    {
        (Source, _auditedAtUs) = (clusters[0], clusters[0].World.NowUs);
        Traffic = new ChangeTraffic(Source.Load.Workload, World.ChanceOfClients.Next(), IsExcused)
        {
            IsSharded = !Source.Plan.IsSingleShard,
        };
        foreach (VirtualCluster cluster in clusters)
        {
            _watches.Add(cluster, new HistoryWatch(cluster));
            int first = World.ChanceOfClients.Below(3);
            foreach ((int i, Machine machine) in cluster.Machines.Index()) cluster.StepWallClock(machine, (first + i) % 3 * 2_500_000L);
            string[] Ports() => cluster == Unused ? [] : cluster.PrimaryPorts();
            foreach ((Machine machine, long timeoutUs) in cluster.ClientMachines.Zip(TimeoutsUs))
                _clients.Add(Source.Load.AddClient(machine, transport => Traffic.NewWriter(transport, Ports, timeoutUs)));
        }

        foreach (VirtualCluster cluster in clusters)
        {
            string[] Ports() => cluster == Source ? [.. cluster.PrimaryPorts(), .. cluster.Load.Seeds] : [];
            _clients.Add(Source.Load.AddClient(cluster.ClientMachines[0], transport => Traffic.NewReader(transport, Ports)));
        }
    }

    public ChangeTraffic Traffic { get; }

    /// <summary>The cluster whose stream is read.</summary>
    public VirtualCluster Source { get; private set; }

    /// <summary>The cluster whose writers wait, or null.</summary>
    public VirtualCluster? Unused { get; set; }

    public HistoryWatch Watch => _watches[Source];

    private World World => Source.World;

    /// <summary>The reader begins anew at another cluster.</summary>
    public void MoveTo(VirtualCluster source)
    {
        Source = source;
        Traffic.BeginAnew();
    }

    public async Task Audit()
    {
        Traffic.BeginAudit();
        if (!await EndAudit() && (Source.Plan.ScriptSteps == 0 || !await Source.Load.Workload.WhilePaused(EndAudit)))
        {
            Source.Verdict.Violated($"The write of an audit does not reach the reader of changes, which is at {Traffic.Reading?.Position}" +
                $"\n    {string.Join("\n    ", _clients)}", "ChangesStall");
        }

        foreach (string violation in Traffic.Violations.Take(3)) Source.Verdict.Violated(violation, "ChangesDiffer");
        Source.Inspector.Story.Add($"the reader has {Traffic.Reading?.Changes.Count} changes since it began");
        World.Counters.Count(Counter.AuditsOfChanges);
        _auditedAtUs = World.NowUs;
    }

    /// <summary>Waits until the reader has all that was written, and checks nothing.</summary>
    public async Task CatchUp()
    {
        Traffic.IsCatchingUp = true;
        if (!await World.Timeline.Until(() => !Traffic.IsCatchingUp, Source.AuditBoundUs, VirtualCluster.LookEveryUs))
            Source.Verdict.Violated($"The reader of changes does not catch up\n    {string.Join("\n    ", _clients)}", "ChangesStall");
    }

    private Task<bool> EndAudit() => World.Timeline.Until(() => Traffic.Violations.Count > 0 || Traffic.TryEndAudit(),
        Source.AuditBoundUs + TimeoutsUs[^1], VirtualCluster.LookEveryUs / 10);

    private bool IsExcused(Break found)
    {
        Source.Inspector.Story.Add($"the reader of changes gets {found.Error}");
        World.Counters.Count(found.IsGap ? Counter.Gaps : Counter.NewEras);
        return found.IsGap ? Watch.MayLack(found.Stamp) : Source.Inspector.Rulings.FirstLapseUs(_auditedAtUs) != long.MaxValue;
    }
}
