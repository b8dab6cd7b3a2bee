// The glob-style patterns of KEYS, SCAN and CONFIG GET.
//
//   *       any number of bytes           ?       any byte
//   [abc]   one of these bytes            [^a-z]  a byte that is not in this range
//   \x      the byte x
//
// A class without ']' ends with the pattern. Backtracking only goes back to the last star, which is sufficient, because the last star can
// match everything that an earlier one could match in addition. Therefore, the cost is at most |pattern| · |text| steps.
using System;
using System.Runtime.CompilerServices;

namespace Hexad.Core;

/// <summary>Matches bytes against glob patterns.</summary>
public static class Glob
{
    // As Redis: a pattern that needs more stars than this does not match.
    private const int MaxStars = 1000;

    /// <summary>Whether the pattern is "*".</summary>
    public static bool IsAll(ReadOnlySpan<byte> pattern) => pattern.Length == 1 && pattern[0] == '*';

    /// <summary>The number of bytes at the start of a pattern that match only themselves.</summary>
    public static int LiteralLength(ReadOnlySpan<byte> pattern)
    {
        int length = 0;
        while (length < pattern.Length && IsLiteral(pattern[length])) length++;
        return length;
    }

    /// <summary>An equivalent pattern whose start has no needless quoting: <c>[{]a\}*</c> becomes <c>{a}*</c>.</summary>
    public static ReadOnlySpan<byte> Unquote(ReadOnlySpan<byte> pattern)
    {
        if (QuotedLength(pattern[LiteralLength(pattern)..]) == 0) return pattern;
        Span<byte> result = new byte[pattern.Length];
        int length = 0;
        while (!pattern.IsEmpty)
        {
            int quoted = QuotedLength(pattern);
            if (quoted == 0 && !IsLiteral(pattern[0])) break;
            result[length++] = pattern[quoted == 0 ? 0 : 1];
            pattern = pattern[Math.Max(quoted, 1)..];
        }

        pattern.CopyTo(result[length..]);
        return result[..(length + pattern.Length)];
    }

    /// <summary>Whether the whole of <paramref name="text"/> matches <paramref name="pattern"/>.</summary>
    public static bool Matches(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> text, bool ignoreCase = false)
    {
        int p = 0;
        while (p < pattern.Length && p < text.Length && pattern[p] == text[p] && IsLiteral(pattern[p])) p++;
        int t = p;
        int afterStar = -1;
        int starText = 0;
        int stars = 0;
        while (t < text.Length)
        {
            if (p < pattern.Length && pattern[p] == text[t] && IsLiteral(pattern[p])) (p, t) = (p + 1, t + 1);
            else if (p < pattern.Length && pattern[p] == '*')
            {
                p++;
                starText = t;
                while (p < pattern.Length && pattern[p] == '*') p++;
                if (p == pattern.Length) return true;
                afterStar = p;
                if (++stars > MaxStars) return false;
            }
            else if (p < pattern.Length && MatchesOne(pattern, ref p, text[t], ignoreCase)) t++;
            else if (afterStar < 0) return false;
            else
            {
                p = afterStar;
                t = ++starText;
            }
        }

        while (p < pattern.Length && pattern[p] == '*') p++;
        return p == pattern.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool IsLiteral(byte b) => b is not ((byte)'*' or (byte)'?' or (byte)'[' or (byte)'\\');

    // The length of \x or [x] at the start, if x alone means the same. Otherwise 0.
    private static int QuotedLength(ReadOnlySpan<byte> pattern) => pattern switch
    {
        [(byte)'\\', var b, ..] when IsLiteral(b) => 2,
        [(byte)'[', not ((byte)'^' or (byte)']') and var b, (byte)']', ..] when IsLiteral(b) => 3,
        _ => 0,
    };

    // Moves p to the next element of the pattern. If the byte does not match, p is undefined.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool MatchesOne(ReadOnlySpan<byte> pattern, ref int p, byte b, bool ignoreCase)
    {
        switch (pattern[p])
        {
            case (byte)'?':
                p++;
                return true;
            case (byte)'[':
                return MatchesClass(pattern, ref p, b, ignoreCase);
            case (byte)'\\' when p + 1 < pattern.Length:
                p += 2;
                return Same(pattern[p - 1], b, ignoreCase);
            default:
                return Same(pattern[p++], b, ignoreCase);
        }
    }

    private static bool MatchesClass(ReadOnlySpan<byte> pattern, ref int p, byte b, bool ignoreCase)
    {
        p++;
        bool negated = p < pattern.Length && pattern[p] == '^';
        if (negated) p++;
        bool found = false;
        while (p < pattern.Length && pattern[p] != ']')
        {
            if (pattern[p] == '\\' && p + 1 < pattern.Length)
            {
                found |= Same(pattern[p + 1], b, ignoreCase);
                p += 2;
            }
            else if (p + 2 < pattern.Length && pattern[p + 1] == '-')
            {
                found |= InRange(pattern[p], pattern[p + 2], b, ignoreCase);
                p += 3;
            }
            else found |= Same(pattern[p++], b, ignoreCase);
        }

        if (p < pattern.Length) p++;
        return found != negated;
    }

    private static bool InRange(byte from, byte to, byte b, bool ignoreCase)
    {
        if (from > to) (from, to) = (to, from);
        if (!ignoreCase) return b >= from && b <= to;
        return Fold(b) >= Fold(from) && Fold(b) <= Fold(to);
    }

    private static bool Same(byte a, byte b, bool ignoreCase) => a == b || (ignoreCase && Fold(a) == Fold(b));

    private static byte Fold(byte b) => b is >= (byte)'A' and <= (byte)'Z' ? (byte)(b | 0x20) : b;
}
