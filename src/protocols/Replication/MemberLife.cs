// The life of a member of a durable shard: "this member has everything that it ever confirmed", and how far it may confirm.
//
// A life that is not stored ends with the process, so it may confirm what is only in memory. A stored life must be true after any crash:
//
//   life file           may confirm
//   empty, other life   all that is applied
//   synced              what a complete append-only file has on disk
//   final               nothing new
//
// While the file is being replaced, a crash leaves either version, so both limits hold. A member that syncs every write confirms nothing
// before its life is stored. Only one that has confirmed before goes on from memory while the first base of its log is written.
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.Replication;

/// <summary>The append-only file, as far as a life depends on it.</summary>
/// <param name="SyncsAlways">Whether it is on, and every append is synced.</param>
/// <param name="IsComplete">Whether the files on disk lead up to what has been synced.</param>
/// <param name="Life">The life that the last synced append names.</param>
/// <param name="Noted">The offset that it names.</param>
/// <param name="Synced">That offset, or a later one if nothing but pings has followed.</param>
public readonly record struct LogState(bool SyncsAlways, bool IsComplete, Life Life, ReplicationOffset Noted, ReplicationOffset Synced);

/// <summary>Decides what a member confirms, and what its life file says.</summary>
public sealed class MemberLife
{
    private StoredLife _stored;
    private StoredLife? _storing;

    /// <summary>The life; none before <see cref="Begin"/> or <see cref="TryResume"/>.</summary>
    public Life Life { get; private set; }

    /// <summary>Whether anything may rest on this life.</summary>
    public bool HasConfirmed { get; private set; }

    /// <summary>The offset up to which it has confirmed the stream. It never goes back within a life.</summary>
    public ReplicationOffset Confirmed { get; private set; }

    /// <summary>Whether the node shuts down, and confirms nothing more.</summary>
    public bool IsStopped { get; set; }

    /// <summary>Whether the life survives a restart.</summary>
    public bool IsStored => !Life.IsNone && _stored.Life == Life;

    /// <summary>The life that the life file names.</summary>
    public Life LifeInFile => _stored.Life;

    /// <summary>The life file has been read.</summary>
    public void Found(StoredLife stored) => _stored = stored;

    /// <summary>Continues the life of the life file, if the loaded data has all that it has confirmed.</summary>
    public bool TryResume(Life life, ReplicationOffset offset, bool isFromLog)
    {
        if (!_stored.IsContinuedBy(life, offset, isFromLog)) return false;
        // What was loaded beyond that may be only in the kernel's memory.
        (Life, HasConfirmed, Confirmed) = (life, true, _stored.Offset);
        return true;
    }

    /// <summary>Ends the life, and begins another one, or none.</summary>
    public void Begin(Life life) => (Life, HasConfirmed, Confirmed) = (life, false, default);

    /// <summary>Confirms as much of the applied stream as it may.</summary>
    public void Confirm(ReplicationOffset applied, in LogState log)
    {
        StoredLife storing = _storing ?? _stored;
        (bool wasStored, bool willBeStored) = (_stored.Life == Life, storing.Life == Life);
        if (IsStopped || (wasStored && _stored.IsFinal) || (willBeStored && storing.IsFinal)) return;
        if (wasStored)
        {
            if (IsInLog(log)) Advance(log.Synced);
        }
        else if (!willBeStored && (!log.SyncsAlways || (HasConfirmed && !log.IsComplete)))
        {
            Advance(applied);
        }
    }

    /// <summary>
    /// What to write to the life file now, or null; <see cref="Stored"/> reports that it is on disk. After a failure the disk has either
    /// version, so the same is returned until it succeeds. With <paramref name="raises"/>, the offset of a synced life follows the log.
    /// </summary>
    public StoredLife? NextToStore(ReplicationOffset applied, in LogState log, bool raises = false)
    {
        if (_storing is not null || IsStopped) return _storing;
        StoredLife wanted = Wanted(applied, log, raises);
        return wanted == _stored ? null : _storing = wanted;
    }

    /// <summary>What to write to the life file when a stopped member has saved its data.</summary>
    public StoredLife Last()
    {
        Invariant.That(IsStopped);
        return new StoredLife(Life, Confirmed, IsFinal: true);
    }

    /// <summary>What <see cref="NextToStore"/> has returned is on disk.</summary>
    public void Stored()
    {
        Invariant.That(_storing is not null);
        (_stored, _storing) = (_storing.Value, null);
    }

    // A final life is kept as long as possible: a shard may be restarted again before it has had a primary.
    private StoredLife Wanted(ReplicationOffset applied, in LogState log, bool raises)
    {
        if (!log.SyncsAlways) return IsStored && _stored.IsFinal && applied <= Confirmed ? _stored : default;
        if (IsStored && !_stored.IsFinal)
            return raises && IsInLog(log) && log.Noted > _stored.Offset ? _stored with { Offset = log.Noted } : _stored;
        if (IsInLog(log) && log.Synced >= Confirmed) return new StoredLife(Life, log.Noted, IsFinal: false);
        return IsStored ? _stored : default;
    }

    private bool IsInLog(in LogState log) => log.IsComplete && !Life.IsNone && log.Life == Life;

    private void Advance(ReplicationOffset offset)
    {
        HasConfirmed = true;
        if (offset > Confirmed) Confirmed = offset;
    }
}
