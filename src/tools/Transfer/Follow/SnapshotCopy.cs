using System;
using System.Collections.Generic;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>Returns the part of the buffer that has the next bytes, and waits for them if need be. It is empty at the end.</summary>
internal delegate ReadOnlySpan<byte> PieceReader(Span<byte> buffer);

/// <summary>An RDB file as the source of a transfer: its keys, then its functions and the definitions of search.</summary>
internal sealed class SnapshotCopy : IDisposable
{
    private readonly ITransferTarget _target;
    private readonly RdbSplitter _splitter;
    private bool _wantsValue;

    public SnapshotCopy(ITransferTarget target) => (_target, _splitter) = (target, new RdbSplitter(Send));

    /// <summary>Whether a key is copied.</summary>
    public Func<SplitKey, bool> IsWanted { get; init; } = static _ => true;

    /// <summary>Whether functions and the definitions of search are copied. Each shard of a cluster has the same.</summary>
    public bool CopiesDefinitions { get; init; } = true;

    /// <summary>The number of keys that the target has been given.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The database that is selected where the stream begins.</summary>
    public int StreamDatabase => Math.Max(0, _splitter.Facts.StreamDatabase);

    /// <inheritdoc cref="RdbSplitter.Libraries"/>
    public IReadOnlyList<byte[]> Libraries => _splitter.Libraries;

    /// <inheritdoc cref="RdbSplitter.SearchItems"/>
    public ReadOnlySpan<byte> SearchItems => _splitter.SearchItems;

    /// <summary>Copies a file while it arrives, and reports the length of each piece. The caller flushes the target.</summary>
    public void Run(PieceReader read, ClusterLog log, Action<long> advance)
    {
        byte[] buffer = new byte[DumpFacts.PieceBytes];
        RdbOutcome outcome = RdbOutcome.NeedMore;
        while (outcome == RdbOutcome.NeedMore && read(buffer) is [_, ..] piece)
        {
            outcome = _splitter.Receive(piece);
            advance(piece.Length);
        }

        if (outcome != RdbOutcome.Finished)
            throw new ImportException($"The snapshot is unusable: {(outcome == RdbOutcome.Faulty ? _splitter.Fault : "it is cut off")}.");
        if (CopiesDefinitions) CopyDefinitions(log);
    }

    public void Dispose() => _splitter.Dispose();

    private void CopyDefinitions(ClusterLog log)
    {
        foreach (byte[] code in _splitter.Libraries) _target.AddLibrary(code);
        if (SearchItems.IsEmpty) return;
        using var definitions = new ScratchServer(databases: 1, log, _splitter.FileWithoutKeys());
        foreach (Reply command in definitions.Call("FT._DEFINITIONS").Elements)
            _target.AddDefinition(SearchDefinitions.WithInitialScan(command));
    }

    private void Send(SplitKey key, ReadOnlySpan<byte> part, bool isFirst, bool isLast)
    {
        if (isFirst) _wantsValue = IsWanted(key);
        if (!_wantsValue) return;
        _target.Put(key, new PayloadPart(part, _splitter.Version, isFirst, isLast));
        if (isLast) KeyCount++;
    }
}
