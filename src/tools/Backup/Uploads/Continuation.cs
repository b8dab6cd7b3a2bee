using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>Finds where the first span of a new copy begins, so that it continues its chain. See <see cref="SpanSplice"/>.</summary>
internal sealed class Continuation(Func<Envelope> openBucket, ChainLink link, IReadOnlyList<RegisteredReader> predecessors, ServiceLog log)
{
    // Meanwhile only the nodes keep the changes.
    private const int PatienceMs = 60_000;

    // These bytes, or an eighth of the free space, are not worth a gap, also on a disk that lacks the nodes' reserve.
    private const int NegligibleBytes = 1 << 20, NegligibleDivisor = 8;

    private long? _giveUpAtMs;
    private long _readBytes;

    /// <summary>
    /// Counts changes before the first snapshot's time. They stay on the disk until that is reached, and can be days of the nodes' logs.
    /// False if the nodes need that room.
    /// </summary>
    public bool HasRoomAfter(long bytes, UploadSpool? spool)
    {
        _readBytes += bytes;
        return _readBytes <= NegligibleBytes || spool?.Measure() is not { } room || room.FreeBytes >= room.ReservedBytes
            || _readBytes <= room.FreeBytes / NegligibleDivisor;
    }

    /// <summary>The seam; null if the bucket has nothing of this stream, or its end is unknown.</summary>
    /// <exception cref="System.IO.IOException">The bucket fails, and is worth another try.</exception>
    public ChangePosition? Find(long era, IReadOnlyList<ClusterMember> members)
    {
        _giveUpAtMs ??= Ambient.NowMs + PatienceMs;
        try
        {
            Envelope objects = openBucket();
            using IObjectStore store = objects.Store;
            HistorySpan? last = BackupChain.LastIndexUpTo(objects, link)?.Spans[^1];
            return last?.Era == era && !SpanEndings.AreStrangers(last.Members, members) ? SpanSplice.SeamOf(last) : null;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e) && Ambient.NowMs >= _giveUpAtMs)
        {
            if (ReportedSeam(era) is { } seam) return seam;
            log.Note($"The end of the backup in the bucket is unknown, so there may be a gap until the next snapshot: {e.Message}");
            return null;
        }
    }

    // The bucket has at least what its writer has told the nodes, and spans that overlap are spliced too. The time 1 stands for nothing.
    private ChangePosition? ReportedSeam(long era) =>
        predecessors.Where(it => it.Stream == $"__changes__:{era}").Max(static it => (long?)it.UploadedAtMs) is > 1 and var untilMs
            ? ChangePosition.EndOf(untilMs - 1) : null;
}
