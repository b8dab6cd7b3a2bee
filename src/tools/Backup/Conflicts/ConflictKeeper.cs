using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>
/// The part of a restore that keeps both versions of a key. A key that the cluster has with another value is renamed in the temporary
/// server, and then copied like any other. Each attempt finds all conflicts anew, and those of an earlier one have their copies already.
/// </summary>
/// <remarks>
/// <paramref name="dataUnixMs"/> is the time of the restored data, if it is known. An older receipt belongs to an earlier mistake.
/// </remarks>
internal sealed class ConflictKeeper(ClusterRequest request, RestoreAttempt attempt, KeyGroups groups, long? dataUnixMs, ClusterLog log)
{
    private const int ComparedAtOnce = 100, ExampleCount = 5;

    // Encodings differ in size, but those of a large value not by this factor.
    private const int UnlikeSizeFactor = 8;

    private readonly ConflictStore _store = new(request, attempt.Map, groups);
    private readonly List<Conflict> _conflicts = [];
    private List<Conflict> _earlierLists = [];
    private HashSet<Conflict> _finishedLists = [];
    private long _openListCount;

    /// <summary>The end of the restore's last line.</summary>
    public string Summary => $", with {_conflicts.Count} conflicts";

    /// <summary>It follows the last key.</summary>
    public PlanStep LastStep => new("conflicts", $"Keep the backup's version of each key that differs under {Conflict.Prefix}*"
        + (request.PutBack is { } end ? $", and put old elements back at the {end} of their lists" : ""), Settle);

    /// <summary>The number of missing keys that it has restored in place of the import.</summary>
    public long ReturnedCount => Queues.ReturnedCount;

    /// <summary>Whether a copy has found no room.</summary>
    public bool IsOutOfMemory => Copies.IsOutOfMemory;

    private BullQueues Queues => field ??= new BullQueues(_store, _conflicts, log);

    private KeyImport Copies => field ??= new KeyImport(
        request with { KeepConflicts = false, OnlyMissing = false, Pipeline = ComparedAtOnce }, attempt.Map, log, attempt.Run)
    {
        KeepsExisting = true,
        IsOfDump = true,
        AvoidsEviction = !request.AllowEviction,
        BeforeBatch = Enter,
        Advance = static _ => { },
    };

    /// <summary>Reads what earlier restores have left, if the attempt will write; false after an error, which is printed.</summary>
    public bool Prepare()
    {
        if (!attempt.Phases.HasFlag(RestorePhases.Execution)) return true;
        if (_store.Read() is not { } stored || _store.CallOnCopies("TYPE", stored.Copies) is not { } types) return false;
        if (_store.PutBackBefore(dataUnixMs, stored.Receipts) is not { } outdated) return false;
        _finishedLists = [.. stored.Receipts.Except(outdated).Except(stored.Copies)];
        _earlierLists = [.. stored.Receipts.Except(outdated).Union(stored.Copies.Where((_, i) => types[i].Text == "list"))];
        return Queues.FindQueues();
    }

    /// <summary>Runs an import for one database of a temporary server; false after an error, which is printed.</summary>
    public bool Copy(KeyImport import, ClusterNode source, int database, StateFile state)
    {
        List<byte[]> differing = [];
        import.OnDifference = differing.Add;
        if (!source.InDatabase(database, () => LeaveOutEarlierLists(import, source, database) && SetAsideStates(import, source, database))
            || !import.Run(source, [database], state)) return false;
        differing.RemoveAll(static key => OpenKeyMove.Owns(key) || Conflict.Parse(0, Conflict.TextOf(key)) is not null);
        if (differing.Count == 0) return true;
        return Copies.Prepare() && source.InDatabase(database, () => differing.DistinctBy(static key => Conflict.TextOf(key))
            .GroupBy(key => import.OwnerOf(key)).All(keys => keys.Chunk(ComparedAtOnce).All(some =>
                Unequal(source, keys.Key, database, some) is { } unequal && Keep(source, database, unequal))));
    }

    /// <summary>Prints the conflicts, and the commands for them.</summary>
    public void Report()
    {
        log.Report.Add("conflicts", ("count", _conflicts.Count));
        if (_conflicts.Count == 0) return;
        string address = attempt.Map.Nodes[0].Address;
        log.Warn($"*** {_conflicts.Count} keys have been written again since, such as "
            + $"{string.Join(", ", _conflicts.Take(ExampleCount).Select(static it => it.QuotedKey))}. "
            + $"Both versions are kept. This lists those of the backup:\n{log.Commands.Tool($"conflicts {address}")}");
        if (request.PutBack is null && _openListCount > 0) log.Warn($"*** {ConflictsCommand.OfferFor(_openListCount, address, log)}");
    }

    /// <summary>For a restore that has filled the cluster, which may then refuse the writes of applications.</summary>
    public void WarnOfMemory()
    {
        if (_conflicts.Count == 0) return;
        log.Warn("*** The backup's versions of conflicting keys use memory. If you give this restore up, this frees it:\n"
            + log.Commands.Tool($"conflicts {attempt.Map.Nodes[0].Address} {log.Option("delete")}"));
    }

    private void Enter() => attempt.Enter(RestoreStage.Keys);

    // Clients may have emptied such a list since, so that it is missing again. Its elements are in its copy, or have been put back.
    private bool LeaveOutEarlierLists(KeyImport import, ClusterNode source, int database)
    {
        List<Conflict> lists = _earlierLists.FindAll(it => it.Database == database && import.IsWanted(Conflict.BytesOf(it.Key)));
        if (ValueDigests.Of(source, [.. lists.Select(static it => Conflict.BytesOf(it.Key))]) is not { } digests) return false;
        List<Conflict> same = [.. lists.Where((it, i) => it.Version == Conflict.VersionOf(digests[i].Text))];
        if (same.Count > 0) log.Line($"{same.Count} lists have been kept as conflicts or put back before, and are not copied again.");
        if (same.Find(_finishedLists.Contains) is { } finished)
        {
            log.Warn($"*** If a list such as {finished.QuotedKey} has been lost once more, run 'conflicts' with {log.Option("delete")} and "
                + $"{log.Option("pattern")} for it, and repeat this restore.");
        }

        _conflicts.AddRange(same);
        return source.CallAll(same.ConvertAll(static it => Conflict.Command("UNLINK", it.Key))) is not null;
    }

    private bool SetAsideStates(KeyImport import, ClusterNode source, int database)
    {
        if (Queues.MissingStates(source, database) is not { } missing) return false;
        byte[][] wanted = [.. missing.Where(key => import.IsWanted(key))];
        return wanted.Length == 0 || (Copies.Prepare() && Keep(source, database, wanted));
    }

    // Of keys whose payloads differ, those whose values do. Another deadline alone is no conflict.
    private byte[][]? Unequal(ClusterNode source, ClusterNode target, int database, byte[][] keys)
    {
        List<byte[]> equal = [];
        return target.InDatabase(database, CompareAll) ? [.. keys.Except(equal)] : null;

        bool CompareAll()
        {
            if (SlotLoads.SizesOf(source, keys) is not { } saved || SlotLoads.SizesOf(target, keys) is not { } present) return false;
            return Compare([.. keys.Where((_, i) => present[i] <= ValueParts.WholeBytes)])
                && keys.Where((_, i) => present[i] > ValueParts.WholeBytes && present[i] < UnlikeSizeFactor * saved[i])
                    .All(large => Compare([large]));
        }

        bool Compare(byte[][] some)
        {
            Enter();
            // DUMP refuses a payload of 2 GB, and such a value counts as different.
            if (target.CallAll(ForEach("DUMP", some), static error => error.StartsWith("ERR "u8)) is not { } payloads
                || source.CallAll(ForEach("PEXPIRETIME", some)) is not { } deadlines) return false;
            List<(byte[], Reply, long)> values = [.. some.Select((key, i) => (key, payloads[i], deadlines[i].Integer))];
            if (ValueComparison.AreEqual(source, database, values, log) is not { } areEqual) return false;
            equal.AddRange(some.Where((_, i) => areEqual[i]));
            return true;
        }

        static byte[][][] ForEach(string command, byte[][] some) => Array.ConvertAll(some, key => new[] { Conflict.BytesOf(command), key });
    }

    private bool Keep(ClusterNode source, int database, byte[][] keys)
    {
        if (ValueDigests.Of(source, keys) is not { } digests) return false;
        List<Conflict> found = [.. keys.Select((key, i) => Conflict.Of(database, key, digests[i].Text, groups))];
        _conflicts.AddRange(found);
        return source.CallAll(found.ConvertAll(static it => Conflict.Command("RENAME", it.Key, it.Copy))) is not null
            && Copies.Transfer(source, database, sendsParts: true, [.. found.Select(static it => Conflict.BytesOf(it.Copy))])
            && source.CallAll(found.ConvertAll(static it => Conflict.Command("UNLINK", it.Copy))) is not null;
    }

    private bool Settle()
    {
        Enter();
        if (_store.PutBackBefore(dataUnixMs, _conflicts) is not { } outdated || !_store.UnlinkReceipts(outdated)) return false;
        if (!Queues.RaiseCounters() || !Queues.ReturnMissingStates()) return false;
        if (request.PutBack is not null)
        {
            var lists = new ListPutBack(request, _store, Queues, log) { BeforeBatch = Enter };
            if (!lists.Run(_conflicts)) return false;
            log.Line($"{lists.Summary}.");
        }

        // The report counts what the command conflicts will list.
        if (_store.CallOnCopies("TYPE", _conflicts) is not { } types) return false;
        HashSet<Conflict> resolved = [.. _conflicts.Where((_, i) => types[i].Text == "none")];
        _conflicts.RemoveAll(resolved.Contains);
        _openListCount = types.Count(static type => type.Text == "list");
        return true;
    }
}
