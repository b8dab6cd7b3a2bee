// The commands that read the samples of one series.
using System.Collections.Generic;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

internal static class SeriesReads
{
    public const string Cost = "O(log(C)+N) for C chunks and N samples in the range. A chunk within one bucket counts as one sample.";

    [Command("TS.GET", arity: -2, Reads | Flags.Fast, Group.Module, Since, syntax: "key:key [LATEST]", Categories = Acl.TimeSeries,
        Summary = "Returns the newest sample of a time series.", Complexity = "O(1)")]
    [Key(1, Shown)]
    internal static void Get(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        string? error = call.Count > 3 ? ErrorReplies.WrongArity(call.Row.FullName)
            : Check(entry) ?? (call.Count == 3 && !call.IsKeyword(2, "LATEST"u8) ? SeriesErrors.NotLatest : null);
        End(call, error);
        if (error is not null) return;
        TimeSeries series = SeriesOf(entry);
        Sample? latest = call.Count == 3 ? new SeriesLinks(call).LatestOf(call[1], series) : null;
        if ((latest ?? series.Newest) is { } sample) SeriesReplies.Sample(call.Reply, sample);
        else call.Reply.Array(0);
    }

    [Command("TS.RANGE", arity: -4, Reads, Group.Module, Since, syntax: "key:key " + RangeQuery.Syntax, Categories = Acl.TimeSeries,
        Summary = "Returns the samples or buckets of a time series between two timestamps.", Complexity = Cost)]
    [Key(1, Shown)]
    internal static void Range(ref CommandContext call) => ReadRange(call, isReverse: false);

    [Command("TS.REVRANGE", arity: -4, Reads, Group.Module, Since, syntax: "key:key " + RangeQuery.Syntax, Categories = Acl.TimeSeries,
        Summary = "Returns the samples or buckets of a time series between two timestamps, the newest first.", Complexity = Cost)]
    [Key(1, Shown)]
    internal static void ReverseRange(ref CommandContext call) => ReadRange(call, isReverse: true);

    /// <summary>Replies to the query of the node's <see cref="SeriesWork"/>, for the first key. A short reply allocates nothing.</summary>
    public static void Reply(in CommandContext call, TimeSeries series, bool mayYield)
    {
        var work = SeriesWork.Take(call.Services);
        work.BeginSlice(call.Db, mayYield);
        work.Scan.Begin();
        bool isScanned = work.Scan.Step(call[1], series);
        if (work.Error is null && (!isScanned || work.Spend(work.Rows.Length / Sample.Bytes * (long)SeriesWork.ValueWork)))
        {
            GoOnLater(call, work, call[1].ToArray(), isScanned);
            return;
        }

        Finish(call.Reply, work);
    }

    /// <summary>Writes the rows or the error of a scan at once, and gives the buffers back.</summary>
    public static void Finish(ReplyWriter reply, SeriesWork work)
    {
        int width = work.Query.WidthOf();
        if (work.Error is { } error) reply.Error(error);
        else
        {
            reply.Array(work.Rows.Length / SeriesWork.RowBytes(width));
            SeriesReplies.Rows(reply, work.Rows.Written, width);
        }

        work.Dispose();
    }

    /// <summary>Continues a scan that has begun. It fails if the key has no series any more.</summary>
    public static bool TryScan(SeriesWork work, byte[] key)
    {
        EntryRef entry = work.Db.Peek(key);
        return (work.Error ??= Check(entry)) is null && work.Scan.Step(key, SeriesOf(entry));
    }

    private static void ReadRange(in CommandContext call, bool isReverse)
    {
        if (LongRead.TryResume(call)) return;
        EntryRef entry = call.Find(call[1]);
        string? error = Check(entry) ?? SeriesWork.Of(call.Services).Query.Read(new SeriesArguments(call, 2), 2, isReverse);
        End(call, error);
        if (error is null) Reply(call, SeriesOf(entry), call.MayBlock);
    }

    private static void GoOnLater(in CommandContext call, SeriesWork work, byte[] key, bool isScanned)
    {
        call.Yield(new LongRead(call, work, Rest));

        IEnumerable<SliceEnd> Rest(ReplyWriter reply)
        {
            while (!isScanned && !TryScan(work, key)) yield return default;
            for (int at = 0; !work.Print(reply, work.Rows.Written, ref at, work.Query.WidthOf());) yield return default;
        }
    }
}
