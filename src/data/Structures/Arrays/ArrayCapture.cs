using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>The kind of a piece of a captured array. A number (i64) follows it.</summary>
public enum ArrayPiece : byte
{
    /// <summary>The next index to insert at. The first piece of an array, and in the same part as an element.</summary>
    Cursor = 0,

    /// <summary>The index of an element; its bytes follow.</summary>
    Element = 1,

    /// <summary>The index after the last element of the part before, where the parts are in order.</summary>
    Resume = 2,
}

/// <summary>Reads the pieces of a part of an array.</summary>
public ref struct ArrayPieceReader(ReadOnlySpan<byte> part)
{
    private ElementReader _reader = new(part);

    public ArrayPiece Piece { get; private set; }

    public ulong Number { get; private set; }

    /// <summary>The bytes of an element.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    public bool MoveNext()
    {
        if (_reader.IsAtEnd) return false;
        (Piece, Number) = ((ArrayPiece)_reader.Byte(), (ulong)_reader.Int64());
        Value = Piece == ArrayPiece.Element ? _reader.Bytes() : default;
        return true;
    }
}

/// <summary>
/// Copies an array for a snapshot while commands change it. It goes through the indexes in order. An index ahead of it that is about to
/// change is noted and skipped later, and its element is copied at once: so a change costs one element, and elements may come in any order.
/// </summary>
internal sealed class ArrayCapture(nint root) : NodeCapture
{
    private const int BytesPerWord = 32;

    private readonly ulong _cursor = SparseArrays.CursorOf(root);
    private readonly ulong _end = SparseArrays.LengthOf(root);
    private readonly HeldItems _taken = new();
    private readonly Dictionary<ulong, ulong> _changed = [];
    private ulong _from;
    private bool _hasBegun;

    public override long HeldBytes => _taken.Bytes + (long)_changed.Count * BytesPerWord;

    public static void Add(ElementBuffer into, ArrayPiece piece, ulong number)
    {
        into.Add((byte)piece);
        into.Add((long)number);
    }

    public static void AddElement(ElementBuffer into, ulong index, ulong slot)
    {
        Add(into, ArrayPiece.Element, index);
        into.Add(ArraySlot.Read(slot, stackalloc byte[SparseArrays.RoomBytes]));
        into.EndItem();
    }

    public override bool Copy(ElementBuffer into, int targetBytes)
    {
        if (!_hasBegun) Add(into, ArrayPiece.Cursor, _cursor);
        _hasBegun = true;
        int start = into.Length;
        if (!_taken.MovePart(into)) return false;
        if (_from == _end) return true;
        for (var cursor = new ArrayCursor(root, _from, _end - 1); cursor.MoveNext();)
        {
            _from = cursor.Index + 1;
            if ((_changed.GetValueOrDefault(cursor.Index >> 6) >> (int)cursor.Index & 1) != 0) continue;
            AddElement(into, cursor.Index, cursor.Slot);
            if (into.Length - start >= targetBytes) return _from == _end;
        }

        _from = _end;
        return true;
    }

    /// <summary>The element at an index is about to be set or removed.</summary>
    public override void Take(nint node)
    {
        ulong index = (ulong)node, bit = 1UL << (int)index;
        if (index < _from || index >= _end) return;
        ref ulong word = ref CollectionsMarshal.GetValueRefOrAddDefault(_changed, index >> 6, out _);
        if ((word & bit) == 0 && SparseArrays.TryFind(root, index, out ulong slot)) AddElement(_taken.Next(), index, slot);
        word |= bit;
    }

    public override void Dispose() => _taken.Dispose();
}
