// Conversion between text and value, for every kind of option. If a text is refused, the value stays as it is. As in Redis, numbers must
// not have spaces, a plus sign or leading zeros.
using System;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Core;

namespace Hexad.Options;

/// <summary>Called by the generated part of <see cref="NodeOptions"/>.</summary>
public static class OptionText
{
    public static string? Set(ReadOnlySpan<string> arguments, OptionRow row, ref bool value)
    {
        if (arguments.Length != 1) return OptionErrors.WrongCount;
        bool yes = arguments[0].Equals("yes", StringComparison.OrdinalIgnoreCase);
        if (!yes && !arguments[0].Equals("no", StringComparison.OrdinalIgnoreCase)) return OptionErrors.NotYesOrNo;
        value = yes;
        return null;
    }

    public static string? Set(ReadOnlySpan<string> arguments, OptionRow row, ref int value)
    {
        string? error = Number(arguments, row, out long number);
        if (error is null) value = (int)number;
        return error;
    }

    public static string? Set(ReadOnlySpan<string> arguments, OptionRow row, ref uint value)
    {
        string? error = Number(arguments, row, out long number);
        if (error is null) value = (uint)number;
        return error;
    }

    public static string? Set(ReadOnlySpan<string> arguments, OptionRow row, ref long value)
    {
        string? error = Number(arguments, row, out long number);
        if (error is null) value = number;
        return error;
    }

    public static string? Set(ReadOnlySpan<string> arguments, OptionRow row, ref ulong value)
    {
        string? error = Number(arguments, row, out long number);
        if (error is null) value = (ulong)number;
        return error;
    }

    public static string? Set(ReadOnlySpan<string> arguments, OptionRow row, ref string value)
    {
        if (arguments.Length != 1) return OptionErrors.WrongCount;
        string? error = OptionChecks.Run(row.Check, arguments[0]);
        if (error is null) value = arguments[0];
        return error;
    }

    /// <summary>Sets a text that an empty value unsets.</summary>
    public static string? SetNullable(ReadOnlySpan<string> arguments, OptionRow row, ref string? value)
    {
        if (arguments.Length != 1) return OptionErrors.WrongCount;
        string? error = OptionChecks.Run(row.Check, arguments[0]);
        if (error is null) value = arguments[0].Length == 0 ? null : arguments[0];
        return error;
    }

    public static string? Set<T>(ReadOnlySpan<string> arguments, OptionSource source, ref T value)
        where T : class, IOptionValue<T>
    {
        string? error = T.TryParse(arguments, value, source, out T parsed);
        if (error is null) value = parsed;
        return error;
    }

    /// <summary>Finds the enum value of a keyword.</summary>
    public static string? Keyword(ReadOnlySpan<string> arguments, OptionRow row, out long value)
    {
        value = 0;
        if (arguments.Length != 1) return OptionErrors.WrongCount;
        for (int i = 0; i < row.Keywords.Length; i++)
        {
            if (!row.Keywords[i].Equals(arguments[0], StringComparison.OrdinalIgnoreCase)) continue;
            value = row.KeywordValues[i];
            return null;
        }

        return OptionErrors.NotOneOf(row.Keywords);
    }

    public static string Of(bool value) => value ? "yes" : "no";

    public static string Of(long value, OptionRow row) => row.Unit switch
    {
        OptionUnit.Octal => Convert.ToString(value, 8),
        OptionUnit.MemoryOrPercent when value < 0 => (-value).ToString(CultureInfo.InvariantCulture) + "%",
        _ => value.ToString(CultureInfo.InvariantCulture),
    };

    public static string Of(ulong value) => value.ToString(CultureInfo.InvariantCulture);

    public static string Of(string? value) => value ?? "";

    public static string OfKeyword(long value, OptionRow row)
    {
        int index = Array.IndexOf(row.KeywordValues, value);
        Invariant.That(index >= 0);
        return row.Keywords[index];
    }

    /// <summary>Parses a default that is declared as text. A test makes sure that it is valid.</summary>
    public static T Default<T>(params string[] arguments)
        where T : class, IOptionValue<T>
    {
        string? error = T.TryParse(arguments, null, OptionSource.FileFirst, out T value);
        Invariant.That(error is null);
        return value;
    }

    /// <summary>Parses a decimal integer without spaces, plus sign or leading zeros.</summary>
    public static bool TryInteger(string text, out long value)
    {
        value = 0;
        int first = text.StartsWith('-') ? 1 : 0;
        if (text.Length == first || (text[first] == '0' && text.Length > 1)) return false;
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value) && text[0] != '+';
    }

    /// <summary>Parses a number of bytes with an optional unit: b, k (1000), kb (1024), m, mb, g, gb.</summary>
    public static bool TryMemory(string text, out ulong bytes)
    {
        bytes = 0;
        int digits = 0;
        while (digits < text.Length && char.IsAsciiDigit(text[digits])) digits++;
        ulong unit = text[digits..].ToLowerInvariant() switch
        {
            "" or "b" => 1,
            "k" => 1_000,
            "kb" => 1 << 10,
            "m" => 1_000_000,
            "mb" => 1 << 20,
            "g" => 1_000_000_000,
            "gb" => 1 << 30,
            _ => 0,
        };
        // As Redis: a unit without digits is 0 bytes, and so is an empty text.
        if (unit == 0 || digits > 127) return false;
        if (digits > 0 && !ulong.TryParse(text.AsSpan(0, digits), NumberStyles.None, CultureInfo.InvariantCulture, out bytes))
            bytes = ulong.MaxValue;
        bytes = unchecked(bytes * unit);
        return true;
    }

    private static string? Number(ReadOnlySpan<string> arguments, OptionRow row, out long value)
    {
        value = 0;
        if (arguments.Length != 1) return OptionErrors.WrongCount;
        string? error = ReadNumber(arguments[0], row.Unit, out value);
        return error ?? OutOfRange(row, value);
    }

    private static string? ReadNumber(string text, OptionUnit unit, out long value)
    {
        switch (unit)
        {
            case OptionUnit.Plain:
                return TryInteger(text, out value) ? null : OptionErrors.NotAnInteger;
            case OptionUnit.Octal:
                return TryOctal(text, out value) ? null : OptionErrors.NotOctal;
        }

        if (TryMemory(text, out ulong bytes) || TryShare(text, out bytes))
        {
            value = (long)bytes;
            return null;
        }

        value = 0;
        if (unit == OptionUnit.Memory) return OptionErrors.NotMemory;
        if (text.Length < 2 || text[^1] != '%' || !TryInteger(text[..^1], out value) || value < 0) return OptionErrors.NotMemoryOrPercent;
        value = -value;
        return null;
    }

    // "75% of 2gb", for a size that something else fills in, such as the memory limit of a container.
    private static bool TryShare(string text, out ulong bytes)
    {
        bytes = 0;
        if (text.Split("% of ") is not [var share, [>= '0' and <= '9', ..] size] || !TryInteger(share, out long percent)
            || percent is < 0 or > 100 || !TryMemory(size, out ulong whole)) return false;
        bytes = (ulong)((UInt128)whole * (ulong)percent / 100);
        return true;
    }

    private static string? OutOfRange(OptionRow row, long value)
    {
        if (row.Unit == OptionUnit.MemoryOrPercent && value < 0) return value < row.Min ? OptionErrors.PercentTooGreat(-row.Min) : null;
        bool unsigned = row.Max > long.MaxValue;
        bool inside = unsigned ? (ulong)value >= (ulong)row.Min : value >= row.Min && (value < 0 || (ulong)value <= row.Max);
        if (inside) return null;
        return row.Unit == OptionUnit.Octal
            ? OptionErrors.NotBetween(Convert.ToString(row.Min, 8), Convert.ToString((long)row.Max, 8))
            : OptionErrors.NotBetween(row.Min.ToString(CultureInfo.InvariantCulture), row.Max.ToString(CultureInfo.InvariantCulture));
    }

    private static bool TryOctal(string text, out long value)
    {
        value = 0;
        int first = text.StartsWith('-') ? 1 : 0;
        for (int i = first; i < text.Length; i++)
        {
            if (text[i] is < '0' or > '7' || value > long.MaxValue >> 3) return false;
            value = (value << 3) | (uint)(text[i] - '0');
        }

        if (first == 1) value = -value;
        return true;
    }
}
