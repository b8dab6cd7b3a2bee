using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>
/// Plans one write of RedisJSON. Hexad has the paths and commands of 8.8, so nearly all writes are the same. The plan refuses those whose
/// result depends on a fault of that version, or on a state that Hexad does not have.
/// </summary>
internal sealed class RedisWrites(JsonWorkspace json, Database db, JsonPlan plan, int version)
{
    private const int WithPaths = 2_00_00, WithTodaysSearch = 2_04_00, WithLongFilters = 2_06_00, WithoutEmptyDocuments = 8_00_00;
    private const int WithTypedArrays = 8_05_00, LikeHexad = 8_08_00;

    // Until these releases, a filter lost the names of the members that it selected, and the match [10] counted as one within [1].
    private bool ConfusesMatches => version is < 2_06_21 or (>= 2_07_00 and < 2_08_14) or (>= 3_00_00 and < 8_00_02)
        or (>= 8_01_00 and < 8_02_01);

    public void Plan(string command, in Arguments call)
    {
        if (version < WithPaths) plan.Refuse("Hexad does not know the rules of that version");
        if (command != "json.mset")
        {
            int pathAt = command == "json.arrpop" && call.Count > 3 && Ascii.EqualsIgnoreCase(call[2], "FORMAT"u8) ? 4 : 2;
            bool hasPath = call.Count > (command == "json.strappend" ? 3 : pathAt);
            Plan(command, call[1], hasPath ? call[pathAt] : "."u8, call.Count > 3 ? call[3] : default);
            return;
        }

        // RedisJSON follows all paths before its first write.
        var triplets = new JsonTriplets(json, db);
        for (int at = 1; at + 2 < call.Count; at += 3)
        {
            if (!triplets.IsIndependent(call[at], call[at + 1])) plan.Refuse("a path depends on an earlier write to the same key");
            Plan("json.set", call[at], call[at + 1], call[at + 2]);
        }
    }

    private static bool FitsHalves(double value) =>
        JsonNumbers.Round(value, JsonPrecision.Fp16) == value && JsonNumbers.Round(value, JsonPrecision.Bf16) == value;

    private static bool IsArrayOfNumbers(JsonValue value, out bool hasDoubles)
    {
        hasDoubles = false;
        if (!value.IsArray) return false;
        foreach (JsonValue element in value.Items)
        {
            if (!element.IsNumber) return false;
            hasDoubles |= element.Kind == JsonKind.Real;
        }

        return true;
    }

    private static string StepOf(JsonPlace parent, int position) => parent.Value.IsMap
        ? Encoding.Latin1.GetString(parent.Value.Items[2 * position].Text) : position.ToString(CultureInfo.InvariantCulture);

    // Without a document or a valid path, the command fails as it is.
    private void Plan(string command, ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, ReadOnlySpan<byte> value)
    {
        if (JsonPath.IsRoot(path) || db.PeekRaw(key) is not { Found: true, Type: ObjectType.Json } entry) return;
        if (path.Contains((byte)'\\') && (version < LikeHexad || path.IndexOf("=~"u8) >= 0)) plan.Refuse("its path has a backslash");
        JsonDocument document = json.Tree.Open(entry.Root);
        json.Search.Begin(document, isRepeated: true);
        if (!new PathParser(json.Path, path).TryParse() || !json.Search.FindWithOrigins()) return;
        if (!json.Path.IsDefinite) CheckSearch();
        if (json.Matches.Length > 1) CheckMatches(command, value);
        if (command is "json.del" or "json.forget" && version < WithoutEmptyDocuments) KeepEmptied(key, document);
        if (version < WithTypedArrays) return;
        if (command == "json.numincrby") Calculate(key, path, JsonOperation.Add, value);
        else if (command == "json.nummultby") Calculate(key, path, JsonOperation.Multiply, value);
        else if (command == "json.numpowby") Calculate(key, path, JsonOperation.Power, value);
    }

    private void CheckSearch()
    {
        SearchTraits traits = json.Search.Traits;
        bool hasLongFilter = json.Path.Nodes.Count(static node => node.Part is >= PathPart.Exists and <= PathPart.Matches) > 2;
        if (version < WithTodaysSearch || (version < WithLongFilters && hasLongFilter))
            plan.Refuse("that version evaluates such a path in another way");
        else if (ConfusesMatches && (traits & SearchTraits.FilterOnMembers) != 0)
            plan.Refuse("its filter selects members of an object, which that version may skip");
        else if (version < LikeHexad && (traits & SearchTraits.OperandWithManyValues) != 0)
            plan.Refuse("a path in its filter has several matches, which that version may take for none");
        else if ((traits & SearchTraits.RootInNestedFilter) != 0)
            plan.Refuse("it has $ in a nested filter, where that version means another value");
        else if (json.Search.Comparer.HasRounded)
            plan.Refuse("its filter compares numbers that differ only beyond 53 bits");
    }

    // RedisJSON changes the matches in their order, and finds each again by its names and indexes.
    private void CheckMatches(string command, ReadOnlySpan<byte> value)
    {
        bool isSet = command == "json.set", isDelete = command is "json.del" or "json.forget";
        bool dependsOnOrder = command is "json.merge" or "json.clear" or "json.arrinsert" or "json.arrpop" or "json.arrtrim"
            || (isSet && value.TrimStart(" \t\r\n"u8) is [(byte)'[' or (byte)'{', ..]);
        HashSet<nint> places = [];
        foreach (JsonPlace match in json.Matches) places.Add(match.Id);
        if ((isDelete && places.Count < json.Matches.Length) || (dependsOnOrder && json.Outermost().Length < json.Matches.Length))
            plan.Refuse("its matches repeat or contain each other");
        if ((isSet || isDelete) && HasMatchThatBeginsAnother(places))
            plan.Refuse("the name or index of one match begins with that of another, so that version may skip it");
    }

    // RedisJSON drops matches within others by comparing their steps as text, joined with commas.
    private bool HasMatchThatBeginsAnother(HashSet<nint> places)
    {
        bool hasDescent = json.Path.Nodes.Exists(static node => node.Part == PathPart.Descent);
        HashSet<nint> parents = [];
        foreach ((JsonPlace parent, _) in json.Search.Origins)
        {
            if (!parents.Add(parent.Id) || !(ConfusesMatches || parent.Value.IsMap)) continue;
            List<(string Step, bool IsMatch)> steps = [];
            for (int i = 0; i < parent.Value.Count; i++)
            {
                bool isMatch = places.Contains(parent.Child(i).Id);
                if (isMatch || (hasDescent && parent.Child(i).Value.IsContainer)) steps.Add((StepOf(parent, i), isMatch));
            }

            if (!ConfusesMatches) steps = steps.ConvertAll(static step => (step.Step + ",", step.IsMatch));
            steps.Sort(static (left, right) => string.CompareOrdinal(left.Step, right.Step));
            for (int i = 1; i < steps.Count; i++)
                if (steps[i - 1].IsMatch && steps[i].Step.StartsWith(steps[i - 1].Step, StringComparison.Ordinal)) return true;
        }

        return false;
    }

    private void KeepEmptied(ReadOnlySpan<byte> key, in JsonDocument document)
    {
        int removed = 0;
        foreach (JsonPlace match in json.Matches) removed += match.Depth == 1 ? 1 : 0;
        if (removed == 0 || removed < document.Top.Value.Count) return;
        plan.Become(JsonVerdict.Replaced);
        plan.AddClear(key, "$"u8);
    }

    // An array of numbers has one type there, as narrow as its elements have ever allowed, and a result is rounded to it.
    private void Calculate(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, JsonOperation operation, ReadOnlySpan<byte> text)
    {
        if (json.NumberOf(text) is not { Kind: not JsonKind.Null } operand) return;
        (nint Id, bool IsTyped, bool HasDoubles) array = default;
        for (int i = 0; i < json.Matches.Length && plan.Verdict != JsonVerdict.Refused; i++)
        {
            JsonPlace parent = json.Search.Origins[i].Parent;
            if (!json.Matches[i].Value.IsNumber || !parent.Value.IsArray) continue;
            JsonNumber left = JsonNumber.Of(json.Matches[i].Value), result = JsonArithmetic.Signed(operation, left, operand);
            if (result.Kind == JsonKind.Whole && version >= LikeHexad) continue;
            if (array.Id != parent.Id) array = (parent.Id, IsArrayOfNumbers(parent.Value, out bool hasDoubles), hasDoubles);
            if (!array.IsTyped) continue;
            bool isUnsigned = !array.HasDoubles && JsonArithmetic.DependsOnArray(left, operand, result);
            if (version < LikeHexad || (array.HasDoubles && !FitsHalves(result.Real)) || (isUnsigned && !json.Path.IsDefinite))
            {
                plan.Refuse("its result depends on the type in which that server stores an array of numbers");
            }
            else if (isUnsigned && JsonArithmetic.IsArrayOfIntegers(parent.Value))
            {
                JsonNumber exact = JsonArithmetic.Unsigned(operation, left, operand);
                if (exact.Kind == JsonKind.Null) plan.Refuse("its result has more than 64 bits");
                plan.Become(JsonVerdict.Replaced);
                plan.AddSet(key, path, exact);
            }
        }
    }
}
