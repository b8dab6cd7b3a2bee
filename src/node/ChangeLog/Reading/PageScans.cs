using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>Reads pages of changes from this node's files, a few at a time.</summary>
internal sealed class PageScans(NodeState node, LogFiles files, LargeChanges large)
{
    public const string Topic = "changes.page";

    private const int MaxRunning = 4;

    // A stamp is sorted once for all its pages if this many more would follow, and it has many changes or bytes.
    private const int LargeStampPages = 2, LargeStampCount = 1000, LargeStampBytes = 1 << 20;

    private readonly Queue<IncomingRpc> _waiting = new();
    private readonly FieldWriter _message = new();
    private int _running;

    public int MaxEntryBytes { get; set; } = 1000 << 20;

    public SortedStamps Sorted { get; } = new(node);

    public void Add(IncomingRpc rpc)
    {
        _waiting.Enqueue(rpc);
        BeginNext();
    }

    private void BeginNext()
    {
        while (_running < MaxRunning && _waiting.TryDequeue(out IncomingRpc? rpc))
        {
            if (FetchRequest.Decode(rpc.Body) is { } request) Begin(rpc, request);
            else rpc.Fail(ChangeRead.Malformed);
        }
    }

    // Files may have come and gone since the survey.
    private void Begin(IncomingRpc rpc, FetchRequest request)
    {
        long stamp = request.Page.After.NextStamp;
        ReadPlan? plan = files.CoversOf(request.Era, stamp).GroupBy(static cover => cover.Run)
            .Select(run => ReadPlan.Of([.. run.Select(static cover => new Offer(0, cover))], request.Page.Slots, stamp))
            .Where(static plan => plan.Availability == Availability.Covered).MaxBy(static plan => plan.Through);
        if (plan is null || rpc.IsCancelled)
        {
            rpc.Refuse();
            return;
        }

        // No page has changes from both sides of a division.
        long divisionStamp = files.DivisionStampOf(plan.Sources[0].Run);
        bool isSingleShard = stamp < divisionStamp;
        long through = isSingleShard ? Math.Min(plan.Through, divisionStamp - 1) : plan.Through;
        ChangePosition end = request.Page.End.Stamp > through ? ChangePosition.EndOf(through) : request.Page.End;
        FetchRequest covered = request with { Page = request.Page with { Firsts = plan.Sources[0].Firsts, End = end } };
        if (Sorted.Take(covered) is var (page, store))
        {
            Respond(rpc, request, page, store);
            return;
        }

        _running++;
        (Queue<LogFile> run, long offset) = files.Seek(plan.Sources[0].Run, stamp);
        Scan(covered, first =>
        {
            if (WithRestOfStamp(covered, first) is not { } larger)
            {
                Finish(first);
                return;
            }

            // The reply waits, or the request for the next page would scan the stamp a third time.
            SortedStamp sorted = Sorted.Reserve(larger);
            Scan(larger, whole => node.Host.Compute(Worker.Changes, whole.Page.Finish, _ =>
            {
                Sorted.Complete(sorted, whole);
                Finish(first);
            }));
        });

        void Scan(FetchRequest wanted, Action<PageScan> then) =>
            new PageScan(node, files, new PageWriter(node, large, wanted, MaxEntryBytes, isSingleShard), rpc, then).Begin(run, offset);

        void Finish(PageScan scan)
        {
            if (scan.IsComplete) Respond(rpc, request, scan.Page, scan.Store);
            else rpc.Refuse($"TRYAGAIN A node cannot read its log of changes: {scan.Fault ?? "a file ends early"}");
            scan.Store.Release();
            _running--;
            BeginNext();
        }
    }

    // The request for a page that ends in a large stamp, extended by as much of that as there is memory for; null for other pages.
    private FetchRequest? WithRestOfStamp(FetchRequest request, PageScan scan)
    {
        if (!scan.IsComplete || scan.Page.Finish() is not { Count: > 0 } changes || scan.Page.End.EndsStamp) return null;
        long each = SortedStamps.BytesPerChange + changes.Sum(static change => (long)change.Bytes) / changes.Count;
        (int count, ChangePosition end) = scan.Page.RestOfStamp((int)(Sorted.RoomBytes / each));
        if (count < LargeStampPages * changes.Count || (count < LargeStampCount && scan.ScannedBytes < LargeStampBytes)) return null;
        return request with { Page = request.Page with { End = end, MaxCount = changes.Count + count, MaxBytes = Sorted.RoomBytes } };
    }

    private void Respond(IncomingRpc rpc, FetchRequest request, ChangePage<StoredChange> page, ChangeStore store)
    {
        IReadOnlyList<PlacedChange<StoredChange>> changes = page.Finish();
        bool isAll = request.Form != ChangeForm.Command || page.End == request.Page.End;
        rpc.RespondAtOnce(PageMessage.Encode(_message, changes, store, page.End, isAll ? 0 : BytesBehind(request, page.End)));
    }

    // An estimate: the rest of the files, by the reader's share of their slots.
    private long BytesBehind(FetchRequest request, ChangePosition end)
    {
        SlotRanges slots = request.Page.Slots, all = SlotRanges.Empty;
        Cover[] covers = [.. files.CoversOf(request.Era, end.NextStamp).Where(cover => cover.Through >= end.NextStamp)];
        if (Array.Find(covers, cover => cover.Slots.Overlaps(slots)) is not { } next) return 0;
        foreach (Cover cover in covers) all = all.With(cover.Slots);
        (Queue<LogFile> run, long offset) = files.Seek(next.Run, end.NextStamp);
        return Math.Max(0, run.Sum(static file => file.Bytes) - offset) * CountOf(all.Common(slots)) / CountOf(all);

        static int CountOf(SlotRanges slots) => slots.Ranges.Sum(static range => range.Last - range.First + 1);
    }
}
