using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>
/// Looks whether the files of the backup are there, and reports to the cluster what is stored and until when it can be restored. A span
/// that has lost a file ends, so that a new snapshot follows.
/// </summary>
internal sealed class HealthDuty(SharedWriter history, ChangeSource source, BackupLoop[] others, ServiceLog log) : BackupLoop(log)
{
    private const int EveryMs = 1000, AfterRefusalsMs = 30_000, RefusalsBeforePause = 5;

    private readonly Standstill _standstill = new(Ambient.NowMs);
    private long _reportAt, _refusalCount;

    /// <summary>Reports once, and returns the last stamp that can be restored; 0 if there is none.</summary>
    public long Report()
    {
        HistoryIndex index = history.Folder.ReadIndex();
        HistorySpan? latest = history.Folder.LatestPresent(index);
        HistorySpan? stored = history.Span is { Snapshots: [] } begun ? begun : index.Spans is [.., var last] ? last : null;
        if (latest is not null && stored is not null && SpanEndings.AreStrangers(index.Spans[^1].Members, stored.Members)) latest = null;
        if (stored is not null && index.Id is { } id && Ambient.NowMs >= _reportAt) Send(id, stored, latest?.Last ?? 0);
        return latest?.Last ?? 0;
    }

    protected override int Step()
    {
        history.Use(writer =>
        {
            if (writer.Span is { Snapshots: [.., var last] } span && history.Folder.FaultOf(span, last) is { } fault)
                history.EndSpan(SpanEnding.Damage, fault);
        });
        if (_standstill.WarningAt(Ambient.NowMs, Report()) is { } warning)
            Log.Note(string.Join('\n', others.SelectMany(static duty => duty.Troubles).Order(StringComparer.Ordinal).Prepend(warning)));
        Recover("The directory can be read again.");
        return EveryMs;
    }

    private void Send(string id, HistorySpan stored, long restorable)
    {
        try
        {
            if (source.IsStrangerTo(stored.Members)) throw new StreamRefusal("This is another cluster");
            long uploaded = others.OfType<UploadDuty>().FirstOrDefault()?.UploadedUntilMs ?? 0;
            string[] lack = others.OfType<SnapshotDuty>().Any(static duty => duty.LacksSettings) ? ["NOSETTINGS"] : [];
            Reply reply = source.Request(
                ["XCHANGES", "STORED", id, $"__changes__:{stored.Era}", $"{stored.End.Position}", $"{restorable}", $"{uploaded}", .. lack]);
            _refusalCount = reply.IsError && reply.StartsWith("ERR "u8) ? _refusalCount + 1 : 0;
            if (_refusalCount >= RefusalsBeforePause) _reportAt = Ambient.NowMs + AfterRefusalsMs;
            if (reply.IsError) source.Drop();
        }
        catch (Exception e) when (e is ConnectionException or StreamRefusal)
        {
            // The reading duty reports nodes that do not answer.
            source.Drop();
        }
    }
}
