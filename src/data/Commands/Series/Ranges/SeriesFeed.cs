// TS.READ: the samples from a timestamp on, for which a client can wait.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

internal static class SeriesFeed
{
    [Command("TS.READ", arity: -3, Reads | Flags.Blocking, Group.Module, since: "8.10.0",
        syntax: "key:key timestamp [BLOCK block:{milliseconds:integer min-count:integer}] [MAX_COUNT max-count:integer]",
        Categories = Acl.TimeSeries, Complexity = "O(log(C)+N) for C chunks and N returned samples.", Tips = "dont_cache",
        Summary = "Returns the samples of a time series from a timestamp on. Can block until there are enough.",
        Traits = Traits.NamesNewestSample)]
    [Key(1, Shown)]
    internal static void Read(ref CommandContext call)
    {
        if (LongRead.TryResume(call)) return;
        End(call, ReadLimits(new SeriesArguments(call, 3), out Limits limits) ?? Serve(call, limits));
    }

    private static string? ReadLimits(in SeriesArguments args, out Limits limits)
    {
        limits = default;
        bool blocks = args.Has("BLOCK"u8, out int block), isLimited = args.Has("MAX_COUNT"u8, out int limit);
        if (args.End != 3 + (blocks ? 3 : 0) + (isLimited ? 2 : 0)) return args.WrongArity;
        long timeoutMs = 0, least = 0, most = long.MaxValue;
        if (blocks && !(args.TryTime(block + 1, out timeoutMs) && args.TryLong(block + 2, out least))) return SeriesErrors.BadTimeout;
        if (blocks && least <= 0) return SeriesErrors.BadMinCount;
        if (isLimited && !(args.TryLong(limit + 1, out most) && most > 0)) return SeriesErrors.BadMaxCount;
        limits = new Limits(timeoutMs, least, most);
        return least > most ? SeriesErrors.MinAboveMax : null;
    }

    private static string? Serve(in CommandContext call, Limits limits)
    {
        var args = new SeriesArguments(call, 2);
        bool isRelative = call[2] is [(byte)'+' or (byte)'$'];
        long from = 0;
        if (!isRelative && !args.Is(2, "-"u8) && !args.TryTime(2, out from)) return SeriesErrors.BadReadTime;
        EntryRef entry = call.Find(call[1]);
        if (!call.Holds(entry, ObjectType.TimeSeries)) return null;
        // A call that has waited ends when its key is deleted, and cannot yield.
        bool hasWaited = call.MayBlock && call.Services.IsRunningAgain;
        bool canHaveMore = true;
        if (isRelative && entry.Found && SeriesOf(entry).Newest is { Time: var newest })
            (from, canHaveMore) = args.Is(2, "+"u8) ? (newest, true) : (Buckets.Sum(newest, 1), newest < long.MaxValue);
        if (!canHaveMore || (!entry.Found && (limits.Least == 0 || hasWaited))) call.Reply.Array(0);
        else if (entry.Found && HasAtLeast(ReaderOf(call, SeriesOf(entry)), from, limits.Least))
        {
            SeriesWork.Of(call.Services).Query.Reset(from, limits.Most);
            SeriesReads.Reply(call, SeriesOf(entry), call.MayBlock && !hasWaited);
        }
        else if (call.MayBlock) Block(call, from, limits, hasKey: entry.Found);
        else return SeriesErrors.CannotBlock;
        return null;
    }

    private static bool HasAtLeast(SampleReader reader, long from, long count)
    {
        for (long time = from; count > 0 && reader.SeekForward(time); time = reader.LastTime + 1)
        {
            Moments values = reader.TotalsOf(time, reader.LastTime).Values;
            count -= values.Count + values.NaNs;
            if (reader.LastTime == long.MaxValue) break;
        }

        return count <= 0;
    }

    // The call that is kept has the timestamp that "+" or "$" stands for now.
    private static void Block(in CommandContext call, long from, Limits limits, bool hasKey)
    {
        List<byte> bytes = [];
        var ranges = new ArgumentRange[call.Count];
        for (int i = 0; i < call.Count; i++)
        {
            ReadOnlySpan<byte> argument = i == 2 ? Encoding.ASCII.GetBytes(from.ToString(CultureInfo.InvariantCulture)) : call[i];
            ranges[i] = new ArgumentRange(bytes.Count, argument.Length);
            bytes.AddRange(argument);
        }

        (CommandServices services, Database db, byte[] key) = (call.Services, call.Db.With(ExpiredKeys.Hide), call[1].ToArray());
        var kept = new CommandContext(services, call.Row, new Arguments(bytes.ToArray(), ranges), call.Reply, call.Db, mayBlock: true);
        services.Block(kept, new KeyWait(ObjectType.TimeSeries, 1, 1, limits.TimeoutMs, hasKey, long.MaxValue, ReplyWithFewer));

        void ReplyWithFewer(ReplyWriter reply)
        {
            var work = SeriesWork.Take(services);
            work.Query.Reset(from, limits.Most);
            work.BeginSlice(db, mayYield: false);
            work.Scan.Begin();
            if (db.Peek(key) is var entry && IsSeries(entry)) work.Scan.Step(key, SeriesOf(entry));
            SeriesReads.Finish(reply, work);
        }
    }

    // Without BLOCK, the least count is 0.
    private readonly record struct Limits(long TimeoutMs, long Least, long Most);
}
