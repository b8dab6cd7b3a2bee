using System.Collections.Generic;
using System.Text;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>Constants and the text form of slots.</summary>
public static class Layout
{
    /// <summary>The number of hash slots.</summary>
    public const int SlotCount = SlotIndex.Count;

    /// <summary>The default difference between bus port and client port.</summary>
    public const int BusPortOffset = 10_000;

    /// <summary>A set of these slots.</summary>
    public static SlotSet SetOf(IEnumerable<int> slots)
    {
        var set = new SlotSet();
        foreach (int slot in slots) set.Add(slot);
        return set;
    }

    /// <summary>The ranges of consecutive slots.</summary>
    public static List<(int First, int Last)> Ranges(SlotSet slots)
    {
        var ranges = new List<(int, int)>();
        for (int first, end = 0; (first = slots.Next(end, present: true)) < SlotCount;)
        {
            end = slots.Next(first, present: false);
            ranges.Add((first, end - 1));
        }

        return ranges;
    }

    /// <summary>Slots as text: <c>[0-100],[102]</c> as redis-cli writes them, or <c>0-100,102</c> as redis-trib did.</summary>
    public static string Text(SlotSet slots, bool brackets)
    {
        var text = new StringBuilder();
        foreach ((int first, int last) in Ranges(slots))
        {
            if (text.Length > 0) text.Append(',');
            string range = first == last ? $"{first}" : $"{first}-{last}";
            text.Append(brackets ? $"[{range}]" : range);
        }

        return text.ToString();
    }

    /// <summary>
    /// The owners of all slots, as a text. Two nodes agree if their texts are equal.
    /// </summary>
    public static string Signature(IEnumerable<NodeView> views)
    {
        var owners = new List<string>();
        foreach (NodeView view in views)
        {
            if (view.Slots.Count > 0) owners.Add($"{view.Id}:{Text(view.Slots, brackets: false)}");
        }

        owners.Sort(string.CompareOrdinal);
        return string.Join('|', owners);
    }
}
