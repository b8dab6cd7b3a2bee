using System;
using System.Buffers.Text;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Messaging;

/// <summary>
/// Publishes keyspace notifications on the channels <c>__keyspace@db__:key</c> (message: the event) and <c>__keyevent@db__:event</c>
/// (message: the key). As Redis: not over the cluster bus.
/// </summary>
internal sealed class KeyspaceNotifier(EngineServices services, KeySlots slots, PubSubModule pubSub)
{
    private byte[] _channel = new byte[128];

    /// <summary>Publishes an event of an enabled class.</summary>
    public void Notify(string what, ReadOnlySpan<byte> key, int database)
    {
        if (slots.Move is { } move && move.Moves(MovingKeyNames.Unparked(key)))
        {
            // Clients cannot use such a key, so these events come from its move.
            if (what is "del" or "restore" or "rename_from" or "rename_to" or "new" or "overwritten" or "keymiss") return;
            key = MovingKeyNames.Unparked(key);
        }

        if (MovingKeyNames.IsTemporary(key)) return;
        EventClass wanted = services.NotifiedClasses;
        Span<byte> argument = stackalloc byte[64];
        argument = argument[..Encoding.ASCII.GetBytes(what, argument)];
        if ((wanted & EventClass.Keyspace) != 0) pubSub.Notify(Channel("__keyspace@"u8, database, key), argument);
        if ((wanted & EventClass.Keyevent) != 0) pubSub.Notify(Channel("__keyevent@"u8, database, argument), key);
    }

    private ReadOnlySpan<byte> Channel(ReadOnlySpan<byte> prefix, int database, ReadOnlySpan<byte> rest)
    {
        int most = prefix.Length + 16 + rest.Length;
        if (_channel.Length < most) _channel = new byte[most * 2];
        prefix.CopyTo(_channel);
        int at = prefix.Length;
        Utf8Formatter.TryFormat(database, _channel.AsSpan(at), out int digits);
        at += digits;
        "__:"u8.CopyTo(_channel.AsSpan(at));
        rest.CopyTo(_channel.AsSpan(at + 3));
        return _channel.AsSpan(0, at + 3 + rest.Length);
    }
}
