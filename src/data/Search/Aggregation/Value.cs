using System;
using System.Buffers.Text;
using System.Globalization;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Search.Aggregation;

/// <summary>The kinds of values, in the order in which they sort. A reply leaves a missing property out, and shows a null.</summary>
internal enum ValueKind : byte
{
    Unread,
    Missing,
    Null,
    Number,
    Text,
    List,
}

/// <summary>A property of a row. It never changes, so rows may share its arrays.</summary>
internal readonly struct Value : IEquatable<Value>, IComparable<Value>
{
    public const int OwnBytes = 24, MaxDigits = 32;
    private const int ArrayBytes = 24, MaxPackedDepth = 8;

    private readonly object? _contents;

    private Value(ValueKind kind, double number, object? contents) => (Kind, Number, _contents) = (kind, number, contents);

    public static Value Missing => new(ValueKind.Missing, 0, null);

    public static Value Null => new(ValueKind.Null, 0, null);

    public ValueKind Kind { get; }

    /// <summary>The number; of a text or a list, the memory of its contents.</summary>
    public double Number { get; }

    public bool IsAbsent => Kind <= ValueKind.Null;

    public bool IsText => Kind == ValueKind.Text;

    public bool IsList => Kind == ValueKind.List;

    public byte[] Text => (byte[])_contents!;

    public Value[] Items => (Value[])_contents!;

    public long Bytes
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _contents is null ? OwnBytes : OwnBytes + ArrayBytes + double.ConvertToIntegerNative<long>(Number);
    }

    public bool IsTrue => Number != 0;

    public static implicit operator Value(double number) => new(ValueKind.Number, number, null);

    public static implicit operator Value(bool truth) => truth ? 1.0 : 0.0;

    public static Value Of(byte[]? text) => text is null ? Missing : new(ValueKind.Text, text.Length, text);

    public static Value ListOf(params Value[] items) => new(ValueKind.List, BytesOf(items), items);

    public static long BytesOf(ReadOnlySpan<Value> values)
    {
        long bytes = 0;
        foreach (ref readonly Value value in values) bytes += value.Bytes;
        return bytes;
    }

    public static int HashOf(ReadOnlySpan<Value> values)
    {
        if (values.Length == 1) return values[0].GetHashCode();
        var hash = default(HashCode);
        foreach (ref readonly Value value in values) hash.Add(value.GetHashCode());
        return hash.ToHashCode();
    }

    public static Value Unpack(ref FieldReader from, int depth = 0)
    {
        var kind = (ValueKind)from.UpTo((int)(depth < MaxPackedDepth ? ValueKind.List : ValueKind.Text));
        if (kind == ValueKind.Number) return from.Real();
        if (kind == ValueKind.Text) return Of(from.Bytes().ToArray());
        if (kind != ValueKind.List) return kind == ValueKind.Null ? Null : Missing;
        var items = new Value[from.Count()];
        foreach (ref Value item in items.AsSpan()) item = Unpack(ref from, depth + 1);
        return ListOf(items);
    }

    public void Pack(FieldWriter into)
    {
        into.Number((int)Kind);
        if (Kind == ValueKind.Number) into.Real(Number);
        if (IsText) into.Bytes(Text);
        if (!IsList) return;
        into.Number(Items.Length);
        foreach (Value item in Items) item.Pack(into);
    }

    public Value OrNull() => IsAbsent ? Null : this;

    public bool TryNumber(out double number)
    {
        number = Number;
        return Kind == ValueKind.Number || (IsText && FloatText.TryParse(Text, out number));
    }

    /// <summary>A text, or a number with all digits if it is whole and otherwise twelve. Other values are empty.</summary>
    public byte[] ToText() => IsText ? Text : ToText(stackalloc byte[MaxDigits]).ToArray();

    /// <summary>The same, with room for <see cref="MaxDigits"/>.</summary>
    public ReadOnlySpan<byte> ToText(Span<byte> digits)
    {
        if (Kind != ValueKind.Number) return IsText ? Text : [];
        int length;
        if (!double.IsFinite(Number)) length = NumberText.Double(Number, digits);
        else if (double.IsInteger(Number) && Math.Abs(Number) < long.MaxValue) Utf8Formatter.TryFormat((long)Number, digits, out length);
        else Number.TryFormat(digits, out length, "g12", CultureInfo.InvariantCulture);
        return digits[..length];
    }

    public int CompareTo(Value other) => Kind != other.Kind ? (int)Kind - (int)other.Kind : Kind switch
    {
        ValueKind.Text => Text.AsSpan().SequenceCompareTo(other.Text),
        ValueKind.List => Items.AsSpan().SequenceCompareTo(other.Items),
        _ => Number.CompareTo(other.Number),
    };

    public bool Equals(Value other) =>
        Kind == other.Kind && Number.Equals(other.Number) && (_contents == other._contents || CompareTo(other) == 0);

    public override bool Equals(object? obj) => obj is Value other && Equals(other);

    public override int GetHashCode()
    {
        if (_contents is not null) return IsText ? ByteStrings.Comparer.GetHashCode(Text) : HashOf(Items);
        long bits = Number == 0 || double.IsNaN(Number) ? 0 : BitConverter.DoubleToInt64Bits(Number);
        return HashCode.Combine((int)bits, (int)(bits >> 32));
    }
}
