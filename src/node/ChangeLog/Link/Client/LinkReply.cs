using System;
using System.Text;
using Hexad.Core;

namespace Hexad.ChangeLog;

/// <summary>What the bytes so far are.</summary>
internal enum LinkReplyKind
{
    Incomplete,
    Status,
    Error,
    Bulk,
    Malformed,
}

/// <summary>Reads the one reply to a request. Its memory grows with what has arrived, not with what the peer announces.</summary>
internal sealed class LinkReply(int maxBulkBytes)
{
    private const int MaxLineBytes = 4096;

    private byte[] _bytes = [];
    private int _length, _bodyAt, _bodyLength;

    /// <summary>Of a status or an error.</summary>
    public string Text { get; private set; } = "";

    public ReadOnlyMemory<byte> Body => _bytes.AsMemory(_bodyAt, _bodyLength);

    // Before the first line is complete, a bulk may follow it.
    private long MaxLength => _bodyAt > 0 ? _bodyAt + _bodyLength + 2L : MaxLineBytes + maxBulkBytes + 2L;

    public LinkReplyKind Add(ReadOnlySpan<byte> bytes)
    {
        long needed = (long)_length + bytes.Length;
        if (needed > MaxLength) return LinkReplyKind.Malformed;
        if (needed > _bytes.Length) Array.Resize(ref _bytes, (int)Math.Clamp(4L * _length, needed, MaxLength));
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
        ReadOnlySpan<byte> all = _bytes.AsSpan(0, _length);
        if (_bodyAt == 0 && ReadLine(all) is var kind && kind != LinkReplyKind.Bulk) return kind;
        return _length < MaxLength ? LinkReplyKind.Incomplete
            : _length == MaxLength && all.EndsWith("\r\n"u8) ? LinkReplyKind.Bulk : LinkReplyKind.Malformed;
    }

    private LinkReplyKind ReadLine(ReadOnlySpan<byte> all)
    {
        bool lacksType = all is [not ((byte)'+' or (byte)'-' or (byte)'$'), ..];
        if (lacksType && !TlsRefusal.MayMatch(all)) return LinkReplyKind.Malformed;
        int end = all[..Math.Min(all.Length, MaxLineBytes)].IndexOf("\r\n"u8);
        if (end < 0) return all.Length < MaxLineBytes ? LinkReplyKind.Incomplete : LinkReplyKind.Malformed;
        if (all[0] != '$')
        {
            Text = Encoding.Latin1.GetString(lacksType ? all[..end] : all[1..end]);
            return end + 2 < all.Length ? LinkReplyKind.Malformed : all[0] == '+' ? LinkReplyKind.Status : LinkReplyKind.Error;
        }

        if (!NumberText.TryInt64(all[1..end], out long length) || length < 0 || length > maxBulkBytes) return LinkReplyKind.Malformed;
        (_bodyAt, _bodyLength) = (end + 2, (int)length);
        return LinkReplyKind.Bulk;
    }
}
