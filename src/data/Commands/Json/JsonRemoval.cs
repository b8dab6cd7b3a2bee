using System;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;
using static Hexad.Commands.JsonWorkspace;

namespace Hexad.Commands;

/// <summary>The commands that remove values from documents, and their buffers.</summary>
internal sealed class JsonRemoval
{
    private const Flags Removing = Flags.Write | Flags.Module;

    private readonly List<(int Height, nint Parent, int Position, int Match)> _removed = [];
    private readonly List<int> _positions = [];
    private readonly List<JsonValue> _names = [];

    [Command("JSON.DEL", arity: -2, Removing, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Removes the values at a path of a JSON document.", Complexity = "O(N) where N is the size of the removed values.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Delete(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        ReadOnlySpan<byte> key = call[1], path = PathAt(call, 2);
        EntryRef entry = call.FindForWrite(key);
        if (!Holds(call, entry)) return;
        int count = entry.Found ? 1 : 0;
        bool isKeyGone = entry.Found;
        if (entry.Found && !JsonPath.IsRoot(path))
        {
            if (!json.TryFind(call, path, entry.Root, withOrigins: true)) return;
            var edit = new JsonEdit(call, entry);
            count = json.Removal.Remove(json, edit.Document);
            // As Redis: the key goes with the last member or element of the document.
            isKeyGone = count > 0 && edit.Document.Top.Value.Count == 0;
            entry = edit.Finish(call, key, "json.del", hasChanged: count > 0 && !isKeyGone);
        }

        if (isKeyGone)
        {
            call.Db.Delete(entry);
            if (!JsonPath.IsRoot(path) && json.Search.Budget.DiffersIfRepeated) JsonEffects.PropagateKey(call, key);
            call.Wrote(key, EventClass.Module, "json.del");
        }

        call.Reply.Integer(count);
    }

    [Command("JSON.FORGET", arity: -2, Removing, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Removes the values at a path of a JSON document, like JSON.DEL.",
        Complexity = "O(N) where N is the size of the removed values.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Forget(ref CommandContext call) => Delete(ref call);

    [Command("JSON.CLEAR", arity: -2, Removing, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Empties the arrays and objects at a path of a JSON document, and sets the numbers to 0.",
        Complexity = "O(N) where N is the size of the removed values.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Delete)]
    internal static void Clear(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        if (!(call.Count <= 3 || FailArity(call)) || !JsonEdit.TryFind(call, PathAt(call, 2), out EntryRef entry)) return;
        var edit = new JsonEdit(call, entry);
        int count = 0;
        foreach (int match in json.Outermost())
        {
            JsonValue value = json.Matches[match].Value;
            if (value.IsContainer ? value.Count == 0 : !value.IsNumber || value.Real == 0) continue;
            JsonValue cleared = value.IsMap ? JsonValue.EmptyMap : value.IsArray ? JsonValue.EmptyArray : JsonValue.Of(0);
            edit.Document.Replace(json.Matches[match], new JsonItem(cleared));
            count++;
        }

        edit.Finish(call, call[1], "json.clear", hasChanged: count > 0);
        call.Reply.Integer(count);
    }

    // Removes all matches of one array or object together, since each removal moves the others.
    private int Remove(JsonWorkspace json, in JsonDocument document)
    {
        Span<int> order = json.Outermost();
        Span<(int Height, nint Parent, int Position, int Match)> removed = Renew(_removed, order.Length);
        for (int i = 0; i < order.Length; i++)
        {
            (JsonPlace parent, int position) = json.Search.Origins[order[i]];
            removed[i] = (JsonValue.MaxDepth - parent.Depth, parent.Id, position, order[i]);
        }

        removed.Sort();
        for (int first = 0, end = 0; first < removed.Length; first = end)
        {
            while (end < removed.Length && removed[end].Parent == removed[first].Parent) end++;
            Span<int> positions = Renew(_positions, end - first);
            for (int i = 0; i < positions.Length; i++) positions[i] = removed[first + i].Position;
            JsonPlace parent = json.Search.Origins[removed[first].Match].Parent;
            if (parent.Value.IsArray) document.RemoveElements(parent, positions);
            else RemoveMembers(document, json.Tree.Heap.Index, parent, positions);
        }

        return removed.Length;
    }

    private void RemoveMembers(in JsonDocument document, JsonIndex index, in JsonPlace map, Span<int> positions)
    {
        Span<JsonValue> names = Renew(_names, positions.Length);
        for (int i = 0; i < names.Length; i++) names[i] = map.Value.Items[2 * positions[i]];
        names.Sort(static (left, right) => CompareNames(left.Text, right.Text));
        foreach (ref JsonValue name in names) document.RemoveMember(map, index.Find(map.Value, name.Text));
    }

    // The order of the removals decides that of the remaining members. As Redis: names ascending, then those that are numbers descending.
    private static int CompareNames(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        bool isLeftNumber = ulong.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out ulong leftNumber);
        bool isRightNumber = ulong.TryParse(right, NumberStyles.None, CultureInfo.InvariantCulture, out ulong rightNumber);
        if (isLeftNumber != isRightNumber) return isLeftNumber ? 1 : -1;
        return leftNumber != rightNumber ? rightNumber.CompareTo(leftNumber) : left.SequenceCompareTo(right);
    }
}
