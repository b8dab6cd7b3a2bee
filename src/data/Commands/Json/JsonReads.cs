using System;
using Hexad.Keyspace;
using Hexad.Structures;
using static Hexad.Commands.JsonWorkspace;

namespace Hexad.Commands;

/// <summary>
/// The commands that describe values of documents. With JSONPath they return an array with a result for each match, null if it has the
/// wrong type; with a legacy path, the result of the first match. What a missing key or match gets differs between them as in Redis.
/// </summary>
internal static class JsonReads
{
    private const Flags Reading = Flags.ReadOnly | Flags.Module;
    private const string PerMatch = "O(1) for each match.";

    [Command("JSON.TYPE", arity: -2, Reading, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Returns the types of the values at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void Type(ref CommandContext call)
    {
        if (!TryFind(call, legacyWithoutKey: default, withoutKey: default, out Found found, forgivesLegacyPath: true)) return;
        if (call.Reply.Resp3) call.Reply.Array(1);
        if (!BeginResults(call, found, withoutMatch: default)) return;
        foreach (JsonPlace match in found.Matches)
        {
            call.Reply.Bulk(match.Value.Kind switch
            {
                JsonKind.Null => "null"u8,
                JsonKind.Bool => "boolean"u8,
                JsonKind.Real => "number"u8,
                JsonKind.Text => "string"u8,
                JsonKind.Array => "array"u8,
                JsonKind.Map => "object"u8,
                _ => "integer"u8,
            });
        }
    }

    [Command("JSON.STRLEN", arity: -2, Reading, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Returns the lengths in bytes of the strings at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void StringLength(ref CommandContext call)
    {
        if (TryFind(call, default, JsonErrors.NoKey, out Found found) && BeginResults(call, found, JsonErrors.NoPath))
            ReplyLengths(call, found, JsonKind.Text, JsonErrors.ExpectedString);
    }

    [Command("JSON.ARRLEN", arity: -2, Reading, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Returns the lengths of the arrays at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void ArrayLength(ref CommandContext call)
    {
        if (TryFind(call, default, JsonErrors.NoKey, out Found found) && BeginResults(call, found, JsonErrors.NoPath))
            ReplyLengths(call, found, JsonKind.Array, JsonErrors.NoArray);
    }

    [Command("JSON.OBJLEN", arity: -2, Reading, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Returns the number of members of the objects at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void ObjectLength(ref CommandContext call)
    {
        if (TryFind(call, default, JsonErrors.NoObject, out Found found, forgivesLegacyPath: true) && BeginResults(call, found, default))
            ReplyLengths(call, found, JsonKind.Map, JsonErrors.ExpectedObject);
    }

    [Command("JSON.OBJKEYS", arity: -2, Reading, Group.Module, since: "8.0.0", syntax: "key:key [path]", Categories = Acl.Json,
        Summary = "Returns the names of the members of the objects at a path of a JSON document.",
        Complexity = "O(N) where N is the number of members.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void ObjectKeys(ref CommandContext call)
    {
        if (!TryFind(call, default, JsonErrors.NoKey, out Found found, forgivesLegacyPath: true)) return;
        if (!HaveRoomForNames(call, found.Matches) || !BeginResults(call, found, default)) return;
        foreach (JsonPlace match in found.Matches)
        {
            if (!Is(call, found, match, JsonKind.Map, JsonErrors.NoObject)) continue;
            call.Reply.Array(match.Value.Count);
            for (int i = 0; i < match.Value.Count; i++) call.Reply.Bulk(match.Value.Items[2 * i].Text);
        }
    }

    [Command("JSON.ARRINDEX", arity: -4, Reading, Group.Module, since: "8.0.0",
        syntax: "key:key path value [range:{start:integer [stop:integer]}]", Categories = Acl.Json,
        Summary = "Returns the first index of a value in the arrays at a path of a JSON document.",
        Complexity = "O(N) where N is the size of the arrays.")]
    [Key(1, KeyFlags.ReadOnly | KeyFlags.Access)]
    internal static void ArrayIndex(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        long start = 0, stop = 0;
        if (call.Count > 4 && !call.TryLong(4, out start, JsonErrors.NotAnInteger)) return;
        if (call.Count > 5 && !call.TryLong(5, out stop, JsonErrors.NotAnInteger)) return;
        if (!(call.Count <= 6 || FailArity(call)) || !TryFind(call, JsonErrors.NoPath, JsonErrors.NoPath, out Found found)) return;
        if (!json.TryParse(call, call[3], out JsonItem wanted, "ERR ")) return;
        Span<JsonValue> results = json.NewResults();
        for (int i = 0; i < found.Matches.Length; i++)
        {
            JsonValue array = found.Matches[i].Value;
            if (array.IsArray) results[i] = JsonValue.Of(IndexOf(json.Search, array, wanted.Value, start, stop));
        }

        json.Tree.Heap.Free(wanted.Value);
        if (!(json.Search.Fault == SearchFault.None || json.FailSearch(call)) || !BeginResults(call, found, JsonErrors.NoPath)) return;
        for (int i = 0; i < found.Matches.Length; i++)
            if (Is(call, found, found.Matches[i], JsonKind.Array, JsonErrors.ExpectedArray)) call.Reply.Integer(results[i].Whole);
    }

    // Without an error for it, a missing key counts as found, with no root. A legacy path that is forgiven has no match if it is malformed.
    private static bool TryFind(
        scoped in CommandContext call, scoped ReadOnlySpan<byte> legacyWithoutKey, scoped ReadOnlySpan<byte> withoutKey,
        out Found found, bool forgivesLegacyPath = false)
    {
        JsonWorkspace json = call.Services.Json;
        ReadOnlySpan<byte> path = PathAt(call, 2);
        bool isLegacy = JsonPath.IsLegacy(path);
        EntryRef entry = call.Find(call[1]);
        found = new Found(0, isLegacy, default);
        if (isLegacy) withoutKey = legacyWithoutKey;
        if (!entry.Found) return withoutKey.IsEmpty || Fail(call, withoutKey);
        if (!Holds(call, entry)) return false;
        if (isLegacy && forgivesLegacyPath && !new PathParser(json.Path, path).TryParse()) return true;
        if (!json.TryFind(call, path, entry.Root)) return false;
        found = new Found(entry.Root, isLegacy, isLegacy && !json.Matches.IsEmpty ? json.Matches[..1] : json.Matches);
        return true;
    }

    // Returns whether a result for each match is to follow. A legacy path without a match gets the error, or null if there is none.
    private static bool BeginResults(in CommandContext call, in Found found, ReadOnlySpan<byte> withoutMatch)
    {
        bool hasResults = found.Root != 0 && !(found.IsLegacy && found.Matches.IsEmpty);
        if (!hasResults && (found.Root == 0 || withoutMatch.IsEmpty)) call.Reply.Null();
        else if (!hasResults) call.Reply.Error(withoutMatch);
        else if (!found.IsLegacy) call.Reply.Array(found.Matches.Length);
        return hasResults;
    }

    // Writes the result for a match of another kind.
    private static bool Is(in CommandContext call, in Found found, in JsonPlace match, JsonKind kind, ReadOnlySpan<byte> legacyError)
    {
        if (match.Value.Kind == kind) return true;
        if (found.IsLegacy) call.Reply.Error(legacyError);
        else call.Reply.Null();
        return false;
    }

    private static void ReplyLengths(in CommandContext call, in Found found, JsonKind kind, ReadOnlySpan<byte> legacyError)
    {
        foreach (JsonPlace match in found.Matches)
        {
            if (!Is(call, found, match, kind, legacyError)) continue;
            call.Reply.Integer(kind == JsonKind.Text ? match.Value.Text.Length : match.Value.Count);
        }
    }

    private static bool HaveRoomForNames(in CommandContext call, ReadOnlySpan<JsonPlace> matches)
    {
        long room = JsonReplies.MaxSize;
        foreach (JsonPlace match in matches)
        {
            for (int i = 0; match.Value.IsMap && i < match.Value.Count && room >= 0; i++) room -= match.Value.Items[2 * i].MeasureSize();
        }

        return room >= 0 || Fail(call, JsonErrors.ReplyTooLarge);
    }

    private static int IndexOf(PathSearch search, JsonValue array, in JsonValue wanted, long start, long stop)
    {
        // As Redis: a start behind the end is the last element, and a stop of 0 is the end.
        int count = array.Count;
        var other = new Operand(in wanted);
        long end = stop == 0 ? count : stop < 0 ? count + stop : Math.Min(stop, count);
        for (long i = Math.Max(0, start < 0 ? count + start : Math.Min(start, count - 1)); i < end && search.Fault == SearchFault.None; i++)
            if (search.Comparer.AreEqual(new Operand(in array.Items[(int)i]), other, isStrict: true, search.ReachOfMatches)) return (int)i;
        return -1;
    }

    private readonly ref struct Found(nint root, bool isLegacy, ReadOnlySpan<JsonPlace> matches)
    {
        public nint Root => root;

        public bool IsLegacy => isLegacy;

        public ReadOnlySpan<JsonPlace> Matches { get; } = matches;
    }
}
