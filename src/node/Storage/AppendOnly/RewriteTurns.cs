// The files of a shard's members grow alike, so their automatic rewrites become due together. The members take turns by the wall clock,
// which needs no messages. Each may begin only in the first quarter of its turn, so that it has the rest to finish:
//
//   │██  member 0  │██  member 1  │██  member 2  │██  member 0  │ …
//
// Disks are sized for the growth that auto-aof-rewrite-percentage allows. So a member waits for its turn during the last fifth of that
// growth, and not after it. If the file grows too quickly for that, each member begins at another size within the fifth.
using System;
using System.Numerics;

using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>Decides when an automatic rewrite begins.</summary>
internal sealed class RewriteTurns(NodeState node, StorageModule storage)
{
    private const long MinTurnSeconds = 4;
    private const long DataBytesPerSecond = 32 << 20;
    private const int OpeningDivisor = 4;
    private const double EarliestGrowthShare = 0.8;

    // No rewrite begins below auto-aof-rewrite-min-size, so a small file waits above that size.
    private const double ShareAboveMinSize = 0.25, MaxBytesAboveMinSize = 16 << 20;

    // A power of two of seconds, so that members whose memory differs a little agree on it.
    private long TurnMs =>
        1000 * (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(MinTurnSeconds, node.Databases.UsedBytes / DataBytesPerSecond));

    /// <summary>Takes the present size of the files, and their size after the last rewrite.</summary>
    public bool MayBegin(long fileBytes, long baseBytes)
    {
        double minBytes = node.Options.AutoRewriteMinBytes;
        double growthBytes = Math.Max(1.0, baseBytes) * node.Options.AutoRewritePercent / 100;
        double earliestBytes = Math.Max(minBytes, baseBytes + (growthBytes * EarliestGrowthShare));
        if (node.Options.AutoRewritePercent <= 0 || fileBytes <= earliestBytes) return false;
        (int rank, int memberCount) = storage.DataHistory.RankInShard;
        if (memberCount == 1) return fileBytes >= baseBytes + growthBytes;

        (long turn, long elapsedMs) = Math.DivRem(node.Now.Wall.Value, TurnMs);
        bool isOwnTurn = turn % memberCount == rank && elapsedMs < TurnMs / OpeningDivisor;
        double latestBytes = Math.Max(baseBytes + growthBytes, minBytes + Math.Min(minBytes * ShareAboveMinSize, MaxBytesAboveMinSize));
        return isOwnTurn || fileBytes >= earliestBytes + ((latestBytes - earliestBytes) * (rank + 1) / memberCount);
    }
}
