using System;

namespace Hexad.Commands;

/// <summary>A set of byte values: what one position of a regular expression matches. Classes and case are those of ASCII.</summary>
internal readonly record struct ByteSet(UInt128 Low, UInt128 High)
{
    private const int Half = 128, CaseDistance = 'a' - 'A';
    private static readonly ByteSet Upper = Of('A', 'Z'), Lower = Of('a', 'z'), Digit = Of('0', '9');

    /// <summary>Letters, digits and the underscore.</summary>
    public static ByteSet Word { get; } = Upper | Lower | Digit | Of('_');

    public ByteSet Complement => new(~Low, ~High);

    public ByteSet InBothCases => this with { Low = Low | (Low & Upper.Low) << CaseDistance | (Low & Lower.Low) >> CaseDistance };

    public static ByteSet operator |(ByteSet a, ByteSet b) => new(a.Low | b.Low, a.High | b.High);

    public static ByteSet Of(int b) => b < Half ? new(UInt128.One << b, 0) : new(0, UInt128.One << (b - Half));

    public static ByteSet Of(int first, int last)
    {
        ByteSet set = default;
        for (int b = first; b <= last; b++) set |= Of(b);
        return set;
    }

    /// <summary>A class of POSIX; null if there is none with this name.</summary>
    public static ByteSet? Named(string name) => name switch
    {
        "alnum" => Upper | Lower | Digit,
        "alpha" => Upper | Lower,
        "blank" => Of(' ') | Of('\t'),
        "cntrl" => Of(0, 31) | Of(127),
        "digit" => Digit,
        "graph" => Of('!', '~'),
        "lower" => Lower,
        "print" => Of(' ', '~'),
        "punct" => Of('!', '/') | Of(':', '@') | Of('[', '`') | Of('{', '~'),
        "space" => Of(' ') | Of('\t', '\r'),
        "upper" => Upper,
        "xdigit" => Digit | Of('A', 'F') | Of('a', 'f'),
        _ => null,
    };

    public bool Has(int b) => ((b < Half ? Low >> b : High >> (b - Half)) & 1) != 0;
}
