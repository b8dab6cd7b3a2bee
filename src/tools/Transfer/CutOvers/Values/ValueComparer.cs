using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>
/// Compares the values and expirations of keys on both sides. It asks the source for their sizes first, and so never blocks it for long:
/// small values are dumped in batches, and each large one is a <see cref="LargeValue"/>.
/// </summary>
/// <param name="sides">The source and the cluster.</param>
/// <param name="unverified">The names of the keys that it leaves out.</param>
/// <param name="catchUp">Returns when the cluster has all writes so far.</param>
internal sealed class ValueComparer(ValueSides sides, IReadOnlyList<byte[]> unverified, Action catchUp)
{
    public const int PageKeys = 1000;

    private const int BatchBytes = 1 << 20, UnknownBytes = 16 << 10;

    // A repair reads a value, writes it, and compares it again.
    private const int ReadsOfRepair = 3;

    private readonly Dictionary<SourceKey, LargeValue> _large = [];

    /// <summary>The keys that it has met and left out.</summary>
    public HashSet<SourceKey> Unverified { get; } = [];

    /// <summary>The values that only the pause can check, the slowest first.</summary>
    public IEnumerable<LargeValue> LeftForPause =>
        _large.Values.Where(static value => value.WaitsForPause).OrderByDescending(static value => value.FullReadMs);

    public void Note(SourceKey key, SourceCommand write) => _large.GetValueOrDefault(key)?.Note(write);

    /// <inheritdoc cref="LargeValue.BeginRound"/>
    public void BeginRound()
    {
        foreach (LargeValue value in _large.Values) value.BeginRound();
    }

    /// <summary>A large value that is left for the pause counts as differing until then.</summary>
    public SourceKey[] Differing(IEnumerable<SourceKey> page)
    {
        SourceKey[] keys = [.. page.Where(IsWanted)];
        (SourceKey Key, long Bytes)[] sized = [.. keys.Zip(sides.Source.SizesOf(keys).Select(static bytes => bytes ?? UnknownBytes))];
        int knownCount = _large.Count;
        foreach ((SourceKey key, long bytes) in sized)
        {
            if (bytes >= LargeValue.LeastBytes && _large.TryAdd(key, new LargeValue(key, sides))) _large[key].ChooseReader();
            _large.GetValueOrDefault(key)?.Bytes = bytes;
        }

        // Their earlier writes have not been noted.
        if (_large.Count > knownCount) catchUp();
        return
        [
            .. Batches(sized.Where(it => !_large.ContainsKey(it.Key))).SelectMany(sides.DifferingDumps),
            .. keys.Where(key => _large.TryGetValue(key, out LargeValue? value) && !IsEqual(value)),
        ];
    }

    /// <summary>How long the repair of the large ones among these keys would take.</summary>
    /// <exception cref="ImportException">It would not end within the limit.</exception>
    public long TimeOfRepair(SourceKey[] keys, long limitMs)
    {
        SourceKey[] large = Array.FindAll(keys, _large.ContainsKey);
        long ms = ReadsOfRepair * large.Sum(key => _large[key].FullReadMs);
        if (large.Length == 0 || ms < limitMs) return ms;
        throw new ImportException($"The cluster has other values for {string.Join(", ", large)}, and the pause is too short to copy them "
            + $"again. Cancel the import and begin anew, or keep those values with {Comparison.Accepting(large)}");
    }

    /// <summary>Comes in the pause, before the keys are overwritten in the cluster.</summary>
    public void PrepareRepair(SourceKey[] keys)
    {
        TimeOfRepair(keys, sides.PauseEndMs!.Value - Ambient.NowMs);
        foreach (SourceKey key in keys) _large.GetValueOrDefault(key)?.ForgetResults();
    }

    private static IEnumerable<SourceKey[]> Batches(IEnumerable<(SourceKey Key, long Bytes)> sized)
    {
        List<SourceKey> batch = [];
        long batchBytes = 0;
        foreach ((SourceKey key, long bytes) in sized)
        {
            batch.Add(key);
            if ((batchBytes += bytes) < BatchBytes) continue;
            yield return [.. batch];
            batch.Clear();
            batchBytes = 0;
        }

        if (batch.Count > 0) yield return [.. batch];
    }

    private bool IsWanted(SourceKey key)
    {
        if (!unverified.Any(name => name.AsSpan().SequenceEqual(key.Name))) return true;
        Unverified.Add(key);
        return false;
    }

    private bool IsEqual(LargeValue value)
    {
        if (sides.PauseEndMs is null && value.WaitsForPause) return false;
        if (value.NeedsFullRead && Ambient.NowMs + value.FullReadMs >= sides.PauseEndMs)
            throw Comparison.PauseTooShort([value.Key], ImportFault.Stale);
        sides.BeginValue();
        return value.IsEqual();
    }
}
