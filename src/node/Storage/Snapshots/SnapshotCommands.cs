using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>
/// Writes the records of a snapshot as commands that create the same keys: those that add the parts of a value (RPUSH, HSET, …), or one
/// RESTORE if its type has none.
/// </summary>
/// <param name="form">The form of the payloads.</param>
/// <param name="isLfu">Whether keys have a counter of use instead of an idle time.</param>
public sealed class SnapshotCommands(RdbForm form, bool isLfu) : IDisposable
{
    private readonly DumpPayload _payload = new() { Form = form };

    /// <summary>Adds a key, or a part of one, in commands that a person can read if its type has them.</summary>
    public void AddReadable(SnapshotRecord record, CommandEncoder to)
    {
        DataType type = DataTypes.Of(record.Type);
        if (!type.HasCommands)
        {
            Gather(record, to);
            return;
        }

        if (record.IsFirst && record.Encoding >= ObjectEncoding.HashTable) ValueCommands.Begin(to, "DEL"u8, record.Key, 0);
        type.WriteCommands(record, to);
        if (!record.IsLast || !record.HasExpiry) return;
        ValueCommands.Begin(to, "PEXPIREAT"u8, record.Key, 1);
        to.Add(record.Expiry.Value);
    }

    /// <inheritdoc/>
    public void Dispose() => _payload.Dispose();

    private void Gather(SnapshotRecord part, CommandEncoder to)
    {
        if (part.IsFirst) _payload.Begin(part.Type, part.Encoding, part.ItemCount, part.Value);
        _payload.Part(part.Value);
        if (!part.IsLast) return;
        ValueCommands.Begin(to, "RESTORE"u8, part.Key, 6);
        to.Add(part.HasExpiry ? part.Expiry.Value : 0);
        to.Add(_payload.End());
        to.Add("REPLACE"u8);
        to.Add("ABSTTL"u8);
        to.Add(isLfu ? "FREQ"u8 : "IDLETIME"u8);
        to.Add(isLfu ? part.Frequency : part.IdleSeconds);
    }
}
