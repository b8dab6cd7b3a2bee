using System;
using System.Globalization;
using System.Text;

namespace Hexad.Search.Aggregation;

/// <summary>The formats of strftime and strptime, in UTC and in English, for the years 1 to 9999.</summary>
internal static class TimeText
{
    private const int MaxLength = 1023;

    private static DateTimeFormatInfo English => DateTimeFormatInfo.InvariantInfo;

    public static long SecondsOf(DateTime time) => (time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerSecond;

    public static DateTime? TimeOf(double seconds) =>
        seconds >= SecondsOf(DateTime.MinValue) && seconds <= SecondsOf(DateTime.MaxValue)
            ? DateTime.UnixEpoch.AddSeconds((long)seconds) : null;

    /// <summary>Null if the text would be empty or too long.</summary>
    public static byte[]? Format(DateTime time, ReadOnlySpan<byte> format)
    {
        var text = new StringBuilder();
        Append(text, time, Encoding.Latin1.GetString(format));
        return text.Length is 0 or > MaxLength ? null : Encoding.Latin1.GetBytes(text.ToString());
    }

    /// <summary>Null if the text does not begin with the format.</summary>
    public static long? Parse(byte[] text, byte[] format)
    {
        var reading = new Reading(Encoding.Latin1.GetString(text));
        return reading.Takes(Encoding.Latin1.GetString(format)) ? reading.Seconds : null;
    }

    private static string? ExpansionOf(char letter) => letter switch
    {
        'F' => "%Y-%m-%d",
        'T' or 'X' => "%H:%M:%S",
        'D' or 'x' => "%m/%d/%y",
        'R' => "%H:%M",
        'r' => "%I:%M:%S %p",
        'c' => "%a %b %e %T %Y",
        'h' => "%b",
        'n' => "\n",
        't' => "\t",
        '%' => "%",
        _ => null,
    };

    private static void Append(StringBuilder text, DateTime time, string format)
    {
        for (int i = 0; i < format.Length && text.Length <= MaxLength; i++)
        {
            if (format[i] != '%' || i + 1 == format.Length)
            {
                text.Append(format[i]);
                continue;
            }

            char flag = i + 2 < format.Length && format[i + 1] is '-' or '_' or '0' ? format[++i] : default, letter = format[++i];
            char padding = flag == '_' || (flag != '0' && letter is 'e' or 'k' or 'l') ? ' ' : '0';
            if (ExpansionOf(letter) is { } expansion) Append(text, time, expansion);
            else if (NumberOf(letter, time) is not (long number, int width)) text.Append(WordOf(letter, time));
            else text.Append(number.ToString(CultureInfo.InvariantCulture).PadLeft(flag == '-' ? 0 : width, padding));
        }
    }

    private static (long Number, int Width)? NumberOf(char letter, DateTime time) => letter switch
    {
        'Y' => (time.Year, 1),
        'C' => (time.Year / 100, 2),
        'y' => (time.Year % 100, 2),
        'G' => (ISOWeek.GetYear(time), 1),
        'g' => (ISOWeek.GetYear(time) % 100, 2),
        'V' => (ISOWeek.GetWeekOfYear(time), 2),
        'U' => ((time.DayOfYear + 6 - (int)time.DayOfWeek) / 7, 2),
        'W' => ((time.DayOfYear + 6 - ((int)time.DayOfWeek + 6) % 7) / 7, 2),
        'm' => (time.Month, 2),
        'd' or 'e' => (time.Day, 2),
        'j' => (time.DayOfYear, 3),
        'w' => ((int)time.DayOfWeek, 1),
        'u' => (((int)time.DayOfWeek + 6) % 7 + 1, 1),
        'H' or 'k' => (time.Hour, 2),
        'I' or 'l' => ((time.Hour + 11) % 12 + 1, 2),
        'M' => (time.Minute, 2),
        'S' => (time.Second, 2),
        's' => (SecondsOf(time), 1),
        _ => null,
    };

    private static string WordOf(char letter, DateTime time) => letter switch
    {
        'a' => English.GetAbbreviatedDayName(time.DayOfWeek),
        'A' => English.GetDayName(time.DayOfWeek),
        'b' => English.GetAbbreviatedMonthName(time.Month),
        'B' => English.GetMonthName(time.Month),
        'p' => time.Hour < 12 ? "AM" : "PM",
        'P' => time.Hour < 12 ? "am" : "pm",
        'z' => "+0000",
        'Z' => "GMT",
        _ => $"%{letter}",
    };

    private ref struct Reading(ReadOnlySpan<char> text)
    {
        private ReadOnlySpan<char> _rest = text;
        private long _year = 1900, _month = 1, _day = 1, _hour, _minute, _second, _half, _zoneMinutes, _timestamp = -1;

        public readonly long Seconds => _timestamp >= 0 ? _timestamp : SecondsOf(new DateTime((int)_year, (int)_month, 1))
            + (((_day - 1) * 24 + (_half == 0 ? _hour : _hour % 12 + 12 * (_half - 1))) * 60 + _minute - _zoneMinutes) * 60 + _second;

        public bool Takes(string format)
        {
            for (int i = 0; i < format.Length; i++)
            {
                if (char.IsWhiteSpace(format[i])) _rest = _rest.TrimStart();
                else if (!(format[i] == '%' && i + 1 < format.Length ? Field(format[++i]) : Accept(format.AsSpan(i, 1)))) return false;
            }

            return true;
        }

        private bool Field(char letter) => letter switch
        {
            'Y' => Number(1, 9999, out _year),
            'y' => Number(0, 99, out _year) && (_year += _year < 69 ? 2000 : 1900) > 0,
            'm' => Number(1, 12, out _month),
            'd' or 'e' => Number(1, 31, out _day),
            'j' => Number(1, 366, out _day),
            'H' or 'k' => Number(0, 23, out _hour),
            'I' or 'l' => Number(1, 12, out _hour),
            'M' => Number(0, 59, out _minute),
            'S' => Number(0, 61, out _second),
            's' => Number(0, SecondsOf(DateTime.MaxValue), out _timestamp),
            'u' or 'w' => Number(0, 7, out _),
            'b' or 'B' => Word(English.MonthNames.AsSpan(0, 12), out _month),
            'a' or 'A' => Word(English.DayNames, out _),
            'p' => Word(["AM", "PM"], out _half),
            'Z' => Word(["UTC", "GMT", "Z"], out _),
            'z' => Accept("Z") || (Accept("+") ? Zone(1) : Accept("-") && Zone(-1)),
            _ => ExpansionOf(letter) is { } expansion && Takes(expansion),
        };

        private bool Zone(int sign)
        {
            if (!Number(0, 24, out long hours)) return false;
            Accept(":");
            _zoneMinutes = sign * (hours * 60 + (Number(0, 59, out long minutes) ? minutes : 0));
            return true;
        }

        private bool Number(long min, long max, out long number)
        {
            _rest = _rest.TrimStart();
            int length = 0;
            number = 0;
            for (long left = max; left > 0 && length < _rest.Length && char.IsAsciiDigit(_rest[length]); left /= 10)
                number = number * 10 + _rest[length++] - '0';
            _rest = _rest[length..];
            return length > 0 && number >= min && number <= max;
        }

        private bool Word(scoped ReadOnlySpan<string> words, out long number)
        {
            number = 0;
            foreach (string word in words)
            {
                number++;
                if (Accept(word) || (word.Length > 3 && Accept(word.AsSpan(0, 3)))) return true;
            }

            return false;
        }

        private bool Accept(scoped ReadOnlySpan<char> expected)
        {
            if (!_rest.StartsWith(expected, StringComparison.OrdinalIgnoreCase)) return false;
            _rest = _rest[expected.Length..];
            return true;
        }
    }
}
