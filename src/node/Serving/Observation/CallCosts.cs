// How often calls with keys in several slots come, and how much of their values each would have to copy to another node. Each is a line:
//
//   call_cost0:call=sinter,bytes=5242880,per_second=450,database=0,key=online      the key is the largest one of a call
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>A bounded list of frequent calls. It keeps the most costly ten seconds of each.</summary>
public sealed class CallCosts
{
    private const int MaxCalls = 16, MaxWindows = 256, MaxKeyBytes = 256, WindowMs = 10_000, LookEveryMs = 1000, LeastCount = 10;

    // Even without values, a call across shards costs about as much as copying this.
    private const long OverheadBytes = 16 << 10;

    // That is about a hundredth of a core. A call that copies less is listed if it comes ten times a second.
    private const long LeastBytesPerSecond = 1 << 20;

    // Below this, most of a call's cost is not its copies.
    private const long LeastCopiedBytes = 64 << 10;

    private readonly Dictionary<string, Window> _windows = [];
    private readonly Dictionary<string, Cost> _costs = [];

    /// <summary>Grows when a line changes.</summary>
    internal long ChangeCount { get; private set; }

    /// <summary>
    /// Counts a call, or a sample that stands for several. At most once a second for each name, it returns true if that call is frequent
    /// and copies much. Only the first call of a name and a change of its line allocate.
    /// </summary>
    public bool Count(string name, int weight, long bytes, int database, ReadOnlySpan<byte> largestKey, MonotonicMs now)
    {
        if (!_windows.TryGetValue(name, out Window? window))
        {
            if (_windows.Count == MaxWindows) _windows.Clear();
            _windows[name] = window = new Window();
        }

        if (window.Count == 0 || now - window.BeganAt >= WindowMs) (window.BeganAt, window.Count, window.Bytes) = (now, 0, 0);
        (window.Count, window.Bytes) = (window.Count + weight, window.Bytes + (weight * bytes));
        if (window.Count < LeastCount * weight || now - window.LookedAt < LookEveryMs) return false;
        window.LookedAt = now;
        var cost = new Cost(window.Bytes / window.Count, window.Count * 1000 / Math.Max(LookEveryMs, now - window.BeganAt), 0, []);
        if (cost.Volume < LeastBytesPerSecond && cost.PerSecond < LeastCount) return false;
        if (IsMuchHigher(name, cost)) Keep(name, cost with { Database = database, Key = ShortKey(largestKey) });
        return cost.Volume >= LeastBytesPerSecond && cost.Bytes >= LeastCopiedBytes && bytes >= LeastCopiedBytes;
    }

    /// <summary>A key is shown only to a user who may read it.</summary>
    public void AddInfo(InfoText text, Func<string, bool>? isWanted = null)
    {
        int index = 0;
        foreach ((string name, Cost cost) in _costs.OrderByDescending(static it => it.Value.Volume))
        {
            if (isWanted?.Invoke(name) == false) continue;
            bool showsKey = cost.Key.Length > 0 && text.Reader?.MayReadKey(cost.Key) == true;
            text.Line($"call_cost{index++}", $"call={ObservedCalls.Escaped(name)},bytes={cost.Bytes},per_second={cost.PerSecond}"
                + (showsKey ? $",database={cost.Database},key={KeyGroup.Escape(cost.Key)}" : ""));
        }
    }

    /// <summary>With null, all calls.</summary>
    internal void Forget(string? name)
    {
        foreach (string known in _costs.Keys.Where(known => name is null || known == name).ToArray())
        {
            _costs.Remove(known);
            ChangeCount++;
        }

        _windows.Clear();
    }

    internal IEnumerable<string> Encode() => _costs.Select(static it =>
        $"{ObservedCalls.Escaped(it.Key)} {it.Value.Bytes} {it.Value.PerSecond} {it.Value.Database} {KeyGroup.Escape(it.Value.Key)}");

    internal void Merge(string[] words)
    {
        if (words is not [var name, var bytesText, var rateText, var databaseText, var key, ..] || !uint.TryParse(bytesText, out uint bytes)
            || !int.TryParse(rateText, out int rate) || !int.TryParse(databaseText, out int database)) return;
        var cost = new Cost(bytes, rate, database, ShortKey(KeyGroup.Unescape(key)));
        if (IsMuchHigher(ObservedCalls.Unescaped(name), cost)) Keep(ObservedCalls.Unescaped(name), cost);
    }

    private static byte[] ShortKey(ReadOnlySpan<byte> key) => key.Length < MaxKeyBytes ? key.ToArray() : [];

    // Each change of a single shard's lines is stored.
    private bool IsMuchHigher(string name, Cost cost) => _costs.TryGetValue(KeyRelation.Shortened(name), out Cost known)
        ? cost.Volume > known.Volume + (known.Volume / 4)
        : _costs.Count < MaxCalls || cost.Volume > _costs.Values.Min(static other => other.Volume);

    private void Keep(string name, Cost cost)
    {
        _costs[KeyRelation.Shortened(name)] = cost;
        if (_costs.Count > MaxCalls) _costs.Remove(_costs.MinBy(static it => it.Value.Volume).Key);
        ChangeCount++;
    }

    private readonly record struct Cost(long Bytes, long PerSecond, int Database, byte[] Key)
    {
        public double Volume => (double)(Bytes + OverheadBytes) * PerSecond;
    }

    private sealed class Window
    {
        public MonotonicMs BeganAt { get; set; }

        public MonotonicMs LookedAt { get; set; }

        public long Count { get; set; }

        public long Bytes { get; set; }
    }
}
