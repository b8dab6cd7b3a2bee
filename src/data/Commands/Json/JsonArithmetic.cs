using System;
using Hexad.Structures;

namespace Hexad.Commands;

internal enum JsonOperation : byte { Add, Multiply, Power }

/// <summary>A number outside of a document, or none.</summary>
internal readonly record struct JsonNumber(JsonKind Kind, long Whole, double Real)
{
    public bool IsInteger => Kind is JsonKind.Whole or JsonKind.LargeWhole;

    /// <summary>The value of an integer.</summary>
    public Int128 Exact => Kind == JsonKind.LargeWhole ? (Int128)(ulong)Whole : Whole;

    public static JsonNumber Of(JsonValue value) => new(value.Kind, value.Kind == JsonKind.Real ? 0 : value.Whole, value.Real);

    public static JsonNumber OfWhole(long whole) => new(JsonKind.Whole, whole, whole);

    public static JsonNumber OfReal(double real) => new(JsonKind.Real, 0, real);

    public JsonItem ToItem(JsonHeap heap) =>
        new(Kind == JsonKind.Real ? JsonValue.Of(Real) : Kind == JsonKind.Whole ? heap.NewWhole(Whole) : heap.NewWhole((ulong)Whole));

    /// <summary>Writes the number, or null if it is none.</summary>
    public void WriteTo(ref JsonWriter writer)
    {
        if (Kind == JsonKind.Null) writer.Write(JsonValue.Null);
        else if (Kind == JsonKind.Whole) writer.Whole(Whole);
        else if (Kind == JsonKind.LargeWhole) writer.LargeWhole((ulong)Whole);
        else writer.Real(Real);
    }
}

/// <summary>
/// The arithmetic of RedisJSON 8.8. It is exact for signed integers of 64 bits, and uses doubles for all other numbers. Only an array of
/// integers is stored with one type there, which may be unsigned: its elements are exact up to 2^64 - 1.
/// </summary>
internal static class JsonArithmetic
{
    // A product of two integers below this fits 128 bits, and one above it does not fit 64.
    private const double BeyondIntegers = 1e20;

    /// <summary>The result for a number that is in no array of integers; none after an overflow.</summary>
    public static JsonNumber Signed(JsonOperation operation, JsonNumber left, JsonNumber right)
    {
        if (left.Kind == JsonKind.Whole && right.Kind == JsonKind.Whole)
            return Unsigned(operation, left, right) is { Kind: JsonKind.Whole } whole ? whole : default;
        double real = operation == JsonOperation.Add ? left.Real + right.Real
            : operation == JsonOperation.Multiply ? left.Real * right.Real : Math.Pow(left.Real, right.Real);
        return double.IsFinite(real) ? JsonNumber.OfReal(real) : default;
    }

    /// <summary>Whether <see cref="Unsigned"/> may have another result than <paramref name="signed"/>.</summary>
    public static bool DependsOnArray(JsonNumber left, JsonNumber right, JsonNumber signed) =>
        signed.Kind != JsonKind.Whole && left.IsInteger && right.IsInteger;

    /// <summary>The result for two integers, of which the first is in an array of integers; none after an overflow.</summary>
    public static JsonNumber Unsigned(JsonOperation operation, JsonNumber left, JsonNumber right)
    {
        Int128 result = operation == JsonOperation.Add ? left.Exact + right.Exact
            : operation == JsonOperation.Multiply ? ProductOf(left.Exact, right.Exact) : PowerOf(left.Exact, right.Exact);
        if (result == (long)result) return JsonNumber.OfWhole((long)result);
        return result == (ulong)result ? new(JsonKind.LargeWhole, (long)result, (ulong)result) : default;
    }

    /// <summary>Whether a value is an array whose elements all fit one type of integers, signed or unsigned.</summary>
    public static bool IsArrayOfIntegers(JsonValue value)
    {
        if (!value.IsArray) return false;
        bool hasLarge = false, hasNegative = false;
        foreach (JsonValue element in value.Items)
        {
            if (element.Kind == JsonKind.LargeWhole) hasLarge = true;
            else if (element.Kind == JsonKind.Whole) hasNegative |= element.Whole < 0;
            else return false;
        }

        return !(hasLarge && hasNegative);
    }

    private static Int128 ProductOf(Int128 left, Int128 right) =>
        Math.Abs((double)left * (double)right) < BeyondIntegers ? left * right : Int128.MaxValue;

    // As Redis: an exponent has at most 32 bits, and no sign.
    private static Int128 PowerOf(Int128 number, Int128 exponent)
    {
        if (exponent < 0 || exponent > uint.MaxValue) return Int128.MaxValue;
        if (number >= -1 && number <= 1 && exponent > 2) exponent = 2 - exponent % 2;
        Int128 power = 1;
        for (; exponent > 0 && power != Int128.MaxValue; exponent--) power = ProductOf(power, number);
        return power;
    }
}
