using System;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Access;

/// <summary>What a rule lets a user do with keys.</summary>
[Flags]
public enum KeyAccess : byte
{
    None = 0,
    Read = 1 << 0,
    Write = 1 << 1,
    Both = Read | Write,
}

/// <summary>A pattern of names. Most end with their only star, or have none: these are compared without the matcher.</summary>
internal readonly struct NamePattern
{
    private readonly byte[] _prefix;
    private readonly bool _isPrefix, _isPlain;

    public NamePattern(byte[] text)
    {
        Text = text;
        int special = text.AsSpan().IndexOfAny("*?[\\"u8);
        _isPlain = special < 0;
        _isPrefix = special >= 0 && special == text.Length - 1 && text[special] == '*';
        _prefix = _isPrefix ? text[..special] : text;
    }

    /// <summary>The pattern as it was given.</summary>
    public byte[] Text { get; }

    /// <summary>Whether a name matches.</summary>
    public bool Matches(ReadOnlySpan<byte> name) =>
        _isPrefix ? name.StartsWith(_prefix) : _isPlain ? name.SequenceEqual(_prefix) : Glob.Matches(Text, name);
}

/// <summary>Keys that a user may read, write or both.</summary>
internal readonly record struct KeyRule(NamePattern Pattern, KeyAccess Access)
{
    /// <summary>Whether the rule allows what a command does to a key. One that only asks whether the key exists needs either.</summary>
    public bool Allows(ReadOnlySpan<byte> key, KeyAccess needed) => (Access & needed) == needed && Pattern.Matches(key);

    /// <summary>The access that a command needs for a key.</summary>
    public static KeyAccess NeededFor(KeyFlags flags)
    {
        KeyAccess needed = (flags & KeyFlags.Access) != 0 ? KeyAccess.Read : KeyAccess.None;
        return (flags & (KeyFlags.Insert | KeyFlags.Delete | KeyFlags.Update)) != 0 ? needed | KeyAccess.Write : needed;
    }
}
