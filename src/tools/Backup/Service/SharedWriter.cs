using System;
using System.Collections.Generic;
using System.IO;
using System.Threading;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>
/// The <see cref="HistoryWriter"/> of all duties. None waits for a node while it has the lock. After an error of the disk, the next use
/// opens the directory again, and finds it as of the last commit.
/// </summary>
internal sealed class SharedWriter(HistoryFolder folder, ServiceLog log) : IDisposable
{
    private readonly ToolLock _lock = new();
    private HistoryWriter? _writer;
    private bool _isDisposed;

    public HistoryFolder Folder => folder;

    /// <summary>A stamp that the span should reach at once, also in an idle cluster; 0 for none.</summary>
    public long AwaitedStamp { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The span that is being written; null if there is none.</summary>
    public HistorySpan? Span => Use(static writer => writer.Span);

    /// <summary>The nodes of the cluster, as last known.</summary>
    public IReadOnlyList<ClusterMember> Members =>
        Use(static writer => (writer.Span ?? (writer.Index.Spans is [.., var last] ? last : null))?.Members ?? []);

    public void Use(Action<HistoryWriter> action) => Use(writer =>
    {
        action(writer);
        return true;
    });

    public T Use<T>(Func<HistoryWriter, T> function)
    {
        using (_lock.Enter())
        {
            if (_isDisposed) throw new IOException("The backup has stopped.");
            try
            {
                return function(_writer ?? Open());
            }
            catch (Exception e) when (HistoryFolder.IsFault(e))
            {
                _writer?.Dispose();
                _writer = null;
                throw;
            }
        }
    }

    /// <summary>Ends the span that is being written, if there is one.</summary>
    public void EndSpan(SpanEnding ending, string reason) => Use(writer =>
    {
        if (writer.Span is not { } span) return;
        writer.EndSpan(ending);
        log.Note($"The history has a gap from {TimeText.Of(span.Last + 1)} until the next snapshot: {reason}");
    });

    public void Dispose()
    {
        using (_lock.Enter())
        {
            _isDisposed = true;
            _writer?.Dispose();
        }
    }

    private HistoryWriter Open()
    {
        _writer = new HistoryWriter(folder);
        if (_writer.Index.Spans is not [.., { Ending: SpanEnding.None }]) return _writer;
        if (_writer.Resume() is { } fault) log.Note($"The history cannot be continued: {fault}");
        return _writer;
    }
}
