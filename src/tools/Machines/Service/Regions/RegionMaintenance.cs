using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The duty of the manager's machine towards the other regions. In each round it visits them: it learns what they know, takes the users
/// of the source, and delivers a pending fence. The nodes know only one address of their source, and this knows all.
/// </summary>
internal sealed class RegionMaintenance(MachineDirectory machine, Regions regions, LocalNodes nodes) : IDisposable
{
    private const int LateMs = 10_000, SilentPauseMs = 30_000, RegisterAfterMs = 60_000;

    private readonly SortedDictionary<string, RegionLink> _links = new(StringComparer.Ordinal);

    private readonly SourceBucketFollower _bucket = new(machine);

    // When each region was last seen to know this one.
    private readonly Dictionary<string, long> _knownAtMs = [];

    // Of the regions that have answered in this round.
    private readonly List<RegionShape> _shapes = [];
    private readonly List<Operation> _sharedOperations = [];

    private string OwnId => machine.Settings.Cluster;

    public void Dispose()
    {
        foreach (RegionLink link in _links.Values.ToArray()) link.Dispose();
    }

    public void Run(NodeSession node, ClusterLog log)
    {
        Dictionary<string, string> entries = node.Facts.ReadCopy(KnownRegion.AllEntries);
        List<KnownRegion> others = KnownRegion.AllIn(entries);
        KeepLinks(others);
        _shapes.Clear();
        _sharedOperations.Clear();
        if (others.Count == 0)
        {
            if (MayDivide(node)) FollowDivisions(node, log, others, isStandby: false);
            OperationNotes.Store(machine, node, _sharedOperations);
            return;
        }

        Reply reply = node.Call("CLUSTER", "STANDBY", "STATUS");
        if (StandbyStatus.Of(name => reply.Find(name)?.Text) is not { } status) return;
        var round = new Round(node, log, entries, status, reply.Find("source-identity")?.Text ?? "");
        Publish(round);

        List<string> failures = [];
        bool isSourceFound = false;
        foreach (KnownRegion region in others.OrderBy(region => _links[region.Id].Silence is not null))
        {
            // Each machine of a lost region costs a timeout, which must not keep delaying the users.
            RegionLink link = _links[region.Id];
            if (isSourceFound && link.Silence is not null && Ambient.NowMs < link.ObservedAtMs + SilentPauseMs) continue;
            bool wasSilent = link.Silence is not null;
            if (link.Observe(region) is not { } view)
            {
                if (!wasSilent) log.Line($"The region {region.Name} does not answer. {link.Silence}");
                Search(region);
                continue;
            }

            isSourceFound |= view.IsSourceOf(status);
            failures.AddRange(Visit(round, view, link.Session));
        }

        if (MayDivide(node)) FollowDivisions(node, log, others, status.IsStandby);
        log.Console.Flush();
        OperationNotes.Store(machine, node, _sharedOperations);
        if (failures.Count > 0) throw new MachineException(string.Join(' ', failures.Distinct()));
    }

    // Each region tells the other of its new addresses. That fails if the containers of both have moved at once.
    private void Search(KnownRegion region)
    {
        foreach (string address in PeerList.AddressesOf(region.Containers).Except(region.Services.Select(static service => service.Host)))
            if (regions.TryMeet(address)) return;
    }

    // The node's copy is read, since a region without a quorum must not delay the round.
    private void CollectOperations(NodeSession other)
    {
        List<Operation> shared = Operation.AllIn(other.Facts.ReadCopy(Operation.EntryPrefix))
            .FindAll(static it => !it.HasEnded && Conflicts.SpansRegions(it.Kind));
        if (shared.Count == 0) return;
        var silences = new Silences(new InfoFields(other.Call("INFO", "facts").Text));
        _sharedOperations.AddRange(shared.Select(silences.AddTo));
    }

    private void KeepLinks(List<KnownRegion> others)
    {
        foreach (string id in _links.Keys.Except(others.Select(static region => region.Id)).ToArray())
        {
            _links[id].Dispose();
            _links.Remove(id);
        }

        foreach (KnownRegion region in others.Where(region => !_links.ContainsKey(region.Id))) _links[region.Id] = new RegionLink(machine);
    }

    private bool MayDivide(NodeSession node) =>
        machine.Settings.IsSingleShard && ((machine.IsSingleShard && _links.Count > 0) || node.KnownGoal()?.IsDividing == true);

    private void NoteShape(Round round, RegionView view, NodeSession other)
    {
        if (MayDivide(round.Node) && RegionShape.Read(view.Region.Id, other) is { } shape) _shapes.Add(shape);
    }

    private void FollowDivisions(NodeSession node, ClusterLog log, List<KnownRegion> others, bool isStandby)
    {
        if (RegionShape.Read(OwnId, node) is not { } own) return;
        Division? next = own.Follow([.. others.Select(static region => region.Id)], _shapes, isStandby);
        if (next == own.Goal.Division) return;
        ClusterError? error = new GoalStore(node.Node, machine.Login, log.Commands)
            .Amend((goal, _) => goal.Division == own.Goal.Division ? goal with { Division = next } : goal);
        if (error is not null) throw new MachineException($"This region cannot take part in the resharding. {error.Line}");
    }

    private void Publish(Round round)
    {
        string reader = RegionProfile.ReaderOf(round.Status.Id);
        bool usersFollow = round.Node.Known(UserBaseline.Entry) is not null;
        string? backup = round.Node.Known(BackupAssignment.Entry);
        string containers = string.Join(',', new MachineIdentity(machine).Roster.Members.Select(static it => it.Name).Except([""]));
        string Updated(string? text)
        {
            RegionProfile profile = RegionProfile.Parse(text, OwnId) with
            {
                Id = OwnId,
                Reader = reader,
                UsersFollow = usersFollow,
                Containers = containers.Length > 0 ? containers : null,
            };
            return RegionNoteDuty.WithBackup(profile, machine, backup).Encode();
        }

        string? published = round.Entries.GetValueOrDefault(RegionProfile.Entry);
        if (published != Updated(published)) round.Node.Facts.Update(RegionProfile.Entry, Updated);
    }

    // Returns the failures. No step depends on another.
    private List<string> Visit(Round round, RegionView view, NodeSession other)
    {
        Action[] steps =
        [
            () => DeliverFence(round, view, other), () => FollowUsers(round, view, other), () => Learn(round, view),
            () => ExchangeMachines(round, view), () => CollectOperations(other),
            () => NoteShape(round, view, other), () => DismissSupersededSwitches(round, view), () => FollowBucket(round, view),
        ];
        List<string> failures = [];
        foreach (Action step in steps)
        {
            try
            {
                step();
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                failures.Add($"With the region {view.Region.Name}: {e.Message}");
            }
        }

        return failures;
    }

    // The former source checks the identity and the era, as it does for the fence of a node.
    private void DeliverFence(Round round, RegionView view, NodeSession other)
    {
        StandbyStatus status = round.Status;
        if (status.State != StandbyState.Promoted || !view.IsSourceOf(status) || !machine.Nodes.Any(HasPendingFence)) return;
        other.Call("CLUSTER", "FENCE", regions.ClientPort.Host, $"{regions.ClientPort.Port}", $"{status.Id}", round.SourceIdentity,
            $"{status.EraOfPromotion}");
        round.Node.Call("CLUSTER", "STANDBY", "NOFENCE");
        round.Log.Line($"The former source, the region {view.Region.Name}, refuses writes now.");
    }

    // The later command could not reach this region. A running switch notices that by itself.
    private static void DismissSupersededSwitches(Round round, RegionView view)
    {
        bool IsSuperseded(Operation operation) => operation.State == OperationState.Failed
            && SwitchRequest.IsSuperseded(operation, view.Region.Id, view.Entries.GetValueOrDefault(SwitchFence.Entry));

        if (!Operation.AllIn(round.Node.Facts.ReadCopy(Operation.EntryPrefix)).Exists(IsSuperseded)) return;
        foreach (Operation ended in RegionOperations.Dismiss(round.Node, IsSuperseded))
            round.Log.Line($"The {ended.Title} has ended, since a later command has decided the role of {view.Region.Name}.");
    }

    private bool HasPendingFence(Endpoint node) =>
        nodes.TryCall(node, "INFO", "standby") is { } info && InfoText.Number(info.Text, "standby_fence_pending") == 1;

    // A sealed region still serves reads.
    private void FollowUsers(Round round, RegionView view, NodeSession other)
    {
        bool leads = round.Status.IsStandby ? view.IsSourceOf(round.Status) : view.IsSuccessorOf(round.Status);
        if (!leads || !view.TakesWrites) return;
        if (new UserFollower(OwnId, round.Node).Follow(view.Region.Id, other) is [_, ..] changed)
            round.Log.Line($"These users have been changed as in the region {view.Region.Name}: {string.Join(", ", changed)}.");
    }

    private void FollowBucket(Round round, RegionView view)
    {
        if (round.Status.IsStandby && view.IsSourceOf(round.Status) && _bucket.Follow(round.Node, view))
            round.Log.Line($"This region has got the key and the login for the bucket of the region {view.Region.Name}.");
    }

    private void Learn(Round round, RegionView view)
    {
        ClusterFacts facts = round.Node.Facts;
        string copy = RegionProfile.CopyPrefix + view.Region.Id;
        if (round.Entries.GetValueOrDefault(copy) != view.Profile.Encode()) facts.Update(copy, _ => view.Profile.Encode());
        if (view.HasForgotten(OwnId)) return;

        List<KnownRegion> known = KnownRegion.AllIn(round.Entries);
        foreach (KnownRegion region in known.Where(region => view.HasForgotten(region.Id)))
        {
            Regions.Forget(round.Node.Call, region);
            round.Log.Line($"The region {region.Name} is forgotten, as in the region {view.Region.Name}.");
        }

        string[] familiar =
            [OwnId, .. known.Select(static it => it.Id), .. KnownRegion.IdsUnder(KnownRegion.ForgottenPrefix, round.Entries)];
        foreach (KnownRegion third in KnownRegion.AllIn(view.Entries).Where(third => !familiar.Contains(third.Id)))
        {
            var profile = new RegionProfile(third.Id, third.Name, third.Reader);
            facts.TrySet(RegionProfile.CopyPrefix + third.Id, expected: null, profile.Encode());
            facts.TrySet(KnownRegion.Prefix + third.Id, expected: null, view.Entries[KnownRegion.Prefix + third.Id]);
        }
    }

    // Keeps the other region's list of this one's machines current, and lets a standby follow a machine that answers.
    private void ExchangeMachines(Round round, RegionView view)
    {
        if (view.HasForgotten(OwnId)) return;
        List<Endpoint> own = MachineSetup.ServicesIn(machine, round.Node.Facts.ReadCopy(ClusterGoal.Entry));
        KnownRegion? listed = KnownRegion.AllIn(view.Entries).Find(region => region.Id == OwnId);
        // A rotation with --forget-other-regions gets the time to finish.
        if (listed is not null || !_knownAtMs.ContainsKey(view.Region.Id)) _knownAtMs[view.Region.Id] = Ambient.NowMs;
        bool isOutdated = listed is null ? Ambient.NowMs >= _knownAtMs[view.Region.Id] + RegisterAfterMs
            : !listed.Services.ToHashSet().SetEquals(own);
        bool needsAddress = view.IsSourceOf(round.Status) && LacksSource(round.Status, own);
        if (!isOutdated && !needsAddress) return;
        Endpoint clientPort = regions.Exchange([.. view.Region.Services.OrderBy(at => at.Host != view.Node.Host)], []).ClientPort;
        // The log has the error, the standby's own findings show the lost source, and the next round tries again.
        if (needsAddress) _ = Procedures.ChangeSourceAddress(round.Node.Node, clientPort, machine.Login, round.Log);
    }

    // A machine of this region may have got the former address of the source.
    private bool LacksSource(StandbyStatus status, List<Endpoint> own) =>
        status is { IsStandby: true, LagMs: null or > LateMs } && Endpoint.TryParse(status.Source, out Endpoint source)
        && (own.Exists(service => source == service with { Port = machine.Settings.TlsPort }) || !nodes.Answers(source));

    /// <summary>This region at the start of a round.</summary>
    private sealed record Round(
        NodeSession Node, ClusterLog Log, Dictionary<string, string> Entries, StandbyStatus Status, string SourceIdentity);
}
