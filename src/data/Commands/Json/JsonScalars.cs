using System;
using Hexad.Keyspace;
using Hexad.Structures;
using static Hexad.Commands.JsonWorkspace;

namespace Hexad.Commands;

/// <summary>The commands that change numbers, booleans and strings of documents. A legacy path changes all of its matches, too.</summary>
internal static class JsonScalars
{
    private const Flags Changing = Flags.Write | Flags.Module;
    private const string PerMatch = "O(1) for each match.";

    [Command("JSON.NUMINCRBY", arity: 4, Changing, Group.Module, since: "8.0.0", syntax: "key:key path value:double", Categories = Acl.Json,
        Summary = "Adds to the numbers at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Increment(ref CommandContext call) => Calculate(call, JsonOperation.Add, "json.numincrby");

    [Command("JSON.NUMMULTBY", arity: 4, Changing, Group.Module, since: "8.0.0", syntax: "key:key path value:double", Categories = Acl.Json,
        Summary = "Multiplies the numbers at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Multiply(ref CommandContext call) => Calculate(call, JsonOperation.Multiply, "json.nummultby");

    [Command("JSON.NUMPOWBY", arity: 4, Changing, Group.Module, since: "8.0.0", syntax: "key:key path value:double", Categories = Acl.Json,
        Summary = "Raises the numbers at a path of a JSON document to a power.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Power(ref CommandContext call) => Calculate(call, JsonOperation.Power, "json.numpowby");

    [Command("JSON.TOGGLE", arity: 3, Changing, Group.Module, since: "8.0.0", syntax: "key:key path", Categories = Acl.Json,
        Summary = "Negates the booleans at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Toggle(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        if (!JsonEdit.TryFind(call, call[2], out EntryRef entry)) return;
        var edit = new JsonEdit(call, entry);
        Span<JsonValue> results = json.NewResults();
        for (int i = 0; i < results.Length; i++)
        {
            JsonPlace match = json.Matches[i];
            if (match.Value.Kind != JsonKind.Bool) continue;
            edit.Document.Replace(match, new JsonItem(JsonValue.Of(!match.Value.IsTrue)));
            results[i] = JsonValue.Of(match.Value.IsTrue ? 1 : 0);
        }

        int last = JsonReplies.LastOf(results);
        edit.Finish(call, call[1], "json.toggle", hasChanged: last >= 0);
        if (last >= 0 && JsonPath.IsLegacy(call[2])) call.Reply.Bulk(results[last].Whole == 1 ? "true"u8 : "false"u8);
        else JsonReplies.Counts(call, results, call[2], JsonErrors.NoBoolean);
    }

    [Command("JSON.STRAPPEND", arity: -3, Changing | Flags.DenyOom, Group.Module, since: "8.0.0", syntax: "key:key [path] value",
        Categories = Acl.Json, Summary = "Appends to the strings at a path of a JSON document.",
        Complexity = "O(N) for each match, where N is the length of the value.")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Append(ref CommandContext call)
    {
        JsonWorkspace json = call.Services.Json;
        ReadOnlySpan<byte> path = call.Count > 3 ? call[2] : "."u8;
        if (!JsonEdit.TryFind(call, path, out EntryRef entry)) return;
        Span<JsonValue> results = json.NewResults();
        long strings = 0;
        foreach (JsonPlace match in json.Matches) strings += match.Value.Kind == JsonKind.Text ? 1 : 0;
        if (strings > 0)
        {
            if (!json.TryParse(call, call[call.Count > 3 ? 3 : 2], out JsonItem item, "ERR ")) return;
            JsonValue more = item.Value;
            bool canAppend = (more.Kind == JsonKind.Text || Fail(call, JsonErrors.ExpectedString))
                && JsonEdit.HasRoom(call, json.Tree.Open(entry.Root), strings * item.Size, depth: 0);
            if (canAppend) AppendToAll(call, entry, more.Text, results);
            json.Tree.Heap.Free(more);
            if (!canAppend) return;
        }

        JsonReplies.Counts(call, results, path, JsonErrors.NoString);
    }

    private static void AppendToAll(in CommandContext call, EntryRef entry, ReadOnlySpan<byte> more, Span<JsonValue> results)
    {
        var edit = new JsonEdit(call, entry);
        for (int i = 0; i < results.Length; i++)
        {
            JsonPlace match = call.Services.Json.Matches[i];
            if (match.Value.Kind != JsonKind.Text) continue;
            edit.Document.AppendText(match, more);
            results[i] = JsonValue.Of(match.Value.Text.Length);
        }

        edit.Finish(call, call[1], "json.strappend", hasChanged: true);
    }

    private static void Calculate(in CommandContext call, JsonOperation operation, string eventName)
    {
        JsonWorkspace json = call.Services.Json;
        if (!JsonEdit.TryFind(call, call[2], out EntryRef entry, withOrigins: true)) return;
        ReadOnlySpan<JsonPlace> matches = json.Matches;
        int last = matches.Length - 1;
        while (last >= 0 && !matches[last].Value.IsNumber) last--;
        Span<JsonNumber> results = Renew(json.Numbers, matches.Length);
        results.Clear();
        if (last < 0 || (TryOperand(call, out JsonNumber operand) && TryChange(call, entry, operation, operand, results, eventName)))
            ReplyNumbers(call, results, last);
    }

    private static bool TryOperand(in CommandContext call, out JsonNumber operand)
    {
        JsonWorkspace json = call.Services.Json;
        operand = default;
        if (!json.TryParse(call, call[3], out JsonItem item, "ERR ")) return false;
        if (item.Value.IsNumber) operand = JsonNumber.Of(item.Value);
        json.Tree.Heap.Free(item.Value);
        return operand.Kind != JsonKind.Null || Fail(call, JsonErrors.BadOperand);
    }

    // A place that matches twice is changed twice, so a fault shows only on the way. The changes before it are then undone.
    private static bool TryChange(
        in CommandContext call, EntryRef entry, JsonOperation operation, JsonNumber operand, Span<JsonNumber> results, string eventName)
    {
        JsonWorkspace json = call.Services.Json;
        var edit = new JsonEdit(call, entry);
        Span<JsonNumber> before = Renew(json.OldNumbers, results.Length);
        (nint Id, bool HasIntegers) parent = default;
        int done = 0;
        bool isUnsigned = false;
        for (; done < results.Length; done++)
        {
            JsonPlace match = json.Matches[done];
            if (!match.Value.IsNumber) continue;
            JsonNumber left = before[done] = JsonNumber.Of(match.Value), result = JsonArithmetic.Signed(operation, left, operand);
            bool isExact = JsonArithmetic.DependsOnArray(left, operand, result) && IsInArrayOfIntegers(call, done, ref parent);
            if (isExact) (result, isUnsigned) = (JsonArithmetic.Unsigned(operation, left, operand), true);
            bool hasOverflowed = isExact || (left.Kind == JsonKind.Whole && operand.Kind == JsonKind.Whole);
            if (!(json.Search.Fault == SearchFault.None || json.FailSearch(call))) break;
            if (!(result.Kind != JsonKind.Null || Fail(call, hasOverflowed ? JsonErrors.Overflow : JsonErrors.NotFinite))) break;
            edit.Document.Replace(match, (results[done] = result).ToItem(json.Tree.Heap));
        }

        bool isDone = done == results.Length;
        for (int i = done - 1; !isDone && i >= 0; i--)
            if (results[i].Kind != JsonKind.Null) edit.Document.Replace(json.Matches[i], before[i].ToItem(json.Tree.Heap));
        if (isDone && isUnsigned && json.Path.IsDefinite) JsonEffects.PropagateValue(call, call[1], call[2], json.Matches[0].Value);
        else if (isUnsigned) json.Search.Budget.NoteDifferenceIfRepeated();
        edit.Finish(call, call[1], eventName, hasChanged: isDone);
        return isDone;
    }

    // A repeated write has no unsigned arithmetic, so the result is propagated where that matters.
    private static bool IsInArrayOfIntegers(in CommandContext call, int match, ref (nint Id, bool HasIntegers) last)
    {
        const int ElementsPerStep = 4;
        PathSearch search = call.Services.Json.Search;
        if (search.Origins.IsEmpty || IsRepeated(call)) return false;
        JsonPlace parent = search.Origins[match].Parent;
        if (parent.Id == last.Id) return last.HasIntegers;
        if (last.Id != 0 && parent.Value.IsArray) search.Spend(parent.Value.Count / ElementsPerStep);
        last = (parent.Id, JsonArithmetic.IsArrayOfIntegers(parent.Value));
        return last.HasIntegers;
    }

    private static void ReplyNumbers(in CommandContext call, ReadOnlySpan<JsonNumber> results, int last)
    {
        if (call.Reply.Resp3)
        {
            call.Reply.Array(results.Length);
            foreach (JsonNumber result in results)
            {
                if (result.Kind == JsonKind.Null) call.Reply.Null();
                else if (result.Kind == JsonKind.Whole) call.Reply.Integer(result.Whole);
                else call.Reply.Double(result.Real);
            }

            return;
        }

        bool isLegacy = JsonPath.IsLegacy(call[2]);
        if (isLegacy && !(last >= 0 || Fail(call, JsonErrors.NoNumber))) return;
        var writer = new JsonWriter(call.Services.Json.Text);
        if (isLegacy) results = results.Slice(last, 1);
        else writer.Open('[');
        for (int i = 0; i < results.Length; i++)
        {
            writer.Next(i);
            results[i].WriteTo(ref writer);
        }

        if (!isLegacy) writer.Close(']', results.IsEmpty);
        JsonReplies.Send(call, ref writer);
    }
}
