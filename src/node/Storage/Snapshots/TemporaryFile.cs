using System;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>
/// A temporary file while it is written: a dump that is not whole yet, or a snapshot on its way to or from a replica.
///
/// <code>
///   Append × n ─▶ MoveTo       or  Delete, at any time
/// </code>
///
/// The disk may be slower than the writer, who stops while too many bytes wait (<see cref="WaitingBytes"/>).
/// </summary>
public sealed class TemporaryFile
{
    private const long SyncAfterBytes = 4L << 20;
    private readonly NodeState _node;
    private readonly Action<string?> _whenWritten;
    private int _waiting;
    private bool _isOver;
    private long _unsyncedBytes;

    /// <param name="node">The node.</param>
    /// <param name="kind">See <see cref="TemporaryFiles.Begin"/>.</param>
    /// <param name="whenWritten">Called when something has been written, or with the system's words for what went wrong.</param>
    public TemporaryFile(NodeState node, StorageModule storage, string kind, Action<string?> whenWritten)
    {
        _node = node;
        _whenWritten = whenWritten;
        Path = storage.TemporaryFiles.Begin(kind);
        Submit(FileVerb.Truncate, default);
    }

    /// <summary>Where it is.</summary>
    public string Path { get; }

    /// <summary>
    /// Whether the file is flushed to disk in steps while it is written. If not, the system may collect all of it and write it at once,
    /// which delays everyone else who uses the disk.
    /// </summary>
    public bool SyncsInSteps { get; init; }

    /// <summary>Number of bytes, those that wait included.</summary>
    public long Length { get; private set; }

    /// <summary>Number of bytes that wait to be written.</summary>
    public long WaitingBytes { get; private set; }

    /// <summary>Whether everything has been written.</summary>
    public bool IsWritten => _waiting == 0;

    /// <summary>Adds bytes, which must not change while they wait.</summary>
    public void Append(ReadOnlyMemory<byte> bytes)
    {
        Length += bytes.Length;
        WaitingBytes += bytes.Length;
        Submit(FileVerb.Append, bytes);
        _unsyncedBytes += bytes.Length;
        if (!SyncsInSteps || _unsyncedBytes < SyncAfterBytes) return;
        _unsyncedBytes = 0;
        Submit(FileVerb.Sync, default);
    }

    /// <summary>
    /// Waits until all bytes are on disk, and renames the file only then. So a file with the final name is always complete.
    /// <paramref name="whenMoved"/> is called with what went wrong, or null.
    /// </summary>
    public void MoveTo(string path, Action<string?> whenMoved)
    {
        _waiting++;
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.Sync,
            Path = Path,
            WhenDone = work =>
            {
                Written((FileWork)work);
                if (!_isOver) Rename(path, whenMoved);
            },
        });
    }

    /// <summary>Deletes the file; nothing is reported any more.</summary>
    public void Delete()
    {
        if (_isOver) return;
        _isOver = true;
        _node.Host.Submit(new FileWork { Worker = Worker.Snapshot, Verb = FileVerb.Delete, Path = Path });
    }

    private void Submit(FileVerb verb, ReadOnlyMemory<byte> bytes)
    {
        _waiting++;
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = verb,
            Path = Path,
            Bytes = bytes,
            WhenDone = work => Written((FileWork)work),
        });
    }

    private void Written(FileWork work)
    {
        _waiting--;
        WaitingBytes -= work.Bytes.Length;
        if (!_isOver) _whenWritten(work.Fault == FileFault.None ? null : work.Error);
    }

    private void Rename(string path, Action<string?> whenMoved) => _node.Host.Submit(new FileWork
    {
        Worker = Worker.Snapshot,
        Verb = FileVerb.Rename,
        Path = Path,
        OtherPath = path,
        WhenDone = work =>
        {
            if (_isOver) return;
            _isOver = ((FileWork)work).Fault == FileFault.None;
            whenMoved(_isOver ? null : ((FileWork)work).Error);
        },
    });
}
