// The stream that arrives while the snapshot before it is loaded, and until the replica has caught up:
//
//   link ─▶ memory ─▶ applied
//     └──▶ file ──┘             while the memory is full
//
// So it does not matter how long loading takes: a replica that refused a part of the stream would have to start again, and might never
// end, since the next attempt takes as long.
using System;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>A queue of bytes of the replication stream, in memory and on disk.</summary>
/// <param name="node">The node.</param>
/// <param name="maxMemoryBytes">The bytes beyond that go to a temporary file.</param>
/// <param name="whenWritten">Called when the file has taken bytes, or with the reason why it is of no use any more.</param>
internal sealed class SpooledStream(NodeState node, StorageModule storage, long maxMemoryBytes, Action<string?> whenWritten) : IDisposable
{
    private const int PieceBytes = 256 * 1024;
    private const long MaxWaitingBytes = 16L << 20;
    private readonly StreamSpool _memory = new(maxMemoryBytes);
    private TemporaryFile? _file;
    private long _readTo;
    private bool _isReading;
    private bool _isOver;

    /// <summary>The number of bytes in it.</summary>
    public long Length => _memory.Length + (_file is null ? 0 : _file.Length - _readTo);

    /// <summary>Whether the disk is so slow that no more should be received.</summary>
    public bool IsBehind => _file is { WaitingBytes: > MaxWaitingBytes };

    /// <summary>The next bytes to apply, or a part of them; empty if there are none, or if they have to be read first.</summary>
    public ReadOnlySpan<byte> Next => _memory.Next;

    /// <summary>Adds bytes at the end.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_file is null && !_memory.IsFull)
        {
            _memory.Append(bytes);
            return;
        }

        _file ??= new TemporaryFile(node, storage, "stream", whenWritten);
        _file.Append(bytes.ToArray());
    }

    /// <summary>Removes bytes at the start.</summary>
    public void Consume(int count)
    {
        _memory.Consume(count);
        ReadOn();
    }

    /// <summary>Frees the memory and deletes the file.</summary>
    public void Dispose()
    {
        _isOver = true;
        _memory.Dispose();
        _file?.Delete();
    }

    // One worker does all work with the file in order: what has been appended can be read.
    private void ReadOn()
    {
        if (_file is null || _isReading || _memory.IsFull) return;
        if (_readTo == _file.Length)
        {
            _file.Delete();
            _file = null;
            _readTo = 0;
            return;
        }

        _isReading = true;
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.Read,
            Path = _file.Path,
            Offset = _readTo,
            MaxBytes = (int)Math.Min(PieceBytes, _file.Length - _readTo),
            WhenDone = work => HasRead((FileWork)work),
        });
    }

    private void HasRead(FileWork work)
    {
        if (_isOver) return;
        _isReading = false;
        if (work.Fault != FileFault.None || work.Result.Length == 0)
        {
            whenWritten(work.Fault == FileFault.None ? "premature end of the file" : work.Error);
            return;
        }

        _readTo += work.Result.Length;
        _memory.Append(work.Result);
        ReadOn();
    }
}
