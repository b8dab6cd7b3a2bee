using System;

namespace Hexad.Core;

/// <summary>A change of the key groups for which stored keys are moved. As text: <c>former|target</c>.</summary>
public sealed record GroupMove(KeyGroups Former, KeyGroups Target)
{
    /// <summary>Null if the text is something else.</summary>
    public static GroupMove? Parse(string text) => text.Split('|') is [var first, var second]
        && KeyGroups.TryParse(first, out KeyGroups? former, out _) && KeyGroups.TryParse(second, out KeyGroups? target, out _)
            ? new GroupMove(former, target)
            : null;

    public bool Moves(ReadOnlySpan<byte> key) => Former.SlotOf(key) != Target.SlotOf(key);

    /// <summary>A key that has the slot of its group by chance is closed too, or a script could begin with it and fail halfway.</summary>
    public bool Closes(ReadOnlySpan<byte> key) => Moves(key) || (Former.GroupOf(key) is null) != (Target.GroupOf(key) is null);

    /// <summary>Whether a pattern may match a key that moves. A wildcard can match a hash tag with the prefix of a group.</summary>
    public bool MayMove(ReadOnlySpan<byte> pattern) =>
        !Former.TrySlotOfPattern(pattern, out SlotIndex from) || !Target.TrySlotOfPattern(pattern, out SlotIndex to) || from != to;

    public override string ToString() => $"{Former}|{Target}";
}
