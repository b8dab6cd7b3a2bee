using System;
using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>A snapshot on its way to a file, which gets its name when it is complete.</summary>
internal sealed class SnapshotFile : ISnapshotTarget
{
    private const long MaxWaitingBytes = 8L << 20;
    private readonly StorageModule _storage;
    private readonly TemporaryFile _file;
    private readonly Action<string?> _whenDone;

    /// <param name="node">The node.</param>
    /// <param name="path">The file's name in the end.</param>
    /// <param name="kind">See <see cref="TemporaryFiles.Begin"/>.</param>
    /// <param name="syncsInSteps">See <see cref="TemporaryFile.SyncsInSteps"/>.</param>
    /// <param name="whenDone">Called with how it ended: null, or what went wrong.</param>
    public SnapshotFile(NodeState node, StorageModule storage, string path, string kind, bool syncsInSteps, Action<string?> whenDone)
    {
        _storage = storage;
        Path = path;
        _whenDone = whenDone;
        _file = new TemporaryFile(node, storage, kind, Written) { SyncsInSteps = syncsInSteps };
    }

    /// <summary>The file's name in the end.</summary>
    public string Path { get; }

    /// <summary>Number of bytes so far.</summary>
    public long Length => _file.Length;

    /// <inheritdoc/>
    public long WaitingBytes => _file.WaitingBytes;

    /// <inheritdoc/>
    public bool IsFull => WaitingBytes >= MaxWaitingBytes;

    /// <inheritdoc/>
    public bool IsGone { get; private set; }

    /// <inheritdoc/>
    public void Take(ReadOnlyMemory<byte> bytes) => _file.Append(bytes);

    /// <inheritdoc/>
    public void Complete() => _file.MoveTo(Path, fault =>
    {
        if (fault is null) End(null);
        else Abort($"Error moving temp DB file on the final destination: {fault}");
    });

    /// <inheritdoc/>
    public void Abort(string why)
    {
        if (IsGone) return;
        _file.Delete();
        End(why);
    }

    private void Written(string? fault)
    {
        if (fault is not null) Abort($"Write error saving DB on disk: {fault}");
        _storage.Persistence.Advance();
    }

    private void End(string? fault)
    {
        IsGone = true;
        _whenDone(fault);
    }
}
