using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace Hexad.Structures;

/// <summary>
/// Builds one vector set from the items that <see cref="VectorPieces"/> describes, and checks them. Memory is taken only for what has
/// arrived. Each method returns false if the value is damaged; the set can then only be freed.
///
/// An id gets a slot when it is first named, so links need no second pass. A link to an element that has arrived must be the return of a
/// link that this element has. If as many links were returned as were made ahead, all exist in both directions.
/// </summary>
public sealed unsafe class VectorReader(VectorSets sets, KeyHasher hasher)
{
    private const int MaxNumbers = 3 + (VectorNode.MaxLevel + 1) * (3 + VectorNode.MaxRoom);
    private const int NewestForm = 1;

    private readonly VectorIds _slots = new(hasher);
    private readonly List<ulong> _numbers = [];
    private readonly List<int> _sorted = [];
    private readonly List<byte> _texts = [];
    private readonly EncodedVector _vector = new();
    private Expected _expected;
    private VectorShape _shape;
    private ulong _count;
    private ulong _flags;
    private long _unreturnedLinks;
    private int _numberCount;
    private int _nameLength;
    private int _matrixBytes;

    private enum Expected : byte
    {
        Head,
        InputDimensions,
        Matrix,
        Name,
        Attributes,
        Vector,
        NumberCount,
        Numbers,
    }

    /// <summary>Whether the next string is the projection matrix, which may come in pieces.</summary>
    public bool ExpectsMatrix => _expected == Expected.Matrix;

    /// <summary>Creates the set.</summary>
    public nint Create() => sets.CreateShapeless();

    /// <summary>Takes an unsigned item.</summary>
    public bool Take(VectorSet set, ulong number)
    {
        switch (_expected)
        {
            case Expected.Head:
                _numbers.Add(number);
                return _numbers.Count < 4 || TakeHead(set);
            case Expected.InputDimensions:
                _shape = _shape with { InputDimensions = (int)Math.Min(number, int.MaxValue) };
                _expected = Expected.Matrix;
                return _shape.InputDimensions >= _shape.Dimensions && number <= VectorShape.MaxDimensions
                    && _shape.ProjectionCells <= VectorShape.MaxProjectionCells;
            case Expected.NumberCount:
                _numbers.Clear();
                (_numberCount, _expected) = ((int)number, Expected.Numbers);
                return number is >= 5 and <= MaxNumbers;
            case Expected.Numbers:
                _numbers.Add(number);
                return _numbers.Count < _numberCount || TakeElement(set, CollectionsMarshal.AsSpan(_numbers));
            default:
                return false;
        }
    }

    /// <summary>Takes a string.</summary>
    public bool Take(VectorSet set, ReadOnlySpan<byte> bytes)
    {
        switch (_expected)
        {
            case Expected.Matrix when BeginMatrix(set, bytes.Length):
                TakeMatrix(set, bytes);
                return true;
            case Expected.Name when (ulong)set.Count < _count && set.Find(bytes) == 0:
                _texts.Clear();
                _texts.AddRange(bytes);
                _nameLength = bytes.Length;
                _expected = (_flags & VectorPieces.HasAttributes) != 0 ? Expected.Attributes : Expected.Vector;
                return true;
            case Expected.Attributes:
                _texts.AddRange(bytes);
                _expected = Expected.Vector;
                return true;
            case Expected.Vector:
                _expected = Expected.NumberCount;
                return _vector.TryTake(_shape, bytes);
            default:
                return false;
        }
    }

    /// <summary>Begins the matrix with its length.</summary>
    public bool BeginMatrix(VectorSet set, int length)
    {
        if (length != _shape.ProjectionCells * sizeof(float)) return false;
        sets.SetShape(set, _shape);
        return true;
    }

    /// <summary>Takes the next bytes of the matrix.</summary>
    public void TakeMatrix(VectorSet set, ReadOnlySpan<byte> bytes)
    {
        var matrix = new Span<byte>(set.Root->Projection, (int)_shape.ProjectionCells * sizeof(float));
        bytes.CopyTo(matrix[_matrixBytes..]);
        _matrixBytes += bytes.Length;
        if (_matrixBytes == matrix.Length) _expected = Expected.Name;
    }

    /// <summary>Whether the set is complete.</summary>
    public bool IsComplete(VectorSet set) =>
        _expected == Expected.Name && (ulong)set.Count == _count && set.Root->LastSlot == set.Count && _unreturnedLinks == 0;

    private bool TakeHead(VectorSet set)
    {
        (ulong dimensions, _count, ulong settings, _flags) = (_numbers[0], _numbers[1], _numbers[2], _numbers[3]);
        // The first files have no M.
        ulong links = settings >> 8 == 0 ? VectorShape.DefaultLinks : settings >> 8;
        if (dimensions is 0 or > VectorShape.MaxDimensions || _count is 0 or > int.MaxValue) return false;
        if ((byte)settings > (byte)Quantization.Binary || links is < VectorShape.MinLinks or > VectorShape.MaxLinks) return false;
        _shape = new VectorShape((int)dimensions, (Quantization)(byte)settings, (int)links, InputDimensions: 0);
        _expected = (_flags & VectorPieces.HasProjection) != 0 ? Expected.InputDimensions : Expected.Name;
        if (_expected == Expected.Name) sets.SetShape(set, _shape);
        return _flags <= (VectorPieces.HasProjection | VectorPieces.HasAttributes);
    }

    private bool TakeElement(VectorSet set, ReadOnlySpan<ulong> numbers)
    {
        int level = (byte)numbers[1], form = (byte)(numbers[1] >> 24);
        ReadOnlySpan<ulong> layers = numbers[2..^1];
        if (level > VectorNode.MaxLevel || form > NewestForm) return false;
        if (!TryRooms(layers, level, form, out int baseRoom, out int upperRoom)) return false;
        int slot = SlotOf(set, numbers[0]);
        if (set.Has(slot)) return false;

        // Redis leaves the range of other quantizations undefined.
        float range = _shape.Quantization == Quantization.Int8 ? BitConverter.UInt32BitsToSingle((uint)(numbers[^1] >> 32)) : 0;
        _vector.SetFactors(BitConverter.UInt32BitsToSingle((uint)numbers[^1]), range);
        ReadOnlySpan<byte> texts = CollectionsMarshal.AsSpan(_texts);
        sets.Place(set, slot, texts[.._nameLength], _vector, level, baseRoom, upperRoom);
        sets.SetAttributes(set, slot, texts[_nameLength..]);
        new VectorNames(set).Add(slot);
        set.Root->LastElementId = Math.Max(set.LastElementId, (long)Math.Min(numbers[0], long.MaxValue / 2));
        for (int layer = 0; layer <= level; layer++, layers = layers[(2 + (int)layers[0] + form)..])
            if (!TakeLinks(set, slot, layer, layers.Slice(2, (int)layers[0]))) return false;
        _expected = Expected.Name;
        return (ulong)set.Root->LastSlot <= _count;
    }

    // Checks that the layers fill the numbers exactly, and returns the room for their links.
    private static bool TryRooms(ReadOnlySpan<ulong> layers, int level, int form, out int baseRoom, out int upperRoom)
    {
        baseRoom = upperRoom = 0;
        for (int layer = 0; layer <= level; layer++)
        {
            if (layers.Length < 2 || layers[0] > layers[1] || layers[1] > VectorNode.MaxRoom) return false;
            int count = (int)layers[0];
            if (layers.Length < 2 + count + form) return false;
            if (layer == 0) baseRoom = count;
            else upperRoom = Math.Max(upperRoom, count);
            layers = layers[(2 + count + form)..];
        }

        return layers.IsEmpty;
    }

    private bool TakeLinks(VectorSet set, int slot, int layer, ReadOnlySpan<ulong> ids)
    {
        int* links = set.Layer(slot, layer);
        foreach (ulong id in ids) links[++links[0]] = SlotOf(set, id);
        _sorted.Clear();
        _sorted.AddRange(set.LinksOf(slot, layer));
        _sorted.Sort();
        int previous = 0;
        foreach (int other in _sorted)
        {
            if (other == previous || other == slot) return false;
            previous = other;
            if (!set.Has(other)) _unreturnedLinks++;
            else if (set.IsOn(other, layer) && set.LinksOf(other, layer).Contains(slot)) _unreturnedLinks--;
            else return false;
        }

        return true;
    }

    private int SlotOf(VectorSet set, ulong id)
    {
        ref int slot = ref _slots.SlotOf(id);
        if (slot == 0) slot = sets.TakeSlot(set);
        return slot;
    }
}
