using System;
using System.Text;
using Hexad.Cluster;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Calls;

/// <summary>Who a call is made for: the id that the client has at its node, and its address.</summary>
internal readonly record struct ClientName(long Id, Endpoint Address)
{
    private const int FixedBytes = sizeof(long) + sizeof(ushort);

    /// <summary>The number of bytes that <see cref="Write"/> adds.</summary>
    public int Length => FixedBytes + Host.Length;

    private string Host => Address.IsNone ? "" : Address.Address;

    public static ClientName Of(Session session) => new(session.Id, session.Link?.Remote ?? Endpoint.None);

    public static ClientName? Read(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        (long id, int port, string host) = (fields.Int64(), fields.UInt16(), Encoding.Latin1.GetString(fields.Rest()));
        return fields.IsComplete ? new ClientName(id, new Endpoint(host, port)) : null;
    }

    public FieldWriter Write(FieldWriter fields) => fields.Int64(Id).UInt16((ushort)Address.Port).RawText(Host);
}

/// <summary>What a call depends on besides its arguments. Without a user, it is made for the node itself.</summary>
internal sealed record ClientSettings(string? User, int Database, bool Resp3, SessionFlags Flags, bool Tracks)
{
    public const SessionFlags Carried = SessionFlags.NoTouch | SessionFlags.NoEvict | SessionFlags.SkipsCommit | SessionFlags.ImportSource;
    private const int FixedBytes = 2 * sizeof(int) + 3;

    /// <summary>Those of a call that a node makes for itself.</summary>
    public static ClientSettings OfNode { get; } = new(null, 0, false, SessionFlags.None, false);

    /// <summary>That of CLIENT SETNAME, for the logs of calls. It follows the user after a space, which neither can contain.</summary>
    public byte[] Name { get; private init; } = [];

    /// <summary>The number of bytes that <see cref="Write"/> adds.</summary>
    public int Length => FixedBytes + (User?.Length ?? 0) + (Name.Length == 0 ? 0 : 1 + Name.Length);

    public bool FitsFrame => Length <= Frame.MaxPayloadBytes;

    public static ClientSettings Of(Session? session) => session is null
        ? OfNode
        : new(session.User?.Name, session.Db.Index, session.Resp3, session.Flags & Carried, session.Tracking is not null)
        {
            Name = session.Name,
        };

    public static ClientSettings? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length == FixedBytes && !bytes.ContainsAnyExcept((byte)0)) return OfNode;
        var fields = new FieldReader(bytes);
        (int database, SessionFlags flags) = (fields.Int32(), (SessionFlags)fields.Int32() & Carried);
        (bool resp3, bool hasUser, bool tracks) = (fields.Flag(), fields.Flag(), fields.Flag());
        ReadOnlySpan<byte> rest = fields.Rest();
        int space = rest.IndexOf((byte)' ');
        string? user = hasUser ? Encoding.Latin1.GetString(space < 0 ? rest : rest[..space]) : null;
        byte[] name = space < 0 ? [] : rest[(space + 1)..].ToArray();
        return fields.IsComplete ? new ClientSettings(user, database, resp3, flags, tracks) { Name = name } : null;
    }

    public bool Describes(Session session) =>
        Database == session.Db.Index && Resp3 == session.Resp3 && Flags == (session.Flags & Carried) && User == session.User?.Name
        && Tracks == session.Tracking is not null && ReferenceEquals(Name, session.Name);

    public FieldWriter Write(FieldWriter fields)
    {
        fields.Int32(Database).Int32((int)Flags).Flag(Resp3).Flag(User is not null).Flag(Tracks).RawText(User);
        return Name.Length == 0 ? fields : fields.Byte((byte)' ').Raw(Name);
    }
}
