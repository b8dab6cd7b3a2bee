using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>A temporary server that has a part of a dump.</summary>
/// <param name="Server">The connection to it.</param>
/// <param name="Databases">Those of the chosen ones that have keys.</param>
/// <param name="Index">The number of the part.</param>
/// <param name="Count">The number of parts.</param>
/// <param name="DumpKeyCount">The number of keys in all parts.</param>
internal sealed record LoadedPart(ClusterNode Server, List<int> Databases, int Index, int Count, long DumpKeyCount)
{
    /// <summary>If this is set, it has the keys, and the server begins empty.</summary>
    public PartExtract? Extract { get; init; }
}

/// <summary>
/// Loads the dumps of a restore, part by part. All parts of a large dump are loaded once on trial, since only that shows whether they
/// fit, and whether their changes can be replayed. <paramref name="commandElsewhere"/> is the same restore for another machine.
/// </summary>
internal sealed class DumpLoader(
    ClusterRequest request, ClusterMap map, ClusterLog log, PreparedDumps prepared, Replay? replay, string commandElsewhere)
{
    private const int DefaultDatabases = 16;

    private readonly Dictionary<BackupDump, (DumpParts Parts, DumpContents Contents)> _prepared = prepared.All;
    private int _clusterDatabases;

    /// <summary>The saved settings that the cluster gets, if any. Their encodings decide the memory of the keys.</summary>
    public byte[]? Settings { get; set; }

    /// <inheritdoc cref="RestoreMemory.BudgetBytes"/>
    public long BudgetBytes => RestoreMemory.BudgetBytes(LimitBytes);

    private long LimitBytes => RestoreMemory.LimitBytes(map.Nodes.Any(IsLocal));

    private string Advice => $"Run this on a machine {(log.Commands.UsesVerbs ? "of the cluster " : "")}"
        + $"that has more free memory, and can read the backup:\n{commandElsewhere}";

    /// <summary>Prepares a dump for passes that are as short as possible; false after an error, which is printed.</summary>
    public bool PrepareForWrites(BackupDump dump)
    {
        if (!Prepare(dump, extracts: true)) return false;
        (DumpParts parts, DumpContents contents) = _prepared[dump];
        return contents.IsExtracted = contents.IsExtracted || parts.Count == 1
            || parts.ForEach(static _ => true, (index, _, source) => Extract(parts, index, source));
    }

    /// <summary>Runs an action with each part of a dump; false after an error, which is printed.</summary>
    public bool ForEachPart(BackupDump dump, Func<LoadedPart, bool> action) => ForEachPart(dump, log, static _ => true, action);

    /// <summary>The same for some of the parts, with another log for the line that announces it.</summary>
    public bool ForEachPart(BackupDump dump, ClusterLog stepLog, Func<int, bool> isWanted, Func<LoadedPart, bool> action)
    {
        stepLog.Step($">>> Loading {dump.File}{(dump.Changes is null ? "" : " and the changes after it")}");
        if (!Prepare(dump)) return false;
        (DumpParts parts, DumpContents contents) = _prepared[dump];
        bool isDone = parts.ForEach(isWanted, (index, server, source) =>
        {
            if (!contents.IsKnown && !contents.Add(server, source, map.Masters.First())) return false;
            if (!AcceptsReplay(dump, contents) || !HasDatabases(dump, contents)) return false;
            if (parts.ExtractOf(index) is { } extract)
                return action(new(source, extract.Databases, index, parts.Count, contents.KeyCount) { Extract = extract });
            if (!source.Ask(out Reply info, "INFO", "keyspace")) return false;
            if (!request.OnlyDefinitions && !new ExpiredFields(source, new ClusterClock(map.Nodes[0])).Remove(info.Text)) return false;
            return action(new(source, InfoText.Databases(info.Text).FindAll(request.Chooses), index, parts.Count, contents.KeyCount));
        });
        if (parts.IsTooLarge) log.Bad(Advice);
        return isDone;
    }

    /// <summary>The chosen databases in which dumps have keys; null after an error, which is printed.</summary>
    public HashSet<int>? DatabasesOf(List<BackupDump> dumps)
    {
        HashSet<int> databases = [];
        foreach (BackupDump dump in dumps)
        {
            if (!Prepare(dump)) return null;
            (DumpParts parts, DumpContents contents) = _prepared[dump];
            if (!contents.IsKnown && !parts.ForEach((server, source) => contents.Add(server, source, map.Masters.First()))) return null;
            databases.UnionWith(contents.Databases);
        }

        return databases;
    }

    /// <summary>Loads the dumps, and returns how long their keys will be written; null after an error, which is printed.</summary>
    public long? EstimateMs(List<BackupDump> dumps) =>
        DatabasesOf(dumps) is null ? null : dumps.Select(dump => _prepared[dump])
            .Sum(static it => it.Contents.Estimate.CopyMs + (it.Parts.Count > 1 ? 0 : it.Contents.Estimate.LoadMs));

    /// <summary>The same for the memory of all their keys.</summary>
    public long? MemoryBytesOf(List<BackupDump> dumps) =>
        DatabasesOf(dumps) is null ? null : dumps.Sum(dump => _prepared[dump].Contents.Estimate.MemoryBytes);

    /// <summary>A text that differs if a prepared dump has other parts.</summary>
    public string DivisionOf(BackupDump dump) =>
        $"{dump.File} {dump.Version} {dump.Slots.Describe(',')} {_prepared[dump].Parts.Count} {_prepared[dump].Parts.PartBytes}";

    /// <summary>Follows that, and returns what the largest possible number of conflicts adds to it.</summary>
    public long EstimateConflictsMs(List<BackupDump> dumps) => !request.KeepConflicts ? 0 : RestoreEstimate.DurationOfConflictsMs(
        Math.Min(dumps.Sum(dump => _prepared[dump].Contents.KeyCount), map.Masters.Sum(master => request.CountChosenKeys(master))));

    /// <summary>Loads the dumps, and asks now about changes that fail in their replay; false after an error or a refusal.</summary>
    public bool ConfirmReplay(List<BackupDump> dumps) =>
        DatabasesOf(dumps) is not null && dumps.TrueForAll(dump => AcceptsReplay(dump, _prepared[dump].Contents));

    // Divides and tries a dump, before the cluster is changed.
    private bool Prepare(BackupDump dump, bool extracts = false)
    {
        if (_clusterDatabases == 0) _clusterDatabases = map.Masters.Min(static master => master.Databases() ?? 0);
        if (_clusterDatabases == 0) return false;
        if (_prepared.ContainsKey(dump)) return true;
        string options = ReplayOptions.For(dump, map.Masters.First(), Settings);
        // A restore of a pattern needs an empty database.
        int databases = Math.Max(DefaultDatabases, _clusterDatabases + 1);
        var parts = new DumpParts(dump with { Options = options }, databases, LimitBytes, log);
        var contents = new DumpContents(request) { IsExtracted = extracts };
        _prepared[dump] = (parts, contents);
        if (request.OnlyDefinitions) parts.KeepOnlyDefinitions();
        var progress = new Progress(log, "parts tried", parts.Count);
        if (parts.IsSmall || parts.ForEach(static _ => true, Try)) return true;
        if (parts.IsTooLarge) log.Bad($"Nothing was changed. {Advice}");
        _prepared.Remove(dump);
        parts.Dispose();
        return false;

        bool Try(int index, DumpServer server, ClusterNode source)
        {
            progress.Advance(1);
            return contents.Add(server, source, map.Masters.First()) && (!extracts || Extract(parts, index, source));
        }
    }

    // A pass asks the server about expired fields, the rules of time series, and a move to other key groups.
    private bool Extract(DumpParts parts, int index, ClusterNode source)
    {
        if (!source.Ask(out Reply has, "DEBUG", "DUMP-CONTENTS") || !source.Ask(out Reply info, "INFO", "keyspace")) return false;
        source.ReportTo(ClusterLog.Quiet());
        bool needsServer = has.Find("expiring-fields")!.Integer + has.Find("time-series")!.Integer > 0
            || !OpenKeyMove.HasUsualNames(source, ClusterLog.Quiet());
        if (needsServer || parts.ExtractOf(index) is not null) return true;
        try
        {
            parts.Extract(index, extract => InfoText.Databases(info.Text).Where(request.Chooses)
                .All(number => extract.TryAdd(new DumpDatabase(request, map, source, number), BudgetBytes)));
            return true;
        }
        catch (FailureException e)
        {
            return log.Accepts(e.Failure);
        }
    }

    private static bool IsLocal(ClusterNode node) =>
        node.Connection.Local is not { Address: var own } || IPAddress.IsLoopback(own) || own.ToString() == node.Endpoint.Host;

    private bool HasDatabases(BackupDump dump, DumpContents contents)
    {
        if (request.OnlyDefinitions || contents.LastDatabase < _clusterDatabases) return true;
        log.Bad($"[ERR] {dump.File} has keys in database {contents.LastDatabase}, and the cluster has {_clusterDatabases}. Start its nodes "
            + "with a greater cluster-databases.");
        return false;
    }

    // Most keys are right, so the restore goes on. It overwrites none without a question, which a pattern asks later.
    private bool AcceptsReplay(BackupDump dump, DumpContents contents)
    {
        if (contents.Failures.Count == 0 || replay?.FailedDumps.Add(dump.File) != true) return true;
        log.Bad($"[ERR] Changes after {dump.File} could not be replayed, so their keys may have wrong values:\n"
            + string.Join('\n', contents.Failures));
        return request is not { Replace: true, Patterns: [], Yes: false, DryRun: false }
            || Question.IsAccepted(log, "Overwrite keys of the cluster with those of this shard? (type 'yes' to accept): ");
    }
}
