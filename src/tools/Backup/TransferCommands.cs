using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

/// <summary>The commands backup, backup-check, backup-prune and restore.</summary>
public sealed class TransferCommands(ClusterRequest request, ClusterLog log)
{
    private readonly PlanRun _run = new(request, log);

    internal static void WarnOfKeptKeys(long keptCount, ClusterLog log)
    {
        if (keptCount == 0) return;
        log.Warn($"*** {keptCount} keys were in the cluster already, as after an interrupted run, and keep their values. "
            + $"With {log.Option("replace")}, this command overwrites them, and so undoes what clients have written to them since.");
    }

    /// <summary>
    /// backup host:port folder — saves an RDB file of each primary and a description of the cluster; returns the exit code.
    /// </summary>
    public int Backup(Endpoint endpoint, string folder)
    {
        if (!IsUsable(folder)) return 1;
        if (BucketAccess.FaultOf(request, folder, log) is { } fault) return log.Fail(fault);
        if (request.Continuous) return new ContinuousBackup(request, log, endpoint, new HistoryFolder(folder)).Run();
        if (request is { MaxAge: not null, Bucket.Address: null } or { SnapshotEvery: not null } or { MinSnapshots: not null }
            || new HistoryFolder(folder).Exists)
        {
            log.Refuse($"[ERR] This directory or these options are those of a continuous backup. Add {log.Option("continuous")}.");
            return 1;
        }

        return ManagerGuard.HoldSlots(endpoint, request, log, () => BackUpOnce(endpoint, folder));
    }

    private int BackUpOnce(Endpoint endpoint, string folder)
    {
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null || !StandbyGuard.MayBackUp(map, log)) return 1;
        if (map.FindPaused() is [_, ..])
            return log.Fail($"A restore is unfinished, so the cluster may lack keys. Nothing was saved. See: {log.Commands.Doctor}");
        if (request.DryRun) return OrdinaryUpload.Run(request, log, folder, map.Identity, () => Backup(map, folder));
        Stream? folderLock = null;
        if (!Change(folder, () => folderLock = BackupFolder.TryLock(folder))) return 1;
        using (folderLock)
        {
            if (folderLock is not null) return OrdinaryUpload.Run(request, log, folder, map.Identity, () => Backup(map, folder));
        }

        log.Bad($"[ERR] Another backup is being written to {folder}. Nothing was changed. Wait for its end, or use another folder.");
        return 1;
    }

    private int Backup(ClusterMap map, string folder)
    {
        if (!SavedSettings.TryExport(map.Nodes[0], request, log, out byte[]? settings, out string? lack)) return 1;
        int before = log.Errors;
        bool isHealthy = new ClusterCheck(map, log, request).Run(quiet: false);
        int errors = isHealthy ? 0 : log.Errors - before;
        var backup = new BackupFolder(folder);
        List<BackupDump>? earlier = backup.Read(out _);
        List<NodeView> missing = [.. map.Missing.Where(static view => view.Slots.Count > 0)];
        foreach (NodeView view in missing)
        {
            log.Bad($"[ERR] The backup lacks the keys of {view.Slots.Count} slots: {view.Host}:{view.Port} does not respond, or "
                + $"{map.Nodes[0].Address} counts it as failed.");
        }

        if (map.HasClosedSlots) log.Bad($"[ERR] The backup lacks the keys of slots that await a restore. See: {log.Commands.Doctor}");

        // The old dump of a primary that is missing now, or was lost, may be the last copy of its keys.
        if (earlier is not null && (map.HasClosedSlots || map.Masters.Sum(static master => master.Slots.Count) < Layout.SlotCount))
        {
            log.Bad($"[ERR] An incomplete backup does not replace the one in {folder}. Use another folder.");
            return 1;
        }

        if (earlier is not null) log.Warn($"*** {folder} has a backup already, which the new one replaces.");
        else if (Files.Exists(backup.Manifest)) log.Warn($"*** {backup.Manifest} describes no backup, and the new one takes its place.");
        List<string> files = [.. map.Masters.Select(master => backup.DumpOf(master))];
        List<string> stale = [.. (earlier ?? []).Select(static dump => BackupFolder.PublishedName(dump.File)).Except(files)];
        using var cut = new BackupCut(map, request, log);
        if (SavingSteps(map, cut, backup, folder) is not { } steps) return 1;
        steps.Add(new PlanStep("describe", $"Save the nodes and their slots to {backup.Manifest}",
            () => Publish(map, new BackupManifest(backup) { Errors = errors, Settings = settings }, backup, files))
        {
            Facts = [("file", backup.Manifest)],
        });
        steps.AddRange(stale.Select(file =>
            new PlanStep("delete", $"Delete {file} of the earlier backup", () => Delete(file)) { Facts = [("file", file)] }));

        // Scripts that were written for redis-cli use the same folder again and again, and expect no question.
        bool replaces = earlier is not null || Files.Exists(backup.Manifest);
        string? question = replaces && log.Console.InputIsTerminal ? "Replace it? (type 'yes' to accept): " : null;
        int exitCode = _run.Run(new Plan(steps) { Question = question, Unit = "bytes" });
        if (exitCode != 0)
        {
            cut.AwaitAll();
            Change(folder, () => backup.Discard(files));
            log.Bad("[ERR] Failed to back cluster!");
            return exitCode;
        }

        if (missing.Count > 0 || map.HasClosedSlots) return 1;
        if (request.DryRun) return 0;
        if (!isHealthy) log.Warn("*** Cluster seems to have some problems, please be aware of it if you're going to restore this backup.");
        if (lack is not null) log.Console.WriteError($"{SavedSettings.Absence} {lack}\n");
        log.Good($"[OK] Backup created into: {folder}");
        return 0;
    }

    private List<PlanStep>? SavingSteps(ClusterMap map, BackupCut cut, BackupFolder backup, string folder)
    {
        bool Prepare() => Change(folder, backup.Prepare);
        var steps = new List<PlanStep>();
        if (BackupCut.IsNeeded(map))
        {
            steps.Add(new PlanStep("hold", "Hold back transactions across shards until all snapshots have begun", () =>
            {
                if (!cut.Begin() || !Prepare()) return false;
                cut.Receive(master => backup.DraftOf(backup.DumpOf(master)));
                return true;
            }));
        }

        foreach (ClusterNode master in map.Masters)
        {
            if (!master.Ask(out Reply memory, "INFO", "memory")) return null;
            string file = backup.DumpOf(master);
            steps.Add(new PlanStep("save", $"Save {master.Address} to {file}", () =>
            {
                if (!cut.Has(master) && !(new DurableShards(map, log).HasAllWrites(master) && Prepare())) return false;
                log.Step($">>> Node {master.Address} -> Saving RDB...");
                return cut.Save(master, backup.DraftOf(file), _run.Advance);
            })
            {
                Facts = [("node", master.Address), ("id", master.Id), ("file", file)],
                Size = InfoText.Number(memory.Text, "used_memory"),
            });
        }

        return steps;
    }

    private bool IsUsable(string folder)
    {
        if (ProcessArguments.FaultOfPath(folder) is not { } fault) return true;
        log.Bad($"[ERR] {fault}");
        return false;
    }

    private bool Delete(string file) =>
        Change(file, () => Deletion.DeleteFile(new Proof(Ownership.Index, DeletionReason.StoredElsewhere), file));

    /// <summary>Changes a file or the folder of a backup; false after an error, which is printed.</summary>
    private bool Change(string path, Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            log.Bad($"[ERR] The backup cannot be written to {path}: {e.Message}");
            return false;
        }
    }

    /// <summary>backup-check folder — see <see cref="BackupCheck"/>; returns the exit code.</summary>
    public int CheckBackup(string folder) => Read(folder, CheckBackup);

    /// <summary>Runs a command on the backup in a directory, file or bucket; returns its exit code.</summary>
    public int Read(string place, Func<string, BackupFiles, int> command) => !IsUsable(place) ? 1
        : S3Store.IsAddress(place) ? BucketFiles.Use(place, request.Bucket, log, command)
        : command(place, BackupFiles.OnDisk);

    private int CheckBackup(string folder, BackupFiles files)
    {
        var history = new HistoryFolder(folder, files);
        if (request.Rehearses && (request.Lists || !history.Exists))
        {
            log.Refuse($"[ERR] {log.Option("rehearse")} needs a continuous backup, and takes no {log.Option("list")}.");
            return 1;
        }

        return history.Exists ? new HistoryCheck(request, history, log).Run() : new BackupCheck(log, files).Run(folder, request.Lists);
    }

    /// <summary>backup-prune folder — see <see cref="PruneCommand"/>; returns the exit code.</summary>
    public int PruneBackup(string folder) => IsUsable(folder) ? new PruneCommand(request, log, new HistoryFolder(folder)).Run() : 1;

    /// <summary>restore host:port path — see <see cref="RestoreCommand"/>; returns the exit code.</summary>
    public int Restore(Endpoint endpoint, string folder) =>
        Read(folder, (path, files) => new RestoreCommand(request, log) { Storage = files, IsOfTool = true }.Run(endpoint, path));

    /// <summary>The <see cref="SlotRestore"/> of <c>recover</c>.</summary>
    public static bool RestoreSlots(ClusterRequest request, ClusterLog log, Endpoint cluster, string dump) =>
        new RestoreCommand(request, log) { AreSlotsOfSource = true }.Run(cluster, dump) == 0;

    /// <summary>Writes the manifest, unless slots have moved since the first dump: then keys may be missing in all dumps.</summary>
    private bool Publish(ClusterMap map, BackupManifest manifest, BackupFolder backup, List<string> files)
    {
        log.Step($"Saving cluster configuration to: {backup.Manifest}");
        using ClusterMap? now = ClusterMap.Load(map.Nodes[0].Endpoint, log, request.Credentials);
        if (now is null) return false;
        if (Layout.Signature(now.Masters.Select(static m => m.View)) != Layout.Signature(map.Masters.Select(static m => m.View))
            || !new DurableShards(now, log).IsAtRestSince(map))
        {
            log.Bad("[ERR] Slots have moved to other nodes during the backup, so that it may lack keys. Run it again.");
            return false;
        }

        // A primary without slots that has joined meanwhile has no dump.
        IEnumerable<ClusterNode> nodes = now.Nodes.Where(node => node.IsReplica || files.Contains(backup.DumpOf(node)));
        return Change(backup.Manifest, () => backup.Publish(files, manifest.TextOf(nodes)));
    }
}
