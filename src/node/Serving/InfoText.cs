using System;
using System.Buffers;
using System.Globalization;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>Builds the text of INFO: sections of lines "name:value", which clients can parse whatever the texts contain.</summary>
public class InfoText
{
    private const int NumberChars = 48;
    private const char LastControl = '\u001f';
    private static readonly SearchValues<char> Controls =
        SearchValues.Create([.. Enumerable.Range(0, LastControl + 1).Select(static code => (char)code)]);

    private readonly StringBuilder _text = new();

    /// <summary>Whether the lines become metrics, in which a figure that does not exist is left out.</summary>
    public virtual bool IsForMetrics => false;

    /// <summary>Whether it is the reply to INFO for a single section.</summary>
    public bool HasOneSection { get; protected set; }

    /// <summary>The user who gets the text; null if it has no restrictions.</summary>
    public SessionUser? Reader { get; set; }

    /// <summary>Begins a section.</summary>
    public virtual void Section(string title)
    {
        if (_text.Length > 0) _text.Append("\r\n");
        _text.Append("# ").Append(title).Append("\r\n");
    }

    /// <summary>A line.</summary>
    public virtual void Line(string name, string value) =>
        _text.Append(SafeName(name)).Append(':').Append(SafeValue(value)).Append("\r\n");

    /// <summary>A line whose value is in a buffer.</summary>
    public virtual void Line(string name, ReadOnlySpan<char> value) => Line(name, value.ToString());

    /// <summary>A line with an interpolated value, which need not become a string.</summary>
    public void Line(string name, ref DefaultInterpolatedStringHandler value)
    {
        Line(name, value.Text);
        value.Clear();
    }

    /// <summary>A line whose commas are not escaped. Its value has no control character.</summary>
    public virtual void VerbatimLine(string name, ReadOnlySpan<char> value) => Line(name, value);

    /// <summary>A line with a whole number.</summary>
    public virtual void Line(string name, long value) => Line(name, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>A line with an ID.</summary>
    public void Id(string name, HexId id)
    {
        Span<byte> bytes = stackalloc byte[HexId.TextLength];
        Span<char> text = stackalloc char[HexId.TextLength];
        id.Write(bytes);
        Ascii.ToUtf16(bytes, text, out _);
        Line(name, text);
    }

    /// <summary>A line with 1 or 0.</summary>
    public void Line(string name, bool value) => Line(name, value ? "1" : "0");

    /// <summary>A line with a number of two decimals.</summary>
    public void Fraction(string name, double value, string unit = "") => Line(name, Fixed(value, 2, unit, stackalloc char[NumberChars]));

    /// <summary>A line with a number of seconds, to the microsecond.</summary>
    public void Seconds(string name, double value) => Line(name, Fixed(value, 6, "", stackalloc char[NumberChars]));

    /// <summary>Two lines: a number of bytes, and the same in readable form as "name_human".</summary>
    public void Bytes(string name, long value)
    {
        Line(name, value);
        Line(HumanName(name), Human(value, stackalloc char[NumberChars]));
    }

    /// <summary>A number of bytes in readable form: "1.50M".</summary>
    public static string Human(long bytes) => Human(bytes, stackalloc char[NumberChars]).ToString();

    /// <summary>All lines so far.</summary>
    public override string ToString() => _text.ToString();

    /// <summary>Whether a value has no control character, and either is no list of pairs or has "=" in each part.</summary>
    public static bool IsParseable(ReadOnlySpan<char> value)
    {
        if (value.ContainsAny(Controls)) return false;
        if (!value.Contains('=')) return true;
        foreach (Range part in value.Split(','))
            if (!value[part].Contains('=')) return false;
        return true;
    }

    /// <summary>As Redis: a character that would end the name or the line becomes "_".</summary>
    protected static string SafeName(string name) =>
        name.Contains(':', StringComparison.Ordinal) || name.AsSpan().ContainsAny(Controls)
            ? string.Concat(name.Select(static each => each is ':' or <= LastControl ? '_' : each)) : name;

    /// <summary>Writes control characters as %XX, and in a list of pairs also the commas that separate none.</summary>
    protected static ReadOnlySpan<char> SafeValue(ReadOnlySpan<char> value)
    {
        if (IsParseable(value)) return value;
        var safe = new StringBuilder();
        int firstPair = value.IndexOf('=');
        foreach (Range part in value.Split(','))
        {
            bool separates = firstPair < 0 || (firstPair < part.Start.Value && value[part].Contains('='));
            if (part.Start.Value > 0) safe.Append(separates ? "," : "%2C");
            foreach (char each in value[part])
            {
                if (each <= LastControl) safe.Append(CultureInfo.InvariantCulture, $"%{(int)each:X2}");
                else safe.Append(each);
            }
        }

        return safe.ToString();
    }

    /// <summary>The name of the line that repeats a number of bytes in readable form.</summary>
    protected virtual string HumanName(string name) => name + "_human";

    private static ReadOnlySpan<char> Human(long bytes, Span<char> room)
    {
        if (bytes < 1024)
        {
            bytes.TryFormat(room, out int length, default, CultureInfo.InvariantCulture);
            room[length] = 'B';
            return room[..(length + 1)];
        }

        ReadOnlySpan<char> units = "KMGTP";
        double value = bytes / 1024.0;
        int unit = 0;
        while (value >= 1024 && unit < units.Length - 1)
        {
            value /= 1024;
            unit++;
        }

        return Fixed(value, 2, units.Slice(unit, 1), room);
    }

    private static ReadOnlySpan<char> Fixed(double value, int places, ReadOnlySpan<char> unit, Span<char> room)
    {
        int length = NumberText.Fixed(value, places, room[..^unit.Length]);
        unit.CopyTo(room[length..]);
        return room[..(length + unit.Length)];
    }
}
