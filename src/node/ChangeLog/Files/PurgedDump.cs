using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.ChangeLog;

/// <summary>Saves anew if the dump was begun before the time of a purge: it may have the values that are meant to be gone.</summary>
internal sealed class PurgedDump(NodeState node, StorageModule storage)
{
    private const int HeadBytes = 64 << 10, RetryMs = 30_000;

    // The purge after which the dump is known to be new enough, and the last one for which it was examined.
    private long _cleanFor, _checkedFor;
    private MonotonicMs _retryAt;

    public void Upkeep(long purged)
    {
        if (purged <= _cleanFor || storage.Persistence.IsSaving || (purged == _checkedFor && node.Now.Monotonic < _retryAt)) return;
        (_checkedFor, _retryAt) = (purged, node.Now.Monotonic + RetryMs);
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Changes,
            Verb = FileVerb.Read,
            Path = storage.Files.Dump,
            MaxBytes = HeadBytes,
            WhenDone = work => Examine((FileWork)work, purged),
        });
    }

    private void Examine(FileWork head, long purged)
    {
        using var decoder = new RdbDecoder();
        using var batch = new RdbBatch();
        bool isNewer = head.Result.Length > 0 && decoder.Decode(head.Result, batch) != RdbOutcome.Faulty
            && LogMark.Parse(decoder.Facts.ChangeMark)?.Stamp > purged;
        if (isNewer || head.Fault == FileFault.NotFound) _cleanFor = purged;
        // A purge also causes a rewrite, for which the save has to wait.
        else if (node.IsLoading || node.IsStopping || !storage.Persistence.BeginSave(Saved)) _retryAt = default;

        // A failure is logged and reported like that of any save.
        void Saved(string? fault)
        {
            if (fault is null) _cleanFor = purged;
        }
    }
}
