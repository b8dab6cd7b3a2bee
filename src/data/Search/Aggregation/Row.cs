using System;

namespace Hexad.Search.Aggregation;

/// <summary>
/// The row that passes the steps. Its columns are read from the document when a step asks for them, so a row that is filtered out or
/// sorts too late costs little. Column 0 is its place among equal rows: the key of a document, the values of a group, or a rank.
/// A row of width 0 has no array of its own, but takes each over with <see cref="Become"/>.
/// </summary>
internal class Row(Account account, int width)
{
    public const int Place = 0;
    protected const string LoadsTooMuch = "ERR a row loads more than 512 MB";
    private const int BytesPerUnit = 1024;

    private long _workBytes, _loadedBytes;

    public Value[] Values { get; private set; } = new Value[width];

    /// <summary>The units of a budget that this row has used beyond the ordinary.</summary>
    public int ExtraUnits => (int)((_workBytes + _loadedBytes) / BytesPerUnit);

    public bool HasFailed => account.Error is not null;

    public ref readonly Value this[int column]
    {
        get
        {
            ref Value value = ref Values[column];
            if (value.Kind == ValueKind.Unread) value = Read(column);
            return ref value;
        }
    }

    public static int ComparePlaces(in Value a, in Value b) => a.IsText && b.IsText ? KeyOrder.Compare(a.Text, b.Text) : a.CompareTo(b);

    public void Become(Value[] values) => (Values, _workBytes) = (values, 0);

    /// <summary>All columns, in an array that the next row does not use.</summary>
    public Value[] Keep()
    {
        Value[] kept = width == 0 ? Values : new Value[width];
        for (int i = 0; i < kept.Length; i++)
        {
            if (kept[i].Kind == ValueKind.Unread) kept[i] = this[i];
        }

        _workBytes += BytesPerUnit;
        return kept;
    }

    public Value Fail(string error)
    {
        account.Fail(error);
        return Value.Null;
    }

    /// <summary>Counts work, and returns whether the row may go on.</summary>
    public bool Works(long bytes)
    {
        if ((_workBytes += bytes) > AggregateLimits.RowBytes) Fail("ERR the steps process more than 16 MB for one row");
        return !HasFailed;
    }

    protected void Clear()
    {
        foreach (ref Value value in Values.AsSpan()) value = default;
        _workBytes = _loadedBytes = 0;
    }

    protected Value Loaded(Value value) =>
        (_loadedBytes += value.Bytes) > SearchLimits.ResultBytes ? Fail(LoadsTooMuch) : value;

    protected virtual Value Read(int column) => Value.Missing;
}
