using System;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The argument of FORMAT: JSON text for all matches or for each, or RESP3 values for the top level or for all levels.</summary>
internal enum JsonReplyFormat : byte { Text, Texts, ExpandTop, Expand }

/// <summary>Writes values of documents as replies.</summary>
internal static class JsonReplies
{
    /// <summary>The limit of the values in one reply, measured like <see cref="JsonDocument.Size"/> and with their white space.</summary>
    public const long MaxSize = 2 * JsonDocument.MaxSize;

    public static bool TryFormat(in CommandContext call, ReadOnlySpan<byte> name, JsonReplyFormat text, out JsonReplyFormat format)
    {
        format = name.SequenceEqual("EXPAND"u8) ? JsonReplyFormat.Expand
            : name.SequenceEqual("EXPAND1"u8) ? JsonReplyFormat.ExpandTop : text;
        return format != text || name.SequenceEqual(text == JsonReplyFormat.Text ? "STRING"u8 : "STRINGS"u8)
            || JsonWorkspace.Fail(call, JsonErrors.BadReplyFormat);
    }

    /// <summary>
    /// Takes the size of the matches from the room that is left in a reply. They can be far larger than their document, since they may
    /// contain each other.
    /// </summary>
    public static bool HaveRoom(
        in CommandContext call, in JsonDocument document, ReadOnlySpan<JsonPlace> matches, in JsonLayout layout, ref long room)
    {
        // Most replies need no measuring: the bound takes every match for the whole document, and every byte of it for a line.
        const long ShareOfRoom = 16;
        double bound = (double)matches.Length * document.Size * (1 + layout.BytesAt(JsonValue.MaxDepth));
        if (bound <= room / ShareOfRoom) room -= (long)bound;
        else for (int i = 0; i < matches.Length && room >= 0; i++) room -= Measure(matches[i].Value, layout, depth: 2);
        return room >= 0 || JsonWorkspace.Fail(call, JsonErrors.ReplyTooLarge);
    }

    /// <summary>Writes matches as a JSON array.</summary>
    public static void WriteArray(ref JsonWriter writer, ReadOnlySpan<JsonPlace> matches)
    {
        writer.Open('[');
        for (int i = 0; i < matches.Length; i++)
        {
            writer.Next(i);
            writer.Write(matches[i].Value);
        }

        writer.Close(']', matches.IsEmpty);
    }

    /// <summary>Replies with what a writer on <see cref="JsonWorkspace.Text"/> has written.</summary>
    public static void Send(in CommandContext call, ref JsonWriter writer)
    {
        writer.Flush();
        call.Reply.Bulk(call.Services.Json.Text.Written);
        call.Services.Json.Text.Clear();
    }

    /// <summary>Replies with one value in a format.</summary>
    public static void Value(in CommandContext call, in JsonValue value, JsonReplyFormat format, in JsonLayout layout = default)
    {
        bool isScalar = !value.IsContainer && value.Kind != JsonKind.Text;
        if (format < JsonReplyFormat.ExpandTop || (format == JsonReplyFormat.ExpandTop && !isScalar))
        {
            var writer = new JsonWriter(call.Services.Json.Text, layout);
            writer.Write(value);
            Send(call, ref writer);
        }
        else if (value.IsContainer)
        {
            if (value.IsMap) call.Reply.Map(value.Count);
            else call.Reply.Array(value.Count);
            foreach (ref readonly JsonValue item in value.Items) Value(call, item, format);
        }
        else
        {
            Scalar(call.Reply, value);
        }
    }

    /// <summary>Replies with a value as JSON.RESP has it: arrays and objects begin with their bracket, and booleans are words.</summary>
    public static void Bracketed(ReplyWriter reply, in JsonValue value)
    {
        if (value.IsContainer)
        {
            reply.Array(1 + value.Items.Length);
            reply.Simple(value.IsMap ? "{"u8 : "["u8);
            foreach (ref readonly JsonValue item in value.Items) Bracketed(reply, item);
        }
        else if (value.Kind == JsonKind.Bool)
        {
            reply.Simple(value.IsTrue ? "true"u8 : "false"u8);
        }
        else
        {
            Scalar(reply, value);
        }
    }

    /// <summary>Replies with a value that is neither an array nor an object.</summary>
    public static void Scalar(ReplyWriter reply, in JsonValue value)
    {
        switch (value.Kind)
        {
            case JsonKind.Null: reply.Null(); break;
            case JsonKind.Bool: reply.Boolean(value.IsTrue); break;
            case JsonKind.Whole: reply.Integer(value.Whole); break;
            case JsonKind.Text: reply.Bulk(value.Text); break;
            default: reply.Double(value.Real); break;
        }
    }

    /// <summary>Replies with all results, each a count or null; for a legacy path with the last count, or else with an error.</summary>
    public static void Counts(in CommandContext call, ReadOnlySpan<JsonValue> results, ReadOnlySpan<byte> path, ReadOnlySpan<byte> error)
    {
        if (!JsonPath.IsLegacy(path))
        {
            call.Reply.Array(results.Length);
            foreach (JsonValue result in results) Scalar(call.Reply, result);
        }
        else if (LastOf(results) is >= 0 and var last)
        {
            Scalar(call.Reply, results[last]);
        }
        else
        {
            call.Reply.Error(error);
        }
    }

    /// <summary>The index of the last result that is not null; -1 if there is none.</summary>
    public static int LastOf(ReadOnlySpan<JsonValue> results)
    {
        int last = results.Length - 1;
        while (last >= 0 && results[last].Kind == JsonKind.Null) last--;
        return last;
    }

    private static long Measure(JsonValue value, in JsonLayout layout, int depth)
    {
        if (layout.IsCompact || !value.IsContainer) return value.MeasureSize() + layout.BytesAt(depth);
        long size = JsonValue.Null.MeasureSize() + layout.BytesAt(depth);
        for (int i = 0; i < value.Items.Length && size <= MaxSize; i++) size += Measure(value.Items[i], layout, depth + 1);
        return size;
    }
}
