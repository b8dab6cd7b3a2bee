using System;
using System.Buffers.Binary;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.OneServer;

/// <summary>A place in the queue of a key, as the client's node asks the owner for it.</summary>
/// <param name="Id">Names it in signs.</param>
/// <param name="TimeoutMs">For how long it is kept; 0 means until it is cancelled.</param>
/// <param name="Type">The type of value that the client waits for.</param>
/// <param name="IsOfGroup">Whether <paramref name="Position"/> is the name of a group.</param>
/// <param name="Key">The key.</param>
/// <param name="Position">For a stream: the ID after which entries are wanted, or the group that has it.</param>
internal sealed record Place(long Id, long TimeoutMs, ObjectType Type, bool IsOfGroup, byte[] Key, byte[] Position)
{
    // id (8) timeout (8) length of the key (4) type (1) is of group (1), then the key and the position
    private const int HeadBytes = 22;

    /// <summary>Whether what the client gets is gone for the others.</summary>
    public bool Takes => Type != ObjectType.Stream || IsOfGroup;

    public static Place? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeadBytes) return null;
        int length = BinaryPrimitives.ReadInt32LittleEndian(bytes[16..]);
        ReadOnlySpan<byte> rest = bytes[HeadBytes..];
        return (uint)length > rest.Length ? null : new Place(
            BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]), (ObjectType)bytes[20],
            bytes[21] != 0, rest[..length].ToArray(), rest[length..].ToArray());
    }

    public byte[] ToBytes()
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        BinaryPrimitives.WriteInt64LittleEndian(head, Id);
        BinaryPrimitives.WriteInt64LittleEndian(head[8..], TimeoutMs);
        BinaryPrimitives.WriteInt32LittleEndian(head[16..], Key.Length);
        (head[20], head[21]) = ((byte)Type, IsOfGroup ? (byte)1 : (byte)0);
        return [.. head, .. Key, .. Position];
    }

    /// <summary>Whether the client's command would not block with this value. A group that has gone is an error.</summary>
    public bool IsServedBy(EntryRef entry)
    {
        if (!entry.Found || entry.Type != Type) return IsOfGroup;
        if (Type != ObjectType.Stream) return true;
        StreamId after;
        if (!IsOfGroup) _ = StreamIdText.TryParse(Position, 0, out after);
        else if (StreamGroups.Find(entry.Root, Position) is { Found: true } group) after = group.LastId;
        else return true;
        return StreamTree.FactsOf(entry.Root).Length > 0 && StreamTree.LastIdOf(entry.Root) > after;
    }
}
