using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>The command conflicts: lists the versions that restores have kept, puts lists back, or deletes them.</summary>
public sealed class ConflictsCommand(ClusterRequest request, ClusterLog log)
{
    /// <summary>Returns the exit code.</summary>
    public int Run(Endpoint cluster)
    {
        if (FaultOfOptions() is { } fault) return log.FailUsage(fault);
        return request is { PutBack: null, DeleteConflicts: false } ? RunOn(cluster)
            : ManagerGuard.HoldSlots(cluster, request, log, () => RunOn(cluster));
    }

    internal static string OfferFor(long listCount, string arguments, ClusterLog log) =>
        $"{listCount} of them are lists, whose old elements no application sees yet. This puts them back where BullMQ, Sidekiq and "
        + "Celery take their next job; 'head' is the other end:\n"
        + log.Commands.Tool($"conflicts {arguments} {log.Option("put-back")} tail");

    private string? FaultOfOptions() =>
        !request.HasValidDatabases() ? $"{log.Option("database")} takes numbers of databases, such as 1 or 0,2."
        : request is { PutBack: not null, DeleteConflicts: true } ? $"Choose either {log.Option("put-back")} or {log.Option("delete")}."
        : request is { PutBack: null, AllowDuplicates: true } ? $"{log.Option("allow-duplicates")} needs {log.Option("put-back")}."
        : ListPutBack.FaultOf(request, log);

    private bool IsChosen(Conflict conflict) =>
        RestoreCopy.ScopeOf(request, KeyGroups.None).HasKey(Conflict.BytesOf(conflict.Key));

    private int RunOn(Endpoint cluster)
    {
        using ClusterMap? map = ClusterMap.Load(cluster, log, request.Credentials);
        if (map is null || !new ClusterCheck(map, log, request).CanTakeKeys(quiet: true)) return 1;
        if (GroupState.Of(map.Nodes[0]) is not { } state) return 1;
        var store = new ConflictStore(request, map, state.Groups);
        if (store.Read() is not var (copies, receipts)) return 1;
        List<Conflict> chosen = copies.FindAll(IsChosen);
        if (store.CallOnCopies("TYPE", chosen) is not { } types) return 1;
        List<Conflict> lists = [.. chosen.Where((_, i) => types[i].Text == "list")];
        if (request.PutBack is not null) return PutBack(new ListPutBack(request, store, new BullQueues(store, copies, log), log), lists);
        if (request.DeleteConflicts) return Delete(store, chosen, receipts.FindAll(IsChosen), lists.Count);
        if (!Show(store, chosen, types)) return 1;
        if (lists.Count > 0) log.Line(OfferFor(lists.Count, $"{cluster}{Choice()}", log));
        return 0;
    }

    private string Choice() => (request.Databases is null ? "" : $" {log.Option("database")} {request.Databases}")
        + RestoreAdvice.PatternsOf(request, log);

    private bool Show(ConflictStore store, List<Conflict> conflicts, Reply[] types)
    {
        if (store.CallOnCopies("LLEN", conflicts) is not { } lengths) return false;
        foreach ((Conflict conflict, Reply type, Reply length) in conflicts.Zip(types, lengths))
        {
            (byte[] key, byte[] copy) = (Conflict.BytesOf(conflict.Key), Conflict.BytesOf(conflict.Copy));
            long? elementCount = length.IsError ? null : length.Integer;
            string size = elementCount is null ? "" : $" of {elementCount} elements";
            log.Line($"{conflict.QuotedKey}: the backup's {type.Text}{size} is in {QuotedText.Quote(copy)}");
            log.Report.Add("conflict", ("database", conflict.Database), ("key", LosslessUtf8.GetString(key)),
                ("copy", LosslessUtf8.GetString(copy)), ("type", type.Text), ("elements", elementCount));
        }

        log.Line($"There are {conflicts.Count} conflicts.");
        return true;
    }

    private int PutBack(ListPutBack putBack, List<Conflict> lists)
    {
        string text = $"Put the old elements of {lists.Count} lists back at their {request.PutBack}";
        if (new PlanRun(request, log).Run(new Plan([new PlanStep("put-back", text, () => putBack.Run(lists))])) != 0)
            return log.Fail($"Not all elements are back. To move the others, run {log.Repetition}.");
        if (putBack.RefusedCount > 0) return log.Fail($"{putBack.Summary}, but {putBack.RefusedCount} lists stay conflicts.");
        if (!request.DryRun) log.Good($"[OK] {putBack.Summary}.");
        return 0;
    }

    private int Delete(ConflictStore store, List<Conflict> copies, List<Conflict> receipts, int listCount)
    {
        if (listCount > 0) log.Warn($"*** The old elements of {listCount} lists have not been put back.");
        var step = new PlanStep("delete", $"Delete the backup's version of {copies.Count} keys", () =>
            store.CallOnCopies("UNLINK", copies) is not null && store.UnlinkReceipts(receipts))
        {
            Facts = [("keys", copies.Count)],
            Outcome = $"[OK] Deleted the backup's version of {copies.Count} keys.",
        };
        string? question = copies.Count > 0 ? $"{step.Text}? (type 'yes' to accept): " : null;
        return new PlanRun(request, log).Run(new Plan([step]) { Question = question });
    }
}
