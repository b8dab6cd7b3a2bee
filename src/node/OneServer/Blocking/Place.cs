using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire;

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
    /// <summary>Whether what the client gets is gone for the others.</summary>
    public bool Takes => Type != ObjectType.Stream || IsOfGroup;

    public static Place? Read(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        (long id, long timeoutMs, int keyLength) = (fields.Int64(), fields.Int64(), fields.Int32());
        var place = new Place(
            id, timeoutMs, (ObjectType)fields.Byte(), fields.Flag(), fields.Raw(keyLength).ToArray(), fields.Rest().ToArray());
        return fields.IsComplete ? place : null;
    }

    public byte[] ToBytes() =>
        new FieldWriter().Int64(Id).Int64(TimeoutMs).Int32(Key.Length).Byte((byte)Type).Flag(IsOfGroup).Raw(Key).Raw(Position).ToArray();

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
