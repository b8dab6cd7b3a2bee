using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// The writes of one JSON.MSET. If it names a key twice, servers differ in whether the second path sees the first write. That does not
/// matter if both paths name one place each, and the first does not lead to the second.
/// </summary>
internal sealed class JsonTriplets(JsonWorkspace json, Database db)
{
    // A place is its key and its steps, each after its length.
    private readonly HashSet<string> _written = [];
    private readonly HashSet<string> _keys = [];

    /// <summary>Whether the next write does the same before and after the earlier ones.</summary>
    public bool IsIndependent(ReadOnlySpan<byte> key, ReadOnlySpan<byte> path)
    {
        string document = Step(key), place = document;
        bool isFirst = _keys.Add(document), isIndependent = !_written.Contains(document);
        if (db.PeekRaw(key) is not { Found: true, Type: ObjectType.Json } entry || !new PathParser(json.Path, path).TryParse()
            || !json.Path.IsDefinite)
        {
            _written.Add(document);
            return isFirst || JsonPath.IsRoot(path);
        }

        JsonValue value = json.Tree.Open(entry.Root).Top.Value;
        for (int step = json.Path.Steps.First; step != JsonPath.None && value.IsContainer; step = json.Path[step].Next)
        {
            PathLiteral literal = json.Path.Literals[json.Path[step].First];
            long position = value.IsMap ? json.Tree.Heap.Index.Find(value, json.Path.TextOf(literal))
                : Math.Max(0, literal.Whole < 0 ? literal.Whole + value.Count : literal.Whole);
            place += value.IsMap ? Step(json.Path.TextOf(literal)) : $"[{position}]";
            isIndependent &= !_written.Contains(place);
            value = (ulong)position >= (ulong)value.Count ? JsonValue.Null : value.Items[(int)(value.IsMap ? 2 * position + 1 : position)];
        }

        _written.Add(place);
        return isIndependent || JsonPath.IsRoot(path);
    }

    private static string Step(ReadOnlySpan<byte> name) => $"{name.Length}:{Encoding.Latin1.GetString(name)}";
}
