// The snapshot that a primary sends after +FULLRESYNC, in one of three forms:
//
//   "$" length CRLF  bytes                      from a file, whose length is known
//   "$EOF:" mark CRLF  bytes  mark              while it is created; the mark is 40 random characters
//   "$PARTS:" length CRLF  part…  "." CRLF      between Hexad nodes; the length is 0 if it is unknown
//
//   part = "+" length CRLF bytes                of the snapshot
//        | "*" length CRLF bytes                of the stream that follows it
//
// Until the snapshot is ready, the primary sends line feeds to keep the connection alive. After the second mark, it sends nothing until the
// replica has acknowledged. So the mark can only be in the last 40 bytes received.
using System;
using System.Text;
using Hexad.Core;

namespace Hexad.Replication;

/// <summary>Receives the contents of a snapshot.</summary>
public interface ISnapshotSink
{
    /// <summary>The next bytes of the snapshot.</summary>
    void Payload(ReadOnlySpan<byte> bytes);

    /// <summary>The next bytes of the stream that follows the snapshot. They arrive before the snapshot is complete.</summary>
    void Stream(ReadOnlySpan<byte> bytes);
}

/// <summary>The state of the transfer.</summary>
public enum SnapshotProgress
{
    /// <summary>More bytes are needed.</summary>
    More,

    /// <summary>The snapshot is complete.</summary>
    Complete,

    /// <summary>The primary has sent an error, or no snapshot; see <see cref="SnapshotReceiver.Fault"/>.</summary>
    Faulty,
}

/// <summary>Receives one snapshot.</summary>
public sealed class SnapshotReceiver(ISnapshotSink sink)
{
    private const int MarkBytes = 40;
    private const int MaxLineLength = 1024;
    private readonly byte[] _line = new byte[MaxLineLength];
    private readonly byte[] _mark = new byte[MarkBytes];
    private readonly byte[] _tail = new byte[MarkBytes];
    private int _lineLength;
    private int _tailLength;
    private Form _form;
    private long _partLeft;
    private bool _partIsStream;

    private enum Form
    {
        Unknown, Counted, Marked, InParts,
    }

    /// <summary>The length of the snapshot in bytes; 0 if it is unknown.</summary>
    public long Total { get; private set; }

    /// <summary>The number of bytes received.</summary>
    public long Received { get; private set; }

    /// <summary>Whether a mark ends the snapshot, because its length was unknown.</summary>
    public bool IsMarked => _form == Form.Marked;

    /// <summary>Whether the first line has been received.</summary>
    public bool HasBegun => _form != Form.Unknown;

    /// <summary>Why the transfer failed; for the log.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>Processes received bytes. <paramref name="used"/> is the number of them that belonged to the snapshot.</summary>
    public SnapshotProgress Receive(ReadOnlySpan<byte> bytes, out int used)
    {
        used = 0;
        while (_form == Form.Unknown)
        {
            if (!TryLine(bytes, ref used, out ReadOnlySpan<byte> line))
                return Fault.Length > 0 ? SnapshotProgress.Faulty : SnapshotProgress.More;
            if (!line.IsEmpty && !Begin(line)) return SnapshotProgress.Faulty;
        }

        if (_form == Form.InParts) return ReceiveParts(bytes, ref used);
        ReadOnlySpan<byte> rest = bytes[used..];
        if (_form == Form.Marked)
        {
            used = bytes.Length;
            return DeliverUpToMark(rest);
        }

        int part = (int)Math.Min(rest.Length, Total - Received);
        used += part;
        Deliver(rest[..part]);
        return Received == Total ? SnapshotProgress.Complete : SnapshotProgress.More;
    }

    // Returns a whole line without its end, or false if the rest of it has not arrived.
    private bool TryLine(ReadOnlySpan<byte> bytes, ref int used, out ReadOnlySpan<byte> line)
    {
        line = default;
        while (used < bytes.Length)
        {
            byte b = bytes[used++];
            if (b == '\n')
            {
                line = _line.AsSpan(0, _lineLength).TrimEnd((byte)'\r');
                _lineLength = 0;
                return true;
            }

            if (_lineLength == MaxLineLength)
            {
                Fail("the line before the snapshot is too long");
                return false;
            }

            _line[_lineLength++] = b;
        }

        return false;
    }

    private bool Begin(ReadOnlySpan<byte> line)
    {
        if (line[0] == '-')
        {
            Fail($"MASTER aborted replication with an error: {Encoding.Latin1.GetString(line[1..])}");
            return false;
        }

        if (line.StartsWith("$EOF:"u8) && line.Length == 5 + MarkBytes)
        {
            line[5..].CopyTo(_mark);
            _form = Form.Marked;
            return true;
        }

        bool isInParts = line.StartsWith("$PARTS:"u8);
        if (line[0] == '$' && NumberText.TryInt64(line[(isInParts ? 7 : 1)..], out long length) && length >= 0)
        {
            Total = length;
            _form = isInParts ? Form.InParts : Form.Counted;
            return true;
        }

        Fail($"Bad protocol from MASTER, the first byte is not '$' (we received '{Encoding.Latin1.GetString(line)}'), " +
            "are you sure the host and port are right?");
        return false;
    }

    private SnapshotProgress ReceiveParts(ReadOnlySpan<byte> bytes, ref int used)
    {
        while (used < bytes.Length)
        {
            if (_partLeft > 0)
            {
                ReadOnlySpan<byte> piece = bytes[used..];
                piece = piece[..(int)Math.Min(piece.Length, _partLeft)];
                used += piece.Length;
                _partLeft -= piece.Length;
                if (_partIsStream) sink.Stream(piece);
                else Deliver(piece);
                continue;
            }

            if (!TryLine(bytes, ref used, out ReadOnlySpan<byte> line)) break;
            if (line.SequenceEqual("."u8)) return SnapshotProgress.Complete;
            if (line.IsEmpty || (line[0] != '+' && line[0] != '*') || !NumberText.TryInt64(line[1..], out _partLeft) || _partLeft < 0)
                return Fail($"Bad protocol from MASTER: '{Encoding.Latin1.GetString(line)}' between two parts of the snapshot");
            _partIsStream = line[0] == '*';
        }

        return Fault.Length > 0 ? SnapshotProgress.Faulty : SnapshotProgress.More;
    }

    // The last 40 bytes may be the mark, so they are held back.
    private SnapshotProgress DeliverUpToMark(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length >= MarkBytes)
        {
            Deliver(_tail.AsSpan(0, _tailLength));
            Deliver(bytes[..^MarkBytes]);
            bytes[^MarkBytes..].CopyTo(_tail);
            _tailLength = MarkBytes;
        }
        else
        {
            int over = Math.Max(0, _tailLength + bytes.Length - MarkBytes);
            Deliver(_tail.AsSpan(0, over));
            _tail.AsSpan(over, _tailLength - over).CopyTo(_tail);
            _tailLength -= over;
            bytes.CopyTo(_tail.AsSpan(_tailLength));
            _tailLength += bytes.Length;
        }

        return _tailLength == MarkBytes && _tail.AsSpan().SequenceEqual(_mark) ? SnapshotProgress.Complete : SnapshotProgress.More;
    }

    private void Deliver(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        Received += bytes.Length;
        sink.Payload(bytes);
    }

    private SnapshotProgress Fail(string why)
    {
        Fault = why;
        return SnapshotProgress.Faulty;
    }
}
