using System;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>
/// Writes the records of a slot's snapshot as the commands that create its keys at the target.
///
/// <code>
///                    the target's shard reads parts     it has an older member
///   small value      RESTORE                            RESTORE
///   large value      RESTORE-PART …                     RPUSH, HSET, … if the type has such commands, otherwise one RESTORE
/// </code>
/// </summary>
/// <param name="form">The form of the payloads.</param>
/// <param name="isLfu">Whether keys have a counter of use instead of an idle time.</param>
/// <param name="sizes">Which values are large.</param>
/// <param name="readsParts">Whether all members of the target's shard read parts. It is asked once for each value.</param>
internal sealed class ExportedValues(RdbForm form, bool isLfu, PartSizes sizes, Func<bool> readsParts) : IDisposable
{
    private readonly DumpPayload _payload = new() { Form = form };
    private readonly SnapshotCommands _commands = new(form, isLfu);
    private Way _way;

    private enum Way
    {
        Undecided,
        Commands,
        Whole,
        WholeIfSmall,
        Parts,
    }

    /// <summary>The bytes that have been collected for one RESTORE.</summary>
    public int CollectedBytes => _payload.Written.Length;

    /// <summary>Adds a key, or a part of one.</summary>
    public void Add(SnapshotRecord record, CommandEncoder to)
    {
        if (_way == Way.Undecided)
        {
            _way = WayOf(record);
            // The source paces by the bytes that it sends. Those of a compressed part could be 88 times as much work for the target.
            _payload.Compresses = _way == Way.Whole;
        }

        if (_way != Way.Commands) AddToPayload(record, to);
        else if (!record.IsRehearsal) _commands.AddReadable(record, to);
        if (record.IsLast) _way = Way.Undecided;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _payload.Dispose();
        _commands.Dispose();
    }

    private Way WayOf(SnapshotRecord first)
    {
        bool isAll = first.IsFirst && first.IsLast;
        if (isAll && first.Value.Length <= sizes.WholeBytes) return Way.Whole;
        if (readsParts()) return Way.WholeIfSmall;
        return !isAll && DataTypes.Of(first.Type).HasCommands ? Way.Commands : Way.Whole;
    }

    private void AddToPayload(SnapshotRecord record, CommandEncoder to)
    {
        _payload.Add(record);
        if (_way == Way.WholeIfSmall && CollectedBytes > sizes.WholeBytes)
        {
            _way = Way.Parts;
            PartSizes.Begin(to, record.Key, "BEGIN"u8, 1);
            to.Add("REPLACE"u8);
        }

        if (_way == Way.Parts) sizes.Add(to, record.Key, _payload.Version, _payload.Written);
        if (record.IsLast) End(record, to);
        if (record.IsLast || _way == Way.Parts) _payload.Forget();
    }

    private void End(SnapshotRecord last, CommandEncoder to)
    {
        if (_way == Way.Parts) PartSizes.Begin(to, last.Key, "END"u8, 5);
        else ValueCommands.Begin(to, "RESTORE"u8, last.Key, 6);
        to.Add(last.HasExpiry ? last.Expiry.Value : 0);
        if (_way != Way.Parts) to.Add(_payload.Written);
        to.Add("REPLACE"u8);
        to.Add("ABSTTL"u8);
        to.Add(isLfu ? "FREQ"u8 : "IDLETIME"u8);
        to.Add(isLfu ? last.Frequency : last.IdleSeconds);
    }
}
