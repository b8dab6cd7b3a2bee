using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>
/// The command restore: copies the keys of a backup, an RDB file or an append-only file to a cluster, which may have another number of
/// primaries. What the cluster has already may be newer, so it is overwritten only with <c>replace</c>.
/// </summary>
internal sealed class RestoreCommand(ClusterRequest request, ClusterLog log)
{
    private readonly PlanRun _run = new(request, log);
    private RestoreTime? _time;
    private Replay? _replay;
    private PlanStep[] _settingsSteps = [];

    /// <summary>Whether <c>only-slots</c> refers to the key groups of the files, and not to those of the cluster.</summary>
    public bool AreSlotsOfSource { get; init; }

    /// <summary>Whether no client has used the cluster. It then gets all definitions, and the key groups in place of its own.</summary>
    public bool IsForNewCluster { get; init; }

    public BackupFiles Storage { get; init; } = BackupFiles.OnDisk;

    // The option for the same time in another command.
    private string Time => _replay is null ? "" : $" {log.Option("until")} {_replay.Point.Position}";

    /// <summary>Returns the exit code.</summary>
    public int Run(Endpoint endpoint, string path)
    {
        if (ChosenSlots(path) is not { } slots) return 1;
        log.Step($">>> Restoring {path} to cluster {endpoint.Host}:{endpoint.Port}");
        var history = new HistoryFolder(path, Storage);
        using BackupHold hold = history.Exists ? history.Hold() : new BackupHold(path);
        if (!history.Exists && request is { Until: null, BeforeFlush: false }) return Run(endpoint, path, slots);
        _time = new RestoreTime(request, log, history, endpoint);
        using (_replay = _time.Prepare(slots))
        {
            if (_replay is null) return 1;

            // "15m", "latest" and the last flush may be other times by then.
            log.Repetition = $"the same command with{Time} in place of its {log.Option(request.BeforeFlush ? "before-flush" : "until")}";
            int exitCode = Run(endpoint, path, slots) == 0 && _replay.FailedDumps.Count == 0 ? 0 : 1;
            // Only now, since the backup of an earlier release has no index of its flushes.
            if (_time.FlushesBeforeLatest is { } flushes) new FlushAdvice(request, log).NameLast(flushes, CommandWith);
            return exitCode;
        }

        string CommandWith(string options) => log.Commands.Restore($"{endpoint}", $"{SameBackup(path)} {options}");
    }

    private int Run(Endpoint endpoint, string path, SlotSet slots) => CheckedDumps(path, slots, out bool isComplete) is { } dumps
        ? ManagerGuard.HoldSlots(endpoint, request, log, () => Run(endpoint, path, slots, dumps, isComplete))
        : 1;

    private int Run(Endpoint endpoint, string path, SlotSet slots, List<BackupDump> dumps, bool isComplete)
    {
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null || !new ClusterCheck(map, log, request).CanTakeKeys(quiet: true)) return 1;
        foreach (ClusterNode node in map.Nodes) node.SetTimeout(2 * request.TimeoutMs);
        if (!PlanSettings(map, dumps)) return 1;
        using var loader = new DumpLoader(request, map, log, _replay, CommandElsewhere(map.Nodes[0].Address, path));
        if (request.OnlyDefinitions) return RestoreDefinitions(map, loader, path, dumps.FindAll(static dump => dump.HasDefinitions));
        if (request.Pattern is not null)
        {
            using var restore = new PatternRestore(request, map, log, loader, Finish);
            return restore.Run(path, dumps, isComplete);
        }

        KeyGroups saved = dumps.Count == 0 ? KeyGroups.None : GroupsOf(dumps[0]);
        if (GroupState.Of(map.Nodes[0]) is not { } cluster || Adoption(map, cluster, saved) is not { } adoption) return 1;
        KeyGroups groups = adoption.Length > 0 ? saved : cluster.Groups;
        if (request.OnlySlots is not null && !AreSlotsOfSource && !groups.Equals(saved))
        {
            log.Note("*** The key groups have changed since the backup, so each of its files can have keys of the chosen slots.");
            if (CheckedDumps(path, Slots.All, out isComplete) is not { } all) return 1;
            dumps = all;
        }

        return RestoreKeys(map, loader, new Source(path, dumps, isComplete), adoption, slots, groups);
    }

    private KeyGroups GroupsOf(BackupDump dump) => _replay?.Groups ?? DumpFacts.KeyGroupsOf(dump.Fetch());

    private int RestoreKeys(ClusterMap map, DumpLoader loader, Source source, PlanStep[] adoption, SlotSet slots, KeyGroups groups)
    {
        (string path, string address) = (source.Path, map.Nodes[0].Address);
        WarnOfWhatIsUndone();
        string[] key = [map.Identity, Path.GetFullPath(path) + Time, .. request.OnlySlots is null ? (string[])[] : [request.OnlySlots]];
        var state = new StateFile(request, log, request.Databases is null ? key : [.. key, $"database {request.Databases}"]);
        if (_replay is not null && !state.Exists && !(MayMix(map) && ConfirmDatabases(map, loader, source.Dumps))) return 1;
        if (!request.DryRun && !source.Dumps.TrueForAll(loader.Prepare)) return Unfinished(map);
        var import = new KeyImport(request, map, log, _run)
        {
            KeepsExisting = state.Exists || request.OnlyMissing || request.OnlyRegrouped,
            IsOfDump = true,
        };
        if (request is { DryRun: true, Replace: false, OnlySlots: null } && !import.KeepsExisting) WarnOfPresentKeys(map);
        var shared = new RestoredDefinitions(request, map, log, SameData(path), IsOfOneShard(path), IsForNewCluster);
        var losses = new RestoredLosses(request, log, groups);
        var evictions = new Evictions(map);
        string which = request.OnlySlots is null ? "" : $" in slots {Layout.Text(slots, brackets: false)}";
        IEnumerable<PlanStep> steps = source.Dumps.Select(dump => new PlanStep("restore",
            $"Copy the {(request.OnlyMissing ? "missing " : "")}keys of {dump.File}{which} to {map.Masters.Count()} masters", () =>
            {
                import.IsWanted = losses.Watching(Selection(slots, GroupsOf(dump), groups));
                return Restore(loader, dump, import, shared, state) && (dump != source.Dumps[^1] || shared.CreateTemporary());
            })
        {
            Facts = [("file", dump.File), ("keys", dump.Keys)],
            Size = dump.Keys,
        });
        if (!Preview(loader, source.Dumps, shared)) return 1;
        // Added keys are ordinary writes, which readers and standbys follow.
        PlanStep[] newEra = request.Replace && map.Masters.Any(static master => master.CountKeys() != 0)
            ? new ChangesCommand(request, log).NewEra(map) : [];
        string? question = newEra.Length > 0 && !Compatibility.RestoreStopsStandby.IsOn && map.Masters.Any(HasStandby)
            ? "The standby will stop, and need a new copy. Go on? (type 'yes' to accept): " : null;
        // The number of keys after a replay, or without a manifest, is known only when a file is loaded.
        int exitCode = _run.Run(new Plan([.. adoption, .. steps, .. newEra, .. _settingsSteps])
        {
            Unit = _replay is null && request.Databases is null && !IsOfOneNode(path) ? "keys" : null,
            Question = question,
        });
        if (request.DryRun) return exitCode;
        long evicted = evictions.Count();
        if (exitCode != 0)
        {
            if (!import.FoundExisting && (import.KeyCount > 0 || import.IsOutOfMemory)) ReportPart(import, address, path, evicted);
            else AdviseAfterLoss(map);
            return exitCode;
        }

        state.Delete();
        if (request is { OnlyMissing: false, OnlySlots: null, Databases: null }) OpenKeyMove.CloseKeys(map, log);
        OpenKeyMove.Warn(map, log);
        if (shared.HasLeftOut)
        {
            log.Warn("*** If these definitions were not dropped on purpose, as after a flush of all shards, this creates them:\n"
                + shared.Command);
        }

        if (source.IsComplete && evicted == 0) losses.Settle(address, slots, _replay?.Stamp, import.KeyCount > import.KeptCount);
        return Report(import, address, source, evicted, shared.LacksLibrary);
    }

    // False after an error, which is printed. The question shows early whether the cluster can take settings from this user.
    private bool PlanSettings(ClusterMap map, List<BackupDump> dumps)
    {
        // Its service imports the newest ones.
        if (IsForNewCluster) return true;
        SettingsRecord? saved = _replay is null && dumps is [var first, ..] ? SettingsRecord.Of(first) : _replay?.Settings;
        byte[]? settings = saved?.Settings;
        bool areStolen = saved?.UnixMs <= request.Theft?.EndUnixMs;
        if (!request.WithSettings)
        {
            if (areStolen) log.Line("Its users and options are from before the end of a theft, and cannot be restored.");
            else if (settings is not null)
                log.Line($"Its users and options are restored only with {log.Option("with-settings")}. "
                    + $"Together with {log.Option("only-definitions")}, that also works afterwards.");
            else if (request.Pattern is null) log.Line("Users and options are not in this backup.");
            return true;
        }

        if (areStolen)
        {
            log.Warn("*** Not restored: the users and options of this backup, which are from before the end of a theft. They may have "
                + "been stolen or struck, and never return. The cluster keeps its own.");
            if (request.OnlyDefinitions) log.Bad($"[ERR] Nothing was changed. For the rest, leave out {log.Option("with-settings")}.");
            return !request.OnlyDefinitions;
        }

        if (settings is null) log.Bad($"[ERR] {SavedSettings.NoteOfAbsence(log)} Nothing was changed.");
        else if (map.Nodes[0].Do(SavedSettings.Question) && new ReturningLogins(request, log).Review(map.Nodes[0], settings) is { } allowed)
            _settingsSteps = [SavedSettings.Import(map.Nodes[0], allowed, request.MachineUsers, log)];
        return _settingsSteps.Length > 0;
    }

    // Keys that were written later would make it the data of no time.
    private bool MayMix(ClusterMap map)
    {
        if (request.Replace || request.OnlyMissing || request.OnlyRegrouped || request.OnlySlots is not null) return true;
        if (map.Masters.All(master => request.CountChosenKeys(master) == 0)) return true;
        string database = FlushedDatabases(map) is [_, ..] flushed ? $"{log.Option("database")} {string.Join(',', flushed)} " : "";
        log.Bad("[ERR] A restore to a time needs a cluster without keys. Nothing was changed. To bring the missing keys back into this "
            + $"one, add {database}{log.Option("only-missing")}. "
            + $"To choose keys and see what would change, add {log.Option("pattern")} GLOB. "
            + $"To finish an interrupted restore, add neither: give {log.Option("until")} the position that it has printed."
            + (request.BeforeFlush ? $" After another flush, this data is that of{Time}." : ""));
        return false;
    }

    // Those whose flush this restore undoes, unless the request has chosen databases.
    private int[] FlushedDatabases(ClusterMap map)
    {
        if (_replay is null || IsForNewCluster || request.Databases is not null || request.OnlyRegrouped) return [];
        if (_replay.NextFlush?.First is { } flush) return Flush.DatabaseOf(flush) is { } database ? [database] : [];
        // An empty cluster is to get all the data of that time.
        if (!request.OnlyMissing && map.Masters.All(static master => master.CountKeys() == 0)) return [];
        return _time?.FlushesAroundTime?.DatabasesAfter(_replay.Stamp) ?? [];
    }

    private bool ConfirmDatabases(ClusterMap map, DumpLoader loader, List<BackupDump> dumps) => FlushedDatabases(map) is not [_, ..] flushed
        || (loader.DatabasesOf(dumps) is { } restored && new FlushAdvice(request, log).Confirm(flushed, restored));

    private Func<ReadOnlySpan<byte>, bool> Selection(SlotSet slots, KeyGroups saved, KeyGroups groups)
    {
        if (request is { OnlySlots: null, OnlyRegrouped: false }) return static _ => true;
        KeyGroups placing = AreSlotsOfSource ? saved : groups, changed = request.RegroupedBy is { } text ? KeyGroups.Parse(text) : groups;
        return key => slots.Has(placing.SlotOf(key).Value) && (!request.OnlyRegrouped || saved.SlotOf(key) != changed.SlotOf(key));
    }

    // A cluster whose groups have been removed does not get them back. Null after an error.
    private PlanStep[]? Adoption(ClusterMap map, GroupState cluster, KeyGroups saved)
    {
        if (request.OnlyRegrouped)
        {
            if (request.RegroupedBy is not null || !cluster.Groups.Equals(saved)) return [];
            log.Bad($"[ERR] The cluster has the key groups of the backup, so {log.Option("only-regrouped")} would restore no key. "
                + $"Change the groups first. After a change that has failed or has been undone, use {log.Option("regrouped-by")} GROUPS.");
            return null;
        }

        if (IsForNewCluster) return [new KeyGroupsCommand(request, log).Replacing(map, saved)];
        string lacking = string.Join(';', saved.All.Where(group => cluster.Groups.Find(group.Name)?.ToString() != group.ToString()));
        if (lacking.Length == 0) return [];
        bool isNew = cluster.Version == 0 && map.Masters.All(static master => master.CountKeys() == 0);
        if (isNew && map.Nodes.All(static node => node.Knows("CLUSTER|KEY-GROUPS")))
            return [new KeyGroupsCommand(request, log).Adding(map, saved)];
        log.Warn($"*** The cluster lacks the key groups '{lacking}' of the backup, and places all keys without them. If programs need "
            + "them, this adds them:\n"
            + log.Commands.Tool($"key-groups {map.Nodes[0].Address} add {Invocation.Word(lacking)} {log.Option("move-keys")}"));
        return [];
    }

    // A dry run shows what would become of the definitions that the cluster has.
    private bool Preview(DumpLoader loader, List<BackupDump> dumps, RestoredDefinitions shared) =>
        !request.DryRun || dumps.Find(static dump => dump.HasDefinitions) is not { } first || !shared.AreOnCluster
        || loader.ForEachPart(first, part => shared.TakeFrom(part.Server));

    // Every shard has all definitions, but a dump may have missed a change that the others have.
    private int RestoreDefinitions(ClusterMap map, DumpLoader loader, string path, List<BackupDump> dumps)
    {
        var shared = new RestoredDefinitions(request, map, log, SameData(path), isOfOneShard: false);
        if (!request.DryRun && !dumps.TrueForAll(loader.Prepare)) return Unfinished(map);
        if (!Preview(loader, dumps, shared)) return 1;
        int exitCode = _run.Run(new Plan([.. dumps.Select(dump => new PlanStep("definitions",
            $"Create the search indexes and function libraries of {dump.File} that the cluster lacks",
            () => loader.ForEachPart(dump, part => shared.TakeFrom(part.Server))) { Facts = [("file", dump.File)] }),
            .. _settingsSteps]));
        if (exitCode != 0) AdviseAfterLoss(map);
        if (exitCode != 0 || request.DryRun) return exitCode;
        if (!shared.LacksLibrary) return Finish($"Restored the definitions from {path}", isEmpty: false);
        log.Bad($"[ERR] Not all function libraries of {path} have been restored.");
        return 1;
    }

    private string SameBackup(string path) => Invocation.Word(path) + BucketAccess.Typed(request.Bucket, log);

    private string SameData(string path) => SameBackup(path) + Time;

    private static bool HasStandby(ClusterNode primary) =>
        primary.TryRequest(out Reply info, out _, "INFO", "changes") && InfoText.Field(info.Text, "changes_standby_position") is not null;

    private static bool IsOfOneNode(string path) => Files.Exists(path) || DumpServer.ManifestIn(path) is not null;

    // The files of one node may also be those of a whole server, unless they only fill gaps.
    private bool IsOfOneShard(string path) =>
        request.OnlySlots is not null || request.OnlyRegrouped || (request.OnlyMissing && IsOfOneNode(path));

    private SlotSet? ChosenSlots(string path)
    {
        SlotSet? slots = SlotSet.Parse(request.OnlySlots ?? $"0-{Layout.SlotCount - 1}", ',');
        if (slots is not { Count: > 0 })
            log.Refuse($"[ERR] {log.Option("only-slots")} takes slots and ranges of 0 to {Layout.SlotCount - 1}, such as 0-5460,7000.");
        else if (!request.HasValidDatabases())
            log.Refuse($"[ERR] {log.Option("database")} takes numbers of databases, such as 1 or 0,2.");
        else if (request is { OnlyDefinitions: true, Databases: not null })
            log.Refuse($"[ERR] {log.Option("only-definitions")} copies no keys, so it takes no {log.Option("database")}.");
        else if (request is { Replace: true, OnlyMissing: true })
            log.Refuse($"[ERR] {log.Option("replace")} overwrites existing keys, and {log.Option("only-missing")} keeps them. Choose one.");
        else if (request is { OnlyDefinitions: true, OnlySlots: not null })
            log.Refuse($"[ERR] {log.Option("only-definitions")} copies no keys, so it takes no {log.Option("only-slots")}.");
        else if (request.RegroupedBy is { } groups && !KeyGroups.TryParse(groups, out _, out string? error))
            log.Refuse($"[ERR] {log.Option("regrouped-by")} takes key groups. {error}.");
        else if (request is { Pattern: not null } and ({ OnlyDefinitions: true } or { OnlySlots: not null } or { OnlyRegrouped: true }))
            log.Refuse($"[ERR] {log.Option("pattern")} alone chooses the keys. It takes no slots, groups or definitions.");
        else if (request is { Pattern: not null, WithSettings: true })
            log.Refuse($"[ERR] {log.Option("pattern")} restores only keys, so it takes no {log.Option("with-settings")}.");
        else if (request is { DeleteKeys: true } and ({ Pattern: null } or { OnlyMissing: true }))
            log.Refuse($"[ERR] {log.Option("delete-keys")} needs {log.Option("pattern")}, and takes no {log.Option("only-missing")}.");
        else if (request.DeleteKeys && IsOfOneNode(path))
            log.Refuse($"[ERR] {log.Option("delete-keys")} needs the directory of a backup. The files of one node do not say which slots "
                + "it had, so the keys of other shards would be deleted.");
        else return slots;
        return null;
    }

    /// <summary>The dumps with keys of these slots; null if one is missing or damaged, which is printed.</summary>
    private List<BackupDump>? CheckedDumps(string path, SlotSet slots, out bool isComplete)
    {
        (string unreadable, isComplete) = ("", false);
        // The files of one node do not say which slots it had. An append-only file is checked when it is loaded.
        if (DumpServer.ManifestIn(path) is not null)
        {
            isComplete = true;
            return [new BackupDump(path, 0, slots)];
        }

        List<BackupDump>? dumps = _replay is not null ? [.. _replay.Dumps]
            : Files.Exists(path) ? [new BackupDump(path, 0, slots)] : new BackupFolder(path, Storage).Read(out unreadable);
        if (request.OnlySlots is not null) dumps?.RemoveAll(dump => !dump.Slots.Overlaps(slots.Bits));
        List<string> faults = dumps is null ? [unreadable]
            : _replay is not null ? [] : [.. dumps.Select(BackupFolder.FaultOf).OfType<string>()];
        foreach (string fault in faults) log.Bad($"[ERR] {fault}");
        if (dumps is null || faults.Count > 0) return null;
        if (_replay is null && dumps.Exists(static dump => dump.NeedsReplay))
            log.Warn("*** Slots were moving during this snapshot. Without its continuous backup, it can have parts of transactions.");
        int covered = Enumerable.Range(0, Layout.SlotCount).Count(slot => slots.Has(slot) && dumps.Exists(dump => dump.Slots.Has(slot)));
        isComplete = covered == slots.Count;
        if (!isComplete) log.Warn($"*** This backup has the keys of only {covered} of {slots.Count} slots.");
        return dumps;
    }

    private void WarnOfPresentKeys(ClusterMap map)
    {
        if (!map.Masters.Any(master => request.CountChosenKeys(master) > 0)) return;
        log.Warn("*** The cluster has keys. The restore stops at the first that it would overwrite, and keeps what it has copied. "
            + $"To skip such keys, add {log.Option("only-missing")}.");
    }

    private void WarnOfWhatIsUndone()
    {
        string where = request.OnlySlots is null ? "in all slots" : "in the chosen slots";
        if (request.Databases is not null) where += $" of database {request.Databases}";
        string functions = request is { OnlySlots: null, Databases: null } ? ", and to its functions" : "";
        if (request.Replace)
            log.Warn($"*** {log.Option("replace")} undoes every write since the backup to its keys {where}{functions}.");
        else if (request.OnlyMissing)
            log.Warn($"*** Keys that have been deleted since the backup are missing, too, and come back {where}.");
    }

    private int Report(KeyImport import, string address, Source source, long evicted, bool lacksLibrary)
    {
        bool expectsExisting = request.OnlyMissing || request.OnlyRegrouped;
        (string path, long count) = (source.Path, import.KeyCount - import.ParkedCount - (expectsExisting ? import.KeptCount : 0));
        if (!expectsExisting) TransferCommands.WarnOfKeptKeys(import, log);
        else log.Line($"{import.KeptCount} keys were in the cluster already, and keep their values.");
        if (import.DifferingCount > 0) WarnOfDifferences(import, address, path);
        if (request is { OnlyRegrouped: true, OnlyMissing: false } && import.KeptCount > 0)
            log.Warn("*** If these are keys of an earlier change of the groups, those of them that were deleted since have come back.");
        if (import.ExpiredCount > 0) log.Line($"{import.ExpiredCount} keys have expired since the backup, and are left out.");
        if (import.ParkedCount > 0)
        {
            log.Warn($"*** At that time, keys were moving to other key groups. Not counted: {import.ParkedCount} under temporary names."
                + (request.Chooses(database: 0) ? "" : " To get these under their own names, restore an earlier or a later time."));
        }

        if (request.Databases is not null && import.KeyCount + import.ExpiredCount == 0)
            log.Warn($"*** At that time, the backup has no such key in database {request.Databases}.");
        log.Report.Results.Add([("keys", count), ("expired", import.ExpiredCount)]);
        if (evicted > 0)
        {
            log.Bad($"[ERR] Copied {count} keys from {path}, but the cluster has evicted {evicted} keys meanwhile. Raise maxmemory or add "
                + $"shards, and run this command again with {log.Option("only-missing")}.");
        }

        if (!source.IsComplete) log.Bad($"[ERR] Restored {count} keys from {path}, but this backup lacks the keys of some slots.");
        if (lacksLibrary) log.Bad($"[ERR] Restored {count} keys from {path}, but not all of its function libraries.");
        if (!source.IsComplete || evicted > 0 || lacksLibrary) return 1;
        return Finish($"Restored {count} keys from {path}", isEmpty: count == 0);
    }

    private void ReportPart(KeyImport import, string address, string path, long evicted)
    {
        long count = import.KeyCount - import.ParkedCount - import.KeptCount;
        log.Report.Results.Add([("keys", count)]);
        log.Bad($"[ERR] The restore is partial: {count} keys have arrived"
            + (evicted > 0 ? $", and the cluster has evicted {evicted} keys meanwhile. " : ". ")
            + (import.IsOutOfMemory ? $"{import.MemoryAdvice}." : "Mend the error above.")
            + $" Then this copies the rest:\n{Repetition(address, path, request.Replace ? "replace" : "only-missing")}"
            + (request.WithSettings ? $" {log.Option("with-settings")}" : ""));
    }

    private int Unfinished(ClusterMap map)
    {
        AdviseAfterLoss(map);
        return 1;
    }

    private void AdviseAfterLoss(ClusterMap map)
    {
        if (map.Nodes.Any(static node => node.IsLost))
            log.Bad($"[ERR] The restore has not ended. Wait until all shards serve. To finish, run {log.Repetition}.");
    }

    // The command for the same keys, with another option.
    private string Repetition(string address, string path, string option) =>
        log.Commands.Restore(address, $"{SameKeys(path)} {log.Option(option)}");

    // The same restore, for a machine that need not be of the cluster.
    private string CommandElsewhere(string address, string path)
    {
        (string Name, bool IsSet)[] switches =
        [
            ("replace", request.Replace), ("only-missing", request.OnlyMissing), ("only-definitions", request.OnlyDefinitions),
            ("delete-keys", request.DeleteKeys), ("allow-eviction", request.AllowEviction), ("dry-run", request.DryRun),
        ];
        string pattern = request.Pattern is null ? "" : $" {log.Option("pattern")} {Invocation.Word(request.Pattern)}";
        string options = string.Concat(switches.Where(static it => it.IsSet).Select(it => $" {log.Option(it.Name)}"));
        string command = log.Commands.Tool($"restore {address} {SameKeys(path)}{pattern}{options}");
        // Only a machine of the cluster knows which users must stay.
        return !request.WithSettings ? command : $"{command}\nThen run this here:\n"
            + log.Commands.Restore(address, $"{SameData(path)} {log.Option("only-definitions")} {log.Option("with-settings")}");
    }

    private string SameKeys(string path)
    {
        string slots = request.OnlySlots is null ? "" : $" {log.Option("only-slots")} {request.OnlySlots}";
        string regrouped = request.RegroupedBy is { } groups ? $" {log.Option("regrouped-by")} {Invocation.Word(groups)}"
            : request.OnlyRegrouped ? $" {log.Option("only-regrouped")}" : "";
        string databases = request.Databases is null ? "" : $" {log.Option("database")} {request.Databases}";
        return SameData(path) + slots + databases + regrouped;
    }

    // The file may be the newer one: that of a member which returns after a backup has been restored.
    private void WarnOfDifferences(KeyImport import, string address, string path) =>
        log.Warn($"*** {import.DifferingCount} of them may have other values in {path}, such as "
            + $"{string.Join(", ", import.Differing.Select(static key => QuotedText.Quote(key)))}. If those are the newer ones, this takes "
            + "them. It overwrites every key and function that it copies, also those that the cluster has changed since:\n"
            + Repetition(address, path, "replace"));

    // Prints the result of a restore that has done all its steps, and returns the exit code.
    private int Finish(string result, bool isEmpty)
    {
        if (_replay is { FailedDumps.Count: > 0 })
        {
            log.Bad($"[ERR] {result}, but some changes could not be replayed, as listed above.");
            return 1;
        }

        if (isEmpty && _time?.FlushesBeforeLatest?.LastOf(request) is [_, ..]) log.Warn($"*** {result}.");
        else log.Good($"[OK] {result}.");
        // The plan and the progress have pushed its first mention off the screen.
        if (Storage is BucketFiles { WarningOfRegions: { } warning }) log.Warn($"*** {warning}");
        return 0;
    }

    private bool Restore(DumpLoader loader, BackupDump dump, KeyImport import, RestoredDefinitions shared, StateFile state)
    {
        Func<ClusterNode, bool> define = dump.HasDefinitions ? shared.TakeFrom : SearchDefinitions.DropFrom;
        bool Copy(LoadedPart part)
        {
            if (_replay is null && request.Databases is null && dump.Keys > 0) import.Advance = _run.Advance;
            else if (part.Index == 0) import.Advance = new Progress(log, "keys of this file", part.DumpKeyCount).Advance;
            return define(part.Server) && import.Run(part.Server, part.Databases, state);
        }

        if (loader.ForEachPart(dump, Copy)) return true;
        if (!import.FoundExisting) return false;
        log.Bad($"The cluster has this key already, and its value may be newer. To keep such keys, add {log.Option("only-missing")}. "
            + $"After the loss of a shard, also name its slots with {log.Option("only-slots")}, so that other shards do not get deleted "
            + $"keys back. {log.Option("replace")} overwrites such keys, and so undoes all writes to them since the backup.");
        return false;
    }

    /// <summary><paramref name="IsComplete"/>: whether the dumps have the keys of all chosen slots.</summary>
    private sealed record Source(string Path, List<BackupDump> Dumps, bool IsComplete);
}
