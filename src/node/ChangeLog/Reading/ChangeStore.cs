using System;
using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.ChangeLog;

/// <summary>Where a <see cref="ChangeStore"/> has a change. It has no reference, so the garbage collector passes over a page.</summary>
internal readonly record struct StoredChange(int Block, int Offset, int Length);

/// <summary>The bytes of the changes of one page, in blocks that the next page uses again.</summary>
internal sealed class ChangeStore
{
    private const int BlockBytes = 256 << 10;

    private readonly List<byte[]> _blocks = [];
    private byte[] _last = [];
    private int _used;

    public long Bytes => _blocks.Sum(static block => (long)block.Length);

    public ReadOnlyMemory<byte> this[StoredChange change] => new(_blocks[change.Block], change.Offset, change.Length);

    public StoredChange Add(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest)
    {
        int length = head.Length + rest.Length;
        if (length > _last.Length - _used)
        {
            _last = length > BlockBytes ? GC.AllocateUninitializedArray<byte>(length) : ArrayPool<byte>.Shared.Rent(BlockBytes);
            _blocks.Add(_last);
            _used = 0;
        }

        head.CopyTo(_last.AsSpan(_used));
        rest.CopyTo(_last.AsSpan(_used + head.Length));
        _used += length;
        return new StoredChange(_blocks.Count - 1, _used - length, length);
    }

    /// <summary>No change may be used after this.</summary>
    public void Release()
    {
        foreach (byte[] block in _blocks)
            if (block.Length == BlockBytes) ArrayPool<byte>.Shared.Return(block);
        _blocks.Clear();
        (_last, _used) = ([], 0);
    }
}
