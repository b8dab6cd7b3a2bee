using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>The files of a restore: chosen for its time and slots, checked, and kept from deletion. All attempts read the same.</summary>
public sealed class RestoreSource(ClusterRequest request, ClusterLog log, string path, BackupFiles storage) : IDisposable
{
    private BackupHold? _hold;

    /// <summary>The value of <c>until</c> that always means this data; null for a backup of one time.</summary>
    public string? Position => Replay?.Point.Position.ToString();

    /// <summary>The request, limited to what the undone flush has emptied. Keys that were deleted elsewhere must not return.</summary>
    public ClusterRequest Request { get => field ?? request; private set; }

    /// <summary>A text that is equal only for the same data of this backup.</summary>
    public string Version =>
        Position ?? $"{Crc64.Of(LosslessUtf8.GetBytes(string.Join(' ', Dumps.Select(static dump => dump.Version)))):x}";

    /// <summary>Whether it is the latest data, and a flush has preceded that.</summary>
    public bool FollowsFlush => Time?.FlushesBeforeLatest?.LastOf(request) is [_, ..];

    /// <summary>Whether changes have failed in the replay of a loaded dump.</summary>
    public bool HasFailedReplay => Replay is { FailedDumps.Count: > 0 };

    internal string Path => path;

    internal BackupFiles Storage => storage;

    /// <summary>Whether <c>only-slots</c> refers to the key groups of the files, and not to those of the cluster.</summary>
    internal bool AreSlotsOfSource { get; init; }

    /// <summary>Whether no client has used the cluster. It then gets all definitions, and the key groups in place of its own.</summary>
    internal bool IsForNewCluster { get; init; }

    /// <summary>Whether the cluster may have other keys without an option, as for an import.</summary>
    internal bool AddsToKeys { get; init; }

    internal SlotSet ChosenSlots { get; private set; } = new();

    /// <summary>The same, but null for all.</summary>
    internal SlotSet? LimitingSlots => ChosenSlots.Count < Layout.SlotCount ? ChosenSlots : null;

    internal PreparedDumps Prepared { get; } = new();

    internal List<BackupDump> Dumps { get; private set; } = [];

    /// <summary>Whether the dumps have the keys of all chosen slots.</summary>
    internal bool IsComplete { get; private set; }

    internal RestoreTime? Time { get; private set; }

    internal Replay? Replay { get; private set; }

    internal bool IsOfOneNode => Files.Exists(path) || DumpServer.ManifestIn(path) is not null;

    // The files of one node may also be those of a whole server, unless they only fill gaps.
    internal bool IsOfOneShard => Request.OnlySlots is not null || request.OnlyRegrouped || (request.OnlyMissing && IsOfOneNode);

    /// <summary>Checks the options and the files; false after an error, which is printed.</summary>
    public bool Open(Endpoint cluster)
    {
        if (CheckOptions() is not { } slots) return false;
        ChosenSlots = slots;
        log.Step($">>> Restoring {path} to cluster {cluster.Host}:{cluster.Port}");
        var history = new HistoryFolder(path, storage);
        _hold = history.Exists ? history.Hold() : new BackupHold(path);
        if (history.Exists || request is not { Until: null, BeforeFlush: false })
        {
            Time = new RestoreTime(request, log, history, cluster);
            Replay = Time.Prepare(slots);
            if (Replay is null) return false;
            if (Replay.UndoneFlush is { } flush) LimitTo(flush);
        }

        return ChooseDumps(ChosenSlots);
    }

    /// <summary>Whether the cluster is known to have had no flush since a time. Only its own continuous backup can show that.</summary>
    public bool IsUnflushedSince(long unixMs) => Time?.IsUnflushedSince(Math.Max(unixMs, Replay!.Point.LastStamp + 1)) == true;

    /// <summary>What to print after a restore of the latest data, or of that before a flush: the commands for the other flushes.</summary>
    public string[] FlushWarnings(Endpoint cluster)
    {
        var advice = new FlushAdvice(request, log);
        if (Time?.FlushesBeforeLatest is { } earlier) return [.. advice.OfLast(earlier, CommandWith)];
        return Replay?.UndoneFlush is { } undone && Time?.FlushesAroundTime is { } all
            && request is { OnlyDefinitions: false, Exact: false } ? [.. advice.OfOthers(undone, all, CommandWith)] : [];

        string CommandWith(string options) =>
            log.Commands.Restore($"{cluster}", $"{new RestoreAdvice(request, log, this, $"{cluster}").SameBackup} {options}");
    }

    public void Dispose()
    {
        Prepared.Dispose();
        Replay?.Dispose();
        _hold?.Dispose();
    }

    internal KeyGroups GroupsOf(BackupDump dump) => Replay?.Groups ?? DumpFacts.KeyGroupsOf(dump.Fetch());

    /// <summary>Takes the dumps with keys of these slots; false if one is missing or damaged, which is printed.</summary>
    internal bool ChooseDumps(SlotSet slots)
    {
        // The files of one node do not say which slots it had. An append-only file is checked when it is loaded.
        if (DumpServer.ManifestIn(path) is not null)
        {
            (Dumps, IsComplete) = ([new BackupDump(path, 0, slots)], true);
            return true;
        }

        string unreadable = "";
        List<BackupDump>? dumps = Replay is not null ? [.. Replay.Dumps]
            : Files.Exists(path) ? [new BackupDump(path, 0, slots)] : new BackupFolder(path, storage).Read(out unreadable);
        // A pattern may delete what no dump has, and other key groups can have put a key of these slots into any.
        if (Request is { OnlySlots: not null, Patterns: [] }) dumps?.RemoveAll(dump => !dump.Slots.Overlaps(slots.Bits));
        List<string> faults = dumps is null ? [unreadable]
            : Replay is not null ? [] : [.. dumps.Select(BackupFolder.FaultOf).OfType<string>()];
        foreach (string fault in faults) log.Bad($"[ERR] {fault}");
        if (dumps is null || faults.Count > 0) return false;
        if (Replay is null && dumps.Exists(static dump => dump.NeedsReplay))
            log.Warn("*** Slots were moving during this snapshot. Without its continuous backup, it can have parts of transactions.");
        int covered = Enumerable.Range(0, Layout.SlotCount).Count(slot => slots.Has(slot) && dumps.Exists(dump => dump.Slots.Has(slot)));
        (Dumps, IsComplete) = (dumps, covered == slots.Count);
        if (!IsComplete) log.Warn($"*** This backup has the keys of only {covered} of {slots.Count} slots.");
        return true;
    }

    private void LimitTo(Flush flush)
    {
        if (IsForNewCluster || request.OnlyDefinitions || request.OnlyRegrouped) return;
        if (flush.Database is { } database && request.DatabaseOption is null)
        {
            Request = request with { DatabaseOption = $"{database}" };
            log.Note($"*** That flush has emptied database {database}, so only that is restored. "
                + $"{log.Option("database")} {ClusterRequest.AllDatabases} restores the others too.");
        }

        if (flush.Slots.Count == Layout.SlotCount || request.OnlySlots is not null) return;
        (ChosenSlots, Request) = (flush.Slots, Request with { OnlySlots = flush.Slots.Describe(',') });
        log.Note($"*** Only {flush.Slots.Count} slots were flushed, so only those are restored. "
            + $"{log.Option("only-slots")} 0-{Layout.SlotCount - 1} restores the others too.");
    }

    private string? FaultOfConflictOptions()
    {
        (string merge, string exact) = (log.Option(RestoreAdvice.ConflictsOption(log)), log.Option("exact"));
        return request switch
        {
            { KeepConflicts: true } and ({ Replace: true } or { DeleteKeys: true } or { OnlyDefinitions: true }) =>
                $"{merge} keeps both versions of each key, so it takes no option that overwrites, deletes or skips keys.",
            { PutBack: not null, KeepConflicts: false } => $"{log.Option("put-back")} needs {merge}.",
            { Exact: true, Patterns: [_, ..] } => $"With a pattern, use {log.Option("delete-keys")} in place of {exact}.",
            { Exact: true } and ({ OnlyMissing: true } or { OnlyDefinitions: true } or { OnlyRegrouped: true }) =>
                $"{exact} restores all keys. Only {log.Option("database")} and {log.Option("only-slots")} can limit it.",
            { Exact: true } when IsOfOneNode =>
                $"{exact} needs the directory of a backup, because the files of one node do not say which slots it had.",
            _ => ListPutBack.FaultOf(request, log),
        };
    }

    private SlotSet? CheckOptions()
    {
        SlotSet? slots = SlotSet.Parse(request.OnlySlots ?? $"0-{Layout.SlotCount - 1}", ',');
        if (slots is not { Count: > 0 })
            log.Refuse($"[ERR] {log.Option("only-slots")} takes slots and ranges of 0 to {Layout.SlotCount - 1}, such as 0-5460,7000.");
        else if (!request.HasValidDatabases())
            log.Refuse($"[ERR] {log.Option("database")} takes numbers of databases, such as 1 or 0,2, or all.");
        else if (request is { OnlyDefinitions: true, Databases: not null })
            log.Refuse($"[ERR] {log.Option("only-definitions")} copies no keys, so it takes no {log.Option("database")}.");
        else if (FaultOfConflictOptions() is { } fault)
            log.Refuse($"[ERR] {fault}");
        else if (request is { Replace: true, OnlyMissing: true })
            log.Refuse($"[ERR] {log.Option("replace")} overwrites existing keys, and {log.Option("only-missing")} keeps them. Choose one.");
        else if (request is { OnlyDefinitions: true, OnlySlots: not null })
            log.Refuse($"[ERR] {log.Option("only-definitions")} copies no keys, so it takes no {log.Option("only-slots")}.");
        else if (request.RegroupedBy is { } groups && !KeyGroups.TryParse(groups, out _, out string? error))
            log.Refuse($"[ERR] {log.Option("regrouped-by")} takes key groups. {error}.");
        else if (request is { Patterns: [_, ..] } and ({ OnlyDefinitions: true } or { OnlyRegrouped: true }))
            log.Refuse($"[ERR] {log.Option("pattern")} chooses keys by name. It takes no groups or definitions.");
        else if (request is { Patterns: [_, ..], WithSettings: true })
            log.Refuse($"[ERR] {log.Option("pattern")} restores only keys, so it takes no {log.Option("with-settings")}.");
        else if (request is { DeleteKeys: true } and ({ Patterns: [] } or { OnlyMissing: true }))
            log.Refuse($"[ERR] {log.Option("delete-keys")} needs {log.Option("pattern")}, and takes no {log.Option("only-missing")}.");
        else if (request.DeleteKeys && IsOfOneNode)
            log.Refuse($"[ERR] {log.Option("delete-keys")} needs the directory of a backup. The files of one node do not say which slots "
                + "it had, so the keys of other shards would be deleted.");
        else return slots;
        return null;
    }
}
