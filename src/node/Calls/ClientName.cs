using System;
using System.Buffers.Binary;
using System.Text;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>Who a call is made for: the id that the client has at its node, and its address.</summary>
internal readonly record struct ClientName(long Id, Endpoint Address)
{
    private const int FixedBytes = 10;

    public static ClientName Of(Session session) => new(session.Id, session.Link?.Remote ?? Endpoint.None);

    public static ClientName? Read(ReadOnlySpan<byte> bytes) => bytes.Length < FixedBytes ? null : new ClientName(
        BinaryPrimitives.ReadInt64LittleEndian(bytes),
        new Endpoint(Encoding.Latin1.GetString(bytes[FixedBytes..]), BinaryPrimitives.ReadUInt16LittleEndian(bytes[8..])));

    public byte[] ToBytes()
    {
        string address = Address.IsNone ? "" : Address.Address;
        var bytes = new byte[FixedBytes + address.Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Id);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(8), (ushort)Address.Port);
        Encoding.Latin1.GetBytes(address, bytes.AsSpan(FixedBytes));
        return bytes;
    }
}

/// <summary>What a call depends on besides its arguments. Without a user, it is made for the node itself.</summary>
internal sealed record ClientSettings(string? User, int Database, bool Resp3, SessionFlags Flags, bool Tracks)
{
    public const SessionFlags Carried = SessionFlags.NoTouch | SessionFlags.NoEvict | SessionFlags.SkipsCommit | SessionFlags.ImportSource;
    private const int FixedBytes = 11;

    public bool FitsFrame => FixedBytes + (User?.Length ?? 0) <= Frame.MaxPayloadBytes;

    public static ClientSettings Of(Session? session) => session is null
        ? new(null, 0, false, SessionFlags.None, false)
        : new(session.User?.Name, session.Db.Index, session.Resp3, session.Flags & Carried, session.Tracking is not null);

    public static ClientSettings? Read(ReadOnlySpan<byte> bytes) => bytes.Length < FixedBytes ? null : new ClientSettings(
        bytes[9] == 0 ? null : Encoding.Latin1.GetString(bytes[FixedBytes..]), BinaryPrimitives.ReadInt32LittleEndian(bytes), bytes[8] != 0,
        (SessionFlags)BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]) & Carried, bytes[10] != 0);

    public bool Describes(Session session) =>
        Database == session.Db.Index && Resp3 == session.Resp3 && Flags == (session.Flags & Carried) && User == session.User?.Name
        && Tracks == session.Tracking is not null;

    public byte[] ToBytes()
    {
        var bytes = new byte[FixedBytes + (User?.Length ?? 0)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Database);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(4), (uint)Flags);
        (bytes[8], bytes[9], bytes[10]) = (Convert.ToByte(Resp3), Convert.ToByte(User is not null), Convert.ToByte(Tracks));
        Encoding.Latin1.GetBytes(User, bytes.AsSpan(FixedBytes));
        return bytes;
    }
}
