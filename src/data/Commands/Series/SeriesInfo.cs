using System;
using System.Text;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;
using static Hexad.Commands.SeriesCalls;

namespace Hexad.Commands;

internal static class SeriesInfo
{
    [Command("TS.INFO", arity: -2, Reads, Group.Module, Since, syntax: "key:key [DEBUG]", Categories = Acl.TimeSeries,
        Summary = "Returns the size, the options, the labels and the rules of a time series.",
        Complexity = "O(L+R) for L labels and R rules; with DEBUG, also O(C) for C chunks.")]
    [Key(1, Shown)]
    internal static void Info(ref CommandContext call)
    {
        EntryRef entry = call.Find(call[1]);
        if ((call.Count > 3 ? ErrorReplies.WrongArity(call.Row.FullName) : Check(entry)) is { } error)
        {
            call.Reply.Error(error);
            return;
        }

        (ReplyWriter reply, TimeSeries series) = (call.Reply, SeriesOf(entry));
        SeriesSettings settings = series.Settings;
        SampleReader reader = ReaderOf(call, series);
        bool listsChunks = call.Count == 3 && call.IsKeyword(2, "DEBUG"u8);
        reply.Map(listsChunks ? 16 : 14);
        Field(reply, "totalSamples"u8).Integer(reader.CountRetained());
        Field(reply, "memoryUsage"u8).Integer(call.Db.MemoryUsage(entry));
        Field(reply, "firstTimestamp"u8).Integer(reader.SampleFrom(0)?.Time ?? 0);
        Field(reply, "lastTimestamp"u8).Integer(Math.Max(0, series.LastTime));
        Field(reply, "retentionTime"u8).Integer(settings.Retention);
        Field(reply, "chunkCount"u8).Integer(series.ChunkCount);
        Field(reply, "chunkSize"u8).Integer(settings.ChunkBytes);
        Field(reply, "chunkType"u8).Simple(settings.IsPlain ? "uncompressed"u8 : "compressed"u8);
        Field(reply, "duplicatePolicy"u8);
        if (settings.Duplicates == DuplicatePolicy.None) reply.Null();
        else reply.Simple(SeriesDefinition.NameOf(settings.Duplicates));
        SeriesReplies.Labels(Field(reply, "labels"u8), series.Labels);
        WriteLinks(call, series);
        Field(reply, "ignoreMaxTimeDiff"u8).Integer(settings.IgnoredTime);
        Field(reply, "ignoreMaxValDiff"u8).Double(settings.IgnoredChange);
        if (!listsChunks) return;
        Field(reply, "keySelfName"u8).Bulk(call[1]);
        Field(reply, "Chunks"u8).Array(series.ChunkCount);
        foreach (ChunkFacts chunk in series.ListChunks())
        {
            reply.Map(5);
            Field(reply, "startTimestamp"u8).Integer(chunk.FirstTime);
            Field(reply, "endTimestamp"u8).Integer(chunk.LastTime);
            Field(reply, "samples"u8).Integer(chunk.Count);
            Field(reply, "size"u8).Integer(chunk.Bytes);
            Field(reply, "bytesPerSample"u8).Double(chunk.Count == 0 ? 0 : (double)chunk.Bytes / chunk.Count);
        }
    }

    private static void WriteLinks(in CommandContext call, TimeSeries series)
    {
        ReplyWriter reply = Field(call.Reply, "sourceKey"u8);
        var links = new SeriesLinks(call);
        if (links.SourceOf(call[1], series).Found) reply.Bulk(series.Source);
        else reply.Null();
        SeriesReplies.Table(Field(reply, "rules"u8), links.CountRules(call[1], series));
        foreach (ref CompactionRule rule in series.Rules)
        {
            if (!links.DestinationOf(call[1], rule).Found) continue;
            SeriesReplies.Entry(reply, rule.Destination, values: 3);
            reply.Integer(rule.Buckets.Duration);
            reply.Simple(Encoding.ASCII.GetBytes(SeriesArguments.NameOf(rule.Aggregator).ToUpperInvariant()));
            reply.Integer(rule.Buckets.Alignment);
        }
    }

    private static ReplyWriter Field(ReplyWriter reply, ReadOnlySpan<byte> name)
    {
        reply.Simple(name);
        return reply;
    }
}
