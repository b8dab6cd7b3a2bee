using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>Token buckets by the name of a call, so that a frequent call leaves tokens for a rare one. Some names share a bucket.</summary>
internal sealed class CallBudget(int burst, int perSecond)
{
    private const int BucketCount = 61, HashedLength = 16;

    private readonly double[] _fullAtMs = new double[BucketCount];
    private readonly double _msPerToken = 1000.0 / perSecond;

    public static uint HashOf(string name) => KeyHashes.Of(MemoryMarshal.AsBytes(name.AsSpan(Math.Max(0, name.Length - HashedLength))));

    /// <summary>Takes tokens unless the bucket is empty. It may go into debt.</summary>
    public bool TryTake(string name, int count, MonotonicMs now)
    {
        ref double fullAtMs = ref _fullAtMs[HashOf(name) % BucketCount];
        if (fullAtMs - now.Value >= burst * _msPerToken) return false;
        fullAtMs = Math.Max(fullAtMs, now.Value) + (count * _msPerToken);
        return true;
    }
}
