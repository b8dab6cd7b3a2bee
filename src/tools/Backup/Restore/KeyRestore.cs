using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>Restores all keys of the chosen slots and databases, with their key groups and definitions.</summary>
internal sealed class KeyRestore(ClusterRequest request, RestoreSource source, RestoreAttempt attempt, ClusterLog log) : IRestoreMethod
{
    private readonly ClusterMap _map = attempt.Map;
    private KeyGroups _groups = KeyGroups.None;
    private RestoreCopy? _copy;

    public long WrittenCount => _copy?.Counts.Written ?? 0;

    private StateFile Marker => attempt.Marker ??= NewMarker();

    private bool Resumes => attempt.Earlier.HasBegun || Marker.Exists;

    private Policy Policy => request.Exact ? Policy.Exact : request.Replace ? Policy.Replace : request.KeepConflicts ? Policy.Merge
        : request.OnlyMissing || request.OnlyRegrouped || Resumes ? Policy.OnlyMissing
        : source.AddsToKeys ? Policy.Plain with { OnlyInTarget = Act.Leave } : Policy.Plain;

    private KeyGroups SavedGroups => source.Dumps.Count == 0 ? KeyGroups.None : source.GroupsOf(source.Dumps[0]);

    private RestoreGuards Guards => new(request, source, _map, attempt.PlanLog);

    // The keys of a new cluster are from an earlier attempt of the same restore.
    private RestoredDefinitions Definitions => field ??= new RestoredDefinitions(
        request, _map, log, attempt.Advice.SameData, source.IsOfOneShard, hasKeys: attempt.HadKeys && !source.IsForNewCluster);

    private RestoredLosses Losses => field ??= new RestoredLosses(request, log, _groups);

    public Plan? MakePlan()
    {
        if (ChooseGroups() is not { } adoption || !PassGuards() || !attempt.Prepare(source.Dumps)) return null;
        RestoreCopy copy = _copy = new RestoreCopy(attempt, Scope(), Policy, BeforeKeys);
        if (!CheckKeys(copy) || !Definitions.Preview(attempt.Loader, source.Dumps) || !copy.Prepare()) return null;
        if (PlanDeletion(copy) is not { } deletion) return null;
        // Added keys are ordinary writes, which readers and standbys follow.
        PlanStep[] newEra = request.Replace && attempt.HadKeys ? new ChangesCommand(request, log).NewEra(_map) : [];
        bool stopsStandby = newEra.Length > 0 && _map.Masters.Any(HasStandby);
        string consequences = (request.Exact ? "All later writes will be lost. " : "")
            + (stopsStandby ? "The standby will stop, and need a new copy. " : "");
        List<PlanStep> steps =
        [
            .. attempt.InStage(RestoreStage.Groups, adoption),
            .. deletion,
            .. source.Dumps.Select(dump => StepFor(copy, dump)),
            .. copy.Conflicts is { } conflicts ? [conflicts.LastStep] : Array.Empty<PlanStep>(),
            .. attempt.InStage(RestoreStage.Changes, newEra),
        ];
        return new Plan(steps) { Question = consequences.Length > 0 ? $"{consequences}Go on? (type 'yes' to accept): " : null };
    }

    public bool IsPlanStillValid()
    {
        Failure? failure = _copy!.Engine.Check();
        if (failure is not { Kind: FailureKind.KeyExists, Message: { } fact }) return attempt.Accepts(failure);
        Guards.RefuseKeys(fact, attempt.Advice.Time);
        return false;
    }

    public RestoreResult Conclude(bool areStepsDone)
    {
        long evicted = attempt.CountEvictions();
        var report = new KeyRestoreReport(request, source, attempt, _copy!, log);
        // The same command must stop at an existing key again.
        if (areStepsDone || attempt.Failure?.Kind == FailureKind.KeyExists) Marker.Delete();
        if (!areStepsDone) return report.OfFailure(evicted);
        if (request is { OnlyMissing: false, OnlySlots: null, Databases: null }) OpenKeyMove.CloseKeys(_map, log);
        OpenKeyMove.Warn(_map, log);
        if (Definitions.HasLeftOut)
        {
            log.Warn("*** If these definitions were not dropped on purpose, as after a flush of all shards, this creates them:\n"
                + Definitions.Command);
        }

        // The keys of the parts before a cursor have not been seen.
        if (_copy!.Engine.Continues && !source.IsOfOneNode) Losses.Add(source.ChosenSlots);
        if (source.IsComplete && evicted == 0)
            Losses.Settle(_map, source.ChosenSlots, source.Replay?.Stamp, attempt.Progress.WrittenCount > 0);
        return report.OfAllSteps(evicted, Definitions.LacksLibrary);
    }

    public void Dispose() => _copy?.Dispose();

    private static bool HasStandby(ClusterNode primary) =>
        primary.TryRequest(out Reply info, out _, "INFO", "changes") && InfoText.Field(info.Text, "changes_standby_position") is not null;

    private StateFile NewMarker()
    {
        List<string> key = [_map.Identity, Path.GetFullPath(source.Path) + attempt.Advice.Time];
        if (request.OnlySlots is not null) key.Add(request.OnlySlots);
        if (request.Databases is not null) key.Add($"database {request.Databases}");
        return new StateFile(request, log, [.. key]);
    }

    // Returns the steps that give the cluster the groups of the backup; null after an error.
    private PlanStep[]? ChooseGroups()
    {
        KeyGroups saved = SavedGroups;
        if (GroupState.Of(_map.Nodes[0]) is not { } cluster || Adoption(cluster, saved) is not { } adoption) return null;
        _groups = adoption.Length > 0 ? saved : cluster.Groups;
        if (request.OnlySlots is null || source.AreSlotsOfSource || _groups.Equals(saved)) return adoption;
        attempt.PlanLog.Note("*** The key groups have changed since the backup, so each of its files can have keys of the chosen slots.");
        return source.ChooseDumps(Slots.All) ? adoption : null;
    }

    // A cluster whose groups have been removed does not get them back. Null after an error.
    private PlanStep[]? Adoption(GroupState cluster, KeyGroups saved)
    {
        if (request.OnlyRegrouped)
        {
            if (request.RegroupedBy is not null || !cluster.Groups.Equals(saved)) return [];
            log.Bad($"[ERR] The cluster has the key groups of the backup, so {log.Option("only-regrouped")} would restore no key. "
                + $"Change the groups first. After a change that has failed or has been undone, use {log.Option("regrouped-by")} GROUPS.");
            return null;
        }

        if (source.IsForNewCluster) return [new KeyGroupsCommand(request, log).Replacing(_map, saved)];
        string lacking = string.Join(';', saved.All.Where(group => cluster.Groups.Find(group.Name)?.ToString() != group.ToString()));
        if (lacking.Length == 0) return [];
        bool isNew = cluster.Version == 0 && _map.Masters.All(static master => master.CountKeys() == 0);
        if (isNew && _map.Nodes.All(static node => node.Knows("CLUSTER|KEY-GROUPS")))
            return [new KeyGroupsCommand(request, log).Adding(_map, saved)];
        attempt.PlanLog.Warn($"*** The cluster lacks the key groups '{lacking}' of the backup, and places all keys without them. "
            + "If programs need them, this adds them:\n"
            + log.Commands.Tool($"key-groups {_map.Nodes[0].Address} add {Invocation.Word(lacking)} {log.Option("move-keys")}"));
        return [];
    }

    private bool PassGuards()
    {
        Guards.WarnOfWhatIsUndone();
        // The attempt that writes can read no answer, from a terminal or from a pipe.
        bool asksInAdvance = attempt.Phases == RestorePhases.Proposal
            && source.Replay is not null && request is { Replace: true, Yes: false, DryRun: false };
        return !asksInAdvance || attempt.Loader.ConfirmReplay(source.Dumps);
    }

    private bool CheckKeys(RestoreCopy copy) => IsPlanStillValid()
        && (!attempt.Phases.HasFlag(RestorePhases.Proposal) || ((Resumes || Guards.ConfirmDatabases(attempt.Loader)) && copy.CheckRoom()));

    // The step surveys anew, since clients write until it begins. The keys go before the copy, which may need their memory.
    private PlanStep[]? PlanDeletion(RestoreCopy copy)
    {
        if (!request.Exact || copy.Engine.Continues) return [];
        if (GroupState.Of(_map.Nodes[0]) is not { } cluster) return null;
        if (!source.IsComplete || cluster.Move is not null)
        {
            log.Fail($"{log.Option("exact")} needs a backup of all chosen slots, and no unfinished change of the key groups.");
            return null;
        }

        if (attempt.Phases.HasFlag(RestorePhases.Proposal))
        {
            if (copy.Survey(SurveyDepth.Names) is not { Surplus: var later }) return null;
            string examples = later.Count > 0 ? $", such as {string.Join(", ", later.Read().Take(Tally.ExampleCount))}" : "";
            attempt.PlanLog.Warn($"*** {later.Count} keys are not in the backup{examples}. "
                + "They are deleted, and so are all that clients create until the restore begins.");
            attempt.PlanLog.Report.Add("later-keys", ("count", later.Count));
        }

        return [new PlanStep("delete", "Delete all keys that the backup lacks", Delete)];

        bool Delete()
        {
            if (copy.Survey(SurveyDepth.Names) is not { } survey || !copy.Delete(survey)) return false;
            log.Line($"Deleted {survey.Surplus.Count} keys that the backup lacks.");
            return true;
        }
    }

    private PlanStep StepFor(RestoreCopy copy, BackupDump dump)
    {
        string which = request.OnlySlots is null ? "" : $" in slots {Layout.Text(source.ChosenSlots, brackets: false)}";
        string text = $"Copy the {(request.OnlyMissing ? "missing " : "")}keys of {dump.File}{which} to {_map.Masters.Count()} masters";
        return new PlanStep("restore", text, () => copy.Write(dump) && (dump != source.Dumps[^1] || Definitions.CreateTemporary()))
        {
            Facts = [("file", dump.File), ("keys", dump.Keys)],
        };
    }

    private bool BeforeKeys(BackupDump dump, LoadedPart part)
    {
        attempt.Enter(RestoreStage.Keys);
        if (dump.HasDefinitions && !Definitions.TakeFrom(part.Server)) return false;
        if (!Marker.Exists) Marker.Write([]);
        Losses.IsWatching = true;
        return true;
    }

    private KeyScope Scope()
    {
        KeyGroups saved = SavedGroups, changed = request.RegroupedBy is { } text ? KeyGroups.Parse(text) : _groups;
        return RestoreCopy.ScopeOf(request, _groups) with
        {
            Slots = source.AreSlotsOfSource ? null : source.LimitingSlots,
            Filter = Losses.Watching(key => (!source.AreSlotsOfSource || source.ChosenSlots.Has(saved.SlotOf(key).Value))
                && (!request.OnlyRegrouped || saved.SlotOf(key) != changed.SlotOf(key))),
        };
    }
}
