using System;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using static Hexad.Commands.JsonWorkspace;

namespace Hexad.Commands;

/// <summary>The commands that change arrays of documents. A legacy path changes all of its matches, too.</summary>
internal static class JsonArrays
{
    private const Flags Changing = Flags.Write | Flags.Module;

    [Command("JSON.ARRAPPEND", arity: -4, Changing | Flags.DenyOom, Group.Module, since: "8.0.0", syntax: "key:key path value+",
        Categories = Acl.Json, Summary = "Appends values to the arrays at a path of a JSON document.",
        Complexity = "O(N) for each match, where N is the size of the values.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Insert)]
    internal static void Append(ref CommandContext call) => Add(call, firstValue: 3, index: null, "json.arrappend");

    [Command("JSON.ARRINSERT", arity: -5, Changing | Flags.DenyOom, Group.Module, since: "8.0.0",
        syntax: "key:key path index:integer value+", Categories = Acl.Json,
        Summary = "Inserts values into the arrays at a path of a JSON document.",
        Complexity = "O(N) for each match, where N is the size of the values plus the number of elements behind them.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Insert)]
    internal static void Insert(ref CommandContext call)
    {
        if (call.TryLong(3, out long index, JsonErrors.NotAnInteger)) Add(call, firstValue: 4, index, "json.arrinsert");
    }

    [Command("JSON.ARRPOP", arity: -2, Changing, Group.Module, since: "8.0.0",
        syntax: "key:key [FORMAT format:(STRINGS | EXPAND1 | EXPAND)] [where:{path [index:integer]}]", Categories = Acl.Json,
        Summary = "Removes and returns an element of the arrays at a path of a JSON document.",
        Complexity = "O(N) for each match, where N is the size of the element plus the number of elements behind it.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Delete)]
    internal static void Pop(ref CommandContext call)
    {
        int pathAt = call.Count > 3 && call.IsKeyword(2, "FORMAT"u8) ? 4 : 2;
        JsonReplyFormat format = JsonReplyFormat.Texts;
        if (pathAt == 4 && !JsonReplies.TryFormat(call, call[3], JsonReplyFormat.Texts, out format)) return;
        if (pathAt == 4 && !(call.Reply.Resp3 || IsRepeated(call) || Fail(call, JsonErrors.FormatNeedsResp3))) return;
        ReadOnlySpan<byte> path = PathAt(call, pathAt);
        bool isLegacy = JsonPath.IsLegacy(path);
        if (isLegacy && !(format == JsonReplyFormat.Texts || Fail(call, JsonErrors.FormatNeedsJsonPath))) return;

        // As Redis: an index that is no integer stands for the last element.
        if (pathAt + 1 >= call.Count || !NumberText.TryInt64(call[pathAt + 1], out long index)) index = -1;
        JsonWorkspace json = call.Services.Json;
        if (!JsonEdit.TryFind(call, path, out EntryRef entry) || !json.CanMoveElements(call, added: 0)) return;
        var edit = new JsonEdit(call, entry);
        Span<JsonItem> popped = Renew(json.Items, json.Matches.Length);
        popped.Clear();
        int last = -1;
        bool hasChanged = false;
        foreach (int match in json.DeepestFirst())
        {
            JsonPlace array = json.Matches[match];
            if (array.Value.IsArray) last = Math.Max(last, match);
            if (!array.Value.IsArray || array.Value.Count == 0) continue;
            int position = Clamp(index, array.Value.Count);
            popped[match] = new JsonItem(json.Tree.Heap.Copy(array.Value.Items[position]));
            edit.Document.RemoveElements(array, position, 1);
            hasChanged = true;
        }

        if (!isLegacy) call.Reply.Array(popped.Length);
        else if (last < 0) call.Reply.Error(JsonErrors.NoArray);
        for (int i = 0; i < popped.Length; i++)
        {
            bool isReturned = !isLegacy || i == last;
            if (isReturned && popped[i].Size == 0) call.Reply.Null();
            else if (isReturned) JsonReplies.Value(call, popped[i].Value, format);
            json.Tree.Heap.Free(popped[i].Value);
        }

        edit.Finish(call, call[1], "json.arrpop", hasChanged);
        if (!hasChanged || pathAt == 2 || call.Propagation.InsteadOfCall) return;

        // The replication stream speaks RESP2, where other servers refuse FORMAT.
        call.PropagateRewritten(4);
        call.Propagation.Add(call[1]);
        call.Propagation.Add(path);
        call.Propagation.Add(index);
    }

    [Command("JSON.ARRTRIM", arity: 5, Changing, Group.Module, since: "8.0.0", syntax: "key:key path start:integer stop:integer",
        Categories = Acl.Json, Summary = "Keeps only a range of the arrays at a path of a JSON document.",
        Complexity = "O(N) where N is the size of the arrays.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Trim(ref CommandContext call)
    {
        if (!call.TryLong(3, out long start, JsonErrors.NotAnInteger) || !call.TryLong(4, out long stop, JsonErrors.NotAnInteger)) return;
        JsonWorkspace json = call.Services.Json;
        if (!JsonEdit.TryFind(call, call[2], out EntryRef entry) || !json.CanMoveElements(call, added: 0)) return;
        var edit = new JsonEdit(call, entry);
        Span<JsonValue> results = json.NewResults();
        foreach (int match in json.DeepestFirst())
        {
            JsonPlace array = json.Matches[match];
            if (!array.Value.IsArray) continue;
            int count = array.Value.Count;
            (int first, int end) = KeptRange(start, stop, count);
            edit.Document.RemoveElements(array, end, count - end);
            edit.Document.RemoveElements(array, 0, first);
            results[match] = JsonValue.Of(end - first);
        }

        edit.Finish(call, call[1], "json.arrtrim", hasChanged: JsonReplies.LastOf(results) >= 0);
        JsonReplies.Counts(call, results, call[2], JsonErrors.NoArray);
    }

    /// <summary>The elements that JSON.ARRTRIM keeps.</summary>
    public static (int First, int End) KeptRange(long start, long stop, int count)
    {
        int first = Clamp(start, count), end = Clamp(stop, count) + 1;
        return start >= count || first >= end || count == 0 ? default : (first, end);
    }

    // The element that is nearest to an index, which counts from the end if it is negative.
    private static int Clamp(long index, int count) => (int)Math.Max(0, index < 0 ? count + index : Math.Min(index, count - 1));

    // The arrays get copies of the values, so these are parsed and freed outside of the edit.
    private static void Add(in CommandContext call, int firstValue, long? index, string eventName)
    {
        JsonWorkspace json = call.Services.Json;
        Span<JsonItem> items = Renew(json.Items, call.Count - firstValue);
        int parsed = 0;
        while (parsed < items.Length && json.TryParse(call, call[firstValue + parsed], out items[parsed])) parsed++;
        if (parsed == items.Length && JsonEdit.TryFind(call, call[2], out EntryRef entry) && CanAdd(call, entry, items, index))
        {
            var edit = new JsonEdit(call, entry);
            Span<JsonValue> results = json.NewResults();
            foreach (int match in json.DeepestFirst())
            {
                JsonPlace array = json.Matches[match];
                if (!array.Value.IsArray) continue;
                edit.Document.InsertCopies(array, (int)PositionOf(index, array.Value.Count), items);
                results[match] = JsonValue.Of(array.Value.Count);
            }

            edit.Finish(call, call[1], eventName, hasChanged: JsonReplies.LastOf(results) >= 0);
            JsonReplies.Counts(call, results, call[2], JsonErrors.NoArray);
        }

        foreach (JsonItem item in items[..parsed]) json.Tree.Heap.Free(item.Value);
    }

    private static long PositionOf(long? index, int count) => index < 0 ? count + index.Value : index ?? count;

    private static bool CanAdd(in CommandContext call, EntryRef entry, ReadOnlySpan<JsonItem> items, long? index)
    {
        JsonWorkspace json = call.Services.Json;
        long size = 0, arrays = 0;
        int itemDepth = 0, depth = 0;
        foreach (JsonItem item in items) (size, itemDepth) = (size + item.Size, Math.Max(itemDepth, item.Depth));
        foreach (JsonPlace match in json.Matches)
        {
            if (!match.Value.IsArray) continue;
            if ((ulong)PositionOf(index, match.Value.Count) > (ulong)match.Value.Count) return Fail(call, JsonErrors.OutOfBounds);
            arrays++;
            depth = Math.Max(depth, match.Depth + 1 + itemDepth);
        }

        return JsonEdit.HasRoom(call, json.Tree.Open(entry.Root), arrays * Math.Min(size, JsonDocument.MaxSize + 1), depth)
            && (index is null || json.CanMoveElements(call, items.Length));
    }
}
