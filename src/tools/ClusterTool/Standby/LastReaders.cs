using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The readers of a sealed side. Its log of changes ends when it becomes the standby, so they have to finish first.</summary>
internal sealed class LastReaders(Side side, ClusterRequest request, ClusterLog log)
{
    // A blocked reader asks again after ten seconds at the latest.
    private const int SilentMs = 15_000, DeadMs = 60_000, PollEveryMs = 200;

    // A backup reports every second, and that takes two more to reach all nodes.
    private const int LateMs = 5_000;

    /// <summary>Before the seal: whether no registered backup is silent, or the operator accepts its gap. Prints the refusal.</summary>
    public bool MayBegin()
    {
        if (request.AcceptGap) return true;
        if (LackingBackups(static backup => backup.IdleMs > LateMs) is not { } late) return false;
        if (late.Length == 0) return true;

        // One that was lost just now would fail the switch after the seal. A failover or a clock can make a living one look late, too.
        bool StandsStill(RegisteredReader backup) => late.Any(it => it.Id == backup.Id && it.Position == backup.Position);
        if (late.All(static backup => backup.IdleMs <= DeadMs))
            Polling.Until(() => LackingBackups(StandsStill) is null or [], SilentMs, PollEveryMs);
        return AcceptsGapOf(StandsStill);
    }

    /// <summary>Waits while a reader that is alive lacks changes. False after an error, which is printed.</summary>
    public bool Await()
    {
        for (long start = Ambient.Timestamp; side.Changes() is { } changes; Ambient.Sleep(PollEveryMs))
        {
            InfoFields[] behind = [.. Behind(new InfoFields(changes))];
            bool isAlive = behind.Any(static reader => reader.Number("idle_ms") < SilentMs);
            if (isAlive && Ambient.Elapsed(start).TotalSeconds < request.PatienceSeconds) continue;
            if (behind.Length == 0) return true;
            if (behind.Any(static reader => reader["kind"] == "backup") && !AcceptsGapOf(static _ => true)) return false;
            string names = string.Join(", ", behind.Select(static reader => reader["name"]));
            log.Warn($"[WARNING] These readers have not read the last changes of {side}, and will get an error: {names}.");
            return true;
        }

        return false;
    }

    private bool AcceptsGapOf(Func<RegisteredReader, bool> isMeant)
    {
        if (request.AcceptGap) return true;
        if (LackingBackups(isMeant) is not { } backups) return false;
        string[] ids = Array.ConvertAll(backups, static it => it.Id);
        if (ids.Length == 0) return true;
        log.Fail(LossCheck.Decline(log, LossCode.HistoryNotRead,
            $"These backups lack changes of {side}, whose log ends with the switch: {string.Join(", ", ids)}. Let them catch up.",
            log.Option("accept-gap")));
        return false;
    }

    // Null after an error, which is printed.
    private RegisteredReader[]? LackingBackups(Func<RegisteredReader, bool> isMeant)
    {
        if (!side.Ask(out Reply reply, "INFO", "facts")) return null;
        var facts = new InfoFields(reply.Text);
        return [.. RegisteredReader.AllOf(facts)
            .Where(it => it.IsBackup && it.Stream == facts["facts_stream"] && isMeant(it) && HasChangesAfter(it.Stream, it.Position))];
    }

    private bool HasChangesAfter(string stream, string? position) => side.Stream(stream).Between($"({position}", "+", pageCount: 1).Any();

    // Another standby needs a new copy in any case.
    private IEnumerable<InfoFields> Behind(InfoFields changes) =>
        ReadersIn(changes).Where(reader => reader["kind"] != "standby" && HasChangesAfter(changes["changes_stream"]!, reader["position"]));

    // INFO lists only the slowest readers, and has fields of its own for the backup.
    private static List<InfoFields> ReadersIn(InfoFields changes)
    {
        List<InfoFields> readers = [];
        while (changes[$"changes_reader{readers.Count}"] is { } line) readers.Add(new(line.Replace(',', '\n').Replace('=', ':')));
        if (changes["changes_backup_position"] is { } at && !readers.Exists(it => (it["kind"], it["position"]) == ("backup", at)))
            readers.Add(new($"kind:backup\nname:hexad-backup\nposition:{at}\nidle_ms:{changes["changes_backup_idle_ms"]}"));
        return readers;
    }
}
