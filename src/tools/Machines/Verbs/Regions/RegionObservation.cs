using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>All regions at one time, as a node of each of their machines reports them. It needs no quorum in any.</summary>
internal sealed class RegionObservation
{
    private const int TimeoutMs = 3000;

    private readonly ILookup<string, RegionView> _views;

    public RegionObservation(MachineDirectory machine, NodeSession node)
    {
        string id = machine.Settings.Cluster;
        Dictionary<string, string> entries = node.KnownEntries(KnownRegion.AllEntries), goal = node.KnownEntries(ClusterGoal.Entry);
        var profile = RegionProfile.Parse(entries.GetValueOrDefault(RegionProfile.Entry), id);
        List<Endpoint> services = goal.ContainsKey(ClusterGoal.Entry) ? MachineSetup.ServicesIn(machine, goal)
            : [.. NodeSession.AllNodesOf(machine).Select(at => machine.Settings.ServiceAt(at.Host)).Distinct()];
        Own = new KnownRegion(id, profile.Name, services) { Reader = profile.Reader };
        Others = KnownRegion.AllIn(entries);
        Dictionary<Endpoint, Reply[]> replies = Ask(machine, [.. All.SelectMany(static region => region.FirstNodes())]);
        _views = All.SelectMany(region => region.FirstNodes().Where(replies.ContainsKey).Select(at => ViewOf(region, at, replies[at])))
            .Where(static view => view.IsOfRegion).ToLookup(static view => view.Region.Id);
        Others = Others.ConvertAll(region => Answers(region) ? region with { Name = _views[region.Id].First().Profile.Name } : region);
    }

    public KnownRegion Own { get; }

    public List<KnownRegion> Others { get; }

    public IEnumerable<KnownRegion> All => Others.Prepend(Own);

    /// <summary>The unfinished operations of the other regions that change this one too.</summary>
    public IEnumerable<Operation> SharedOperations => Others
        .SelectMany(region => ViewsOf(region).FirstOrDefault(static view => view.Operations is not null)?.Operations ?? [])
        .Where(static operation => !operation.HasEnded && Conflicts.SpansRegions(operation.Kind));

    public bool SeesWriter => All.Any(TakesWrites);

    /// <summary>What <c>hexad status</c> adds to the findings of <c>doctor</c>, which knows one address of a former source.</summary>
    public List<Finding> FindingsBeside(StatusReport report) =>
        [.. Findings(report.Commands, report.IsStandby).Where(found => report.Findings.All(other => other.Code != found.Code))];

    /// <summary>A standby learns that its source was recovered only if the one address that it has of it still answers.</summary>
    public Finding Explain(Finding found, CommandText commands)
    {
        if (found.Code != FindingCode.StandbyBehind) return found;
        List<KnownRegion> standbys = TakesWrites(Own) ? StandbysOf(Own) : [Own];
        if (standbys.Find(FollowsEndedStream) is not { } standby) return found;
        KnownRegion source = SourceOf(standby)!;
        AdvisedCommand copy = commands.ForMachine(MachineVerbs.Standby, LabelOf(standby), MachineVerbs.Of, LabelOf(source), "--replace");
        return found with
        {
            Problem = $"The standby {standby.Name} cannot follow {source.Name}, whose history was broken by a recovery or a restore.",
            Remedy = "It may have the only copy of some writes, so save its data first, with 'hexad export FILE.rdb' there. Then delete "
                + "its keys and copy again: " + copy.If(Precondition.DataUnneeded, standby.Name),
        };
    }

    /// <summary>Null if the cluster knows no other region.</summary>
    public static RegionObservation? IfAny(MachineDirectory machine, NodeSession node) =>
        KnownRegion.AllIn(node.Facts).Count == 0 ? null : new RegionObservation(machine, node);

    /// <summary>Those of the other regions, each if possible by a node that is not cut off.</summary>
    public List<RegionSize> Sizes() => Others.ConvertAll(region =>
    {
        RegionView? view = _views[region.Id].Where(static it => it.Info.Number("cluster_size") > 0)
            .MaxBy(static it => it.Info["cluster_state"] == "ok");
        return new RegionSize(region.Name, (view?.Node ?? region.Services[0]).Host, TakesWrites(region),
            (int)(view?.Info.Number("cluster_size") ?? 0), view?.Info.Number("maxmemory") ?? 0);
    });

    /// <summary>The regions with this name, id or machine.</summary>
    public KnownRegion[] Matching(string name) =>
        [.. All.Where(region => region.Name == name || region.Id == name || region.Services.Exists(at => at.Host == name))];

    /// <summary>What stands for a region in a command: its name, or its id if the name is ambiguous.</summary>
    public string LabelOf(KnownRegion region) => Matching(region.Name).Length == 1 ? region.Name : region.Id;

    public IEnumerable<RegionView> ViewsOf(KnownRegion region) => _views[region.Id];

    public bool Answers(KnownRegion region) => _views.Contains(region.Id);

    /// <summary>A node that is behind may not know of a seal yet, and one that joins knows nothing.</summary>
    public bool TakesWrites(KnownRegion region) =>
        Witnesses(region).Any(static view => view.TakesWrites) && RefusingRole(region) is null;

    public string StateOf(KnownRegion region) => !Answers(region) ? "silent" : RefusingRole(region) ?? "writable";

    /// <summary>The other regions that follow one which takes writes.</summary>
    public List<KnownRegion> StandbysOf(KnownRegion source) =>
        Others.FindAll(region => !TakesWrites(region) && SourceOf(region)?.Id == source.Id);

    // Committed entries replace a node's copy. Both are requested at once, so that a region without a quorum costs only one timeout.
    private static Dictionary<Endpoint, Reply[]> Ask(MachineDirectory machine, Endpoint[] nodes)
    {
        Task<Dictionary<Endpoint, Reply[]>> committed =
            Ambient.Start(() => AskWith("GET", ["CLUSTER", "FACTS", "GET", Operation.EntryPrefix]));
        Dictionary<Endpoint, Reply[]> answers = AskWith("COPY");
        foreach ((Endpoint node, Reply[] replies) in Ambient.ResultOf(committed)) answers[node] = replies;
        return answers;

        Dictionary<Endpoint, Reply[]> AskWith(string action, params string[][] more) => QuickCalls.Ask(machine, nodes, TimeoutMs,
        [
            ["CLUSTER", "FACTS", action, KnownRegion.AllEntries], ["INFO", "facts", "memory", "standby"],
            ["CLUSTER", "INFO"], ["CLUSTER", "NODES"], .. more,
        ]);
    }

    private static RegionView ViewOf(KnownRegion region, Endpoint node, Reply[] replies)
    {
        if (!NodeView.TryParse(replies[3].Text, out List<NodeView> nodes)) nodes = [];
        return new(region, node, new ClusterFacts(_ => replies[0]).ReadCopy(), new InfoFields($"{replies[1].Text}\n{replies[2].Text}"))
        {
            IsSpare = nodes.Exists(static it => it is { IsMyself: true, IsSlave: false, Slots.Count: 0 }),
            Operations = replies.Length > 4 ? RegionOperations.In(replies[4], replies[1]) : null,
            KnownNodes = [.. nodes.Where(static it => it is { Host.Length: > 0, Port: > 0 })
                .Select(static it => new Endpoint(it.Host, it.Port))],
        };
    }

    // A spare hears of a new role a second after the shards. It counts only if their nodes are silent or cut off.
    private IEnumerable<RegionView> Witnesses(KnownRegion region)
    {
        RegionView[] ofShards = [.. _views[region.Id].Where(static view => !view.IsSpare)];
        return Array.Exists(ofShards, static view => view.Info["cluster_state"] == "ok") ? ofShards : _views[region.Id];
    }

    // A standby that has changed its source is still registered at the former.
    private KnownRegion? SourceOf(KnownRegion standby) =>
        (from source in All.Where(TakesWrites)
         from view in _views[source.Id]
         from reader in RegisteredReader.AllOf(view.Info)
         where reader.Id == standby.Reader
         orderby reader.IdleMs
         select source).FirstOrDefault();

    // A recovery keeps the identity of the data and the readers, and begins a later stream. Any doubt counts against a deletion.
    private bool FollowsEndedStream(KnownRegion standby)
    {
        if (SourceOf(standby) is not { } source || Witnesses(source).FirstOrDefault(IsAtRest)?.Info is not { } present) return false;
        string? stream = RegisteredReader.AllOf(present).FirstOrDefault(reader => reader.Id == standby.Reader)?.Stream;
        return StandbyStatus.EraOf(stream) < StandbyStatus.EraOf(present["facts_stream"]) && Answers(standby)
            && Witnesses(standby).All(view => view.Info["standby_state"] == "following" && view.Info["standby_source_stream"] == stream
                && view.Info["standby_source_identity"] == present["facts_identity"]);

        // An unfinished catch-up may still need the standby's keys.
        static bool IsAtRest(RegionView view) => view.Info["cluster_state"] == "ok" && view.Info[OperationStatus.PauseField] != "1"
            && view.Operations?.TrueForAll(static it => it.HasEnded || it.Kind is OperationKind.Join or OperationKind.Drain) == true;
    }

    private string? RefusingRole(KnownRegion region) =>
        Witnesses(region).Select(static view => view.Role).FirstOrDefault(static role => role is not ("none" or "promoted"));

    private IEnumerable<Finding> Findings(CommandText commands, bool isStandby)
    {
        foreach (KnownRegion other in Others)
        {
            string label = LabelOf(other);
            if (!Answers(other))
            {
                Remedy ifGone = "If that whole region is gone for good";
                AdvisedCommand promotion = commands.ForMachine(MachineVerbs.Promote).If(Precondition.Chosen);
                if (isStandby && !SeesWriter)
                    ifGone += ", let this one take the writes with '" + promotion + "'. Then";
                // A missing source, a missing standby and a pending fence are risks of their own.
                yield return Finding.Note(FindingCode.RegionAbsent, other.Name,
                    $"The region {other.Name} does not answer at {other.Addresses}.", "Secrets cannot be replaced without it.",
                    ifGone + ": " + commands.ForMachine("regions", "--forget", label).If(Precondition.GoneForGood, other.Name));
                continue;
            }

            AdvisedCommand part = commands.ForMachine("regions", "--forget", label, "--yes").If(Precondition.Chosen);
            if (TakesWrites(Own) && TakesWrites(other))
            {
                yield return Finding.Risk(FindingCode.TwoSidesWrite, other.Name,
                    $"Two regions take writes: this one, and {other.Name} at {other.Addresses}.", "Each gets writes that the other lacks.",
                    "Keep clients away from the old one. " + Sealing(other, commands) + "If they are to stay apart: " + part);
            }

            if (_views[other.Id].Any(view => view.HasForgotten(Own.Id)))
            {
                yield return Finding.Risk(FindingCode.RegionForgotten, other.Name, $"The region {other.Name} has forgotten this one.",
                    "Its next rotation locks this one out.",
                    "For a standby, set up new directories with 'hexad create --standby-of'. If they are to stay apart: " + part);
            }
        }
    }

    // A stream is named after its era, and only the later promotion can seal the other region.
    private Remedy Sealing(KnownRegion other, CommandText commands)
    {
        RegionView? promoted = _views[Own.Id].Concat(_views[other.Id]).Where(static view => view.Role == "promoted")
            .MaxBy(static view => StandbyStatus.EraOf(view.Info["facts_stream"]) ?? 0);
        if (promoted is null) return "";
        return "To seal it, run '" + commands.ForMachine(MachineVerbs.Promote, promoted.Node.Host).If(Precondition.Chosen) + "'. ";
    }
}
