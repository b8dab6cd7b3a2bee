using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Structures;

namespace Hexad.Searching;

/// <summary>
/// Reads what <see cref="TaggedWriter"/> or a module has written. After a fault all values are empty, so a caller asks once.
/// </summary>
internal sealed class TaggedReader(byte[] bytes)
{
    private int _position;

    public bool IsGood { get; private set; } = true;

    /// <summary>Whether all has been read without a fault.</summary>
    public bool IsDone => IsGood && _position == bytes.Length;

    public void Refuse() => IsGood = false;

    public long Number()
    {
        RdbCursor cursor = Begin(ModuleTag.Unsigned);
        return End((long)cursor.Unsigned(), cursor);
    }

    /// <summary>A number from 0 to <paramref name="max"/>.</summary>
    public int UpTo(int max = int.MaxValue)
    {
        long number = Number();
        if (number < 0 || number > max) Refuse();
        return IsGood ? (int)number : 0;
    }

    public bool Flag() => Number() != 0;

    public double Double()
    {
        RdbCursor cursor = Begin(ModuleTag.Double);
        return End(BitConverter.Int64BitsToDouble(cursor.Int64()), cursor);
    }

    public byte[] Bytes()
    {
        using var scratch = new GrowableBuffer();
        RdbCursor cursor = Begin(ModuleTag.String);
        return End(cursor.String(scratch).ToArray(), cursor);
    }

    public string Text()
    {
        ReadOnlySpan<byte> text = Bytes();
        return LosslessUtf8.GetString(text is [.., 0] ? text[..^1] : text);
    }

    public string? OptionalText() => Flag() ? Text() : null;

    public List<T> List<T>(Func<T> read)
    {
        List<T> items = [];
        for (int left = UpTo(); left > 0 && IsGood; left--) items.Add(read());
        return items;
    }

    public List<byte[]> Arguments() => List(Bytes);

    private RdbCursor Begin(ModuleTag tag)
    {
        var cursor = new RdbCursor(bytes.AsSpan(_position));
        long found = cursor.Length();
        if (!IsGood || (found == (long)ModuleTag.Signed ? (long)ModuleTag.Unsigned : found) != (long)tag) cursor.Refuse();
        return cursor;
    }

    private T End<T>(T value, in RdbCursor cursor)
    {
        _position += cursor.Place;
        IsGood = cursor.IsGood;
        return value;
    }
}
