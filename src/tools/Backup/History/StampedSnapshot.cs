// An ordinary backup from which the log of changes can go on. A dump has the last mark of its shard, and with it all changes of the mark's
// slots up to its stamp and none above, if no transaction was open and all that it has is committed.
//
// So the dumps need not be of one time. If slots have moved between the beginnings of two dumps, and neither has them, their new owner is
// saved again. If both have them, the manifest gives them to one.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Bucket;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Persistence.Rdb;
using Hexad.Wire.Bus;

namespace Hexad.Backup;

internal sealed class StampedSnapshot(ClusterRequest request, ClusterLog log, string folder, long era, Action<int>? written)
{
    private const int MaxRounds = 5;

    private readonly BackupFolder _backup = new(folder);

    // By the id of the primary.
    private readonly Dictionary<string, (string File, SnapshotMark Mark)> _dumps = [];

    /// <summary>Takes one as the draft of a history, and returns its greatest stamp.</summary>
    /// <exception cref="InvalidDataException">It has failed, or is of no use.</exception>
    public static long Take(ClusterRequest request, CommandText commands, Endpoint node, HistoryFolder history, long era, byte[]? settings)
    {
        string folder = history.Draft;
        Deletion.Delete(Proof.OwnDraft, folder);
        PrivateFiles.CreateFolder(folder);
        using var messages = new MemoryStream();
        var log = new ClusterLog(new ToolConsole(Stream.Null, Stream.Null, messages), commands);
        var snapshot = new StampedSnapshot(request, log, folder, era, history.Spool is { } spool ? new SnapshotRoom(spool).Take : null);
        return snapshot.Take(node, settings) ?? throw new InvalidDataException(string.Join('\n',
            Encoding.UTF8.GetString(messages.ToArray()).Split('\n')
                .Where(static line => line.StartsWith("Error ", StringComparison.Ordinal))
                .Concat(log.Report.Errors.Select(static error => $"{error}")).Distinct()));
    }

    /// <summary>The mark of a dump.</summary>
    /// <exception cref="InvalidDataException">It has none in this era.</exception>
    public static SnapshotMark MarkOf(string dump, long era)
    {
        RdbFacts facts = DumpFacts.Of(dump);
        if (SnapshotMark.Parse(facts.ChangeMark) is not { } mark || mark.Settings.Era != era)
            throw new InvalidDataException($"{dump} does not belong to the stream __changes__:{era}.");
        return facts.Transactions.Count == 0 ? mark
            : throw new InvalidDataException($"{dump} was begun during a transaction across shards.");
    }

    // A primary replies to DBSIZE when all its writes are committed. One that has been a replica since has another replication id.
    private static bool IsCommitted(string dump, ClusterNode? primary)
    {
        if (primary is not { IsReplica: false, Slots.Count: > 0 }) return false;
        if (!primary.TryRequest(out _, out string fault, "DBSIZE") || !primary.TryRequest(out Reply info, out fault, "INFO", "replication"))
            throw new InvalidDataException($"{primary.Address} has not confirmed its snapshot: {fault}");
        return InfoText.Field(info.Text, "master_replid") == DumpFacts.Of(dump).ReplicationId.ToString();
    }

    // Null after an error, which is in the log.
    private long? Take(Endpoint node, byte[]? settings)
    {
        for (int round = 0; ; round++)
        {
            using ClusterMap? map = ClusterMap.Load(node, log, request.Credentials);
            if (map is null) return null;
            foreach ((string id, (string file, _)) in _dumps.Where(dump => !IsCommitted(dump.Value.File, map.Find(dump.Key))).ToArray())
            {
                _dumps.Remove(id);
                Deletion.Delete(Proof.OwnDraft, file);
            }

            SlotSet lacking = Slots.Where(slot => !_dumps.Values.Any(dump => dump.Mark.Slots.Has(slot)));
            if (lacking.Count == 0) return Publish(map, settings, isCut: round == 1);
            if (map.Missing.FirstOrDefault(view => view.Slots.Overlaps(lacking.Bits)) is { } absent)
                throw new InvalidDataException(map.WhyMissing(absent, log.Commands));
            if (round == MaxRounds) throw new InvalidDataException($"No primary has held the slots {lacking.Describe(',')} long enough.");
            if (!Save(map, [.. map.Masters.Where(primary => primary.Slots.Overlaps(lacking.Bits))])) return null;
        }
    }

    private bool Save(ClusterMap map, ClusterNode[] primaries)
    {
        using var cut = new BackupCut(map, request, log) { Written = written };
        if (map.Masters.Count() > 1 && !cut.BeginAt(primaries)) return false;
        cut.Receive(_backup.DumpOf);
        foreach (ClusterNode primary in primaries)
        {
            string file = _backup.DumpOf(primary);
            if (!cut.Save(primary, file, static _ => { })) return false;
            _dumps[primary.Id] = (file, MarkOf(file, era));
        }

        return true;
    }

    private long Publish(ClusterMap map, byte[]? settings, bool isCut)
    {
        var given = new SlotSet();
        foreach ((string id, (string file, SnapshotMark mark)) in _dumps)
        {
            ClusterNode primary = map.Find(id)!;
            primary.Slots.Set(Slots.Where(slot => mark.Slots.Has(slot) && given.Add(slot)).Bits);
            if (file != _backup.DumpOf(primary)) Files.Move(file, _backup.DumpOf(primary));
        }

        var manifest = new BackupManifest(_backup) { IsStamped = true, IsCut = isCut, Settings = settings };
        _backup.Publish([], manifest.TextOf(map.Nodes.Where(node => node.IsReplica || _dumps.ContainsKey(node.Id))));
        return _dumps.Values.Max(static dump => dump.Mark.Stamp);
    }
}
