using System;
using System.Collections.Generic;
using System.Globalization;

namespace Hexad.Options;

/// <summary>The option ts-ignore-max-val-diff: a number that is not negative.</summary>
public sealed class Tolerance : IOptionValue<Tolerance>
{
    private const NumberStyles Notation = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    private Tolerance(double value) => Value = value;

    public double Value { get; }

    public static string? TryParse(ReadOnlySpan<string> words, Tolerance? old, OptionSource source, out Tolerance value)
    {
        value = old ?? new Tolerance(0);
        if (words.Length != 1) return OptionErrors.WrongCount;
        if (!double.TryParse(words[0], Notation, CultureInfo.InvariantCulture, out double number) || !double.IsFinite(number))
            return "argument must be a number that is not negative";
        value = new Tolerance(number);
        return null;
    }

    public string Format() => Value.ToString("g", CultureInfo.InvariantCulture);

    public IEnumerable<string> FileLines() => [Format()];
}
