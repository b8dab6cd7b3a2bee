using System;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Replication;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>
/// The place in the replication history to which the data of a file belongs. A node that finds it can continue from there after a restart,
/// without a full copy. RDB files have it in their aux fields. In the append-only file it is an annotation after each append, and can be
/// continued only at the very end: what follows is part of an append that was cut off, or was written by another server.
///
///     #REPL:offset:database:id     the id only where it differs from that of the annotation before
/// </summary>
/// <param name="Id">The replication id; none if there is no history to continue.</param>
/// <param name="Offset">The replication offset.</param>
/// <param name="Database">The database that the stream has selected.</param>
public readonly record struct ReplicationPlace(ReplicationId Id, ReplicationOffset Offset, int Database)
{
    private const int MaxLineBytes = 128;

    /// <summary>Whether the file has commands after this place.</summary>
    public bool IsPassed { get; init; }

    /// <summary>Whether a command before this place has failed, so that the data lacks a write.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>Whether it has been read from an append-only file.</summary>
    public bool IsFromLog { get; init; }

    /// <summary>The term and the life of the data, in a durable shard.</summary>
    public MemberNote Member { get; init; }

    /// <summary>The place that an RDB file names.</summary>
    public static ReplicationPlace Of(RdbFacts facts) =>
        new(facts.ReplicationId, facts.ReplicationOffset, facts.StreamDatabase) { Member = MemberNote.Parse(facts.Member) };

    /// <summary>Reads an annotation; false if it is about something else. <paramref name="id"/> is that of the annotation before.</summary>
    public static bool TryRead(ReadOnlySpan<byte> line, ReplicationId id, out ReplicationPlace place)
    {
        place = default;
        if (line.Length > MaxLineBytes || !line.StartsWith("#REPL:"u8)) return false;
        line = line["#REPL:".Length..].TrimEnd(" \t\r\n"u8);
        MemoryExtensions.SpanSplitEnumerator<byte> parts = line.Split((byte)':');
        if (!parts.MoveNext() || !long.TryParse(line[parts.Current], CultureInfo.InvariantCulture, out long offset)) return false;
        if (!parts.MoveNext() || !int.TryParse(line[parts.Current], CultureInfo.InvariantCulture, out int database)) return false;
        if (parts.MoveNext()) id = HexId.TryParse(line[parts.Current], out HexId named) ? new ReplicationId(named) : default;
        place = new ReplicationPlace(id, new ReplicationOffset(offset), database);
        return true;
    }

    /// <summary>Whether both belong to one history, term and life.</summary>
    public bool IsNamedLike(in ReplicationPlace other) => Id == other.Id && Member == other.Member;

    /// <summary>Adds the annotation to commands for the append-only file.</summary>
    public void Write(CommandEncoder to, bool withId)
    {
        if (withId) to.AddEncoded(Member.ToLine());
        Span<byte> line = stackalloc byte[MaxLineBytes];
        bool fits = Utf8.TryWrite(line, CultureInfo.InvariantCulture, $"#REPL:{Offset.Value}:{Database}", out int length);
        Invariant.That(fits);
        to.AddEncoded(line[..length]);
        if (withId) to.AddEncoded(Encoding.ASCII.GetBytes($":{Id}"));
        to.AddEncoded("\r\n"u8);
    }
}
