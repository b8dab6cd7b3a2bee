// An import from a source without a stream: a scan, or a dump. It has no cut-over, and sends no write to the source.
//
//   claims the shards ─▶ empties them ─▶ copies ─▶ checks that the source has not changed ─▶ opens them
//
// Until the first shard opens, the cluster refuses writes, and a repeated import begins anew. From then on it opens the rest.
using System;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

internal sealed class OfflineImport(ImportTarget target, ImportAdvice advice, ClusterRequest request, ClusterLog log)
{
    // A small source is copied so fast that a writer could go unnoticed.
    private const int BetweenPassesMs = 1_000;

    // The shards store an address, which INFO shows.
    private static readonly Endpoint NoServer = new("file", 1);

    private long KeyCount => target.Shards.Sum(static shard => shard.KeyCount);

    /// <summary>Whether one was interrupted while it opened the shards. A stream leaves a position, and a cancellation no batch.</summary>
    public static bool IsOpening(ImportTarget target) =>
        target.IsOpening && Array.TrueForAll(target.Shards, static it => !it.IsImporting || it.Mark is { Position: null, Batches: > 0 });

    public void Scan(Endpoint address)
    {
        using var source = ScanSource.Open(address, request.FromCredentials, log);
        Begin(address, source.KeyCount);
        var progress = new Progress(log, "keys", source.KeyCount);
        long copied = 0;
        source.CopyTo(new ImportWriter(target), count =>
        {
            progress.Advance(count);
            advice.Progress.Copying(copied += count, source.KeyCount);
            RequireRest(source.Watch());
        });
        target.Flush();
        RequireRest(source.FindWrites());
        if (source.MayMissWrites && !request.AcceptLoss) Compare(source, copied);
        source.RequireSameShards();
        source.RequireNoFailover();
        if (RequireRest(source.FindWrites()) is { } change)
            log.Warn($"*** {change} during the copy. The cluster may lack these and later writes.");
        else if (source.MayMissWrites && request.AcceptLoss) log.Warn($"*** Unknown: {ScanSource.UnknownWrites}");
        Open();
        log.Line("The source keeps its data, and would still accept writes. The cluster does not get them.");
    }

    public void Load(DumpSource source, long keyCount)
    {
        Begin(NoServer, keyCount);
        source.CopyTo(new ImportWriter(target), log, copied => advice.Progress.Copying(copied, keyCount));
        target.Flush();
        Open();
    }

    public void Open()
    {
        target.Open();
        log.Report.Results.Add([("keys", KeyCount)]);
        log.Good($"[OK] The cluster has {KeyCount} keys, and accepts writes. Give the clients its address.");
    }

    private void Begin(Endpoint address, long keyCount)
    {
        // A scan has no history to compare. A source that has lost its data shows by its size.
        if (2 * keyCount < KeyCount && !request.Import.DropsCopy) RequireConsent(keyCount);
        log.Step($">>> Copying {keyCount} keys from {request.From}. The cluster refuses writes until it has all.");
        advice.Progress.Copying(0, keyCount);
        target.Claim(address);
        request.Import.WhenClosed?.Invoke();
        target.Restart();
        // So that each shard has a batch, also one that gets no key.
        target.AddToAll(new SourceCommand(0, SourceCommand.Words("FUNCTION FLUSH")));
    }

    private void RequireConsent(long keyCount)
    {
        string risk = $"The source has only {keyCount} keys, and an earlier attempt has copied {KeyCount}, which may be the only copy.";
        if (request.Import.ChoosesWay)
        {
            string reason = $"{risk} To replace them: {advice.DropCopy}";
            advice.Progress.NeedsConsent(reason);
            throw new ImportException(reason);
        }

        if (TransferLosses.RefusalOf(request, log, log.Loss(LossCode.OnlyCopy, risk, "drop-copy", isAccepted: false)) is { } refusal)
            throw new ImportException(refusal);
    }

    private void Compare(ScanSource source, long copied)
    {
        log.Step(">>> Comparing all keys with the source, since its counters do not show whether it was written to");
        Ambient.Sleep(BetweenPassesMs);
        using var scratch = new ScratchServer(databases: 1, log);
        new SecondPass(source, target, scratch).Run(differing =>
        {
            advice.Progress.Copying(copied, source.KeyCount);
            RequireRest(differing.Select(static key => $"the key {key} has changed").FirstOrDefault() ?? source.Watch());
        });
    }

    // Returns a change that the operator accepts.
    private string? RequireRest(string? change) =>
        change is null || request.AcceptLoss ? change : throw new ImportException($"The source is not at rest: {change}. "
            + $"Stop its writers, and run this command again. If their writes may be lost, add {log.Option("accept-loss")}.");
}
