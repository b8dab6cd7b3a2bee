using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Options;

/// <summary>Groups of metrics of CLUSTER SLOT-STATS.</summary>
[Flags]
public enum SlotStatGroups : byte
{
    None = 0,
    Cpu = 1 << 0,
    Network = 1 << 1,
    Memory = 1 << 2,
    All = Cpu | Network | Memory,
}

/// <summary>The option cluster-slot-stats-enabled: yes, no, or some of cpu, net and mem.</summary>
public sealed class SlotStatSelection(SlotStatGroups groups) : IOptionValue<SlotStatSelection>
{
    private static readonly (string Word, SlotStatGroups Groups)[] Keywords =
    [
        ("no", SlotStatGroups.None), ("yes", SlotStatGroups.All), ("cpu", SlotStatGroups.Cpu), ("net", SlotStatGroups.Network),
        ("mem", SlotStatGroups.Memory),
    ];

    public SlotStatGroups Groups => groups;

    private static string NotAKeyword => OptionErrors.NotOneOf([.. Keywords.Select(keyword => keyword.Word)]);

    public static string? TryParse(ReadOnlySpan<string> words, SlotStatSelection? old, OptionSource source, out SlotStatSelection value)
    {
        value = old ?? new SlotStatSelection(SlotStatGroups.None);
        if (words.Length == 0) return NotAKeyword;
        SlotStatGroups sum = SlotStatGroups.None;
        foreach (string word in words)
        {
            int index = Array.FindIndex(Keywords, keyword => keyword.Word.Equals(word, StringComparison.OrdinalIgnoreCase));
            if (index < 0) return NotAKeyword;
            sum |= Keywords[index].Groups;
        }

        value = new SlotStatSelection(sum);
        return null;
    }

    public string Format() => Array.Find(Keywords, keyword => keyword.Groups == groups).Word
        ?? string.Join(' ', Keywords[2..].Where(keyword => groups.HasFlag(keyword.Groups)).Select(keyword => keyword.Word));

    public IEnumerable<string> FileLines() => [Format()];
}
