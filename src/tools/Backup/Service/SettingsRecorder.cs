using System;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>
/// Adds a <see cref="SettingsRecord"/> to the history when the shared settings have changed. It waits until the changes have reached
/// the time at which it was read, so that no restore to an earlier time gets it.
/// </summary>
internal sealed class SettingsRecorder(SharedWriter history, ServiceLog log)
{
    private (SettingsRecord Record, long Era, long Stamp)? _waiting;
    private (SettingsRecord Record, long Segment)? _stored;

    /// <summary>Whether these settings need a record. Those that were stored before the end of a theft cannot be restored.</summary>
    public bool Needs(SettingsRecord present, HistorySpan span, long? theftEndUnixMs)
    {
        if (_waiting is not null) return false;
        if (_stored is not var (stored, segment) || segment != span.End.Segment) return true;
        return IsNew(present) || (stored.UnixMs <= theftEndUnixMs && theftEndUnixMs < present.UnixMs);
    }

    /// <summary>Takes settings that were read before the end of a stamp.</summary>
    public void Add(SettingsRecord record, long era, long stamp)
    {
        _waiting = (record, era, stamp);
        history.AwaitedStamp = stamp;
    }

    /// <summary>Drops the record that waits, as when a snapshot has newer settings.</summary>
    public void Cancel()
    {
        _waiting = null;
        history.AwaitedStamp = 0;
    }

    /// <summary>Commits the record that waits, if its time has come.</summary>
    public void Advance()
    {
        if (_waiting is not var (record, era, stamp)) return;
        history.Use(writer =>
        {
            if (writer.Span is { } span && span.Era == era)
            {
                if (span.Last < stamp) return;
                writer.Append(record);
                writer.Commit();
                if (IsNew(record)) log.Line($"The backup has the users and options of {TimeText.Of(record.UnixMs)}.");
                _stored = (record, span.End.Segment);
            }

            Cancel();
        });
    }

    private bool IsNew(SettingsRecord record) => !record.Settings.AsSpan().SequenceEqual(_stored?.Record.Settings);
}
