using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Structures.Tests;

/// <summary>A JSON value as managed objects: the text of a scalar, or a bracket and children, which in an object have names.</summary>
internal sealed class JsonModel(string text, List<(string Name, JsonModel Value)>? children = null)
{
    private static readonly string[] Scalars =
    [
        "null", "true", "0", "-7", "140737488355328", "18446744073709551615", "2.5", "\"\"", "\"six by\"", "\"seven b\"",
        "\"é\\n\\u0001\"", $"\"{new string('p', 127)}\"", $"\"{new string('q', 128)}\"",
    ];

    public string Text { get; set; } = text;

    public List<(string Name, JsonModel Value)> Children { get; set; } = children ?? [];

    public bool IsMap => Text == "{";

    public bool IsArray => Text == "[";

    public static string AnyName(SeededRandom random) => (random.Below(2) == 0 ? "k" : "a longer name ") + random.Below(150);

    public static JsonModel Any(SeededRandom random, int depth)
    {
        int kind = depth == 0 ? 0 : random.Below(3), count = random.Below(random.Below(12) == 0 ? 70 : 5);
        if (kind == 0) return new(Scalars[random.Below(Scalars.Length)]);
        IEnumerable<string> names = Enumerable.Range(0, count).Select(_ => AnyName(random)).Distinct();
        return new(kind == 1 ? "[" : "{", [.. names.Select(name => (name, Any(random, depth - 1)))]);
    }

    public void Become(JsonModel other) => (Text, Children) = (other.Text, other.Children);

    /// <summary>Removes a member; the last one takes its position.</summary>
    public void RemoveMember(int position)
    {
        Children[position] = Children[^1];
        Children.RemoveAt(Children.Count - 1);
    }

    public void Merge(JsonModel patch)
    {
        if (!patch.IsMap || !IsMap) Become(patch.IsMap ? new("{") : patch);
        foreach ((string name, JsonModel value) in patch.IsMap ? patch.Children : [])
        {
            int position = Children.FindIndex(child => child.Name == name);
            if (value.Text == "null")
            {
                if (position >= 0) RemoveMember(position);
                continue;
            }

            if (position < 0) Children.Add((name, new("null")));
            Children[position < 0 ? ^1 : position].Value.Merge(value);
        }
    }

    public override string ToString() =>
        IsMap ? $"{{{string.Join(',', Children.Select(static child => $"\"{child.Name}\":{child.Value}"))}}}"
        : IsArray ? $"[{string.Join(',', Children.Select(static child => child.Value))}]" : Text;
}
