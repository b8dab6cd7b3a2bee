using System;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>Keys and pages of values as the page reads them.</summary>
internal static class KeyJson
{
    /// <summary>A longer name is cut, and has no <c>id</c>: it would not fit into the request for its value.</summary>
    public const int MaxNameBytes = 4096;

    public static void WriteName(Utf8JsonWriter json, NodeState node, ReadOnlySpan<byte> name)
    {
        json.WritePropertyName("name");
        WriteCell(json, name[..Math.Min(name.Length, MaxNameBytes)], name.Length);
        if (name.Length <= MaxNameBytes) json.WriteString("id", Base64Url.EncodeToString(name));
        if (name.Length <= MaxNameBytes && node.Options.IsSharded) json.WriteNumber("slot", node.KeySlots.Of(name).Value);
    }

    /// <summary>Without the right to them, encoding and memory are left out. <c>ttlMs</c> is null then: it is absent for "never".</summary>
    public static void WriteKey(Utf8JsonWriter json, NodeState node, Database db, EntryRef entry, ValuePreview preview, KeyRights rights)
    {
        WriteName(json, node, entry.Key);
        json.WriteString("type", preview.Title);
        if (rights.MayRun("object|encoding", entry.Key)) json.WriteString("encoding", DataType.EncodingNameOf(entry));
        if (rights.MayRun("memory|usage", entry.Key)) json.WriteNumber("memory", db.MemoryUsage(entry));
        if (!rights.MayRun("ttl", entry.Key) && !rights.MayRun("pttl", entry.Key)) json.WriteNull("ttlMs");
        else if (entry.TryGetExpiry(out UnixMs expiry)) json.WriteNumber("ttlMs", expiry.Value - node.Now.Wall.Value);
        if (preview.Unit is null) return;
        json.WriteString("unit", preview.Unit);
        json.WriteNumber("size", DataType.Of(entry.Type).SizeOf(db, entry));
    }

    public static void WritePage(Utf8JsonWriter json, ValuePage page)
    {
        json.WriteStartObject("facts");
        foreach ((string name, string value) in page.Facts) json.WriteString(name, value);
        json.WriteEndObject();
        json.WriteStartArray("columns");
        foreach (string column in page.Columns) json.WriteStringValue(column);
        json.WriteEndArray();
        json.WriteStartArray("cells");
        foreach (PreviewCell cell in page.Cells) WriteCell(json, cell.Head, cell.Length);
        json.WriteEndArray();
        if (page.Chart.Count > 0) WriteChart(json, page);
        if (page.Next is { } next) json.WriteString("next", string.Join('.', next));
        if (page.Text is not { } text) return;
        // A text has room for its lines, and a flag says whether it is in quotes.
        bool isReadable = text.Length > 0 && ShownText.IsReadable(text, allowed: "\n\r\t"u8);
        json.WriteString("text", isReadable ? Encoding.UTF8.GetString(text) : ShownText.Quoted(text));
        json.WriteBoolean("isQuoted", !isReadable);
        json.WriteBase64String("bytes", text);
    }

    private static void WriteChart(Utf8JsonWriter json, ValuePage page)
    {
        json.WriteStartArray("chart");
        foreach ((long time, double least, double mean, double greatest) in page.Chart)
        {
            json.WriteStartArray();
            foreach (double number in (ReadOnlySpan<double>)[time, least, mean, greatest]) json.WriteNumberValue(number);
            json.WriteEndArray();
        }

        json.WriteEndArray();
    }

    // A text; for one that is cut, an object with its whole length.
    private static void WriteCell(Utf8JsonWriter json, ReadOnlySpan<byte> head, long length)
    {
        if (head.Length == length)
        {
            json.WriteStringValue(ShownText.Of(head));
            return;
        }

        json.WriteStartObject();
        json.WriteString("head", ShownText.Of(ShownText.WholeCharacters(head)));
        json.WriteNumber("length", length);
        json.WriteEndObject();
    }
}
