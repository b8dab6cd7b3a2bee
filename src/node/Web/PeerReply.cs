using System;
using System.Text;
using Hexad.Core;

namespace Hexad.Web;

/// <summary>The kinds of replies that the dashboard gets from other nodes.</summary>
internal enum PeerReplyKind
{
    /// <summary>More bytes are needed.</summary>
    Incomplete,

    /// <summary>+OK</summary>
    Status,

    /// <summary>-ERR …</summary>
    Error,

    /// <summary>$length and the text.</summary>
    Text,

    /// <summary>None of these.</summary>
    Malformed,
}

/// <summary>A reply of another node, and the number of its bytes.</summary>
internal readonly record struct PeerReply(PeerReplyKind Kind, string Text = "", int Length = 0)
{
    /// <summary>Reads the first reply.</summary>
    public static PeerReply Read(ReadOnlySpan<byte> waiting, int maxBytes)
    {
        int end = waiting.IndexOf((byte)'\n');
        if (end < 1) return new PeerReply(PeerReplyKind.Incomplete);
        string line = TlsRefusal.AsReply(Encoding.UTF8.GetString(waiting[..(end - 1)]));
        if (line.StartsWith('-')) return new PeerReply(PeerReplyKind.Error, line[1..], end + 1);
        if (line.StartsWith('+')) return new PeerReply(PeerReplyKind.Status, line[1..], end + 1);
        if (!line.StartsWith('$') || !int.TryParse(line.AsSpan(1), out int size) || size < 0 || size > maxBytes)
            return new PeerReply(PeerReplyKind.Malformed);
        int length = end + 1 + size + 2;
        return waiting.Length < length
            ? new PeerReply(PeerReplyKind.Incomplete)
            : new PeerReply(PeerReplyKind.Text, Encoding.UTF8.GetString(waiting.Slice(end + 1, size)), length);
    }
}
