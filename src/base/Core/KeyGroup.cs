using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Hexad.Core;

/// <summary>Prefixes whose keys all have one slot: that of the first prefix. The empty prefix matches only the empty key.</summary>
public sealed class KeyGroup
{
    private readonly byte[][] _prefixes;

    internal KeyGroup(string name, byte[][] prefixes) => (Name, _prefixes, Slot) = (name, prefixes, SlotIndex.Of(prefixes[0]));

    public string Name { get; }

    public SlotIndex Slot { get; }

    public IReadOnlyList<byte[]> Prefixes => _prefixes;

    /// <summary>The prefixes as <see cref="Escape"/> writes them, with commas between.</summary>
    public string PrefixText => string.Join(',', _prefixes.Select(static prefix => Escape(prefix)));

    /// <summary>A prefix as text that needs no quotes in a shell, a file or INFO: all other bytes are written as %XX.</summary>
    public static string Escape(ReadOnlySpan<byte> prefix)
    {
        var text = new StringBuilder();
        foreach (byte each in prefix)
        {
            if (char.IsAsciiLetterOrDigit((char)each) || ":_-./@+"u8.Contains(each)) text.Append((char)each);
            else text.Append(CultureInfo.InvariantCulture, $"%{each:X2}");
        }

        return text.ToString();
    }

    public override string ToString() => $"{Name}={PrefixText}";

    /// <summary>The bytes of a prefix; null if a % has no two hex digits behind it.</summary>
    public static byte[]? Unescape(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        int length = 0;
        for (int i = 0; i < bytes.Length; i++)
        {
            byte next = bytes[i];
            if (next == '%')
            {
                if (i + 2 >= bytes.Length || !byte.TryParse(bytes.AsSpan(i + 1, 2), NumberStyles.AllowHexSpecifier, null, out next))
                    return null;
                i += 2;
            }

            bytes[length++] = next;
        }

        return bytes[..length];
    }
}
