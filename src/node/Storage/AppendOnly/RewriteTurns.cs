// The files of a shard's members grow alike, so their automatic rewrites become due together. The members take turns by the wall clock,
// which needs no messages. Each may begin only in the first quarter of its turn, so that it has the rest to finish:
//
//   │██  member 0  │██  member 1  │██  member 2  │██  member 0  │ …
//
// Waiting must not fill the disk. So a member also begins when its file has grown by up to a quarter more, each at another size.
using System;
using System.Numerics;

using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>Decides when an automatic rewrite that is due may begin.</summary>
internal sealed class RewriteTurns(NodeState node, StorageModule storage)
{
    private const long MinTurnSeconds = 4;
    private const long DataBytesPerSecond = 32 << 20;
    private const int OpeningDivisor = 4, ExtraGrowthDivisor = 4;

    // The size of the files when the rewrite became due; null while none is.
    private long? _dueAtBytes;

    // A power of two of seconds, so that members whose memory differs a little agree on it.
    private long TurnMs =>
        1000 * (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(MinTurnSeconds, node.Databases.UsedBytes / DataBytesPerSecond));

    /// <summary>Called at each tick without a rewrite.</summary>
    public bool MayBegin(bool isDue, long fileBytes)
    {
        _dueAtBytes = isDue ? _dueAtBytes ?? fileBytes : null;
        if (_dueAtBytes is not { } dueAtBytes) return false;
        (int rank, int memberCount) = storage.DataHistory.RankInShard;
        if (memberCount == 1) return true;

        (long turn, long elapsedMs) = Math.DivRem(node.Now.Wall.Value, TurnMs);
        bool isOwnTurn = turn % memberCount == rank && elapsedMs < TurnMs / OpeningDivisor;
        long maxExtraBytes = dueAtBytes / ExtraGrowthDivisor * (rank + 1) / memberCount;
        return isOwnTurn || fileBytes - dueAtBytes >= maxExtraBytes;
    }
}
