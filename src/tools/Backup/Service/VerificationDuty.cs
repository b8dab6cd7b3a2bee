using System;
using System.Collections.Concurrent;
using System.Linq;
using System.Threading;
using Hexad.Bucket;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>A snapshot, and the places in which it must be whole.</summary>
/// <param name="CopyId">That of a copy in the bucket; null for none.</param>
/// <param name="Snapshot">Null for the first one of that copy.</param>
/// <param name="IsInFolder">Whether the directory keeps it.</param>
internal sealed record StoredSnapshot(string? CopyId, HistorySnapshot? Snapshot, bool IsInFolder);

/// <summary>
/// Reads snapshots back for the duties that delete older ones. That can take hours, so those ask again and again, and do their other work
/// meanwhile. A result expires, since it is to describe the time of the deletion.
/// </summary>
internal sealed class VerificationDuty(
    HistoryFolder folder, Func<Envelope> openBucket, SnapshotRequests requests, ServiceLog log, CancellationToken stop) : BackupLoop(log)
{
    private const int PollEveryMs = 250, WholeForMs = 600_000, DamagedForMs = 6 * 3_600_000, UnknownForMs = 30_000;

    private readonly ConcurrentDictionary<StoredSnapshot, (bool IsWhole, long UntilMs)> _results = [];
    private volatile StoredSnapshot? _wanted;

    /// <summary>Whether it has been read back whole. If that is unknown, reading begins, unless another is being read.</summary>
    public bool IsVerified(StoredSnapshot stored)
    {
        if (_results.TryGetValue(stored, out (bool IsWhole, long UntilMs) result) && Ambient.NowMs < result.UntilMs) return result.IsWhole;
        Interlocked.CompareExchange(ref _wanted, stored, null);
        return false;
    }

    protected override int Step()
    {
        if (_wanted is not { } stored) return PollEveryMs;
        foreach (var expired in _results.Where(static it => it.Value.UntilMs <= Ambient.NowMs)) _results.TryRemove(expired);
        try
        {
            string? damage = DamageOf(stored);
            if (damage is not null) Report(stored, damage);
            _results[stored] = (damage is null, Ambient.NowMs + (damage is null ? WholeForMs : DamagedForMs));
        }
        catch (Exception e) when (e is OperationCanceledException || ReadBack.IsInconclusive(e))
        {
            Log.Note($"Old history stays until the snapshot after it can be read back. {e.Message}");
            _results[stored] = (false, Ambient.NowMs + UnknownForMs);
        }

        _wanted = null;
        return PollEveryMs;
    }

    private string? DamageOf(StoredSnapshot stored)
    {
        if (stored.IsInFolder && ReadBack.DamageOf(folder, folder.ReadIndex(), stored.Snapshot!) is { } damage) return damage;
        if (stored.CopyId is not { } id) return null;
        Envelope objects = openBucket();
        using IObjectStore store = objects.Store;
        return ReadBack.DamageOf(objects, id, stored.Snapshot, stop);
    }

    private void Report(StoredSnapshot stored, string damage)
    {
        Log.Note($"Old history stays, since the snapshot after it cannot be restored: {damage}");
        if (folder.ReadIndex().Spans is [.., { Snapshots: [.., var newest] }] && newest == stored.Snapshot)
            requests.Add($"after-damage-{newest.Start.Segment}");
    }
}
