using System;
using System.Globalization;
using System.Text.Json;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// One step of a search through a database. It ends after a millisecond or a page of keys, also if none has matched; the page asks again
/// with the cursor. As with SCAN, a key that exists all the time is found at least once.
/// </summary>
internal sealed class KeySearch(NodeState node, Database db, KeyRights rights, KeyPattern pattern, string type)
{
    private const int MaxKeys = 50;
    private const int MaxNameBytes = 32 * 1024;
    private const int MaxScanSteps = 5_000;
    private const long MaxNs = 1_000_000;

    private int _found;
    private long _nameBytes;

    /// <summary>How a key is shown; null if it does not exist for this viewer.</summary>
    public static ValuePreview? PreviewOf(Database db, EntryRef entry, KeyRights rights) =>
        entry.Found && !db.IsExpired(entry) && DataType.Of(entry.Type).Preview is { } preview && rights.MayRead(preview, entry.Key)
            ? preview : null;

    public void Write(Utf8JsonWriter json, ulong cursor)
    {
        long endNs = node.Host.Ticks() + MaxNs, scanned = 0;
        var keys = new KeyBuffer();
        json.WriteStartArray("keys");
        // A key of exactly this name is found at once, however many there are.
        if (cursor == 0) Add(json, db.PeekRaw(pattern.Text));
        int steps = 0;
        do
        {
            keys.Clear();
            cursor = db.Scan(cursor, keys);
            scanned += keys.Count;
            for (int i = 0; i < keys.Count; i++)
            {
                if (pattern.Matches(keys[i]) && !keys[i].SequenceEqual(pattern.Text)) Add(json, db.PeekRaw(keys[i]));
            }
        }
        while (cursor != 0 && _found < MaxKeys && _nameBytes < MaxNameBytes && ++steps < MaxScanSteps && node.Host.Ticks() < endNs);
        json.WriteEndArray();
        json.WriteString("cursor", cursor.ToString(CultureInfo.InvariantCulture));
        json.WriteNumber("scanned", scanned);
        json.WriteNumber("total", db.KeyCount);
    }

    private void Add(Utf8JsonWriter json, EntryRef entry)
    {
        if (PreviewOf(db, entry, rights) is not { } preview || (type.Length > 0 && type != preview.Title)) return;
        _found++;
        _nameBytes += entry.Key.Length;
        json.WriteStartObject();
        KeyJson.WriteKey(json, node, db, entry, preview, rights);
        json.WriteEndObject();
    }
}
