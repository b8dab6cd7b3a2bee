using System;

namespace Hexad.Structures;

/// <summary>Orders two rows whose keys are equal.</summary>
public interface IRowTies
{
    /// <summary>Whether the first row belongs strictly before the second.</summary>
    bool IsBefore(int row, int other);
}

/// <summary>
/// Sorts rows by keys of 64 bits, without moving the rows: a stable merge sort of (key, row). Which key is smaller cannot be predicted,
/// so a merge chooses by arithmetic and not by a branch. Rows themselves are only compared if their keys are equal.
///
/// Costs: O(n log n), and O(n) for runs that are in order; 32 bytes for a row, which are kept for the next use unless they are many.
/// </summary>
public sealed unsafe class RowOrder
{
    private const int MaxKeptRows = 16 * 1024;
    private Keyed[] _rows = [], _spare = [];
    private int _count;

    /// <summary>The row at a rank, after <see cref="Sort"/>.</summary>
    public int this[int rank] => _rows[rank].Row;

    /// <summary>A key with the order of numbers; -0 equals 0.</summary>
    public static ulong KeyOf(double number)
    {
        long bits = BitConverter.DoubleToInt64Bits(number + 0.0);
        return (ulong)(bits ^ ((bits >> 63) | long.MinValue));
    }

    /// <summary>A key with the order of the first eight bytes.</summary>
    public static ulong KeyOf(ReadOnlySpan<byte> text)
    {
        ulong key = 0;
        for (int i = 0; i < Math.Min(text.Length, sizeof(ulong)); i++) key |= (ulong)text[i] << (56 - (8 * i));
        return key;
    }

    /// <summary>Removes all rows, and makes room for this many.</summary>
    public void Reset(int capacity)
    {
        _count = 0;
        if (capacity > _rows.Length || _rows.Length > MaxKeptRows) (_rows, _spare) = (new Keyed[capacity], new Keyed[capacity]);
    }

    /// <summary>Adds a row.</summary>
    public void Add(ulong key, int row) => _rows[_count++] = new Keyed(key, row);

    /// <summary>Sorts the rows. Those that are equal keep their order.</summary>
    public void Sort<TTies>(TTies ties) where TTies : struct, IRowTies
    {
        for (long run = 1; run < _count; run *= 2)
        {
            fixed (Keyed* from = _rows, to = _spare)
            {
                for (long start = 0; start < _count; start += 2 * run)
                    Merge(from + start, from + Math.Min(start + run, _count), from + Math.Min(start + (2 * run), _count), to + start, ties);
            }

            (_rows, _spare) = (_spare, _rows);
        }
    }

    private static void Merge<TTies>(Keyed* left, Keyed* middle, Keyed* end, Keyed* to, TTies ties) where TTies : struct, IRowTies
    {
        Keyed* right = middle;
        bool isInOrder = right == end || middle[-1].Key < right->Key
            || (middle[-1].Key == right->Key && !ties.IsBefore(right->Row, middle[-1].Row));
        while (!isInOrder && left < middle && right < end)
        {
            nint takesRight = right->Key < left->Key ? 1 : 0;
            if (right->Key == left->Key && ties.IsBefore(right->Row, left->Row)) takesRight = 1;
            *to++ = *(Keyed*)((nint)left + (((nint)right - (nint)left) & -takesRight));
            right += takesRight;
            left += takesRight ^ 1;
        }

        while (left < middle) *to++ = *left++;
        while (right < end) *to++ = *right++;
    }

    private readonly record struct Keyed(ulong Key, int Row);
}
