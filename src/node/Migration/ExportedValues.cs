using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Storage;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>
/// Writes the records of a slot's snapshot as the commands that create its keys at the target. It runs on a worker.
///
/// <code>
///                    the target's shard reads parts     it has another server
///   small value      RESTORE                            RESTORE
///   large value      RESTORE-PART …                     RPUSH, HSET, … if the type has such commands, otherwise one RESTORE
/// </code>
/// </summary>
/// <param name="form">The form of the payloads.</param>
/// <param name="isLfu">Whether keys have a counter of use instead of an idle time.</param>
/// <param name="sizes">Which values are large.</param>
/// <param name="target">The ID of the target, for messages.</param>
public sealed class ExportedValues(RdbForm form, bool isLfu, PartSizes sizes, NodeId target) : IDisposable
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

    /// <summary>Why it has stopped; null if it has not.</summary>
    public string? Fault { get; private set; }

    // The bytes that have been collected for one RESTORE.
    private int CollectedBytes => _payload.Written.Length;

    /// <summary>Adds the records of a page. Returns the features that a reader of them needs.</summary>
    /// <param name="page">The next page.</param>
    /// <param name="readsParts">Whether all members of the target's shard read parts.</param>
    /// <param name="maxWholeBytes">The longest payload of a RESTORE.</param>
    /// <param name="to">Gets the commands, which begin with a SELECT.</param>
    public FeatureSet Add(SnapshotPage page, bool readsParts, long maxWholeBytes, CommandEncoder to)
    {
        FeatureSet needs = default;
        int database = -1;
        foreach (SnapshotRecord record in page)
        {
            if (Fault is not null) break;
            needs = needs.With(Features.Of(record));
            ExportStream.Select(record.Database, to, ref database);
            try
            {
                Add(record, readsParts, to);
            }
            catch (OutOfMemoryException)
            {
                Fault = "the source has not enough memory";
            }

            if (CollectedBytes <= maxWholeBytes) continue;
            Fault = $"the value of '{RdbDecoder.Printable(record.Key)}' has more than {maxWholeBytes >> 20} MB, and the shard of the " +
                $"target {target} has another server, without the feature '{Features.ValueParts}'. Upgrade it to Hexad first";
        }

        return needs;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _payload.Dispose();
        _commands.Dispose();
    }

    private void Add(SnapshotRecord record, bool readsParts, CommandEncoder to)
    {
        if (_way == Way.Undecided)
        {
            _way = WayOf(record, readsParts);
            // The source paces by the bytes that it sends. Those of a compressed part could be 88 times as much work for the target.
            _payload.Compresses = _way == Way.Whole;
        }

        if (_way != Way.Commands) AddToPayload(record, to);
        else if (!record.IsRehearsal) _commands.AddReadable(record, to);
        if (record.IsLast) _way = Way.Undecided;
    }

    private Way WayOf(SnapshotRecord first, bool readsParts)
    {
        bool isAll = first.IsFirst && first.IsLast;
        if (isAll && first.Value.Length <= sizes.WholeBytes) return Way.Whole;
        if (readsParts) return Way.WholeIfSmall;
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
