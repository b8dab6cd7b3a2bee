using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Reconciling;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>
/// Gives slots of a cluster exactly the keys that dumps have. No client may write to them meanwhile. It copies values, and sends no logged
/// commands, so it can be repeated.
/// </summary>
public sealed class SlotMirror(ClusterRequest request, ClusterMap map, SlotSet slots, ClusterLog log)
{
    /// <summary>Precedes each batch, and its exception ends the work.</summary>
    public required Action BeforeWrite { get; init; }

    /// <summary>That of an earlier attempt, or null.</summary>
    public required Cursor? Cursor { get; init; }

    /// <inheritdoc cref="Reconciliation.AfterPart"/>
    public required Action<Cursor> AfterPart { get; init; }

    /// <summary>The number of keys that the slots have from the dumps.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The number of those that this attempt had to write.</summary>
    public long WrittenCount { get; private set; }

    /// <summary>Whether another attempt can succeed.</summary>
    public bool WasInterrupted { get => field || map.Nodes.Any(static node => node.IsInterrupted); private set; }

    /// <summary>The first dump is that of slot 0. False after an error, which is printed.</summary>
    internal bool Run(List<BackupDump> dumps, Replay? replay)
    {
        if (GroupState.Of(map.Nodes[0]) is not { Groups: var groups }) return false;
        KeyGroups saved = replay?.Groups ?? DumpFacts.KeyGroupsOf(dumps[0].Fetch());
        if (groups.Equals(saved)) dumps = dumps.FindAll(dump => dump.Slots.Overlaps(slots.Bits));
        else log.Warn($"*** The newer data had the key groups '{saved}'. The cluster keeps its own, and places the keys by those.");

        using var prepared = new PreparedDumps();
        var loader = new DumpLoader(request, map, log, prepared, replay, log.Repetition);
        if (!dumps.TrueForAll(loader.PrepareForWrites)) return false;
        (var scope, var definitions) = (new KeyScope(groups) { Slots = slots }, new MirroredDefinitions(request, map, slots, log));
        using var keys = new DumpKeys(request, map, loader, dumps, log) { OnOpening = Open };
        // The source has held the same keys within the same limit.
        var engine = new KeyReconciler(keys.With(scope, Policy.Exact with { AllowsEviction = true }) with
        {
            BeforeWrite = BeforeWrite,
            BeforeDelete = BeforeWrite,
            AfterPart = AfterPart,
        });
        EvictionCount evictions = EvictionCount.None.Read(map.Masters);
        bool isDone = (Cursor is null || Accepts(engine.ContinueAt(Cursor))) && (engine.Continues || DeleteSurplus(engine, replay))
            && Enumerable.Range(0, dumps.Count).All(dump => Accepts(engine.Write(dump))) && definitions.CreateTemporary();
        (KeyCount, WrittenCount) = (engine.Counts.Written + engine.Counts.Kept, engine.Counts.Written);
        if (evictions.Read(map.Masters).Total is > 0 and var evicted) log.Warn($"*** The cluster has evicted {evicted} keys meanwhile.");
        return isDone;

        bool Open(Pass pass, BackupDump dump, LoadedPart part)
        {
            if (pass == Pass.Survey) return true;
            BeforeWrite();
            return (part.Index > 0 || dump != dumps[0] || definitions.TakeFrom(part.Server))
                && new SplitRules(map, groups, log).Warn(part, scope.HasKey);
        }
    }

    // A damaged source must cost no data.
    private bool DeleteSurplus(KeyReconciler engine, Replay? replay) =>
        Accepts(engine.Survey(SurveyDepth.Names, out Survey survey)) && replay is not { FailedDumps.Count: > 0 }
        && Accepts(engine.Delete(survey));

    private bool Accepts(Failure? failure)
    {
        if (log.Accepts(failure)) return true;
        WasInterrupted = failure!.Kind == FailureKind.Interrupted;
        if (failure.IsLackOfRoom) log.Fail($"The newer data does not fit. Raise maxmemory, and run {log.Repetition}.");
        return false;
    }
}
