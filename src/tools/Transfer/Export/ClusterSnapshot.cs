using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>The dumps of all shards in a temporary directory, as the source of a transfer. They can be read more than once.</summary>
internal sealed class ClusterSnapshot(Endpoint cluster, ClusterRequest request, ClusterLog log) : IDisposable
{
    private const int RestMs = 1_000;

    private readonly IScratchFolder _folder = ScratchFolder.Create();
    private readonly List<BackupDump> _dumps = [];

    // It takes the lines of the backup's steps, of which only errors are shown.
    private readonly ClusterLog _steps = new(new ToolConsole(Stream.Null, Stream.Null, Stream.Null), log.Commands);
    private string[] _writeCounts = [];
    private long _writtenBytes;
    private volatile string? _lackOfRoom;

    /// <summary>Whether no shard has run a write between the beginnings of the first dump and the last.</summary>
    public bool IsOfOneMoment { get; private set; }

    public KeyGroups Groups { get; private set; } = KeyGroups.None;

    /// <summary>The slots whose keys a recovery has lost, and that await a restore.</summary>
    public string[] ClosedSlots { get; private set; } = [];

    /// <summary>The memory that the keys take in the primaries.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>After a copy with definitions: their <see cref="RdbSplitter.SearchItems"/>.</summary>
    public byte[] SearchItems { get; private set; } = [];

    /// <summary>Saves the dumps. No slot may move meanwhile.</summary>
    public void Take()
    {
        using ClusterMap map = LoadMap();
        if (map.IsUnformed) throw new ImportException($"Node {cluster} is not in a cluster.");
        if (!new ClusterCheck(map, _steps, request).Run(quiet: true) || !StandbyGuard.MayBackUp(map, _steps)) throw Failure();
        ClusterNode[] primaries = [.. map.Masters.Where(static primary => primary.Slots.Count > 0)];
        string[] infos = Array.ConvertAll(primaries, primary =>
            primary.Ask(out Reply info, "INFO", "memory", "standby") ? info.Text : throw Failure());
        if (Array.Exists(infos, static info => InfoText.Field(info, "standby_state") == "importing"))
            throw new ImportException("This cluster imports, so it may lack keys. Finish the import first.");
        MemoryBytes = infos.Sum(static info => InfoText.Number(info, "used_memory_dataset"));
        IEnumerable<KeyLoss> losses = KeyLoss.AllIn(FactsOf(primaries[0], KeyLoss.Entry).GetValueOrDefault(KeyLoss.Entry));
        ClosedSlots = [.. losses.Where(static loss => loss.IsClosed).Select(static loss => loss.Slots.Describe(','))];
        GroupState groups = GroupState.Of(primaries[0]) ?? throw Failure();
        Groups = groups.Groups;
        bool isStandby = Array.Exists(primaries, StandbyGuard.RefusesWrites);
        // The records of a transaction across shards are deleted after its reply, which counts as a change too.
        Polling.Until(() => request.AcceptsSnapshot || Array.TrueForAll(primaries, HasNoRecords), RestMs);
        RequireNoConflict(map);
        _writeCounts = WriteCountsOf(map);
        Save(map, primaries);
        // A pause does not hold up what a standby applies.
        if (primaries.Length > 1 && isStandby) IsOfOneMoment = false;

        using ClusterMap now = LoadMap();
        if (SignatureOf(now) != SignatureOf(map) || !new DurableShards(now, _steps).IsAtRestSince(map))
            throw new ImportException("A primary or its slots have changed, so the snapshots may lack keys. Run this command again.");
        RequireNoConflict(now);
        GroupState later = GroupState.Of(now.Find(primaries[0].Id)!) ?? throw Failure();
        if (groups.Move is not null || later.Version != groups.Version) throw MovingKeys();
    }

    /// <summary>Whether the cluster may have run a write since the dumps began. After a failover, that cannot be ruled out.</summary>
    public bool MayLackWrites()
    {
        using ClusterMap? now = ClusterMap.LoadLiving(cluster, _steps, request.Credentials);
        return now is null || !WriteCountsOf(now).SequenceEqual(_writeCounts);
    }

    /// <summary>Gives a target the wanted keys, and perhaps the libraries of all shards and the definitions of search.</summary>
    public void CopyTo(ITransferTarget target, Func<SplitKey, bool> isWanted, bool withDefinitions)
    {
        var progress = new Progress(log, "bytes", _dumps.Sum(static dump => Files.LengthOf(dump.File)));
        foreach (BackupDump dump in _dumps)
        {
            using Stream file = Files.OpenRead(dump.File);
            using var copy = new SnapshotCopy(target)
            {
                IsWanted = key => IsOf(dump, key) && isWanted(key),
                CopiesDefinitions = withDefinitions && dump.Slots.Has(0),
            };
            copy.Run(buffer => buffer[..file.Read(buffer)], log, progress.Advance);
            if (copy.CopiesDefinitions) SearchItems = copy.SearchItems.ToArray();
            else if (withDefinitions) copy.Libraries.ToList().ForEach(target.AddLibrary);
        }

        progress.End();
    }

    public void Dispose() => _folder.Dispose();

    private static string SignatureOf(ClusterMap map) => Layout.Signature(map.Masters.Select(static primary => primary.View));

    private static InfoFields InfoOf(ClusterNode node, params string[] sections) =>
        new(node.TryRequest(out Reply info, out _, ["INFO", .. sections]) ? info.Text : "");

    private static bool HasNoRecords(ClusterNode primary) =>
        InfoOf(primary, "transactions") is var info && info["txn_intents"] is null or "0" && info["txn_decisions"] is null or "0";

    // Expirations are in neither count. Redis has only the second, which a save resets.
    private static string[] WriteCountsOf(ClusterMap map) =>
    [
        .. map.Masters.Where(static primary => primary.Slots.Count > 0).Select(static primary => InfoOf(primary, "server", "persistence"))
            .Select(static it => $"{it["run_id"]} "
                + (it["rdb_changes_since_start"] ?? $"{it["rdb_changes_since_last_save"]} {it["rdb_saves"]}"))
            .Order(StringComparer.Ordinal),
    ];

    // A shard deletes the keys of slots that it has given away only gradually.
    private bool IsOf(BackupDump dump, SplitKey key) =>
        OpenKeyMove.Owns(key.Name) ? throw MovingKeys() : dump.Slots.Has(Groups.SlotOf(key.Name).Value);

    private Dictionary<string, string> FactsOf(ClusterNode node, string prefix) =>
        node.TryAskFacts(prefix, out Dictionary<string, string> entries) ? entries : throw Failure();

    // Only machines record operations, and reading those needs more rights than an export has otherwise.
    private void RequireNoConflict(ClusterMap map)
    {
        ClusterNode first = map.Masters.FirstOrDefault(static primary => primary.Slots.Has(0)) ?? throw Failure();
        InfoFields info = InfoOf(first, "facts");
        if (!log.Commands.IsOnMachine && ManagerStatus.In(info) is null) return;
        List<Operation> recorded = Operation.AllIn(FactsOf(first, Operation.EntryPrefix)).ConvertAll(new Silences(info).AddTo);
        Operation? other = recorded.Find(static it => Conflicts.With(it, OperationKind.Export, Ambient.UnixMs) != Control.Conflict.None);
        if (other is null) return;
        var status = new OperationStatus(other, Ambient.UnixMs);
        throw new ImportException($"{status.Warning} So the cluster may lack keys.\n    {status.ToFinding(log.Commands)!.Remedy}");
    }

    // A restore of the cluster tool has no record.
    private ClusterMap LoadMap()
    {
        ClusterMap map = ClusterMap.LoadLiving(cluster, _steps, request.Credentials) ?? throw Failure();
        if (!map.FindPaused().Exists(static node => node.IsPausedForRestore)) return map;
        map.Dispose();
        throw new ImportException($"A restore is unfinished, so the cluster may lack keys. See: {log.Commands.Doctor}");
    }

    private void Save(ClusterMap map, ClusterNode[] primaries)
    {
        using var cut = new BackupCut(map, request, _steps) { Written = Count, PausesWrites = !request.DryRun };
        bool isOneShard = primaries.Length == 1;
        if (!(isOneShard ? new DurableShards(map, _steps).HasAllWrites(primaries[0]) : cut.Begin())) throw Failure();
        IsOfOneMoment = isOneShard || (cut.IsOfOneMoment && Array.TrueForAll(primaries, cut.Has));
        cut.Receive(FileOf);
        var progress = new Progress(log, "bytes", MemoryBytes);
        foreach (ClusterNode primary in primaries.OrderByDescending(static primary => primary.Slots.Has(0)))
        {
            if (!cut.Save(primary, FileOf(primary), progress.Advance)) throw Failure();
            _dumps.Add(new BackupDump(FileOf(primary), 0, primary.Slots));
        }

        progress.End();
    }

    private string FileOf(ClusterNode primary) => Path.Combine(_folder.Root, $"{primary.Id}.rdb");

    private void Count(int bytes)
    {
        try
        {
            if (DiskReserve.IsDue(Interlocked.Add(ref _writtenBytes, bytes), bytes)) DiskReserve.Require(_folder.Root);
        }
        catch (IOException e)
        {
            _lackOfRoom = $"{e.Message} Make room for about {HistoryListing.SizeText(MemoryBytes)}, or name another directory in TMPDIR.";
            throw;
        }
    }

    private ImportException Failure() => new("An export begins with a temporary backup, which has failed. "
        + (_lackOfRoom ?? (_steps.Errors > 0 ? _steps.Report.ErrorLine : $"To see why: {log.Commands.Tool($"check {cluster}")}")));

    private ImportException MovingKeys() => new("Keys are moving to other key groups. Export when that has ended. To see its progress: "
        + log.Commands.Tool($"key-groups {cluster}"));
}
