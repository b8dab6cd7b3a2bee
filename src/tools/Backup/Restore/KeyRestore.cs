using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>Restores all keys of the chosen slots and databases, with their key groups and definitions.</summary>
internal sealed class KeyRestore(ClusterRequest request, RestoreSource source, RestoreAttempt attempt, ClusterLog log) : IRestoreMethod
{
    private readonly ClusterMap _map = attempt.Map;
    private KeyGroups _groups = KeyGroups.None;

    public long WrittenCount => Import.KeyCount - Import.KeptCount;

    private StateFile Marker => attempt.Marker ??= NewMarker();

    private bool Resumes => attempt.Earlier.HasBegun || Marker.Exists;

    private KeyImport Import => field ??= new KeyImport(request, _map, log, attempt.Run)
    {
        KeepsExisting = Resumes || request.OnlyMissing || request.OnlyRegrouped,
        IsOfDump = true,
        AvoidsEviction = request.MergesWithoutEviction,
        BeforeBatch = () => attempt.Enter(RestoreStage.Keys),
    };

    // The keys of a new cluster are from an earlier attempt of the same restore.
    private RestoredDefinitions Definitions => field ??= new RestoredDefinitions(
        request, _map, log, attempt.Advice.SameData, source.IsOfOneShard, hasKeys: attempt.HadKeys && !source.IsForNewCluster);

    private RestoredLosses Losses => field ??= new RestoredLosses(request, log, _groups);

    private ConflictKeeper? Conflicts =>
        field ??= request.KeepConflicts ? new ConflictKeeper(request, attempt, _groups, source.Replay?.Stamp, log) : null;

    public Plan? MakePlan()
    {
        if (ChooseGroups() is not { } adoption || !PassGuards()) return null;
        if (!attempt.Prepare(source.Dumps) || !Definitions.Preview(attempt.Loader, source.Dumps)) return null;
        if (Conflicts?.Prepare() == false || new LaterKeys(request, source, attempt, _groups, log).Plan() is not { } deletion) return null;
        // Added keys are ordinary writes, which readers and standbys follow.
        PlanStep[] newEra = request.Replace && attempt.HadKeys ? new ChangesCommand(request, log).NewEra(_map) : [];
        bool stopsStandby = newEra.Length > 0 && _map.Masters.Any(HasStandby);
        string consequences = (request.Exact ? "All later writes will be lost. " : "")
            + (stopsStandby ? "The standby will stop, and need a new copy. " : "");
        List<PlanStep> steps =
        [
            .. attempt.InStage(RestoreStage.Groups, adoption),
            .. deletion,
            .. source.Dumps.Select(StepFor),
            .. Conflicts is null ? [] : (PlanStep[])[Conflicts.LastStep],
            .. attempt.InStage(RestoreStage.Changes, newEra),
        ];
        return new Plan(steps)
        {
            // The number of keys after a replay, or without a manifest, is known only when a file is loaded.
            Unit = source.Replay is null && request.Databases is null && !source.IsOfOneNode ? "keys" : null,
            Question = consequences.Length > 0 ? $"{consequences}Go on? (type 'yes' to accept): " : null,
        };
    }

    public RestoreResult Conclude(bool areStepsDone)
    {
        long evicted = attempt.CountEvictions();
        var report = new KeyRestoreReport(request, source, attempt, Import, log);
        if (!areStepsDone) return report.OfFailure(evicted, Conflicts);
        Marker.Delete();
        if (request is { OnlyMissing: false, OnlySlots: null, Databases: null }) OpenKeyMove.CloseKeys(_map, log);
        OpenKeyMove.Warn(_map, log);
        if (Definitions.HasLeftOut)
        {
            log.Warn("*** If these definitions were not dropped on purpose, as after a flush of all shards, this creates them:\n"
                + Definitions.Command);
        }

        if (source.IsComplete && evicted == 0)
            Losses.Settle(_map, source.ChosenSlots, source.Replay?.Stamp, attempt.Progress.WrittenCount > 0);
        return report.OfAllSteps(evicted, Definitions.LacksLibrary, Conflicts);
    }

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
        KeyGroups saved = source.Dumps.Count == 0 ? KeyGroups.None : source.GroupsOf(source.Dumps[0]);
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
        var guards = new RestoreGuards(request, source, _map, attempt.PlanLog);
        guards.WarnOfWhatIsUndone();
        if (source.Replay is not null && !Resumes)
        {
            if (!guards.MayMix(attempt.Advice.Time)) return false;
            if (attempt.Phases.HasFlag(RestorePhases.Proposal) && !guards.ConfirmDatabases(attempt.Loader)) return false;
        }

        if (!Import.KeepsExisting && request is { DryRun: true, Replace: false, OnlySlots: null }) guards.WarnOfPresentKeys();
        // The attempt that writes can read no answer, from a terminal or from a pipe.
        bool asksInAdvance = attempt.Phases == RestorePhases.Proposal
            && source.Replay is not null && request is { Replace: true, Yes: false, DryRun: false };
        return !asksInAdvance || attempt.Loader.ConfirmReplay(source.Dumps);
    }

    private PlanStep StepFor(BackupDump dump)
    {
        string which = request.OnlySlots is null ? "" : $" in slots {Layout.Text(source.ChosenSlots, brackets: false)}";
        string text = $"Copy the {(request.OnlyMissing ? "missing " : "")}keys of {dump.File}{which} to {_map.Masters.Count()} masters";
        return new PlanStep("restore", text, () => Copy(dump))
        {
            Facts = [("file", dump.File), ("keys", dump.Keys)],
            Size = dump.Keys,
        };
    }

    private bool Copy(BackupDump dump)
    {
        Import.IsWanted = Losses.Watching(Selection(source.GroupsOf(dump)));
        return attempt.Loader.ForEachPart(dump, part => Copy(dump, part))
            && (dump != source.Dumps[^1] || Definitions.CreateTemporary());
    }

    private bool Copy(BackupDump dump, LoadedPart part)
    {
        if (source.Replay is null && request.Databases is null && dump.Keys > 0) Import.Advance = attempt.Run.Advance;
        else if (part.Index == 0) Import.Advance = new Progress(log, "keys of this file", part.DumpKeyCount).Advance;
        attempt.Enter(RestoreStage.Keys);
        bool isDefined = dump.HasDefinitions ? Definitions.TakeFrom(part.Server) : SearchDefinitions.DropFrom(part.Server);
        return isDefined && (request.Exact ? part.Databases.TrueForAll(database => CopyExactly(part.Server, database))
            : Conflicts is null ? Import.Run(part.Server, part.Databases, Marker)
            : part.Databases.TrueForAll(database => Conflicts.Copy(Import, part.Server, database, Marker)));
    }

    // A key that has expired since the later keys were deleted overwrites nothing, so the cluster may still have a later value.
    private bool CopyExactly(ClusterNode server, int database)
    {
        List<SourceKey> expired = [];
        Import.OnExpiration = key => expired.Add(new SourceKey(database, key));
        return Import.Run(server, [database], Marker) && LaterKeys.Delete(expired, attempt, _groups);
    }

    private Func<ReadOnlySpan<byte>, bool> Selection(KeyGroups saved)
    {
        if (request is { OnlySlots: null, OnlyRegrouped: false }) return static _ => true;
        KeyGroups placing = source.AreSlotsOfSource ? saved : _groups;
        KeyGroups changed = request.RegroupedBy is { } text ? KeyGroups.Parse(text) : _groups;
        return key => source.ChosenSlots.Has(placing.SlotOf(key).Value)
            && (!request.OnlyRegrouped || saved.SlotOf(key) != changed.SlotOf(key));
    }
}
