using System.Collections.Concurrent;
using System.Linq;

namespace Hexad.Backup;

/// <summary>Requests for a snapshot outside the schedule. Only one that begins after a request serves it. Any thread may ask.</summary>
public sealed class SnapshotRequests
{
    // By the names that their callers have chosen; null until a snapshot has been taken.
    private readonly ConcurrentDictionary<string, HistorySnapshot?> _requests = [];

    /// <summary>The names of those that wait for a snapshot.</summary>
    internal string[] Open => [.. _requests.Where(static request => request.Value is null).Select(static request => request.Key)];

    /// <summary>Opens a request, or looks at it again. Once an index can restore its snapshot, it ends and returns that time.</summary>
    public long? Poll(string name, HistoryIndex? restorable)
    {
        if (_requests.GetOrAdd(name, value: null) is not { } taken || restorable is null) return null;
        // If its span has ended too early, the next snapshot stands for it.
        HistorySnapshot? served = restorable.Spans.SelectMany(static span => span.Snapshots.Where(it => it.Stamp <= span.Last))
            .FirstOrDefault(it => it.Start.Segment >= taken.Start.Segment);
        if (served is not null) _requests.TryRemove(name, out _);
        return served?.Stamp + 1;
    }

    /// <summary>Opens a request for which nobody waits.</summary>
    internal void Add(string name) => _requests.TryAdd(name, null);

    internal void Serve(string[] names, HistorySnapshot snapshot)
    {
        foreach (string name in names) _requests[name] = snapshot;
    }
}
