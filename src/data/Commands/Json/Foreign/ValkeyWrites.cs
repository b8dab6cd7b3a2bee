using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>
/// Plans one write of valkey-json 1.0. If Hexad's command would change other places, or change them otherwise, the plan has a command for
/// each place, with a path that names only it.
/// </summary>
internal sealed class ValkeyWrites(JsonWorkspace json, Database db, JsonPlan plan)
{
    private const double TwoTo53 = 9007199254740992.0, TwoTo63 = 9223372036854775808.0;
    private const string Nested = "it changes values that contain each other";

    private List<JsonSpot> _matches = [];
    private List<JsonSpot> _growing = [];
    private byte[]? _lastName;
    private JsonDocument _document;

    // Whether the path has the same matches in Hexad.
    private bool _isAlike;

    public void Plan(string command, in Arguments call)
    {
        bool hasPath = call.Count > (command == "json.strappend" ? 3 : 2);
        ReadOnlySpan<byte> path = hasPath ? call[2] : "."u8;
        switch (command, call.Count)
        {
            case ("json.set", 4 or 5): Set(call[1], path, call[3]); break;
            case ("json.mset", >= 4) when call.Count % 3 == 1: SetMany(call); break;
            case ("json.del" or "json.forget", <= 3): Delete(call[1], path); break;
            case ("json.clear", <= 3): Clear(call[1], path); break;
            case ("json.numincrby", 4): Calculate(call, JsonOperation.Add); break;
            case ("json.nummultby", 4): Calculate(call, JsonOperation.Multiply); break;
            case ("json.toggle", <= 3): RepeatForEach(call, path, JsonKind.Bool, firstArgument: 3, isAlike: hasPath); break;
            case ("json.strappend", 3 or 4): AppendText(call, path); break;
            case ("json.arrpop", <= 4): RepeatForEach(call, path, JsonKind.Array, firstArgument: 3); break;
            case ("json.arrappend", >= 4): if (CanStore(call, 3)) RepeatForEach(call, path, JsonKind.Array, firstArgument: 3); break;
            case ("json.arrinsert", >= 5): if (CanStore(call, 4)) Insert(call); break;
            case ("json.arrtrim", 5): Trim(call); break;
            default: plan.Refuse("valkey-json 1.0 has no such command", isUnknownToSource: true); break;
        }
    }

    private static bool AreNested(List<JsonSpot> spots)
    {
        if (spots.Count < 2) return false;
        HashSet<nint> places = [.. spots.Select(static spot => spot.Place.Id)];
        return spots.Exists(spot => spot.IsWithin(places));
    }

    // JSON.SET and JSON.DEL find their matches again by JSON pointers, in which some releases do not escape this character.
    private static bool HasTilde(JsonSpot? spot) => spot is not null && (spot.Name.Contains((byte)'~') || HasTilde(spot.Parent));

    private bool Refuse(string reason, bool isUnknownToSource = false)
    {
        plan.Refuse(reason, isUnknownToSource);
        return false;
    }

    // False without a document: the command then fails as it is, or does nothing.
    private bool Find(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, ValkeyPurpose purpose = ValkeyPurpose.Change)
    {
        if (db.PeekRaw(key) is not { Found: true, Type: ObjectType.Json } entry) return false;
        if (path.Contains((byte)'\\') || path.ContainsAnyInRange((byte)0, (byte)31))
            return Refuse("its path has an escape or a control character");
        if ((JsonPath.IsRoot(path) ? [] : path.IsEmpty ? null : new ValkeyPath(path).Parse()) is not { } steps)
            return Refuse("Hexad does not know what its path means there", isUnknownToSource: true);
        _document = json.Tree.Open(entry.Root);
        var search = new ValkeySearch(json.Tree.Heap.Index, new JsonSpot(_document.Top), steps, purpose);
        search.Run();
        if (search.LacksConstant) return Refuse("its filter compares with a path that leads to no single value");
        (_matches, _growing, _lastName) = (search.Matches, search.Growing, search.Growing.Count > 0 ? steps[^1].Names[0] : null);
        if (purpose != ValkeyPurpose.Change && (_matches.Exists(HasTilde) || _growing.Exists(HasTilde))) return Refuse("a name has a '~'");
        json.Search.Begin(_document, isRepeated: true);
        _isAlike = new PathParser(json.Path, path).TryParse() && json.Search.Find() && AreOwnMatches(_matches)
            && (_matches.Count > 0 || purpose != ValkeyPurpose.Change || !JsonPath.IsLegacy(path));
        return true;
    }

    private bool AreOwnMatches(List<JsonSpot> spots)
    {
        if (json.Matches.Length != spots.Count) return false;
        int same = 0;
        while (same < spots.Count && json.Matches[same].Id == spots[same].Place.Id) same++;
        if (same == spots.Count) return true;
        HashSet<nint> places = [.. spots.Select(static spot => spot.Place.Id)];
        foreach (JsonPlace match in json.Matches) places.Remove(match.Id);
        return places.Count == 0;
    }

    // Keeps the matches of one kind. valkey-json changes arrays through addresses that a change of an array around them frees.
    private bool FindAll(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, JsonKind kind)
    {
        if (!Find(key, path)) return false;
        _matches.RemoveAll(spot => spot.Value.Kind != kind);
        return !AreNested(_matches) || Refuse(Nested);
    }

    private bool Replaces(bool isAlike)
    {
        if (!isAlike) plan.Become(JsonVerdict.Replaced);
        return !isAlike;
    }

    private bool CanStore(in Arguments call, int first)
    {
        for (int i = first; i < call.Count; i++)
            if (!CanStore(call[i])) return false;
        return true;
    }

    // Few values have so many digits in a row, and only those are parsed here.
    private bool CanStore(ReadOnlySpan<byte> value)
    {
        const int FewestDigits = 19;
        int digits = 0;
        for (int i = 0; i < value.Length && digits < FewestDigits; i++) digits = char.IsAsciiDigit((char)value[i]) ? digits + 1 : 0;
        if (digits < FewestDigits) return true;
        long rounded = json.Tree.Builder.RoundedIntegers;
        if (new JsonParser(json.Tree.Builder, value, JsonDocument.MaxSize).TryParse(out JsonItem item)) json.Tree.Heap.Free(item.Value);
        return json.Tree.Builder.RoundedIntegers == rounded || Refuse("it stores an integer beyond 64 bits, which Hexad would round");
    }

    private void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path, ReadOnlySpan<byte> value)
    {
        if (!CanStore(value)) return;
        if (JsonPath.IsRoot(path))
        {
            // A new document is a new key there.
            if (!Replaces(db.PeekRaw(key) is not { Found: true } entry || !entry.TryGetExpiry(out _))) return;
            plan.AddSet(key, path, value);
            plan.Begin("PERSIST"u8, key, 0);
            return;
        }

        if (!Find(key, path, ValkeyPurpose.Set)) return;
        if (_lastName.AsSpan().ContainsAny("/~"u8)) plan.Refuse("it adds a member whose name has a '/' or a '~'");
        if (_matches.Count == 1 && _growing.Count > 0) plan.Refuse("it replaces one value and adds others, which may get the old value");
        bool isScalar = value.TrimStart(" \t\r\n"u8) is not [(byte)'[' or (byte)'{', ..];
        if (!(isScalar && _growing.Count == 0) && _matches.Count > 0 && AreNested([.. _matches, .. _growing])) plan.Refuse(Nested);
        if (!Replaces(_isAlike && (_growing.Count == 0 ? _matches.Count > 0 : _matches.Count == 0 && IsOwnNewMember()))) return;
        foreach (JsonSpot spot in Outermost()) plan.AddSet(key, spot.ToPath(), value);
        foreach (JsonSpot map in _growing) plan.AddSet(key, map.ToPath(_lastName), value);
    }

    private bool IsOwnNewMember() =>
        json.Path.IsDefinite && json.Path[json.Path.Steps.Last] is { Part: PathPart.Names } last
        && json.Path.TextOf(json.Path.Literals[last.First]).SequenceEqual(_lastName)
        && json.Search.FindParents() && AreOwnMatches(_growing);

    private List<JsonSpot> Outermost()
    {
        HashSet<nint> places = [.. _matches.Select(static spot => spot.Place.Id)];
        return _matches.FindAll(spot => !spot.IsWithin(places));
    }

    // Each path applies to the result of the writes before it.
    private void SetMany(in Arguments call)
    {
        var triplets = new JsonTriplets(json, db);
        bool isAlike = true;
        for (int at = 1; at < call.Count; at += 3) CanStore(call[at + 2]);
        for (int at = 1; at < call.Count && isAlike && plan.Verdict == JsonVerdict.Same; at += 3)
        {
            isAlike = triplets.IsIndependent(call[at], call[at + 1]);
            if (isAlike) Set(call[at], call[at + 1], call[at + 2]);
        }

        if (plan.Verdict == JsonVerdict.Refused || (isAlike && plan.Verdict == JsonVerdict.Same)) return;
        plan.BeginSplit();
        for (int at = 1; at < call.Count; at += 3) plan.AddSet(call[at], call[at + 1], call[at + 2]);
    }

    private void Delete(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path)
    {
        if (JsonPath.IsRoot(path) || !Find(key, path, ValkeyPurpose.Delete)) return;
        _matches.RemoveAll(static spot => spot.Parent is null);
        List<JsonSpot> removed = Outermost();
        if (removed.Count > 1 && MayShiftIndexes(removed)) plan.Refuse("it removes both members and several elements at one depth");
        bool empties = removed.Count > 0 && removed.Count(static spot => spot.Place.Depth == 1) == _document.Top.Value.Count;
        if (!Replaces(_isAlike && !empties)) return;
        if (empties)
        {
            plan.AddClear(key, "$"u8);
            return;
        }

        foreach (JsonSpot spot in removed.OrderByDescending(static spot => (spot.Place.Depth, spot.Position)))
        {
            plan.Begin("JSON.DEL"u8, key, 1);
            plan.Add(spot.ToPath());
        }
    }

    // valkey-json sorts the matches to remove later elements first, but members between them upset that order.
    private bool MayShiftIndexes(List<JsonSpot> removed)
    {
        HashSet<int> depths = [.. _matches.Where(static spot => spot.Parent!.Value.IsMap).Select(static spot => spot.Place.Depth)];
        HashSet<nint> arrays = [];
        return removed.Exists(spot => spot.Parent!.Value.IsArray && depths.Contains(spot.Place.Depth) && !arrays.Add(spot.Parent.Place.Id));
    }

    // Strings become empty, booleans false, and doubles stay doubles.
    private void Clear(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path)
    {
        if (!Find(key, path)) return;
        if (AreNested(_matches)) plan.Refuse(Nested);
        _matches.RemoveAll(static spot => spot.Value switch
        {
            { IsContainer: true } value => value.Count == 0,
            { IsNumber: true } value => value.Real == 0,
            { Kind: JsonKind.Text } value => value.Text.IsEmpty,
            var value => !value.IsTrue,
        });
        static bool IsAlike(JsonSpot spot) => spot.Value.Kind is JsonKind.Whole or JsonKind.Array or JsonKind.Map;
        if (!Replaces(_isAlike && _matches.TrueForAll(IsAlike))) return;
        foreach (JsonSpot spot in _matches)
        {
            JsonKind kind = spot.Value.Kind;
            if (IsAlike(spot)) plan.AddClear(key, spot.ToPath());
            else plan.AddSet(key, spot.ToPath(), kind == JsonKind.Text ? "\"\""u8 : kind == JsonKind.Bool ? "false"u8 : "0.0"u8);
        }
    }

    private void Calculate(in Arguments call, JsonOperation operation)
    {
        if (!Find(call[1], call[2]) || json.NumberOf(call[3]) is not { Kind: not JsonKind.Null } operand) return;
        _matches.RemoveAll(static spot => !spot.Value.IsNumber);
        bool isAlike = _isAlike;
        foreach (JsonSpot spot in _matches)
        {
            var left = JsonNumber.Of(spot.Value);
            isAlike &= ResultOf(operation, left, operand) == JsonArithmetic.Signed(operation, left, operand);
        }

        if (!Replaces(isAlike)) return;
        foreach (JsonSpot spot in _matches) plan.AddSet(call[1], spot.ToPath(), ResultOf(operation, JsonNumber.Of(spot.Value), operand));
    }

    // Only the sum of two signed integers is exact. A whole double is written without a point, so it becomes an integer here, and in
    // valkey-json's own snapshots. Until then it stays a double there, which shows in a sum beyond 53 bits.
    private JsonNumber ResultOf(JsonOperation operation, JsonNumber left, JsonNumber right)
    {
        bool isSum = operation == JsonOperation.Add;
        double real = isSum ? left.Real + right.Real : left.Real * right.Real;
        if (!double.IsFinite(real)) plan.Refuse("its result is not a number");
        if (isSum && JsonArithmetic.Signed(operation, left, right) is { Kind: JsonKind.Whole } sum)
        {
            if (Math.Abs(left.Real) < TwoTo53 && (Int128)real != sum.Whole) plan.Refuse("its sum may be exact there, or rounded");
            return sum;
        }

        bool isWhole = double.IsInteger(real) && (isSum ? Math.Abs(real) < TwoTo53 : real is >= -TwoTo63 and < TwoTo63);
        return isWhole ? JsonNumber.OfWhole((long)real) : JsonNumber.OfReal(double.IsFinite(real) ? real : 0);
    }

    // valkey-json cuts both strings off at a zero.
    private void AppendText(in Arguments call, ReadOnlySpan<byte> path)
    {
        RepeatForEach(call, path, JsonKind.Text, firstArgument: call.Count - 1);
        if (call[call.Count - 1].IndexOf("\\u0000"u8) >= 0 || _matches.Exists(static spot => spot.Place.Value.Text.Contains((byte)0)))
            plan.Refuse("a string has the character U+0000");
    }

    // For the commands that do the same to each match in both.
    private void RepeatForEach(in Arguments call, ReadOnlySpan<byte> path, JsonKind kind, int firstArgument, bool isAlike = true)
    {
        if (!FindAll(call[1], path, kind) || !Replaces(_isAlike && isAlike)) return;
        foreach (JsonSpot spot in _matches)
        {
            plan.Begin(call[0], call[1], 1 + Math.Max(0, call.Count - firstArgument));
            plan.Add(spot.ToPath());
            for (int i = firstArgument; i < call.Count; i++) plan.Add(call[i]);
        }
    }

    // In an empty array, every negative index is the start.
    private void Insert(in Arguments call)
    {
        if (!NumberText.TryInt64(call[3], out long index) || !FindAll(call[1], call[2], JsonKind.Array)) return;
        if (!Replaces(_isAlike && !(index < 0 && _matches.Exists(static spot => spot.Value.Count == 0)))) return;
        foreach (JsonSpot spot in _matches)
        {
            plan.Begin(call[0], call[1], call.Count - 2);
            plan.Add(spot.ToPath());
            plan.Add(spot.Value.Count == 0 ? 0 : index);
            for (int i = 4; i < call.Count; i++) plan.Add(call[i]);
        }
    }

    // Negative indexes do not count from the end: the start becomes 0, and with such a stop nothing is kept.
    private void Trim(in Arguments call)
    {
        if (!NumberText.TryInt64(call[3], out long start) || !NumberText.TryInt64(call[4], out long stop)) return;
        if (!FindAll(call[1], call[2], JsonKind.Array)) return;
        (int First, int End) KeptOf(JsonSpot spot) => stop < 0 ? default : JsonArrays.KeptRange(Math.Max(start, 0), stop, spot.Value.Count);
        if (!Replaces(_isAlike && _matches.TrueForAll(spot => KeptOf(spot) == JsonArrays.KeptRange(start, stop, spot.Value.Count)))) return;
        foreach (JsonSpot spot in _matches)
        {
            (int first, int end) = KeptOf(spot);
            plan.Begin(call[0], call[1], 3);
            plan.Add(spot.ToPath());
            plan.Add(end == 0 ? int.MaxValue : first);
            plan.Add(end - 1);
        }
    }
}
