using System;
using System.Buffers.Text;
using System.Text;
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
        if (key.SequenceEqual("{{}key-groups-move"u8)) return;
        if (slots.Move is { } move && move.Moves(UnparkedName(key)))
        {
            // Clients cannot use such a key, so these events come from its move.
            if (what is "del" or "restore" or "rename_from" or "rename_to" or "new" or "overwritten" or "keymiss") return;
            key = UnparkedName(key);
        }

        EventClass wanted = services.NotifiedClasses;
        Span<byte> argument = stackalloc byte[64];
        argument = argument[..Encoding.ASCII.GetBytes(what, argument)];
        if ((wanted & EventClass.Keyspace) != 0) pubSub.Notify(Channel("__keyspace@"u8, database, key), argument);
        if ((wanted & EventClass.Keyevent) != 0) pubSub.Notify(Channel("__keyevent@"u8, database, argument), key);
    }

    // While a key moves to another group, it is named {{NUMBER}moving:KEY.
    private static ReadOnlySpan<byte> UnparkedName(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> infix = "}moving:"u8;
        ReadOnlySpan<byte> afterNumber = key.StartsWith("{{"u8) ? key[2..].TrimStart("0123456789"u8) : default;
        return afterNumber.StartsWith(infix) ? afterNumber[infix.Length..] : key;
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
