// Two passes over the dumps:
//
//   1. load each part, and list its keys      nothing is written, so a damaged source costs no data
//   2. delete the cluster's other keys, and overwrite the rest
//
// It copies values, and sends no logged commands. So it can be repeated. If it fails, no key is gone that both sides had.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

/// <summary>Gives slots of a cluster exactly the keys that dumps have. No client may write to them meanwhile.</summary>
/// <remarks><paramref name="beforeWrite"/> precedes each batch, and its exception ends the work.</remarks>
public sealed class SlotMirror(ClusterRequest request, ClusterMap map, SlotSet slots, ClusterLog log, Action beforeWrite)
{
    private const int DeletedAtOnce = 10_000;

    private readonly ClusterNode?[] _owners = map.Owners();
    private KeyGroups _groups = KeyGroups.None;

    public long CopiedCount { get; private set; }

    /// <summary>The first dump is that of slot 0. False after an error, which is printed.</summary>
    internal bool Run(List<BackupDump> dumps, Replay? replay)
    {
        if (GroupState.Of(map.Nodes[0]) is not { } cluster) return false;
        _groups = cluster.Groups;
        KeyGroups saved = replay?.Groups ?? DumpFacts.KeyGroupsOf(dumps[0].Fetch());
        if (_groups.Equals(saved)) dumps = dumps.FindAll(dump => dump.Slots.Overlaps(slots.Bits));
        else log.Warn($"*** The newer data had the key groups '{saved}'. The cluster keeps its own, and places the keys by those.");

        using IScratchFolder folder = ScratchFolder.Create();
        using var loader = new DumpLoader(request, map, log, replay, log.Repetition);
        if (FindSurplus(loader, dumps, folder.Root) is not { } surplus || replay is { FailedDumps.Count: > 0 }) return false;
        var evictions = new Evictions(map);
        if (!Delete(surplus.Read()) || !Copy(loader, dumps)) return false;
        if (evictions.Count() is > 0 and var evicted) log.Warn($"*** The cluster has evicted {evicted} keys meanwhile.");
        return true;
    }

    private bool IsChosen(ReadOnlySpan<byte> key) => slots.Has(_groups.SlotOf(key).Value);

    private KeyList? FindSurplus(DumpLoader loader, List<BackupDump> dumps, string folder)
    {
        (int fileCount, var clock) = (0, new ClusterClock(map.Nodes[0]));
        ClusterNode[] targets = [.. map.Masters.Where(master => master.Slots.Overlaps(slots.Bits))];
        var surplus = new KeyDifference(targets.Sum(static it => it.CountKeys()), () => Path.Combine(folder, $"{fileCount++}"));
        bool isListed = Array.TrueForAll(targets, target => Scan(target, Include))
            && dumps.TrueForAll(dump => loader.ForEachPart(dump, part => Scan(part.Server, Exclude)));
        return isListed ? surplus.ToList() : null;

        bool Include(ClusterNode target, int database, byte[][] keys)
        {
            foreach (byte[] key in keys) surplus.Include(new SourceKey(database, key));
            return true;
        }

        bool Exclude(ClusterNode dump, int database, byte[][] keys)
        {
            if (dump.CallAll([.. keys.Select(static key => (byte[][])["PEXPIRETIME"u8.ToArray(), key])]) is not { } deadlines) return false;
            foreach ((byte[] key, _) in keys.Zip(deadlines).Where(it => !clock.HasPassed(it.Second.Integer)))
                surplus.Exclude(new SourceKey(database, key));
            return true;
        }
    }

    private bool Scan(ClusterNode node, Func<ClusterNode, int, byte[][], bool> take) =>
        node.Ask(out Reply info, "INFO", "keyspace") && InfoText.Databases(info.Text).TrueForAll(database =>
            node.InDatabase(database, () => KeyScan.Run(node, keys => take(node, database, Array.FindAll(keys, key => IsChosen(key))))));

    private bool Delete(IEnumerable<SourceKey> surplus)
    {
        foreach (SourceKey[] page in surplus.Chunk(DeletedAtOnce))
        {
            foreach (var keys in page.GroupBy(key => (Owner: _owners[_groups.SlotOf(key.Name).Value]!, key.Database)))
            {
                beforeWrite();
                (ClusterNode owner, int database) = keys.Key;
                byte[][][] commands = [.. keys.Select(static key => (byte[][])["UNLINK"u8.ToArray(), key.Name])];
                if (!owner.InDatabase(database, () => owner.CallAll(commands) is not null)) return false;
            }
        }

        return true;
    }

    private bool Copy(DumpLoader loader, List<BackupDump> dumps)
    {
        List<byte[]> expired = [];
        var import = new KeyImport(request with { Replace = true }, map, log, new PlanRun(request, log))
        {
            IsOfDump = true,
            IsWanted = IsChosen,
            BeforeBatch = beforeWrite,
            OnExpiration = expired.Add,
        };
        var definitions = new MirroredDefinitions(request, map, slots, log);
        var noState = new StateFile(request with { StateFolder = null }, log);
        bool isDone = dumps.TrueForAll(dump => loader.ForEachPart(dump, part =>
        {
            beforeWrite();
            if (part.Index == 0) import.Advance = new Progress(log, "keys of this file", part.DumpKeyCount).Advance;
            if (part.Index == 0 && dump == dumps[0] && !definitions.TakeFrom(part.Server)) return false;
            return SearchDefinitions.DropFrom(part.Server) && part.Databases.TrueForAll(database => CopyDatabase(part.Server, database));
        }));
        if (import.IsOutOfMemory) log.Fail($"The newer data does not fit. Raise maxmemory, and run {log.Repetition}.");
        CopiedCount = import.KeyCount;
        return isDone && definitions.CreateTemporary();

        // The older value of a key that has expired since the first pass may have no deadline.
        bool CopyDatabase(ClusterNode dump, int database)
        {
            expired.Clear();
            return import.Run(dump, [database], noState) && Delete(expired.Select(key => new SourceKey(database, key)));
        }
    }
}
