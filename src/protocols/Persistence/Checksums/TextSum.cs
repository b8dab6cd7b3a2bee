using System;
using System.Buffers.Text;
using System.Text;
using Hexad.Core;

namespace Hexad.Persistence.Checksums;

/// <summary>What the checksum of a text file says.</summary>
public enum TextState
{
    /// <summary>The file has none. If damage has hit only the label, the text before it is intact.</summary>
    Unsealed,
    Intact,

    /// <summary>The text differs in one bit, which is unlikely to be an edit.</summary>
    Flipped,

    /// <summary>The text was edited, or damaged otherwise.</summary>
    Changed,
}

/// <summary>The CRC-64 at the end of a small text file, behind a label at which other servers and older releases pass over it.</summary>
public sealed class TextSum(string label)
{
    private readonly byte[] _label = Encoding.ASCII.GetBytes(label);

    /// <summary>A comment in the last line.</summary>
    public static TextSum OfManifest { get; } = new("\n# hexad-sum ");

    /// <summary>The last of the variables in nodes.conf.</summary>
    public static TextSum OfClusterConfig { get; } = new(" hexad-sum ");

    /// <summary>Inserts the checksum before the line break that ends a text.</summary>
    public byte[] Seal(ReadOnlySpan<byte> text)
    {
        Invariant.That(text.EndsWith("\n"u8));
        return [.. text[..^1], .. _label, .. Encoding.ASCII.GetBytes($"{Crc64.Of(text[..^1]):x16}\n")];
    }

    public TextState Check(ReadOnlySpan<byte> file)
    {
        if (Read(file) is not var (actual, noted)) return TextState.Unsealed;
        if (actual.Crc == noted) return TextState.Intact;
        return actual.FindFlippedBit(noted, 0) is null ? TextState.Changed : TextState.Flipped;
    }

    /// <summary>A copy of the file, in which a single flipped bit is as it was written.</summary>
    public byte[] Restore(ReadOnlySpan<byte> file)
    {
        byte[] copy = file.ToArray();
        if (Read(file) is var (actual, noted) && actual.FindFlippedBit(noted, 0) is { } bit) copy[bit / 8] ^= (byte)(1 << (int)(bit % 8));
        return copy;
    }

    private (RunningSum Actual, ulong Noted)? Read(ReadOnlySpan<byte> file)
    {
        int at = file.LastIndexOf(_label);
        if (at < 0 || !Utf8Parser.TryParse(file[(at + _label.Length)..], out ulong noted, out _, 'x')) return null;
        return (default(RunningSum).After(file[..at]), noted);
    }
}
