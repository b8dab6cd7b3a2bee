// TS.NRANGE and TS.NREVRANGE: the rows of several series, joined by their timestamps.
using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Structures;
using Hexad.Wire.Resp;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

internal static class SeriesJoins
{
    private const string Syntax = "numkeys:integer key:key+ " + RangeQuery.Options + "+" + RangeQuery.AfterAggregators;
    private const string Cost = "As TS.RANGE for each key, plus O(K*R) for K keys and R rows.";

    [Command("TS.NRANGE", arity: -5, Reads, Group.Module, since: "8.10.0", Syntax, Categories = Acl.TimeSeries, Complexity = Cost,
        Summary = "Returns a range of several time series, with one row for each timestamp.", AcrossSlots = AcrossSlots.Compute)]
    [Key(1, Shown, KeyNum = 0, FirstKey = 1)]
    internal static void Range(ref CommandContext call) => End(call, Begin(call, isReverse: false));

    [Command("TS.NREVRANGE", arity: -5, Reads, Group.Module, since: "8.10.0", Syntax, Categories = Acl.TimeSeries, Complexity = Cost,
        Summary = "Returns a range of several time series, with one row for each timestamp, the newest first.",
        AcrossSlots = AcrossSlots.Compute)]
    [Key(1, Shown, KeyNum = 0, FirstKey = 1)]
    internal static void ReverseRange(ref CommandContext call) => End(call, Begin(call, isReverse: true));

    private static string? Begin(in CommandContext call, bool isReverse)
    {
        if (LongRead.TryResume(call)) return null;
        var args = new SeriesArguments(call, 1);
        if (!args.TryLong(1, out long count) || count <= 0) return SeriesErrors.BadKeyCount;
        if (count > call.Count - 4) return args.WrongArity;
        byte[][] keys = new byte[count][];
        if (SeriesWork.Of(call.Services).Query.Read(args, 2 + keys.Length, isReverse, keys.Length) is { } error) return error;
        for (int i = 0; i < keys.Length; i++)
            if (Check(call.Find(keys[i] = call[2 + i].ToArray())) is { } missing) return missing;
        var work = SeriesWork.Take(call.Services);
        new LongRead(call, work, reply => Join(reply, work, keys)).Run(call);
        return null;
    }

    private static IEnumerable<SliceEnd> Join(ReplyWriter reply, SeriesWork work, byte[][] keys)
    {
        var columns = new Column[keys.Length];
        int width = 0;
        for (int i = 0; i < keys.Length; width += columns[i++].Width)
        {
            int start = work.Rows.Length;
            for (work.Scan.Begin(i); !SeriesReads.TryScan(work, keys[i]);) yield return default;
            columns[i] = new Column(start, work.Rows.Length, work.Query.WidthOf(i));
            if (work.Spend(SeriesWork.KeyWork)) yield return default;
        }

        int joined = work.Rows.Length;
        for (long rows = 0; rows < work.Query.Count && NextTime(work, columns) is { } time; rows++)
        {
            if (work.HasRoom(SeriesWork.RowBytes(width))) AddRow(work, columns, time, width);
            if (work.Spend(2 * width)) yield return default;
        }

        for (int at = 0; !work.Print(reply, work.Rows.Written[joined..], ref at, width, isNested: true);) yield return default;
    }

    private static long? NextTime(SeriesWork work, Column[] columns)
    {
        ReadOnlySpan<byte> rows = work.Rows.Written;
        long? next = null;
        foreach (Column column in columns)
            if (column.TimeIn(rows) is { } time && (next is null || (work.Query.IsReverse ? time > next : time < next))) next = time;
        return next;
    }

    private static void AddRow(SeriesWork work, Column[] columns, long time, int width)
    {
        Span<byte> row = work.Rows.Reserve(SeriesWork.RowBytes(width))[..SeriesWork.RowBytes(width)];
        ReadOnlySpan<byte> rows = work.Rows.Written;
        MemoryMarshal.Cast<byte, double>(row).Fill(Sample.NaN);
        MemoryMarshal.Write(row, time);
        int at = sizeof(long);
        foreach (ref Column column in columns.AsSpan())
        {
            if (column.TimeIn(rows) == time)
            {
                rows.Slice(column.Next + sizeof(long), column.Width * sizeof(double)).CopyTo(row[at..]);
                column.Next += SeriesWork.RowBytes(column.Width);
            }

            at += column.Width * sizeof(double);
        }

        work.Rows.Advance(row.Length);
    }

    // The rows of one series that have not been joined.
    private record struct Column(int Next, int End, int Width)
    {
        public readonly long? TimeIn(ReadOnlySpan<byte> rows) => Next < End ? MemoryMarshal.Read<long>(rows[Next..]) : null;
    }
}
