using System;
using System.Text;
using Hexad.Durability;

namespace Hexad.Replication;

/// <summary>
/// The term and the life that the data of a file belongs to, in a durable shard. Other servers and older releases skip them: an RDB file
/// has the text in an aux field, and an append-only file in an annotation, before each <c>#REPL</c> that names a replication id.
///
///     #MEMBER:shard:term:life
///     #CUT                        a tool has removed the end of the file: the life is over
/// </summary>
/// <param name="Marker">The last marker in the stream, or none.</param>
/// <param name="Life">The life of the node that wrote the file; none outside a durable shard.</param>
public readonly record struct MemberNote(TermMarker Marker, Life Life)
{
    /// <summary>The annotation that ends a life.</summary>
    public static ReadOnlySpan<byte> Cut => "#CUT\r\n"u8;

    /// <summary>The text for an aux field; empty without a life.</summary>
    public string Text => Life.IsNone ? "" : $"{Marker}:{Life}";

    /// <summary>The beginning of the annotation.</summary>
    public static ReadOnlySpan<byte> Prefix => "#MEMBER:"u8;

    /// <summary>Reads <see cref="Text"/>. Any other text names no life.</summary>
    public static MemberNote Parse(string text) =>
        text.LastIndexOf(':') is >= 0 and var colon && TermMarker.TryParse(text[..colon], out TermMarker marker)
        && Life.TryParse(text[(colon + 1)..], out Life life) ? new MemberNote(marker, life) : default;

    /// <summary>Reads an annotation; false if it is about something else.</summary>
    public static bool TryRead(ReadOnlySpan<byte> line, out MemberNote note)
    {
        bool isNote = line.StartsWith(Prefix);
        note = isNote ? Parse(Encoding.ASCII.GetString(line[Prefix.Length..]).TrimEnd()) : default;
        return isNote;
    }

    /// <summary>The annotation; empty without a life.</summary>
    public byte[] ToLine() => Life.IsNone ? [] : [.. Prefix, .. Encoding.ASCII.GetBytes(Text), .. "\r\n"u8];
}
