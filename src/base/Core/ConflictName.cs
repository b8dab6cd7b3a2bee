using System;
using System.Runtime.CompilerServices;

namespace Hexad.Core;

/// <summary>
/// What nodes and tools share about the keys in which a restore keeps the backup's version of another key (docs/design/restores.md):
/// <c>hexad-conflict:VERSION:{KEY}</c>, or <c>hexad-conflict:VERSION:{TAG}:KEY</c> if the key is not the tag.
/// </summary>
public static class ConflictName
{
    /// <summary>The field of INFO with the number of a node's copies. It is absent if there is none.</summary>
    public const string CountField = "cluster_conflict_keys";

    private const int VersionDigits = 12;

    private static ReadOnlySpan<byte> Prefix => "hexad-conflict:"u8;

    /// <summary>False for a receipt, and for any other name that <c>hexad conflicts</c> does not list.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool IsCopy(ReadOnlySpan<byte> key) => key.Length > Prefix.Length + VersionDigits && key[0] == 'h' && HasForm(key);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool HasForm(ReadOnlySpan<byte> name)
    {
        if (!name.StartsWith(Prefix)) return false;
        foreach (byte digit in name.Slice(Prefix.Length, VersionDigits))
            if (!char.IsAsciiHexDigitLower((char)digit)) return false;
        if (name[(Prefix.Length + VersionDigits)..] is not [(byte)':', (byte)'{', .. var place]) return false;
        int close = place.IndexOf((byte)'}');
        if (close < 0) return false;
        return close == place.Length - 1 || (place[close + 1] == ':' && !place[(close + 2)..].SequenceEqual(place[..close]));
    }
}
