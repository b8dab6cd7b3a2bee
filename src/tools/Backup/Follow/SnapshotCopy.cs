using System;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

/// <summary>Sends the snapshot of a source to the cluster: its keys, then its functions and the definitions of search.</summary>
internal sealed class SnapshotCopy : IDisposable
{
    private static readonly byte[] Absolute = "ABSTTL"u8.ToArray();

    private readonly ImportTarget _target;
    private readonly RdbSplitter _splitter;

    public SnapshotCopy(ImportTarget target) => (_target, _splitter) = (target, new RdbSplitter(Send));

    /// <summary>The database that is selected where the stream begins.</summary>
    public int StreamDatabase => Math.Max(0, _splitter.Facts.StreamDatabase);

    public void Run(Spool snapshot, ClusterLog log)
    {
        var progress = new Progress(log, "bytes", snapshot.Length);
        byte[] buffer = new byte[DumpFacts.PieceBytes];
        RdbOutcome outcome = RdbOutcome.NeedMore;
        while (outcome == RdbOutcome.NeedMore && snapshot.Read(buffer) is [_, ..] piece)
        {
            outcome = _splitter.Receive(piece);
            progress.Advance(piece.Length);
        }

        if (outcome != RdbOutcome.Finished)
            throw new ImportException($"The snapshot is unusable: {(outcome == RdbOutcome.Faulty ? _splitter.Fault : "it is cut off")}.");
        using var definitions = new ScratchServer(databases: 1, log, _splitter.FileWithoutKeys());
        foreach (Reply library in definitions.Call("FUNCTION LIST WITHCODE").Elements)
            _target.AddToAll(new SourceCommand(0, [.. SourceCommand.Words("FUNCTION LOAD"), library.Find("library_code")!.Bytes]));
        foreach (Reply command in definitions.Call("FT._DEFINITIONS").Elements)
            _target.Add(0, new SourceCommand(0, SearchDefinitions.WithInitialScan(command)));
    }

    public void Dispose() => _splitter.Dispose();

    private void Send(SplitKey split, ReadOnlySpan<byte> part, bool isFirst, bool isLast)
    {
        (var key, byte[] deadline) = (new SourceKey(split.Database, split.Name), SourceCommand.Word($"{split.DeadlineMs}"));
        if (isFirst && isLast)
        {
            _target.Add(key.Command("RESTORE", deadline, part.ToArray(), Absolute));
            return;
        }

        if (isFirst) _target.Add(key.Command("RESTORE-PART", SourceCommand.Word("BEGIN")));
        _target.Add(key.Command("RESTORE-PART", [.. SourceCommand.Words($"ADD {_splitter.Version}"), part.ToArray()]));
        if (isLast) _target.Add(key.Command("RESTORE-PART", SourceCommand.Word("END"), deadline, Absolute));
    }
}
