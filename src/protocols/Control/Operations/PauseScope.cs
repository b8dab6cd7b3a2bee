using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>The keys for which an operation pauses applications. An argument of its record has their patterns, in hexadecimal.</summary>
public sealed class PauseScope
{
    private const string Argument = "paused-keys", AllKeys = "*";

    private PauseScope(IReadOnlyList<byte[]> patterns) => Patterns = patterns;

    public static PauseScope All { get; } = new([LosslessUtf8.GetBytes(AllKeys)]);

    /// <summary>Globs as for SCAN MATCH.</summary>
    public IReadOnlyList<byte[]> Patterns { get; }

    public bool HasAllKeys => Patterns.Any(static pattern => Glob.IsAll(pattern));

    /// <summary>What follows "applications are paused": nothing, or such as <c> for the keys that match "user:*"</c>.</summary>
    public string Suffix => HasAllKeys ? "" : $" for the keys that match {string.Join(" or ", Patterns.Select(Quoted))}";

    /// <summary>For <see cref="Operation.With"/>. No pattern means all keys.</summary>
    public static (string Name, string? Value)[] ArgumentsOf(IReadOnlyList<string> patterns) =>
        [(Argument, patterns.Count == 0 ? null : string.Join('-', patterns.Select(HexOf)))];

    /// <summary>The keys of any of these operations. A record without a scope, or with a damaged one, counts for all keys.</summary>
    public static PauseScope Of(params IEnumerable<Operation> operations) => new([
        .. operations.SelectMany(static it => (it[Argument] ?? HexOf(AllKeys)).Split('-')).Distinct()
            .Select(static hex => IsHex(hex) ? Convert.FromHexString(hex) : LosslessUtf8.GetBytes(AllKeys)),
    ]);

    private static string HexOf(string pattern) => Convert.ToHexStringLower(LosslessUtf8.GetBytes(pattern));

    private static bool IsHex(string text) => text.Length % 2 == 0 && text.All(char.IsAsciiHexDigit);

    private static string Quoted(byte[] pattern) => $"\"{string.Concat(pattern.Select(Printable))}\"";

    private static string Printable(byte value) => value is >= 0x20 and < 0x7f ? $"{(char)value}" : $"\\x{value:x2}";
}
