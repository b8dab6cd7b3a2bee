using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace Hexad.Core;

/// <summary>
/// The key groups that held up to each barrier in the log of changes, the oldest first. A position names a slot, so a logged write keeps
/// the slot that its key had then. Immutable. As text: <c>stamp:groups|stamp:groups</c>.
/// </summary>
public sealed class GroupHistory
{
    private readonly (long Barrier, KeyGroups Groups)[] _entries;

    private GroupHistory((long, KeyGroups)[] entries) => _entries = entries;

    public static GroupHistory Empty { get; } = new([]);

    /// <summary>Null if the text is damaged.</summary>
    public static GroupHistory? Parse(string text)
    {
        List<(long, KeyGroups)> entries = [];
        foreach (string entry in text.Split('|'))
        {
            if (entry.Split(':', 2) is not [var stamp, var list] || !KeyGroups.TryParse(list, out KeyGroups? groups, out _)
                || !long.TryParse(stamp, NumberStyles.None, CultureInfo.InvariantCulture, out long barrier)) return null;
            entries.Add((barrier, groups));
        }

        return new GroupHistory([.. entries]);
    }

    /// <summary>After some groups have been replaced. The barrier is 0 if the log was off, so that no earlier write can be read.</summary>
    public GroupHistory After(long barrier, KeyGroups former) => barrier == 0 ? Empty : new([.. _entries, (barrier, former)]);

    /// <summary>The groups of a stamp; null if it lies above the last barrier.</summary>
    public KeyGroups? At(long stamp)
    {
        KeyGroups? groups = null;
        for (int i = _entries.Length - 1; i >= 0 && stamp <= _entries[i].Barrier; i--) groups = _entries[i].Groups;
        return groups;
    }

    public override string ToString() =>
        string.Join('|', _entries.Select(static it => string.Create(CultureInfo.InvariantCulture, $"{it.Barrier}:{it.Groups}")));
}
