using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Search;

/// <summary>Reads a hash or a JSON document of database 0 without changing anything. Expired keys and fields do not exist for it.</summary>
public sealed class DocumentReader(ValueServices services, DocumentType type)
{
    internal const string TooMuchWork = "The JSON path takes too much work";

    /// <summary>What a loaded field takes besides its name and value.</summary>
    internal const int BytesPerField = 64;

    private const int MaxKeptPaths = 2 * SearchLimits.Fields, MaxKeptPathLength = 1024, MaxFetchedKeyBytes = 1024;

    private readonly Dictionary<string, Selector> _selectors = [];
    private readonly FieldValues _values = new();
    private readonly GrowableBuffer _text = new();
    private EntryRef _entry;

    /// <summary>A path, prepared for reading.</summary>
    internal sealed record Selector(byte[] Name, PathSearch? Search);

    public ReadOnlySpan<byte> Key => _entry.Key;

    /// <summary>The first expiration time of the key and of the fields read since <see cref="Open"/>; 0 if there is none.</summary>
    internal long DeadlineMs { get; private set; }

    /// <summary>Whether a path has taken too much work since <see cref="Open"/>.</summary>
    internal bool HasFailed { get; private set; }

    private Database Db => services.Databases[0].With(ExpiredKeys.Hide, touches: false);

    private JsonTree Tree => (JsonTree)services.Databases.Collections.Of(ObjectType.Json);

    public static bool IsJsonPath(string path) => new PathParser(new JsonPath(), LosslessUtf8.GetBytes(path)).TryParse();

    /// <summary>Returns whether the key exists and has the type of the index. It stays open until the keyspace changes.</summary>
    public bool Open(ReadOnlySpan<byte> key) => Open(services.Databases[0].PeekRaw(key));

    /// <summary>The same for a document, with the entry that <see cref="Fetch"/> has found for it, if any.</summary>
    internal bool Open(DocumentTable table, int document, EntryRef fetched) => fetched.Found ? Open(fetched) : Open(table.KeyOf(document));

    private bool Open(EntryRef entry)
    {
        _entry = entry;
        if (!entry.Found || services.Databases[0].IsExpired(entry)) return false;
        (DeadlineMs, HasFailed) = (_entry.TryGetExpiry(out UnixMs expiry) ? expiry.Value : 0, false);
        return _entry.Type == (type == DocumentType.Json ? ObjectType.Json : ObjectType.Hash);
    }

    /// <summary>Brings the keys of the first <see cref="BlockFetch.MaxCount"/> documents into the cache, all at once.</summary>
    /// <remarks>In hashes that are tables, it does the same for one field. The entries are valid until the keyspace changes.</remarks>
    internal void Fetch(DocumentTable table, ReadOnlySpan<int> documents, Selector? field, Span<EntryRef> entries)
    {
        Database db = services.Databases[0];
        Span<KeyHash> keys = stackalloc KeyHash[BlockFetch.MaxCount];
        keys = keys[..Math.Min(keys.Length, documents.Length)];
        table.FetchKeys(documents[..keys.Length]);
        for (int i = 0; i < keys.Length; i++)
        {
            ReadOnlySpan<byte> key = table.KeyOf(documents[i]);
            keys[i] = db.HashOf(key[..Math.Min(key.Length, MaxFetchedKeyBytes)]);
        }

        db.Fetch(keys);
        foreach (KeyHash key in keys) db.PrefetchValue(key);
        Span<nint> roots = stackalloc nint[BlockFetch.MaxCount];
        int count = 0;
        for (int i = 0; i < keys.Length; i++)
        {
            ReadOnlySpan<byte> key = table.KeyOf(documents[i]);
            EntryRef entry = entries[i] = key.Length > MaxFetchedKeyBytes ? default : db.PeekRaw(key, keys[i]);
            if (entry is { Found: true, Type: ObjectType.Hash, Encoding: ObjectEncoding.HashTable }) roots[count++] = entry.Root;
        }

        if (field is not null) db.Collections.Members.Fetch(roots[..count], field.Name);
    }

    /// <summary>The values at a path, valid until the next read.</summary>
    public FieldValues Values(string path) => Read(SelectorOf(path), _values);

    internal Selector SelectorOf(string path)
    {
        if (!_selectors.TryGetValue(path, out Selector? selector))
        {
            if (_selectors.Count == MaxKeptPaths) _selectors.Clear();
            selector = Prepare(path);
            if (path.Length <= MaxKeptPathLength) _selectors[path] = selector;
        }

        return selector;
    }

    /// <summary>A value as replies show it. Of JSON that is the first match, and from dialect 3 on an array of all.</summary>
    public byte[]? Load(string path, int dialect)
    {
        FieldValues values = Values(path);
        if (values.Count == 0) return null;
        if (!values.IsJson || (dialect < 3 && values.Json(0).Kind == JsonKind.Text)) return values.Text(0).ToArray();
        if (dialect < 3 && values.Json(0).Kind == JsonKind.Null) return null;
        if (dialect < 3 && values.Json(0).Kind == JsonKind.Bool) return [values.Json(0).IsTrue ? (byte)'1' : (byte)'0'];
        var writer = new JsonWriter(_text);
        if (dialect >= 3) writer.Open('[');
        for (int i = 0; i < (dialect < 3 ? 1 : values.Count) && writer.Length <= SearchLimits.ResultBytes; i++)
        {
            writer.Next(i);
            writer.Write(values.Json(i));
        }

        if (dialect >= 3) writer.Close(']', isEmpty: false);
        writer.Flush();
        byte[] text = _text.Written.ToArray();
        _text.Clear();
        return text;
    }

    /// <summary>All matches of a JSON path as a RESP3 array, for FORMAT EXPAND.</summary>
    internal byte[]? Expand(string path)
    {
        FieldValues values = Values(path);
        if (values.Count == 0) return null;
        ExpandedValues.Header(_text, '*', values.Count);
        for (int i = 0; i < values.Count && _text.Length <= SearchLimits.ResultBytes; i++) ExpandedValues.Write(_text, values.Json(i));
        byte[] reply = _text.Written.ToArray();
        _text.Clear();
        return reply;
    }

    /// <summary>Adds all fields. Returns false as soon as they take more than a limit.</summary>
    public bool LoadAll(List<(byte[] Name, byte[] Value)> into, int dialect, bool expands, long maxBytes)
    {
        if (type == DocumentType.Json)
        {
            if ((expands ? Expand("$") : Load("$", dialect)) is { } whole) into.Add(([(byte)'$'], whole));
            return true;
        }

        Span<byte> digits = stackalloc byte[DecimalText.MaxBytes];
        HashView hash = HashView.Of(Db, _entry);
        if ((maxBytes -= hash.Count * BytesPerField) < 0) return false;
        foreach (HashField field in hash)
        {
            if (hash.IsExpired(field.ExpiryMs)) continue;
            if ((maxBytes -= (long)field.Name.WriteText(digits).Length + field.Value.WriteText(digits).Length) < 0) return false;
            into.Add((field.Name.WriteText(digits).ToArray(), field.Value.WriteText(digits).ToArray()));
        }

        return true;
    }

    internal Selector Prepare(string path)
    {
        byte[] name = LosslessUtf8.GetBytes(path);
        if (type == DocumentType.Hash) return new(name, null);
        var parsed = new JsonPath();
        return new(name, new PathParser(parsed, name).TryParse() ? new PathSearch(parsed, Tree.Heap.Index) : null);
    }

    internal FieldValues Read(Selector selector, FieldValues into)
    {
        into.Clear();
        if (type == DocumentType.Json)
        {
            if (selector.Search is not { } search) return into;
            search.Begin(Tree.Open(_entry.Root));
            if (search.Find()) into.Set(search.Matches);
            else HasFailed = true;
        }
        else if (!_entry.Tight.IsEmpty)
        {
            if (TightPack.TryFindValue(_entry.Tight, selector.Name, out ListpackElement value)) into.Set(value);
        }
        else if (HashView.Of(Db, _entry).Find(selector.Name) is { Found: true } field)
        {
            into.Set(field.Value);
            if (field.ExpiryMs != 0 && (DeadlineMs == 0 || field.ExpiryMs < DeadlineMs)) DeadlineMs = field.ExpiryMs;
        }

        return into;
    }
}
