using System;
using System.Text;

namespace Hexad.Core;

/// <summary>
/// The line that a TLS port sends to a client without TLS. It lacks the type byte of a RESP reply on purpose: redis-cli exits with 0 after
/// an error reply, and with 1 after a protocol error. Clients that quote what they cannot parse still show the cause.
/// </summary>
public static class TlsRefusal
{
    /// <summary>How the line begins. Other releases recognize it by this, so it never changes.</summary>
    public const string Prefix = "ERR This port requires TLS";

    /// <summary>For readers of lines: returns the refusal as an error reply, and any other line unchanged.</summary>
    public static string AsReply(string line) => Matches(line) ? "-" + line : line;

    public static bool Matches(string line) => line.StartsWith(Prefix, StringComparison.Ordinal);

    public static bool Matches(ReadOnlySpan<byte> line) => line.Length >= Prefix.Length && MayMatch(line);

    /// <summary>The same for a line that may be incomplete.</summary>
    public static bool MayMatch(ReadOnlySpan<byte> start)
    {
        int length = Math.Min(start.Length, Prefix.Length);
        return Ascii.Equals(start[..length], Prefix.AsSpan(0, length));
    }
}
