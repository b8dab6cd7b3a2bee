using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>
/// The part of a restore that names the backup's version of a key which the cluster has with another value, and deals with queues when
/// all keys have arrived. An attempt finds the conflicts of its parts anew, and those of an earlier one have their copies already.
/// </summary>
internal sealed class ConflictKeeper(RestoreAttempt attempt, KeyGroups groups)
{
    private readonly ClusterRequest _request = attempt.Request;
    private readonly ClusterLog _log = attempt.Log;
    private readonly ConflictStore _store = new(attempt.Request, attempt.Map, groups);
    private readonly List<Conflict> _conflicts = [];
    private readonly HashSet<Conflict> _earlierLists = [], _finishedLists = [];
    private long _openListCount;

    /// <summary>Whether all copies in the cluster are of this restore, so that an attempt can adopt those of the parts it skips.</summary>
    public bool CanContinue { get; private set; }

    /// <summary>The end of the restore's last line.</summary>
    public string Summary => $", with {_conflicts.Count} conflicts";

    /// <summary>It follows the last key.</summary>
    public PlanStep LastStep => new("conflicts", $"Keep the backup's version of each key that differs under {Conflict.Prefix}*"
        + (_request.PutBack is { } end ? $", and put old elements back at the {end} of their lists"
            : UndoneFlush is not null ? ", and put old jobs back into known queues" : ""), Settle);

    /// <summary>The number of missing keys that it has restored in place of the import.</summary>
    public long ReturnedCount => Queues.ReturnedCount;

    private BullQueues Queues => field ??= new BullQueues(_store, _conflicts, _log);

    // The time of the restored data, if it is known. An older receipt belongs to an earlier mistake.
    private long? DataUnixMs => attempt.Source.Replay?.Stamp;

    private Flush? UndoneFlush => attempt.Source.Replay?.UndoneFlush;

    /// <summary>Reads what earlier restores and attempts have left; false after an error, which is printed.</summary>
    public bool Prepare(bool continues)
    {
        if (_store.Read() is not { } stored || _store.CallOnCopies("TYPE", stored.Copies) is not { } types) return false;
        if (_store.PutBackBefore(DataUnixMs, stored.Receipts) is not { } outdated) return false;
        _finishedLists.UnionWith(stored.Receipts.Except(outdated).Except(stored.Copies));
        _earlierLists.UnionWith(stored.Receipts.Except(outdated).Union(stored.Copies.Where((_, i) => types[i].Text == "list")));
        CanContinue = continues || stored.Copies.Count == 0;
        if (continues) _conflicts.AddRange(stored.Copies);
        return true;
    }

    /// <summary>
    /// Clients may have emptied an earlier list since, so that it is missing again. Its elements are in its copy, or have been put back.
    /// The missing states of a queue get their names last.
    /// </summary>
    public HashSet<SourceKey> Withhold(DumpDatabase source)
    {
        Conflict[] lists = [.. _earlierLists.Where(it => it.Database == source.Number)];
        byte[][] names = Array.ConvertAll(lists, static it => Conflict.BytesOf(it.Key));
        source.Provide(names);
        byte[][] same = [.. names.Zip(lists, source.DigestsOf(names))
            .Where(static it => it.Second.Version == Conflict.VersionOf(it.Third.Text)).Select(static it => it.First)];
        List<byte[]> states = Queues.MissingStates(source) ?? throw new FailureException(new(FailureKind.Rejected, Message: null));
        return [.. same.Concat(states).Select(name => new SourceKey(source.Number, name))];
    }

    /// <inheritdoc cref="ISourceDatabase.NameCopies"/>
    public byte[]?[] NameCopies(DumpDatabase source, byte[][] keys)
    {
        Conflict?[] found = [.. keys.Zip(source.DigestsOf(keys), (key, digest) =>
            OpenKeyMove.Owns(key) || Conflict.Parse(0, Conflict.TextOf(key)) is not null ? null
            : Conflict.Of(source.Number, key, digest.Text, groups))];
        _conflicts.AddRange(found.OfType<Conflict>());
        List<Conflict> earlier = [.. found.OfType<Conflict>().Where(_earlierLists.Contains)];
        if (earlier.Count > 0)
            _log.Line($"{earlier.Count} lists have been kept as conflicts or put back before, and are not copied again.");
        if (earlier.Find(_finishedLists.Contains) is { } finished)
        {
            _log.Warn($"*** If a list such as {finished.QuotedKey} has been lost once more, run 'conflicts' with {_log.Option("delete")} "
                + $"and {_log.Option("pattern")} for it, and repeat this restore.");
        }

        return Array.ConvertAll(found, it => it is null || _earlierLists.Contains(it) ? null : Conflict.BytesOf(it.Copy));
    }

    /// <summary>Prints the conflicts, and the commands for them.</summary>
    public void Report()
    {
        _log.Report.Add("conflicts", ("count", _conflicts.Count));
        if (_conflicts.Count == 0) return;
        string address = attempt.Map.Nodes[0].Address;
        _log.Warn($"*** {_conflicts.Count} keys have been written again since, such as "
            + $"{string.Join(", ", _conflicts.Take(Tally.ExampleCount).Select(static it => it.QuotedKey))}. "
            + $"Both versions are kept. This lists those of the backup:\n{_log.Commands.Tool($"conflicts {address}")}");
        if (_request.PutBack is null && _openListCount > 0) _log.Warn($"*** {ConflictsCommand.OfferFor(_openListCount, address, _log)}");
    }

    /// <summary>For a restore that has filled the cluster, which may then refuse the writes of applications.</summary>
    public void WarnOfMemory()
    {
        if (_conflicts.Count == 0) return;
        _log.Warn("*** The backup's versions of conflicting keys use memory. If you give this restore up, this frees it:\n"
            + _log.Commands.Tool($"conflicts {attempt.Map.Nodes[0].Address} {_log.Option("delete")}"));
    }

    private void Enter() => attempt.Enter(RestoreStage.Keys);

    // A job that a flush has deleted has not run. One that was waiting at any other time, or in another place, may have.
    private string? EndOf(Conflict list) => _request.PutBack
        ?? (UndoneFlush is { } flush && (flush.Database ?? list.Database) == list.Database && flush.Slots.Has(_store.SlotOf(list.Key).Value)
            ? KnownQueues.EndOf(list) : null);

    private bool Settle()
    {
        Enter();
        // The part at the cursor may have been begun before.
        Conflict[] distinct = [.. _conflicts.Distinct()];
        _conflicts.Clear();
        _conflicts.AddRange(distinct);
        if (_store.PutBackBefore(DataUnixMs, _conflicts) is not { } outdated || !_store.UnlinkReceipts(outdated)) return false;
        if (!Queues.RaiseCounters() || !Queues.ReturnMissingStates()) return false;
        foreach (IGrouping<string?, Conflict> same in _conflicts.GroupBy(EndOf).Where(static same => same.Key is not null))
        {
            var lists = new ListPutBack(_request with { PutBack = same.Key }, _store, Queues, _log) { BeforeBatch = Enter };
            if (!lists.Run([.. same])) return false;
            _log.Line($"{lists.Summary}.");
        }

        // The report counts what the command conflicts will list.
        if (_store.CallOnCopies("TYPE", _conflicts) is not { } types) return false;
        HashSet<Conflict> resolved = [.. _conflicts.Where((_, i) => types[i].Text == "none")];
        _conflicts.RemoveAll(resolved.Contains);
        _openListCount = types.Count(static type => type.Text == "list");
        return true;
    }
}
