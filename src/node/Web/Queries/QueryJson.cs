using System;
using System.Text;
using System.Text.Json;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The replies of FT.SEARCH and FT.EXPLAIN as the page reads them.</summary>
internal static class QueryJson
{
    private const int MaxExplanationBytes = 16 * 1024;

    /// <summary><c>us</c>, <c>keys</c> with their scores, <c>total</c> and <c>warnings</c>.</summary>
    public static ReportAnswer Results(NodeState node, ReadOnlySpan<byte> reply, long elapsedUs)
    {
        if (ErrorOf("FT.SEARCH", reply) is { } error) return error;
        byte[] bytes = reply.ToArray();
        return new ReportAnswer(NodeReport.Write(json =>
        {
            json.WriteNumber("us", elapsedUs);
            var reader = new RespReader(bytes);
            for (long left = reader.Number(); left > 0; left--)
            {
                ReadOnlySpan<byte> name = reader.Text();
                var value = new RespReader(reader.Skip());
                if (name.SequenceEqual("results"u8)) WriteKeys(json, node, value);
                else if (name.SequenceEqual("total_results"u8)) json.WriteNumber("total", value.Number());
                else if (name.SequenceEqual("warning"u8)) WriteWarnings(json, value);
            }
        }));
    }

    /// <summary><c>explanation</c>: the tree into which the query is parsed.</summary>
    public static ReportAnswer Explanation(ReadOnlySpan<byte> reply, long elapsedUs)
    {
        if (ErrorOf("FT.EXPLAIN", reply) is { } error) return error;
        ReadOnlySpan<byte> whole = new RespReader(reply).Text();
        ReadOnlySpan<byte> head = whole.Length <= MaxExplanationBytes ? whole : ShownText.WholeCharacters(whole[..MaxExplanationBytes]);
        string text = ShownText.IsReadable(head, allowed: "\n"u8) ? Encoding.UTF8.GetString(head) : ShownText.Quoted(head);
        string rest = head.Length < whole.Length ? "…" : "";
        return new ReportAnswer(NodeReport.Write(json => json.WriteString("explanation", text + rest)));
    }

    // The errors of search begin with all kinds of words, which belong to their text.
    private static ReportAnswer? ErrorOf(string command, ReadOnlySpan<byte> reply)
    {
        if (reply is not [(byte)'-' or (byte)'!', ..]) return null;
        string text = Encoding.UTF8.GetString(new RespReader(reply).Text());
        if (ForeignText.ErrorOf(text) is KnownError.UnknownCommand)
            return ReportAnswer.Failure($"DENIED {command} is renamed or disabled on this node (rename-command).");
        return ReportAnswer.Failure(text.Split(' ')[0] switch
        {
            "NOPERM" or "ERR" => text,
            "CLUSTERDOWN" or "TRYAGAIN" or "MASTERDOWN" or "LOADING" or "BUSY" or "OOM" => "UNAVAILABLE " + text,
            _ => "ERR " + text,
        });
    }

    private static void WriteKeys(Utf8JsonWriter json, NodeState node, RespReader results)
    {
        json.WriteStartArray("keys");
        for (long left = results.Number(); left > 0; left--)
        {
            json.WriteStartObject();
            for (long fields = results.Number(); fields > 0; fields--)
            {
                ReadOnlySpan<byte> name = results.Text();
                if (name.SequenceEqual("id"u8)) KeyJson.WriteName(json, node, results.Text());
                else if (name.SequenceEqual("score"u8)) json.WriteString("score", results.Text());
                else results.Skip();
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteWarnings(Utf8JsonWriter json, RespReader warnings)
    {
        json.WriteStartArray("warnings");
        for (long left = warnings.Number(); left > 0; left--) json.WriteStringValue(Encoding.UTF8.GetString(warnings.Text()));
        json.WriteEndArray();
    }
}
