using System;
using System.Collections.Generic;
using System.Globalization;

namespace Hexad.Options;

/// <summary>The option bf-error-rate: a share above 0 and below 1.</summary>
public sealed class ErrorRate : IOptionValue<ErrorRate>
{
    /// <summary>A higher rate counts as this one.</summary>
    public const double Highest = 0.25;

    private const NumberStyles Notation = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    private ErrorRate(double value) => Value = value;

    public double Value { get; }

    public static string? TryParse(ReadOnlySpan<string> words, ErrorRate? old, OptionSource source, out ErrorRate value)
    {
        value = old ?? new ErrorRate(Highest);
        if (words.Length != 1) return OptionErrors.WrongCount;
        if (!double.TryParse(words[0], Notation, CultureInfo.InvariantCulture, out double rate) || rate is not (> 0 and < 1))
            return "argument must be a number above 0 and below 1";
        value = new ErrorRate(Math.Min(rate, Highest));
        return null;
    }

    public string Format() => Value.ToString("g", CultureInfo.InvariantCulture);

    public IEnumerable<string> FileLines() => [Format()];
}
