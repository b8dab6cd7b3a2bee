using System.Collections.Generic;

namespace Hexad.Transfer;

/// <summary>Which keys of a snapshot are exported. Both passes read the keys in the same order, so one bit for each suffices.</summary>
internal sealed class KeySelection
{
    private const int BlockKeys = 64;

    private readonly List<ulong> _blocks = [];
    private long _addedCount, _readCount;

    public bool IsAtEnd => _readCount == _addedCount;

    public void Add(bool isSelected)
    {
        int bit = (int)(_addedCount++ % BlockKeys);
        if (bit == 0) _blocks.Add(0);
        if (isSelected) _blocks[^1] |= 1UL << bit;
    }

    /// <summary>Returns whether the next key is selected.</summary>
    public bool ReadNext()
    {
        long index = _readCount++;
        return (_blocks[(int)(index / BlockKeys)] & (1UL << (int)(index % BlockKeys))) != 0;
    }
}
