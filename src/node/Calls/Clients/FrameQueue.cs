using System;

namespace Hexad.Calls;

/// <summary>
/// The frames that wait for a forwarded session. There is one for each client and shard, so it begins small. Bytes never move within
/// an array: the first frame stays valid while a long script lets others arrive.
/// </summary>
internal sealed class FrameQueue
{
    private const int MinBytes = 128, KeptBytes = 8 * 1024;
    private byte[] _bytes = [];
    private int _start, _end;

    public int Length => _end - _start;

    public void Add(Frame frame, ReadOnlySpan<byte> payload)
    {
        int size = Frame.HeaderBytes + payload.Length;
        if (_bytes.Length - _end < size)
        {
            byte[] larger = GC.AllocateUninitializedArray<byte>(Math.Max(MinBytes, 2 * Length + size));
            _bytes.AsSpan(_start, Length).CopyTo(larger);
            (_bytes, _start, _end) = (larger, 0, Length);
        }

        frame.Write(_bytes.AsSpan(_end), payload.Length);
        payload.CopyTo(_bytes.AsSpan(_end + Frame.HeaderBytes));
        _end += size;
    }

    public Frame Peek(out ReadOnlySpan<byte> payload)
    {
        Frame frame = Frame.Read(_bytes.AsSpan(_start), out int length);
        payload = _bytes.AsSpan(_start + Frame.HeaderBytes, length);
        return frame;
    }

    public void Remove(int payloadBytes)
    {
        _start += Frame.HeaderBytes + payloadBytes;
        if (_start < _end) return;
        _start = _end = 0;
        if (_bytes.Length > KeptBytes) _bytes = [];
    }
}
