using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Search;

/// <summary>
/// The reply of FT.SEARCH, whose two forms differ in more than their types.
///
/// <code>
/// RESP2   [total, key, score?, payload?, sort key?, [field, value …]? …]
/// RESP3   {attributes, format, results: [{id, score?, payload?, sortkey?, extra_attributes?, values} …], total_results, warning}
/// </code>
/// </summary>
public static class SearchReply
{
    public static void Write(ReplyWriter reply, SearchRequest request, SearchPart merged)
    {
        int items =
            1 + (request.HasScores ? 1 : 0) + (request.HasPayloads ? 1 : 0) + (request.HasSortKeys ? 1 : 0) + (request.HasContent ? 1 : 0);
        double divisor = merged.MaxScore > 0 ? merged.MaxScore : 1;
        if (!reply.Resp3)
        {
            reply.Array(1 + (long)items * merged.Hits.Count);
            reply.Integer(merged.Total);
            foreach (SearchHit hit in merged.Hits) Write(reply, request, hit, divisor);
            return;
        }

        reply.Map(5);
        reply.Named("attributes"u8).Array(0);
        reply.Named("format"u8).Simple(request.Options.Expands ? "EXPAND"u8 : "STRING"u8);
        reply.Named("results"u8).Array(merged.Hits.Count);
        foreach (SearchHit hit in merged.Hits)
        {
            reply.Map(items + 1);
            Write(reply, request, hit, divisor);
            reply.Named("values"u8).Array(0);
        }

        reply.Named("total_results"u8).Integer(merged.Total);
        reply.Named("warning"u8).Words(merged.Warnings);
    }

    /// <summary>Writes the key of a map.</summary>
    internal static ReplyWriter Named(this ReplyWriter reply, ReadOnlySpan<byte> name)
    {
        reply.Simple(name);
        return reply;
    }

    /// <summary>Writes a simple string if the text can be one, and otherwise a bulk string.</summary>
    internal static void Word(this ReplyWriter reply, string text)
    {
        if (text.AsSpan().ContainsAnyExceptInRange(' ', '~')) reply.Bulk(text);
        else reply.Simple(LosslessUtf8.GetBytes(text));
    }

    internal static void Words(this ReplyWriter reply, IReadOnlyList<string> texts)
    {
        reply.Array(texts.Count);
        foreach (string text in texts) reply.Word(text);
    }

    private static void Write(ReplyWriter reply, SearchRequest request, SearchHit hit, double divisor)
    {
        Item(reply, "id"u8).Bulk(hit.Key);
        if (request.HasScores) WriteScore(Item(reply, "score"u8), hit.Score / divisor, hit.Explanation);
        if (request.HasPayloads) WriteOptional(Item(reply, "payload"u8), hit.Payload);
        if (request.HasSortKeys) WriteOptional(Item(reply, "sortkey"u8), SortKeyOf(request, hit.Placing));
        if (!request.HasContent) return;
        Item(reply, "extra_attributes"u8).Map(hit.Fields?.Count ?? 0);
        foreach ((byte[] name, byte[] value) in CollectionsMarshal.AsSpan(hit.Fields))
        {
            reply.Bulk(name);
            if (request.Options.Expands) reply.Raw(value);
            else reply.Bulk(value);
        }
    }

    private static ReplyWriter Item(ReplyWriter reply, ReadOnlySpan<byte> name) => reply.Resp3 ? reply.Named(name) : reply;

    private static void WriteScore(ReplyWriter reply, double score, List<string>? explanation)
    {
        if (explanation is not null) reply.Array(2);
        reply.Double(score);
        if (explanation is null) return;
        reply.Array(2);
        reply.Word(explanation[0]);
        reply.Words(explanation[1..]);
    }

    private static void WriteOptional(ReplyWriter reply, byte[]? value)
    {
        if (value is null) reply.Null();
        else reply.Bulk(value);
    }

    private static byte[]? SortKeyOf(SearchRequest request, Placing placing)
    {
        if (request.SortName is null || placing.Rank == Placing.Last) return null;
        if (placing.Text is { } text) return [(byte)'$', .. text];
        Span<byte> digits = stackalloc byte[64];
        double number = NumericIndex.NumberOf(request.IsDescending ? ~placing.Rank : placing.Rank);
        return [(byte)'#', .. digits[..NumberText.DoubleOf17Digits(number, digits)]];
    }
}
