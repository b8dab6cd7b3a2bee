using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// The command backup-prune: deletes the history before a time, also that of earlier clusters. A running backup has the lock, so the
/// command asks it with an empty file <c>prune-N</c>, which names the last snapshot that goes.
/// </summary>
public sealed class PruneCommand(ClusterRequest request, ClusterLog log, HistoryFolder history)
{
    private const string Prefix = "prune-";

    /// <summary>Whether a machine's service owns the directory. It could not read an index that another user has written.</summary>
    public bool IsOfService { get; init; }

    /// <summary>Carries out the requests in a directory. The files that they drop are left to the caller.</summary>
    internal static void Serve(HistoryFolder folder, HistoryWriter writer)
    {
        foreach (string file in Files.ListFiles(folder.Root))
        {
            if (!Path.GetFileName(file).StartsWith(Prefix, StringComparison.Ordinal)) continue;
            if (!long.TryParse(Path.GetFileName(file).AsSpan(Prefix.Length), out long last)) continue;
            DropThrough(writer, last);
            Files.Delete(file);
        }
    }

    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        try
        {
            if (!history.Exists) throw new InvalidDataException($"{history.Root} is not the directory of a continuous backup.");
            HistoryIndex index = history.ReadIndex();
            List<HistorySnapshot> outdated = Retention.Before(index.Spans, Horizon(index), request.MinSnapshots ?? index.MinSnapshots);
            foreach (HistorySnapshot snapshot in outdated) log.Line($"To delete: {history.FolderOf(snapshot)}, and its changes");
            if (index.Spans.Any(span => span.Ending == SpanEnding.OtherCluster && outdated.Contains(span.Snapshots[^1])))
                log.Warn("*** That is all that this directory has of an earlier cluster.");
            HistoryIndex rest = index.Without(outdated);
            log.Line($"What remains covers {rest.Times}.");
            if (outdated.Count > 0 && FaultOfFirstSnapshot(rest) is { } fault)
            {
                throw new InvalidDataException($"The first snapshot that would remain cannot be restored: {fault} "
                    + "Nothing was deleted. Choose a time after a newer snapshot.");
            }

            int exitCode = outdated.Count == 0 ? 0 : new PlanRun(request, log).Run(
                new Plan([new PlanStep("prune", $"Delete {outdated.Count} snapshots", () => Prune(outdated[^1]))])
                {
                    Question = "Delete them? (type 'yes' to accept): ",
                });
            if (exitCode == 0 && !request.DryRun) log.Good($"[OK] Deleted {outdated.Count} snapshots from {history.Root}.");
            return exitCode;
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            log.Bad($"[ERR] {e.Message}");
            return 1;
        }
    }

    private static void DropThrough(HistoryWriter writer, long last) =>
        writer.Drop(Retention.Before(writer.Index.Spans, long.MaxValue, minSnapshots: 1).FindAll(it => it.Start.Segment <= last));

    // A restore falls back on an earlier snapshot if one is damaged. The first that remains has none before it.
    private string? FaultOfFirstSnapshot(HistoryIndex rest)
    {
        if (rest.Covering.FirstOrDefault() is not { Snapshots: [var first, ..] }) return null;
        try
        {
            return history.DumpsOf(first).Select(BackupFolder.FaultOf).OfType<string>().FirstOrDefault();
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return e.Message;
        }
    }

    private long Horizon(HistoryIndex index)
    {
        if (request.MinSnapshots < 1) throw new InvalidDataException($"{log.Option("min-snapshots")} takes a number of at least 1.");
        return (request.Until, request.MaxAge) switch
        {
            ({ } time, null) => RestoreTime.StampBefore(time)
                ?? throw new InvalidDataException($"'{time}' is no time. It can be a position, {TimeText.Forms}."),
            (null, { } age) => Math.Min(Ambient.UnixMs, index.Covering.LastOrDefault()?.Last ?? 0)
                - (TimeText.DurationMsOf(age) ?? throw new InvalidDataException($"'{age}' is no age such as 36h or 30d.")),
            _ => throw new InvalidDataException($"This command needs either {log.Option("until")} TIME or {log.Option("max-age")} AGE."),
        };
    }

    private bool Prune(HistorySnapshot last)
    {
        using Stream? folderLock = IsOfService ? null : BackupFolder.TryLock(history.Root);
        if (folderLock is null)
        {
            AskRunningBackup(Path.Combine(history.Root, $"{Prefix}{last.Start.Segment}"));
        }
        else
        {
            using var writer = new HistoryWriter(history);
            DropThrough(writer, last.Start.Segment);
            Array.ForEach(writer.Garbage(), HistoryWriter.DeleteGarbage);
        }

        if (history.ReadIndex().Spans.Any(span => span.Snapshots.Contains(last)))
            throw new IOException("A restore or a check is reading these snapshots. Run this command again when that has ended.");
        return AwaitDeletion(history.FolderOf(last)) ? true : throw new IOException($"{history.FolderOf(last)} has not been deleted.");
    }

    private void AskRunningBackup(string file)
    {
        PrivateFiles.Create(file).Dispose();
        log.Line("The backup has been asked for the deletion, which happens even if you interrupt this command.");
        if (AwaitDeletion(file)) return;
        Files.Delete(file);
        throw new IOException(IsOfService ? $"The backup has not answered. {log.Commands.Doctor} shows whether it runs."
            : "The running backup has not answered. Stop it, and run this command again.");
    }

    private bool AwaitDeletion(string path) =>
        Polling.Until(() => !Files.PathExists(path), (int)Math.Min(request.PatienceSeconds * 1000L, int.MaxValue));
}
