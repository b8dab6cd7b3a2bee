using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>
/// The command restore: copies the keys of a backup, an RDB file or an append-only file to a cluster, which may have another number of
/// primaries. What the cluster has already may be newer, so it is overwritten only with <c>replace</c>.
/// </summary>
internal sealed class RestoreCommand(ClusterRequest request, ClusterLog log)
{
    private const int DefaultDatabases = 16;
    private readonly PlanRun _run = new(request, log);

    /// <summary>Returns the exit code.</summary>
    public int Run(Endpoint endpoint, string path)
    {
        if (ChosenSlots() is not { } slots) return 1;
        log.Step($">>> Restoring {path} to cluster {endpoint.Host}:{endpoint.Port}");
        if (CheckedDumps(path, slots, out bool isComplete) is not { } dumps) return 1;
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null || !TransferCommands.CanTakeKeys(map, log, request, quiet: true)) return 1;
        foreach (ClusterNode node in map.Nodes) node.SetTimeout(2 * request.TimeoutMs);
        if (request.OnlyDefinitions) return RestoreDefinitions(map, path, dumps);
        WarnOfWhatIsUndone();
        string[] key = [map.Identity, Path.GetFullPath(path), .. request.OnlySlots is null ? (string[])[] : [request.OnlySlots]];
        var state = new StateFile(request, log, key);
        var import = new KeyImport(request, map, log, _run)
        {
            KeepsExisting = state.Exists || request.OnlyMissing,
            KeepsDeadlines = true,
            Slots = slots,
        };
        var shared = new RestoredDefinitions(request, map, log, IsOfOneShard(path));
        long evictedBefore = EvictedKeys(map);
        string which = request.OnlySlots is null ? "" : $" in slots {Layout.Text(slots, brackets: false)}";
        IEnumerable<PlanStep> steps = dumps.Select(dump => new PlanStep("restore",
            $"Copy the {(request.OnlyMissing ? "missing " : "")}keys of {dump.File}{which} to {map.Masters.Count()} masters",
            () => Restore(map, dump.File, import, shared, state))
        {
            Facts = [("file", dump.File), ("keys", dump.Keys)],
            Size = dump.Keys,
        });
        if (Adoption(map, dumps) is not { } adoption) return 1;
        int exitCode = _run.Run(new Plan([.. adoption, .. steps]) { Unit = "keys" });
        if (exitCode != 0 || request.DryRun) return exitCode;
        state.Delete();
        long evicted = EvictedKeys(map) - evictedBefore;
        if (shared.HasLeftOut)
        {
            log.Warn("*** If these definitions were not dropped on purpose, as after a flush of all shards, this creates them:\n"
                + log.Commands.Tool($"restore {map.Nodes[0].Address} {Invocation.Word(path)} {log.Option("only-definitions")}"));
        }

        Report(import, map.Nodes[0].Address, path, isComplete, evicted);
        return isComplete && evicted <= 0 ? 0 : 1;
    }

    // A cluster whose groups have been removed does not get them back. Null after an error.
    private PlanStep[]? Adoption(ClusterMap map, List<BackupDump> dumps)
    {
        KeyGroups groups = dumps.Count == 0 ? KeyGroups.None : DumpHead.KeyGroupsOf(dumps[0].File);
        if (groups.IsEmpty && !request.OnlyRegrouped) return [];
        if (GroupState.Of(map.Nodes[0]) is not { } state) return null;
        if (state.Groups.Equals(groups) && request.OnlyRegrouped)
        {
            log.Bad($"[ERR] The cluster has the key groups of the backup, so {log.Option("only-regrouped")} would restore no key. "
                + "Change the groups first.");
            return null;
        }

        if (state.Groups.Equals(groups) || request.OnlyRegrouped) return [];
        bool isNew = state.Version == 0 && map.Masters.All(static master => master.CountKeys() == 0);
        if (isNew && map.Nodes.All(static node => node.Knows("CLUSTER|KEY-GROUPS")))
            return [new KeyGroupsCommand(request, log).Adding(map, groups)];
        log.Warn($"*** The backup has the key groups '{groups}'. The cluster keeps its own, which are '{state.Groups}'.");
        return [];
    }

    // Every shard has all definitions, but a dump may have missed a change that the others have.
    private int RestoreDefinitions(ClusterMap map, string path, List<BackupDump> dumps)
    {
        var shared = new RestoredDefinitions(request, map, log, isOfOneShard: false);
        int exitCode = _run.Run(new Plan([.. dumps.Select(dump => new PlanStep("definitions",
            $"Create the search indexes and function libraries of {dump.File} that the cluster lacks",
            () => WithLoaded(map, dump.File, (source, _) => shared.TakeFrom(source))) { Facts = [("file", dump.File)] })]));
        if (exitCode == 0 && !request.DryRun) log.Good($"[OK] Restored the definitions from {path}.");
        return exitCode;
    }

    // The files of one node may also be those of a whole server, unless they only fill gaps.
    private bool IsOfOneShard(string path) =>
        request.OnlySlots is not null || request.OnlyRegrouped
        || (request.OnlyMissing && (File.Exists(path) || DumpServer.ManifestIn(path) is not null));

    private SlotSet? ChosenSlots()
    {
        SlotSet? slots = SlotSet.Parse(request.OnlySlots ?? $"0-{Layout.SlotCount - 1}", ',');
        if (slots is not { Count: > 0 })
            log.Refuse($"[ERR] {log.Option("only-slots")} takes slots and ranges of 0 to {Layout.SlotCount - 1}, such as 0-5460,7000.");
        else if (request is { Replace: true, OnlyMissing: true })
            log.Refuse($"[ERR] {log.Option("replace")} overwrites existing keys, and {log.Option("only-missing")} keeps them. Choose one.");
        else if (request is { OnlyDefinitions: true, OnlySlots: not null })
            log.Refuse($"[ERR] {log.Option("only-definitions")} copies no keys, so it takes no {log.Option("only-slots")}.");
        else return slots;
        return null;
    }

    /// <summary>The dumps with keys of these slots; null if one is missing or damaged, which is printed.</summary>
    private List<BackupDump>? CheckedDumps(string path, SlotSet slots, out bool isComplete)
    {
        (string unreadable, isComplete) = ("", false);
        // The files of one node do not say which slots it had. An append-only file is checked when it is loaded.
        if (DumpServer.ManifestIn(path) is not null)
        {
            isComplete = true;
            return [new BackupDump(path, 0, slots)];
        }

        List<BackupDump>? dumps = File.Exists(path) ? [new BackupDump(path, 0, slots)] : new BackupFolder(path).Read(out unreadable);
        if (request.OnlySlots is not null) dumps?.RemoveAll(dump => !dump.Slots.Overlaps(slots.Bits));
        List<string> faults = dumps is null ? [unreadable] : [.. dumps.Select(BackupFolder.FaultOf).OfType<string>()];
        foreach (string fault in faults) log.Bad($"[ERR] {fault}");
        if (dumps is null || faults.Count > 0) return null;
        int covered = Enumerable.Range(0, Layout.SlotCount).Count(slot => slots.Has(slot) && dumps.Exists(dump => dump.Slots.Has(slot)));
        isComplete = covered == slots.Count;
        if (!isComplete) log.Warn($"*** This backup has the keys of only {covered} of {slots.Count} slots.");
        return dumps;
    }

    private void WarnOfWhatIsUndone()
    {
        string where = request.OnlySlots is null ? "in all slots" : "in the chosen slots";
        string functions = request.OnlySlots is null ? ", and to its functions" : "";
        if (request.Replace)
            log.Warn($"*** {log.Option("replace")} undoes every write since the backup to its keys {where}{functions}.");
        else if (request.OnlyMissing)
            log.Warn($"*** Keys that have been deleted since the backup are missing, too, and come back {where}.");
    }

    private void Report(KeyImport import, string address, string path, bool isComplete, long evicted)
    {
        long count = import.KeyCount - (request.OnlyMissing ? import.KeptCount : 0);
        if (!request.OnlyMissing) TransferCommands.WarnOfKeptKeys(import, log);
        else log.Line($"{import.KeptCount} keys were in the cluster already, and keep their values.");
        if (import.DifferingCount > 0) WarnOfDifferences(import, address, path);
        log.Report.Results.Add([("keys", count)]);
        if (evicted > 0)
        {
            log.Bad($"[ERR] Copied {count} keys from {path}, but the cluster has evicted {evicted} keys meanwhile. Raise maxmemory or add "
                + $"shards, and run this command again with {log.Option("only-missing")}.");
        }

        if (!isComplete) log.Bad($"[ERR] Restored {count} keys from {path}, but this backup lacks the keys of some slots.");
        else if (evicted <= 0) log.Good($"[OK] Restored {count} keys from {path}.");
    }

    // The file may be the newer one: that of a member which returns after a backup has been restored.
    private void WarnOfDifferences(KeyImport import, string address, string path)
    {
        string slots = request.OnlySlots is null ? "" : $" {log.Option("only-slots")} {request.OnlySlots}";
        log.Warn($"*** {import.DifferingCount} of them may have other values in {path}, such as "
            + $"{string.Join(", ", import.Differing.Select(static key => QuotedText.Quote(key)))}. If those are the newer ones, this takes "
            + "them. It overwrites every key and function that it copies, also those that the cluster has changed since:\n"
            + log.Commands.Tool($"restore {address} {Invocation.Word(path)}{slots} {log.Option("replace")}"));
    }

    /// <summary>Runs an action with a temporary server that has loaded a file, and with its databases that have keys.</summary>
    private bool WithLoaded(ClusterMap map, string file, Func<ClusterNode, List<int>, bool> action)
    {
        log.Step($">>> Loading {file}");
        int most = map.Masters.Min(static master => master.Databases() ?? 0);
        if (most == 0) return false;
        using DumpServer? server = DumpServer.Load(file, Math.Max(DefaultDatabases, most), log, out ClusterNode? source);
        if (server is null) return false;
        using (source)
        {
            source!.SetTimeout(2 * request.TimeoutMs);
            if (!source.Ask(out Reply info, "INFO", "keyspace")) return false;
            List<int> databases = InfoText.Databases(info.Text);
            if (request.OnlyDefinitions || databases.TrueForAll(database => database < most)) return action(source, databases);
            log.Bad($"[ERR] {file} has keys in database {databases.Max()}, and the cluster has {most}. Start its nodes with a greater "
                + "cluster-databases.");
            return false;
        }
    }

    private bool Restore(ClusterMap map, string file, KeyImport import, RestoredDefinitions shared, StateFile state)
    {
        import.SourceGroups = DumpHead.KeyGroupsOf(file);
        if (WithLoaded(map, file, (source, databases) => shared.TakeFrom(source) && import.Run(source, databases, state))) return true;
        if (!import.FoundExisting) return false;
        log.Bad($"The cluster has this key already, and its value may be newer. To keep such keys, add {log.Option("only-missing")}. "
            + $"After the loss of a shard, also name its slots with {log.Option("only-slots")}, so that other shards do not get deleted "
            + $"keys back. {log.Option("replace")} overwrites such keys, and so undoes all writes to them since the backup.");
        return false;
    }

    private static long EvictedKeys(ClusterMap map) => map.Masters.Sum(static master =>
        master.TryRequest(out Reply info, out _, "INFO", "stats") ? InfoText.Number(info.Text, "evicted_keys") : 0);
}
