using System.Runtime.CompilerServices;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>
/// Hashes and prefetches the keys of one call, a window at a time, so that their cache misses overlap. The keys are the arguments before
/// <paramref name="end"/> at a distance of <paramref name="step"/>; the caller asks for them in order. With
/// <paramref name="withValues"/>, the roots of their collections follow.
/// </summary>
internal struct KeysAhead(int end, int step = 1, bool withValues = false)
{
    private const int WindowKeys = BlockFetch.MaxCount;
    private Window _hashes;
    private int _next, _count;

    /// <summary>The hash of the next key, which is the argument at <paramref name="index"/>; none if it is the only one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public KeyHash Next(scoped in CommandContext call, int index)
    {
        if (_next < _count) return _hashes[_next++];
        return index + step >= end ? call.HashOf(call[index]) : Fetch(call, index);
    }

    private KeyHash Fetch(scoped in CommandContext call, int index)
    {
        for (_count = 0; _count < WindowKeys && index < end; index += step) _hashes[_count++] = call.Db.HashOf(call[index]);
        call.Db.Fetch(_hashes[.._count]);
        for (int i = 0; withValues && i < _count; i++) call.Db.PrefetchValue(_hashes[i]);
        _next = 1;
        return _hashes[0];
    }

    [InlineArray(WindowKeys)]
    private struct Window
    {
        private KeyHash _first;
    }
}
