using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Commands;

internal enum FilterKind : byte
{
    Number,
    Text,
    Null,
    List,
}

/// <summary>A value in a filter expression. A text or a list is a range in <see cref="FilterValues"/>.</summary>
internal readonly record struct FilterValue(FilterKind Kind, double Number = 0, int Start = 0, int Length = 0)
{
    public static FilterValue Of(double number) => new(FilterKind.Number, number);

    public static FilterValue Of(bool isTrue) => Of(isTrue ? 1 : 0);

    public bool IsTrue => Kind switch
    {
        FilterKind.Number => Number != 0,
        FilterKind.Text => Length > 0,
        _ => Kind == FilterKind.List,
    };
}

/// <summary>The texts and lists of a filter: first those of the expression, then those of the attributes that are being tested.</summary>
internal sealed class FilterValues
{
    /// <summary>The longest text that can be a number.</summary>
    public const int MaxNumberBytes = 255;

    private const int LargeBytes = 64 * 1024;

    public List<byte> Bytes { get; } = [];

    public List<FilterValue> Items { get; } = [];

    public bool IsLarge => Bytes.Capacity + Items.Capacity > LargeBytes;

    /// <summary>Removes everything after the first bytes and items.</summary>
    public void Truncate(int byteCount, int itemCount)
    {
        CollectionsMarshal.SetCount(Bytes, byteCount);
        CollectionsMarshal.SetCount(Items, itemCount);
    }

    public FilterValue AddText(ReadOnlySpan<byte> text)
    {
        Bytes.AddRange(text);
        return TextFrom(Bytes.Count - text.Length);
    }

    /// <summary>The bytes from <paramref name="start"/> to the end as a text.</summary>
    public FilterValue TextFrom(int start) => new(FilterKind.Text, 0, start, Bytes.Count - start);

    /// <summary>The items from <paramref name="start"/> to the end as a list.</summary>
    public FilterValue ListFrom(int start) => new(FilterKind.List, 0, start, Items.Count - start);

    public ReadOnlySpan<byte> TextOf(FilterValue text) => CollectionsMarshal.AsSpan(Bytes).Slice(text.Start, text.Length);

    /// <summary>A value as an operand of arithmetic: 0, unless it is a number or a text that spells one.</summary>
    public double NumberOf(FilterValue value) => value.Kind == FilterKind.Text
        ? value.Length <= MaxNumberBytes && FloatText.TryParseBound(TextOf(value), out double number) ? number : 0
        : value.Number;

    public bool AreEqual(FilterValue a, FilterValue b)
    {
        if (a.Kind == FilterKind.Text && b.Kind == FilterKind.Text) return TextOf(a).SequenceEqual(TextOf(b));
        return a.Kind == FilterKind.Null || b.Kind == FilterKind.Null ? a.Kind == b.Kind : NumberOf(a) == NumberOf(b);
    }

    /// <summary>Whether a value is an item of a list, or a part of a text.</summary>
    public bool IsIn(FilterValue part, FilterValue whole)
    {
        if (whole.Kind == FilterKind.Text) return part.Kind == FilterKind.Text && TextOf(whole).IndexOf(TextOf(part)) >= 0;
        foreach (FilterValue item in CollectionsMarshal.AsSpan(Items).Slice(whole.Start, whole.Length))
            if (AreEqual(part, item)) return true;
        return false;
    }
}
