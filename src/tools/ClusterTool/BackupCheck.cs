using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>
/// The command backup-check: proves without a cluster that a backup is whole. Its manifest has each slot once, each dump is the one that
/// the manifest names, and each loads as it would in a restore.
/// </summary>
internal sealed class BackupCheck(ClusterLog log)
{
    // The limit of cluster-databases.
    private const int MaxDatabases = 32768;

    /// <summary>Returns the exit code.</summary>
    public int Run(string folder)
    {
        log.Step($">>> Checking the backup in {folder}");
        if (new BackupFolder(folder).Read(out string unreadable) is not { } dumps)
        {
            log.Bad($"[ERR] {unreadable}");
            return 1;
        }

        CheckSlots(dumps);
        long keys = dumps.Sum(CheckDump);
        if (dumps.Exists(static dump => dump.HadErrors))
            log.Warn("*** The cluster had problems during this backup. If slots were open, it may lack keys of those.");
        if (log.Errors > 0)
        {
            log.Bad($"[ERR] The backup in {folder} is not whole.");
            return 1;
        }

        log.Good($"[OK] The backup in {folder} is whole: {keys} keys in {dumps.Count} files, for all {Layout.SlotCount} slots.");
        return 0;
    }

    private void CheckSlots(List<BackupDump> dumps)
    {
        ILookup<int, int> byDumpCount = Enumerable.Range(0, Layout.SlotCount)
            .ToLookup(slot => int.Min(2, dumps.Count(dump => dump.Slots.Has(slot))));
        if (byDumpCount.Contains(0)) log.Bad($"[ERR] No file has the keys of the slots {Text(byDumpCount[0])}.");
        if (byDumpCount.Contains(2)) log.Bad($"[ERR] Several primaries have claimed the slots {Text(byDumpCount[2])}.");

        static string Text(IEnumerable<int> slots) => Layout.Text(Layout.SetOf(slots), brackets: false);
    }

    /// <summary>Returns the number of keys; 0 after an error, which is printed.</summary>
    private long CheckDump(BackupDump dump)
    {
        if (BackupFolder.FaultOf(dump) is { } fault)
        {
            log.Bad($"[ERR] {fault}");
            return 0;
        }

        using DumpServer? server = DumpServer.Load(dump.File, MaxDatabases, log, out ClusterNode? node);
        using (node)
        {
            if (node is null || !node.Ask(out Reply info, "INFO", "keyspace") || !node.Ask(out Reply indexes, "FT._LIST")
                || !node.Ask(out Reply libraries, "FUNCTION", "LIST")) return 0;
            long keys = InfoText.Databases(info.Text).Sum(database => InfoText.KeyCount(info.Text, database, "keys"));
            (int indexCount, int libraryCount) = (indexes.Elements.Count, libraries.Elements.Count);
            log.Line($"{dump.File}: {keys} keys, {indexCount} search indexes, {libraryCount} function libraries");
            log.Report.Results.Add([("file", dump.File), ("keys", keys), ("indexes", indexCount), ("libraries", libraryCount)]);
            return keys;
        }
    }
}
