using System;

namespace Hexad.Search.Aggregation;

/// <summary>The operators of expressions. A text beside a number is read as a number.</summary>
internal static class Operators
{
    public static Expression Not(Expression operand) => row => !operand(row).IsTrue;

    public static Expression Of(string symbol, Expression left, Expression right) => symbol switch
    {
        "||" => row => left(row).IsTrue || right(row).IsTrue,
        "&&" => row => left(row).IsTrue && right(row).IsTrue,
        "==" => row => Compare(row, left(row), right(row)) == 0,
        "!=" => row => Compare(row, left(row), right(row)) is null or < 0 or > 0,
        "<" => row => Order(row, left(row), right(row)) < 0,
        "<=" => row => Order(row, left(row), right(row)) <= 0,
        ">" => row => Order(row, left(row), right(row)) > 0,
        ">=" => row => Order(row, left(row), right(row)) >= 0,
        "+" => row => NumberOf(row, left) + NumberOf(row, right),
        "-" => row => NumberOf(row, left) - NumberOf(row, right),
        "*" => row => NumberOf(row, left) * NumberOf(row, right),
        "/" => row => NumberOf(row, left) / NumberOf(row, right),
        "%" => row => NumberOf(row, left) % NumberOf(row, right),
        "^" => row => Math.Pow(NumberOf(row, left), NumberOf(row, right)),
        _ => throw new ArgumentOutOfRangeException(nameof(symbol)),
    };

    private static double NumberOf(Row row, Expression operand)
    {
        Value value = operand(row);
        return row.Works(value.Bytes) && value.TryNumber(out double number)
            ? number : row.Fail("Could not convert value to a number").Number;
    }

    private static double Order(Row row, Value a, Value b) => Compare(row, a, b)
        ?? row.Fail($"Error converting string '{ArgumentCursor.Shown((a.IsText ? a : b).ToText())}' to number").Number;

    // Null if a text is no number, and NaN where every comparison is false.
    private static double? Compare(Row row, Value a, Value b)
    {
        if (!row.Works(a.Bytes + b.Bytes) || a.Kind == ValueKind.Missing || b.Kind == ValueKind.Missing) return double.NaN;
        if (a.IsAbsent || b.IsAbsent || (a.Kind != ValueKind.Number && b.Kind != ValueKind.Number)) return a.CompareTo(b);
        return !a.TryNumber(out double x) || !b.TryNumber(out double y) ? null : x == y ? 0 : x - y;
    }
}
