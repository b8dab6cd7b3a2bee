using System;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>What a key held before a command gave it a whole new value, for the notifications of the classes o and c.</summary>
public readonly struct Replacement
{
    private readonly ObjectType _type;

    /// <summary>Notes the entry of the key, found or not, before it is replaced.</summary>
    public Replacement(EntryRef old) => (Existed, _type) = (old.Found, old.Found ? old.Type : default);

    public bool Existed { get; }

    /// <summary>Publishes "overwritten" if the key existed, and "type_changed" if it had another type than now.</summary>
    public void Notify(in CommandContext call, ReadOnlySpan<byte> key, Database db, ObjectType type)
    {
        if (Existed) call.Notify(EventClass.Overwritten, "overwritten", key, db);
        if (Existed && _type != type) call.Notify(EventClass.TypeChanged, "type_changed", key, db);
    }
}
