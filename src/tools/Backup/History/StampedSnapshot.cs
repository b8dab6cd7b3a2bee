using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

/// <summary>
/// An ordinary backup from which the log of changes can go on. A dump has the last mark of its shard, and with it all changes of its slots
/// up to the mark's written stamp and none above, if no transaction was open and all that it has is committed.
/// </summary>
internal static class StampedSnapshot
{
    /// <summary>Takes one into a directory, and returns its greatest stamp.</summary>
    /// <exception cref="InvalidDataException">It has failed, or is of no use.</exception>
    public static long Take(ClusterRequest request, CommandText commands, Endpoint node, string folder, long era)
    {
        Delete(folder);
        using var messages = new MemoryStream();
        var log = new ClusterLog(new ToolConsole(Stream.Null, Stream.Null, messages), commands);
        ClusterRequest once = request with { Continuous = false, MaxAge = null, SnapshotEvery = null };
        if (new TransferCommands(once, log).Backup(node, folder) != 0) throw Failure();
        List<BackupDump> dumps = new BackupFolder(folder).Read(out string fault) ?? throw new InvalidDataException(fault);
        dumps.RemoveAll(static dump => dump.Slots.Count == 0);
        if (!Enumerable.Range(0, Layout.SlotCount).All(slot => dumps.Count(dump => dump.Slots.Has(slot)) == 1))
            throw new InvalidDataException("Not every slot has one primary.");
        using ClusterMap map = ClusterMap.Load(node, log, request.Credentials) ?? throw Failure();
        return dumps.Max(dump => IsCommitted(dump, map) ? StampOf(dump, era)
            : throw new InvalidDataException("A shard has changed its primary meanwhile, or does not serve."));

        InvalidDataException Failure() => new(string.Join('\n', Encoding.UTF8.GetString(messages.ToArray()).Split('\n')
            .Where(static line => line.StartsWith("Error ", StringComparison.Ordinal)).Concat(log.Report.Errors).Distinct()));
    }

    /// <summary>The stamp of a dump.</summary>
    /// <exception cref="InvalidDataException">It has none in this era.</exception>
    public static long StampOf(BackupDump dump, long era)
    {
        RdbFacts facts = DumpFacts.Of(dump.File);
        if (LogMark.Parse(facts.ChangeMark) is not { State: { } state } mark || state.Settings.Era != era)
            throw new InvalidDataException($"{dump.File} does not belong to the stream __changes__:{era}.");
        return state.Moves.IsEmpty && facts.Transactions.Count == 0 ? mark.Written
            : throw new InvalidDataException($"{dump.File} was begun during a slot move or a transaction across shards.");
    }

    /// <summary>Deletes one that does not count.</summary>
    public static void Delete(string folder)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }

    // A primary replies to DBSIZE when all its writes are committed. One that has been a replica since has another replication id.
    private static bool IsCommitted(BackupDump dump, ClusterMap map)
    {
        if (map.Masters.FirstOrDefault(master => master.Slots.Overlaps(dump.Slots.Bits)) is not { } primary) return false;
        if (!primary.TryRequest(out _, out string fault, "DBSIZE") || !primary.TryRequest(out Reply info, out fault, "INFO", "replication"))
            throw new InvalidDataException($"{primary.Address} has not confirmed its snapshot: {fault}");
        return InfoText.Field(info.Text, "master_replid") == DumpFacts.Of(dump.File).ReplicationId.ToString();
    }
}
