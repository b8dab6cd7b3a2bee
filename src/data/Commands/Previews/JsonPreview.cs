using System;
using System.Buffers;
using System.Collections.Generic;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The preview of a JSON document. A small one is its text. A large one is a table of its leaves with their paths, and a position is the
/// index of the child at each depth.
/// </summary>
internal sealed class JsonPreview(ValuePage page)
{
    private const int MaxNameBytes = 100;

    private static readonly SearchValues<byte> PlainName =
        SearchValues.Create("_0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"u8);

    private readonly List<ulong> _position = [];
    private readonly StringBuilder _path = new("$");

    public static void Fill(ValuePage page, Database db, EntryRef entry, ReadOnlySpan<ulong> from)
    {
        JsonDocument document = ((JsonTree)db.Collections.Of(ObjectType.Json)).Open(entry.Root);
        if (document.Size <= ValuePage.MaxTextBytes)
        {
            byte[] text = TextOf(document.Top.Value);
            page.Text = text;
            page.Fact("Bytes as text", text.Length);
            return;
        }

        page.Fact("Bytes as text, at most", document.Size);
        page.Columns = ["Path", "Type", "Value"];
        new JsonPreview(page).Add(document.Top.Value, from);
    }

    // False if the page is full.
    private bool Add(in JsonValue value, ReadOnlySpan<ulong> from)
    {
        if (!value.IsContainer || value.Count == 0) return AddLeaf(value);
        int length = _path.Length;
        for (int i = (int)ValuePreview.IndexIn(from, value.Count); i < value.Count; i++)
        {
            _position.Add((ulong)i);
            if (value.IsMap) AppendName(value.Items[2 * i].Text);
            else _path.Append(CultureInfo.InvariantCulture, $"[{i}]");
            if (!Add(value.Items[value.IsMap ? (2 * i) + 1 : i], from.IsEmpty ? [] : from[1..])) return false;
            from = [];
            _path.Length = length;
            _position.RemoveAt(_position.Count - 1);
        }

        return true;
    }

    private bool AddLeaf(in JsonValue value)
    {
        if (page.IsFull)
        {
            page.Next = _position;
            return false;
        }

        page.Add(_path.ToString());
        page.Add(value.IsNumber ? "number" : value.IsMap ? "object" : value.IsArray ? "array"
            : value.Kind == JsonKind.Text ? "string" : value.Kind == JsonKind.Bool ? "boolean" : "null");
        page.Add(value.Kind == JsonKind.Text ? value.Text : TextOf(value));
        return true;
    }

    private void AppendName(ReadOnlySpan<byte> name)
    {
        ReadOnlySpan<byte> head = name[..Math.Min(name.Length, MaxNameBytes)];
        string text = Encoding.UTF8.GetString(head), rest = head.Length < name.Length ? "…" : "";
        if (!head.IsEmpty && !head.ContainsAnyExcept(PlainName)) _path.Append('.').Append(text).Append(rest);
        else _path.Append("['").Append(text.Replace("\\", "\\\\").Replace("'", "\\'")).Append('\'').Append(rest).Append(']');
    }

    private static byte[] TextOf(in JsonValue value)
    {
        using var text = new GrowableBuffer();
        var writer = new JsonWriter(text);
        writer.Write(value);
        writer.Flush();
        return text.Written.ToArray();
    }
}
