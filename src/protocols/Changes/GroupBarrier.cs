using System;
using System.Text;
using Hexad.Core;

namespace Hexad.ChangeRules;

/// <summary>
/// The change of slot 0 that names new key groups: <c>PING key-groups=GROUPS</c>. A key whose slot differs does not exist at its stamp,
/// and is not written under it. A failover can repeat it (docs/design/slot-moves.md).
/// </summary>
public static class GroupBarrier
{
    public static ReadOnlySpan<byte> Prefix => "key-groups="u8;

    private static ReadOnlySpan<byte> Head => "*2\r\n$4\r\nPING\r\n"u8;

    /// <summary>The groups that an encoded command names; null if it is no barrier.</summary>
    public static KeyGroups? GroupsIn(ReadOnlySpan<byte> command) =>
        command.Length > Head.Length && Ascii.EqualsIgnoreCase(command[..Head.Length], Head) && command.IndexOf(Prefix) is > 0 and var at
        && KeyGroups.TryParse(Encoding.Latin1.GetString(command[(at + Prefix.Length)..]).TrimEnd(), out KeyGroups? groups, out _)
            ? groups
            : null;
}
