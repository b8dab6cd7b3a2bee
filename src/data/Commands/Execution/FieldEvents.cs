// Notifications that name the hash fields that a call has changed (the classes S, T, I and V of notify-keyspace-events):
//
//   S   __subkeyspace@0__:key               hset|1:a,2:bb
//   T   __subkeyevent@0__:hset              3:key|1:a,2:bb
//   I   __subkeyspaceitem@0__:key\nfield    hset                 one for each field; none if the key has a line feed
//   V   __subkeyspaceevent@0__:hset|key     1:a,2:bb
using System;
using System.Buffers;
using System.Text;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>Publishes the notifications about fields.</summary>
public sealed class FieldEvents(CommandServices services)
{
    private const int KeptBytes = 64 * 1024;

    private ArrayBufferWriter<byte> _channel = new(), _message = new();

    /// <summary>A buffer for the fields that a call changes.</summary>
    internal KeyBuffer Changed { get; } = new();

    /// <summary>Whether any of them is wanted.</summary>
    public static bool AreWanted(EventClass classes) => (classes & EventClass.AnyField) != 0 && (classes & EventClass.Hash) != 0;

    /// <summary>Publishes an event (lower case) about fields of a hash, if that is wanted.</summary>
    public void Publish(string eventName, ReadOnlySpan<byte> key, KeyBuffer fields, Database db)
    {
        EventClass wanted = services.NotifiedClasses;
        if (!AreWanted(wanted) || fields.Count == 0 || db.Index >= services.Databases.VisibleCount) return;
        Span<byte> name = stackalloc byte[eventName.Length];
        Encoding.ASCII.GetBytes(eventName, name);
        if ((wanted & EventClass.FieldsByKey) != 0)
        {
            Begin("__subkeyspace@"u8, db, key);
            _message.Write(name);
            _message.Write("|"u8);
            Send(fields);
        }

        if ((wanted & EventClass.FieldsByEvent) != 0)
        {
            Begin("__subkeyevent@"u8, db, name);
            AddCounted(key);
            _message.Write("|"u8);
            Send(fields);
        }

        for (int i = 0; (wanted & EventClass.EachField) != 0 && i < fields.Count && !key.Contains((byte)'\n'); i++)
        {
            Begin("__subkeyspaceitem@"u8, db, key);
            _channel.Write("\n"u8);
            _channel.Write(fields[i]);
            services.Publish(_channel.WrittenSpan, name);
        }

        if ((wanted & EventClass.FieldsByEventAndKey) != 0)
        {
            Begin("__subkeyspaceevent@"u8, db, name);
            _channel.Write("|"u8);
            _channel.Write(key);
            Send(fields);
        }

        if (_channel.Capacity + (long)_message.Capacity > KeptBytes) (_channel, _message) = (new(), new());
    }

    private void Begin(ReadOnlySpan<byte> prefix, Database db, ReadOnlySpan<byte> subject)
    {
        _channel.ResetWrittenCount();
        _message.ResetWrittenCount();
        _channel.Write(prefix);
        _channel.Write(DecimalText.Format(db.Index, stackalloc byte[DecimalText.MaxBytes]));
        _channel.Write("__:"u8);
        _channel.Write(subject);
    }

    private void Send(KeyBuffer fields)
    {
        for (int i = 0; i < fields.Count; i++)
        {
            if (i > 0) _message.Write(","u8);
            AddCounted(fields[i]);
        }

        services.Publish(_channel.WrittenSpan, _message.WrittenSpan);
    }

    private void AddCounted(ReadOnlySpan<byte> bytes)
    {
        _message.Write(DecimalText.Format(bytes.Length, stackalloc byte[DecimalText.MaxBytes]));
        _message.Write(":"u8);
        _message.Write(bytes);
    }
}
