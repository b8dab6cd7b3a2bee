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

    private enum Operation : byte { Add, Multiply, Power }

    [Command("JSON.NUMINCRBY", arity: 4, Changing, Group.Module, since: "8.0.0", syntax: "key:key path value:double", Categories = Acl.Json,
        Summary = "Adds to the numbers at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Increment(ref CommandContext call) => Calculate(call, Operation.Add, "json.numincrby");

    [Command("JSON.NUMMULTBY", arity: 4, Changing, Group.Module, since: "8.0.0", syntax: "key:key path value:double", Categories = Acl.Json,
        Summary = "Multiplies the numbers at a path of a JSON document.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Multiply(ref CommandContext call) => Calculate(call, Operation.Multiply, "json.nummultby");

    [Command("JSON.NUMPOWBY", arity: 4, Changing, Group.Module, since: "8.0.0", syntax: "key:key path value:double", Categories = Acl.Json,
        Summary = "Raises the numbers at a path of a JSON document to a power.", Complexity = PerMatch)]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Access | KeyFlags.Update)]
    internal static void Power(ref CommandContext call) => Calculate(call, Operation.Power, "json.numpowby");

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

    private static void Calculate(in CommandContext call, Operation operation, string eventName)
    {
        JsonWorkspace json = call.Services.Json;
        if (!JsonEdit.TryFind(call, call[2], out EntryRef entry)) return;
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
        in CommandContext call, EntryRef entry, Operation operation, JsonNumber operand, Span<JsonNumber> results, string eventName)
    {
        JsonWorkspace json = call.Services.Json;
        var edit = new JsonEdit(call, entry);
        Span<JsonNumber> before = Renew(json.OldNumbers, results.Length);
        int done = 0;
        for (; done < results.Length; done++)
        {
            JsonPlace match = json.Matches[done];
            if (!match.Value.IsNumber) continue;
            before[done] = JsonNumber.Of(match.Value);
            if (!TryCalculate(call, operation, before[done], operand, out results[done])) break;
            edit.Document.Replace(match, results[done].ToItem(json.Tree.Heap));
        }

        for (int i = done - 1; done < results.Length && i >= 0; i--)
            if (results[i].Kind != JsonKind.Null) edit.Document.Replace(json.Matches[i], before[i].ToItem(json.Tree.Heap));
        edit.Finish(call, call[1], eventName, hasChanged: done == results.Length);
        return done == results.Length;
    }

    private static bool TryCalculate(in CommandContext call, Operation operation, JsonNumber left, JsonNumber right, out JsonNumber result)
    {
        if (left.Kind == JsonKind.Whole && right.Kind == JsonKind.Whole)
        {
            Int128 whole = operation == Operation.Add ? (Int128)left.Whole + right.Whole
                : operation == Operation.Multiply ? Math.BigMul(left.Whole, right.Whole) : PowerOf(left.Whole, right.Whole);
            result = new(JsonKind.Whole, (long)whole, 0);
            return whole == result.Whole || Fail(call, JsonErrors.Overflow);
        }

        double real = operation == Operation.Add ? left.Real + right.Real
            : operation == Operation.Multiply ? left.Real * right.Real : Math.Pow(left.Real, right.Real);
        result = new(JsonKind.Real, 0, real);
        return double.IsFinite(real) || Fail(call, JsonErrors.NotFinite);
    }

    // Beyond 64 bits if there is no such integer. As Redis: an exponent has at most 32 bits, and no sign.
    private static Int128 PowerOf(long number, long exponent)
    {
        if (exponent is < 0 or > uint.MaxValue) return Int128.MaxValue;
        if (number is >= -1 and <= 1 && exponent > 2) exponent = 2 - exponent % 2;
        Int128 power = 1;
        for (; exponent > 0 && power == (long)power; exponent--) power *= number;
        return power;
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
            if (results[i].Kind == JsonKind.Null) writer.Write(JsonValue.Null);
            else if (results[i].Kind == JsonKind.Whole) writer.Whole(results[i].Whole);
            else writer.Real(results[i].Real);
        }

        if (!isLegacy) writer.Close(']', results.IsEmpty);
        JsonReplies.Send(call, ref writer);
    }
}

/// <summary>A number outside of a document, or none.</summary>
internal readonly record struct JsonNumber(JsonKind Kind, long Whole, double Real)
{
    public static JsonNumber Of(JsonValue value) => new(value.Kind, value.Kind == JsonKind.Real ? 0 : value.Whole, value.Real);

    public JsonItem ToItem(JsonHeap heap) =>
        new(Kind == JsonKind.Real ? JsonValue.Of(Real) : Kind == JsonKind.Whole ? heap.NewWhole(Whole) : heap.NewWhole((ulong)Whole));
}
