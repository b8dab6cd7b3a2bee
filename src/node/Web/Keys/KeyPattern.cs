using System;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Web;

/// <summary>
/// What a viewer looks for. With *, ? or [ it is a pattern of SCAN; any other text may stand anywhere in the name. In double quotes it may
/// have the escapes of <see cref="ShownText"/>.
/// </summary>
internal sealed class KeyPattern(byte[] text)
{
    private const int MaxBytes = 256;

    private readonly bool _isGlob = text.AsSpan().ContainsAny("*?["u8);

    /// <summary>The text, which may be the whole name of a key.</summary>
    public ReadOnlySpan<byte> Text => text;

    /// <summary>Null if the text is none, with the reason.</summary>
    public static KeyPattern? Of(byte[] typed, out string fault)
    {
        fault = $"A search may have {MaxBytes} bytes.";
        byte[] text = typed;
        if (typed is [(byte)'"', .., (byte)'"'])
        {
            var quoted = new QuotedArguments(typed);
            byte[] plain = new byte[typed.Length];
            if (!quoted.Next(plain, out int length) || quoted.Next(new byte[typed.Length], out _) || quoted.Unbalanced)
            {
                fault = "Within quotes, write a quote as \\\".";
                return null;
            }

            text = plain[..length];
        }

        return text.Length <= MaxBytes ? new KeyPattern(text) : null;
    }

    /// <summary>Of a longer name, only the part that is shown counts: the cost is that length times the length of the pattern.</summary>
    public bool Matches(ReadOnlySpan<byte> key)
    {
        key = key[..Math.Min(key.Length, KeyJson.MaxNameBytes)];
        return _isGlob ? Glob.Matches(text, key) : key.IndexOf(text) >= 0;
    }
}
