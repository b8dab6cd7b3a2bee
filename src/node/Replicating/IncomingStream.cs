using System;
using Hexad.Core;
using Hexad.Replication;
using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.Replicating;

/// <summary>
/// The bytes of the primary's stream, until they are applied. A Hexad primary also sends them while the snapshot is transferred and loaded.
/// They are spooled then, and applied in small parts afterwards, also if the link is lost.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="storage">Has the file of the spool.</param>
/// <param name="target">Runs the commands.</param>
/// <param name="spooled">The spool has made progress, or has failed for this reason.</param>
/// <param name="failed">A command cannot be applied, for this reason.</param>
internal sealed class IncomingStream(
    NodeState node, StorageModule storage, IStreamTarget target, Action<string?> spooled, Action<string> failed)
{
    // How much of the spooled stream is applied before clients are served again.
    private const int SpoolPartBytes = 256 * 1024;

    private StreamApplier? _applier;
    private SpooledStream? _spool;
    private byte[] _spoolPart = [];
    private MonotonicMs _receivedAt;

    public bool HasSpool => _spool is not null;

    /// <summary>Whether the snapshot has been loaded, and the stream that arrived meanwhile has not been applied yet.</summary>
    public bool IsCatchingUp => _spool is not null && _applier is not null;

    /// <summary>Whether the disk of the spool is behind the link.</summary>
    public bool IsBehind => _spool is { IsBehind: true };

    public long SpooledBytes => _spool?.Length ?? 0;

    /// <summary>The bytes of commands that are incomplete, or may not run yet.</summary>
    public long PendingBytes => _applier?.Pending ?? 0;

    /// <summary>Only those that wait for more bytes, and when bytes have last arrived.</summary>
    public (long Bytes, MonotonicMs At) Arriving => (PendingBytes > 0 && target.MayApply ? PendingBytes : 0, _receivedAt);

    /// <summary>The data is that of the stream's start, so commands may be applied.</summary>
    public void Begin() => _applier = new StreamApplier(target);

    /// <summary>Drops all that has not been applied. The next handshake requests it again.</summary>
    public void End()
    {
        _applier = null;
        EndSpool();
    }

    public void DropEmptySpool()
    {
        if (_spool is { Length: 0 }) _spool = null;
    }

    public void Spool(ReadOnlySpan<byte> bytes)
    {
        ulong limit = node.Options.ClientOutputBufferLimits.Replica.HardBytes;
        _spool ??= new SpooledStream(node, storage, limit is 0 or > long.MaxValue ? long.MaxValue : (long)limit, spooled);
        _spool.Append(bytes);
    }

    /// <summary>Applies the next part of the spool. True if that was the last one.</summary>
    public bool ApplySpooled()
    {
        SpooledStream? spool = _spool;
        for (int done = 0; spool is { Next.Length: > 0 } && done < SpoolPartBytes && target.MayApply;)
        {
            // A copy, since a command may end replication and free the spool.
            ReadOnlySpan<byte> next = spool.Next;
            if (_spoolPart.Length < next.Length) _spoolPart = new byte[next.Length];
            next.CopyTo(_spoolPart);
            int length = next.Length;
            spool.Consume(length);
            done += length;
            Apply(_spoolPart.AsSpan(0, length));
            if (!ReferenceEquals(spool, _spool)) return false;
        }

        if (spool is not { Length: 0 }) return false;
        EndSpool();
        _spoolPart = [];
        return true;
    }

    public void Apply(ReadOnlySpan<byte> bytes)
    {
        // A primary that is a replica itself sends empty lines as keepalives between commands. They do not count as part of the stream.
        StreamApplier applier = _applier!;
        if (applier.Pending == 0)
            while (bytes.Length > 0 && bytes[0] == '\n') bytes = bytes[1..];
        _receivedAt = node.Now.Monotonic;
        applier.Receive(bytes);
        EndIfFailed(applier);
    }

    /// <summary>Applies the commands that have had to wait.</summary>
    public void Resume()
    {
        if (_applier is not { } applier) return;
        applier.Resume();
        EndIfFailed(applier);
    }

    private void EndIfFailed(StreamApplier applier)
    {
        // What was applied may have given this node another primary: then there is no applier any more.
        if (applier.Fault.Length == 0 || !ReferenceEquals(applier, _applier)) return;
        EndSpool();
        failed(applier.Fault);
    }

    private void EndSpool()
    {
        _spool?.Dispose();
        _spool = null;
    }
}
