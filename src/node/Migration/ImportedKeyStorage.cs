// Puts the keys of an import into the files of one node of the target's shard. The source drops them, so a restart must find them here.
//
// An import asks twice: when all keys have been copied, and when the source has stopped serving the slots. An append-only file is synced
// both times. A snapshot can take minutes, so it is written once for each import, while the source still serves.
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.Migration;

/// <summary>Stores imported keys as durably as this node is configured to store anything.</summary>
public sealed class ImportedKeyStorage(NodeState node, StorageModule storage)
{
    private const int RetryMs = 1_000;

    private HexId _request;
    private HexId _saved;
    private bool _isAsked;
    private bool _wantsSnapshot;
    private long _loggedTo;
    private MonotonicMs _retryAt;

    /// <summary>Whether keys that this node was asked to store are not in its files yet.</summary>
    public bool IsPending => _isAsked && !IsStored;

    /// <summary>Why the snapshot for the last request has failed, or null.</summary>
    public string? Fault { get; private set; }

    private bool IsStored => node.Options.AppendOnly
        ? storage.Aof.IsComplete
            && (node.Options.AppendFsync == AppendFsync.No ? storage.Aof.Writer.Safe : storage.Aof.Writer.Synced) >= _loggedTo
        : _saved == _request || (!_wantsSnapshot && node.Options.Save.Rules.Length == 0);

    /// <summary>Begins to store all that has been applied so far.</summary>
    /// <param name="request">The same for both requests of one import.</param>
    /// <param name="wantsSnapshot">Whether a node without an append-only file saves even if it has no save points.</param>
    public void Begin(HexId request, bool wantsSnapshot)
    {
        (_request, _wantsSnapshot, _retryAt, Fault) = (request, wantsSnapshot, default, null);
        storage.Aof.Writer.Flush();
        _loggedTo = storage.Aof.Writer.End;
        _isAsked = true;
    }

    /// <summary>Begins the snapshot when no other is in its way, and notices the end.</summary>
    public void Tick()
    {
        _isAsked = IsPending;
        if (!_isAsked || node.Options.AppendOnly || storage.Persistence.IsLoading || node.Now.Monotonic < _retryAt) return;
        HexId request = _request;
        storage.Persistence.BeginSave(fault => Saved(request, fault));
    }

    private void Saved(HexId request, string? fault)
    {
        if (fault is null) _saved = request;
        // A save that FLUSHALL has ended is no failure: the next one follows at once.
        else if (storage.Persistence.HasFailed && request == _request) (Fault, _retryAt) = (fault, node.Now.Monotonic + RetryMs);
    }
}
