using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.ChangeRules;

/// <summary>
/// What a shard is to another cluster.
/// <code>
///   None ─▶ Copying ─▶ Following ◀─▶ Stopped ─▶ Promoted        None or Promoted ─▶ Sealing ─▶ Sealed ─▶ Following
/// </code>
/// </summary>
public enum StandbyRole
{
    None,

    /// <summary>It gets the first copy of its slots.</summary>
    Copying,

    Following,

    /// <summary>It pulls no more, and applies what all shards have.</summary>
    Stopped,

    /// <summary>It was a standby, and accepts writes.</summary>
    Promoted,

    /// <summary>It refuses new writes, and finishes its transactions.</summary>
    Sealing,

    /// <summary>It has named the stamp of its last write.</summary>
    Sealed,

    /// <summary>A tool sends it the data of a Redis server. It keeps its own log, and has no role afterwards.</summary>
    Importing,
}

/// <summary>The cluster that a standby follows: its address, what identifies its log, and the limits of that log.</summary>
public sealed record StandbySource(string Host, int Port, long Identity, ChangeEra Era, long MaxAgeMs, long MaxBytes)
{
    private enum Form
    {
        None,
        Usual,
        Undivided,
    }

    /// <summary>
    /// Whether this standby is sharded or being converted, and may still get changes of a single shard. Those have slot 0 for all keys.
    /// </summary>
    public bool IsUndivided { get; init; }

    /// <summary>The number under which the source lists all shards of the standby as one reader.</summary>
    public long Reader { get; init; }

    public static StandbySource? Read(ref FieldReader fields)
    {
        var form = (Form)fields.UpTo((int)Form.Undivided);
        if (form == Form.None) return null;
        return new(fields.Utf8Text(), fields.UpTo(ushort.MaxValue), fields.Number(), new(fields.Number()), fields.Number(), fields.Number())
        {
            Reader = fields.Number(),
            IsUndivided = form == Form.Undivided,
        };
    }

    public static FieldWriter Write(FieldWriter fields, StandbySource? source) => source is null ? fields.Number((int)Form.None)
        : fields.Number((int)(source.IsUndivided ? Form.Undivided : Form.Usual)).Utf8Text(source.Host).Number(source.Port)
            .Number(source.Identity).Number(source.Era).Number(source.MaxAgeMs).Number(source.MaxBytes).Number(source.Reader);

    /// <summary>Whether two seals name the same standby. A stored one without a reader is known only by its address.</summary>
    public bool IsSameStandby(StandbySource other) =>
        Reader != 0 && other.Reader != 0 ? Reader == other.Reader : (Host, Port) == (other.Host, other.Port);

    /// <summary>Whether stamps of both count in the same history, at whatever address.</summary>
    public bool HasLogOf(StandbySource? other) => (Identity, Era) == (other?.Identity, other?.Era);
}

/// <summary>A change of the source. The rules do not look at its command.</summary>
public readonly record struct StoredChange(ChangeStamp Stamp, int Slot, int Database, ReadOnlyMemory<byte> Command)
{
    private const int OverheadBytes = 64;

    public long Bytes => Command.Length + OverheadBytes;
}

/// <summary>An entry of the stream that changes a <see cref="StandbyState"/>.</summary>
public abstract record StandbyRecord
{
    private const int ChunkBytes = 1 << 20;

    private enum Kind
    {
        Transition,
        Placed,
        Received,
        Applied,
        Dropped,
        Diverged,
        Imported,
    }

    /// <summary>Null if the bytes are no record. The commands of its changes refer to them.</summary>
    public static StandbyRecord? Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes.Span);
        StandbyRecord record = (Kind)fields.UpTo((int)Kind.Imported) switch
        {
            Kind.Transition => ReadTransition(ref fields),
            Kind.Placed => new Placed(SlotStamps.OfParsed(ReadSlots(ref fields)), ReadStamp(ref fields)),
            Kind.Received => new Received(SlotStamps.OfParsed(ReadSlots(ref fields)), ReadChanges(ref fields, bytes)),
            Kind.Applied => new Applied(ReadStamp(ref fields)),
            Kind.Dropped => new Dropped(ReadSlots(ref fields)),
            Kind.Imported => ImportMark.Read(ref fields),
            _ => new Diverged(fields.Utf8Text()),
        };
        return fields.IsComplete ? record : null;
    }

    /// <summary>Records of about a megabyte with these changes. The last one has the slots.</summary>
    public static List<StandbyRecord> Chunks(IEnumerable<StoredChange> changes, SlotStamps through)
    {
        List<StandbyRecord> records = [];
        List<StoredChange> chunk = [];
        long bytes = 0;
        foreach (StoredChange change in changes)
        {
            if (chunk.Count > 0 && bytes + change.Bytes > ChunkBytes)
            {
                records.Add(new Received(SlotStamps.Empty, chunk));
                (chunk, bytes) = ([], 0);
            }

            chunk.Add(change);
            bytes += change.Bytes;
        }

        records.Add(new Received(through, chunk));
        return records;
    }

    public FieldWriter Encode()
    {
        var fields = new FieldWriter();
        switch (this)
        {
            case Transition it:
                StandbySource.Write(fields.Number((int)Kind.Transition).Number((int)it.Role), it.Source).Number(it.Stamp);
                return it.Fence is null ? fields : StandbySource.Write(fields, it.Fence);
            case Placed it:
                return fields.Number((int)Kind.Placed).Text($"{it.Stamps}").Number(it.Reached);
            case Received it:
                fields.Number((int)Kind.Received).Text($"{it.Through}").Number(it.Changes.Count);
                foreach (StoredChange change in it.Changes)
                    fields.Number(change.Stamp).Number(change.Slot).Number(change.Database).Bytes(change.Command);
                return fields;
            case Applied it:
                return fields.Number((int)Kind.Applied).Number(it.Stamp);
            case Dropped it:
                return fields.Number((int)Kind.Dropped).Text($"{it.Slots}");
            case ImportMark it:
                return it.Write(fields.Number((int)Kind.Imported));
            default:
                return fields.Number((int)Kind.Diverged).Utf8Text(((Diverged)this).Reason);
        }
    }

    private static Transition ReadTransition(ref FieldReader fields)
    {
        var role = (StandbyRole)fields.UpTo((int)StandbyRole.Importing);
        var record = new Transition(role, StandbySource.Read(ref fields), ReadStamp(ref fields))
        {
            Fence = fields.HasMore ? StandbySource.Read(ref fields) : null,
        };
        fields.Require(record.Source is not null || role == StandbyRole.None || role.IsSealed());
        return record;
    }

    private static ChangeStamp ReadStamp(ref FieldReader fields)
    {
        long stamp = fields.Number();
        fields.Require(stamp is >= 0 and < StampClock.Limit);
        return new ChangeStamp(stamp);
    }

    private static SlotRanges ReadSlots(ref FieldReader fields)
    {
        fields.Require(SlotRanges.TryParse(fields.Text(), out SlotRanges? slots));
        return slots ?? SlotRanges.Empty;
    }

    private static StoredChange[] ReadChanges(ref FieldReader fields, ReadOnlyMemory<byte> bytes)
    {
        var changes = new StoredChange[fields.Count()];
        for (int i = 0; i < changes.Length; i++)
        {
            (ChangeStamp stamp, int slot, int database) =
                (ReadStamp(ref fields), fields.Below(SlotIndex.Count), fields.UpTo(ushort.MaxValue));
            int length = fields.Bytes().Length;
            changes[i] = new StoredChange(stamp, slot, database, bytes.Slice(fields.Position - length, length));
        }

        return changes;
    }
}

/// <summary>The role or the source's address changes.</summary>
/// <param name="Role">The role from now on.</param>
/// <param name="Source">The cluster that the shard follows or has followed. In a seal, it is the one that it will follow.</param>
/// <param name="Stamp">That of a promotion, or the last of a sealed shard.</param>
public sealed record Transition(StandbyRole Role, StandbySource? Source = null, ChangeStamp Stamp = default) : StandbyRecord
{
    /// <summary>This cluster as the successor of its source, which it has yet to seal.</summary>
    public StandbySource? Fence { get; init; }
}

/// <summary>The keys of slots have come, with all changes up to their stamps and none above <paramref name="Reached"/>.</summary>
public sealed record Placed(SlotStamps Stamps, ChangeStamp Reached) : StandbyRecord;

/// <summary>Changes join the window, which then has all of some slots through their stamps.</summary>
public sealed record Received(SlotStamps Through, IReadOnlyList<StoredChange> Changes) : StandbyRecord;

/// <summary>The changes up to a stamp leave the window. Their writes are in the same unit of the stream.</summary>
public sealed record Applied(ChangeStamp Stamp) : StandbyRecord;

/// <summary>The shard does not have these slots any more.</summary>
public sealed record Dropped(SlotRanges Slots) : StandbyRecord;

/// <summary>A change has failed, so the data differs from that of the source.</summary>
public sealed record Diverged(string Reason) : StandbyRecord;

/// <summary>What follows from a role.</summary>
public static class StandbyRoles
{
    public static bool IsStandby(this StandbyRole role) => role is StandbyRole.Copying or StandbyRole.Following or StandbyRole.Stopped;

    public static bool IsSealed(this StandbyRole role) => role is StandbyRole.Sealing or StandbyRole.Sealed;

    public static bool AcceptsWrites(this StandbyRole role) => role is StandbyRole.None or StandbyRole.Promoted;
}
