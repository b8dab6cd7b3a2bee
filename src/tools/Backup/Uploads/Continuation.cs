using System;
using System.Collections.Generic;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Finds where the first span of a new copy begins, so that it continues its chain. See <see cref="SpanSplice"/>.</summary>
internal sealed class Continuation(Func<Envelope> openBucket, ChainLink link, ServiceLog log)
{
    // Meanwhile only the nodes keep the changes.
    private const int PatienceMs = 60_000;

    private const int NegligibleBytes = 1 << 20;

    private long? _giveUpAtMs;
    private long _readBytes;

    /// <summary>
    /// Counts changes before the first snapshot's time. They stay on the disk until that is reached, and can be days of the nodes' logs.
    /// False if the nodes need that room.
    /// </summary>
    public bool HasRoomAfter(long bytes, UploadSpool? spool)
    {
        _readBytes += bytes;
        return _readBytes <= NegligibleBytes || spool?.Measure() is not { } room || room.FreeBytes >= room.ReservedBytes;
    }

    /// <summary>The seam; null if the bucket has nothing of this stream, or has failed for too long.</summary>
    /// <exception cref="System.IO.IOException">The bucket fails, and is worth another try.</exception>
    public ChangePosition? Find(long era, IReadOnlyList<ClusterMember> members)
    {
        _giveUpAtMs ??= Ambient.NowMs + PatienceMs;
        try
        {
            Envelope objects = openBucket();
            using IObjectStore store = objects.Store;
            HistorySpan? last = BackupChain.LastSpanUpTo(objects, link);
            return last?.Era == era && !SpanEndings.AreStrangers(last.Members, members) ? SpanSplice.SeamOf(last) : null;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e) && Ambient.NowMs >= _giveUpAtMs)
        {
            log.Note($"The end of the backup in the bucket is unknown, so there may be a gap until the next snapshot: {e.Message}");
            return null;
        }
    }
}
