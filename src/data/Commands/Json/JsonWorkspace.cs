using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// What the JSON commands of a node work with: the parsed path, its matches, and buffers. It is made by the first such command. A method
/// that takes the call and returns false has replied with an error.
/// </summary>
internal sealed class JsonWorkspace
{
    private const int KeptEntries = 4096;

    private readonly List<long> _keys = [];
    private readonly List<int> _order = [];
    private readonly List<JsonValue> _results = [];
    private readonly HashSet<nint> _covered = [];

    public JsonWorkspace(JsonTree tree)
    {
        Tree = tree;
        Search = new PathSearch(Path, Tree.Heap.Index);
    }

    public JsonTree Tree { get; }

    public JsonPath Path { get; } = new();

    public PathSearch Search { get; }

    public ReadOnlySpan<JsonPlace> Matches => Search.Matches;

    /// <summary>A buffer for the text of a reply.</summary>
    public GrowableBuffer Text { get; } = new();

    /// <summary>A buffer for the values that a command adds to arrays or removes from them.</summary>
    public List<JsonItem> Items { get; } = [];

    /// <summary>A buffer for the results of a calculation.</summary>
    public List<JsonNumber> Numbers { get; } = [];

    /// <summary>A buffer for the numbers that it replaces.</summary>
    public List<JsonNumber> OldNumbers { get; } = [];

    /// <summary>A buffer for the hashes of the paths that JSON.GET has written.</summary>
    public HashSet<ulong> WrittenPaths { get; } = [];

    public JsonRemoval Removal { get; } = new();

    /// <summary>Whether an entry, if found, holds a document.</summary>
    public static bool Holds(in CommandContext call, EntryRef entry) =>
        !entry.Found || entry.Type == ObjectType.Json || Fail(call, JsonErrors.OtherType);

    public static bool Fail(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }

    public static bool FailArity(in CommandContext call)
    {
        call.Reply.Error(ErrorReplies.WrongArity(call.Row.Name));
        return false;
    }

    /// <summary>Whether a call repeats a write that another node has accepted, or this one before a restart.</summary>
    public static bool IsRepeated(in CommandContext call) => call.Db.Expired == ExpiredKeys.Ignore && (call.Row.Flags & Flags.Write) != 0;

    /// <summary>The path at an argument, or the legacy path of the whole document if the call ends before it.</summary>
    public static ReadOnlySpan<byte> PathAt(in CommandContext call, int index) => index < call.Count ? call[index] : "."u8;

    /// <summary>Parses a value, which the caller must free or add to a document. Errors about the text begin with the code given.</summary>
    public bool TryParse(
        in CommandContext call, ReadOnlySpan<byte> text, out JsonItem item, string code = "", JsonPrecision precision = JsonPrecision.None)
    {
        var parser = new JsonParser(Tree.Builder, text, JsonDocument.MaxSize, precision);
        if (parser.TryParse(out item)) return true;
        call.Reply.Error(JsonErrors.Of(parser.Fault, text[..parser.Position], precision, code));
        return false;
    }

    /// <summary>The number that a text is; none if it is anything else.</summary>
    public JsonNumber NumberOf(ReadOnlySpan<byte> text)
    {
        if (!new JsonParser(Tree.Builder, text, JsonDocument.MaxSize).TryParse(out JsonItem item)) return default;
        JsonNumber number = item.Value.IsNumber ? JsonNumber.Of(item.Value) : default;
        Tree.Heap.Free(item.Value);
        return number;
    }

    /// <summary>Parses a path, and begins the work on a document.</summary>
    public bool TryBegin(in CommandContext call, ReadOnlySpan<byte> path, nint root)
    {
        var parser = new PathParser(Path, path);
        Search.Begin(Tree.Open(root), IsRepeated(call));
        if (parser.TryParse()) return true;
        call.Reply.Error(JsonErrors.Of(parser));
        return false;
    }

    /// <summary>Finds the <see cref="Matches"/> of a path in a document.</summary>
    public bool TryFind(in CommandContext call, ReadOnlySpan<byte> path, nint root, bool withOrigins = false) =>
        TryBegin(call, path, root) && ((withOrigins ? Search.FindWithOrigins() : Search.Find()) || FailSearch(call));

    public bool FailSearch(in CommandContext call) => Fail(call, JsonErrors.Of(Search.Fault));

    /// <summary>A value for each match, null at first.</summary>
    public Span<JsonValue> NewResults()
    {
        Span<JsonValue> results = Renew(_results, Matches.Length);
        results.Fill(JsonValue.Null);
        return results;
    }

    /// <summary>The indexes of the matches, in an order in which they can be changed.</summary>
    public Span<int> DeepestFirst()
    {
        ReadOnlySpan<JsonPlace> matches = Matches;
        Span<long> keys = Renew(_keys, matches.Length);
        Span<int> order = Renew(_order, matches.Length);
        for (int i = 0; i < keys.Length; i++) keys[i] = (long)(JsonValue.MaxDepth - matches[i].Depth) << 32 | (uint)i;
        keys.Sort();
        for (int i = 0; i < keys.Length; i++) order[i] = (int)keys[i];
        return order;
    }

    /// <summary>As <see cref="DeepestFirst"/>, with each place once, and without those within other matches.</summary>
    public Span<int> Outermost()
    {
        Span<int> order = DeepestFirst();
        if (order.Length < 2) return order;
        int kept = order.Length, deepest = Matches[order[0]].Depth;
        for (int i = order.Length - 1; i >= 0; i--)
        {
            JsonPlace place = Matches[order[i]];
            if (_covered.Contains(place.Id)) continue;
            Cover(place, deepest);
            order[--kept] = order[i];
        }

        Uncover();
        return order[kept..];
    }

    /// <summary>
    /// Whether the budget allows moving the elements of all matched arrays, each of which grows by up to <paramref name="added"/>. Only an
    /// array that matches again and again makes this more than linear.
    /// </summary>
    public bool CanMoveElements(in CommandContext call, int added)
    {
        const int ElementsPerStep = 16;
        if (Matches.Length < 2) return true;
        long repeats = 0;
        foreach (JsonPlace match in Matches)
        {
            if (!match.Value.IsArray || _covered.Add(match.Id)) continue;
            if (!Search.Spend((match.Value.Count + ++repeats * added) / ElementsPerStep)) break;
        }

        Uncover();
        return Search.Fault == SearchFault.None || FailSearch(call);
    }

    /// <summary>Gives a buffer a new length, and gives up memory that one large call has needed.</summary>
    public static Span<T> Renew<T>(List<T> buffer, int length)
    {
        buffer.Clear();
        if (buffer.Capacity > Math.Max(KeptEntries, 4L * length)) buffer.Capacity = length;
        CollectionsMarshal.SetCount(buffer, length);
        return CollectionsMarshal.AsSpan(buffer);
    }

    // Clearing a set takes time by its capacity.
    private void Uncover()
    {
        const int SmallCapacity = 64;
        int count = _covered.Count;
        _covered.Clear();
        if (_covered.Capacity > Math.Min(KeptEntries, SmallCapacity + 16L * count)) _covered.TrimExcess(SmallCapacity / 2);
    }

    private void Cover(in JsonPlace place, int deepest)
    {
        _covered.Add(place.Id);
        if (!place.Value.IsContainer || place.Depth == deepest) return;
        for (int i = 0; i < place.Value.Count; i++) Cover(place.Child(i), deepest);
    }
}
