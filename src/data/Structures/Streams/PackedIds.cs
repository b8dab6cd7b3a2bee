using System;
using System.Collections.Generic;

namespace Hexad.Structures;

/// <summary>
/// A queue of stream IDs, each stored as its difference from the one before. IDs of one consumer take one to three bytes.
///
/// <code>
/// same millisecond   varint(2 × difference of the sequence)
/// otherwise          varint(2 × difference of the milliseconds + 1)  varint(sequence)        differences have their sign in bit 0
/// </code>
/// </summary>
internal sealed class PackedIds
{
    private const int FirstBlockBytes = 16, MaxBlockBytes = 16 * 1024;

    private readonly Queue<byte[]> _blocks = new();
    private byte[] _written = [];
    private byte[] _read = [];
    private int _writtenTo;
    private int _readTo;
    private StreamId _lastAdded;
    private StreamId _lastTaken;

    public long Count { get; private set; }

    /// <summary>The memory of the blocks that have not been read.</summary>
    public long Bytes { get; private set; }

    public void Add(StreamId id)
    {
        bool isSame = id.Ms == _lastAdded.Ms;
        long difference = (long)(isSame ? id.Seq - _lastAdded.Seq : id.Ms - _lastAdded.Ms);
        Put((UInt128)(ulong)(difference << 1 ^ difference >> 63) << 1 | (isSame ? 0u : 1u));
        if (!isSame) Put(id.Seq);
        _lastAdded = id;
        Count++;
    }

    public StreamId Take()
    {
        UInt128 first = Get();
        ulong folded = (ulong)(first >> 1), difference = folded >> 1 ^ (0 - (folded & 1));
        Count--;
        return _lastTaken = (first & 1) == 0
            ? new StreamId(_lastTaken.Ms, _lastTaken.Seq + difference)
            : new StreamId(_lastTaken.Ms + difference, (ulong)Get());
    }

    private void Put(UInt128 number)
    {
        do
        {
            if (_writtenTo == _written.Length)
            {
                _blocks.Enqueue(_written = new byte[Math.Clamp(2 * _written.Length, FirstBlockBytes, MaxBlockBytes)]);
                Bytes += _written.Length;
                _writtenTo = 0;
            }

            _written[_writtenTo++] = (byte)((byte)number & 0x7F | (number > 0x7F ? 0x80 : 0));
        }
        while ((number >>= 7) != 0);
    }

    private UInt128 Get()
    {
        UInt128 number = 0;
        for (int shift = 0; ; shift += 7)
        {
            if (_readTo == _read.Length)
            {
                (_read, _readTo) = (_blocks.Dequeue(), 0);
                Bytes -= _read.Length;
            }

            byte next = _read[_readTo++];
            number |= (UInt128)(next & 0x7Fu) << shift;
            if (next < 0x80) return number;
        }
    }
}
