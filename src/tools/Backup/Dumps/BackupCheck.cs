using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.Backup;

/// <summary>
/// The command backup-check: proves without a cluster that a backup is whole. Its manifest has each slot once, each dump is the one that
/// the manifest names, and each loads as it would in a restore and has keys of its slots only.
/// </summary>
internal sealed class BackupCheck(ClusterLog log, BackupFiles files)
{
    /// <summary>Returns the exit code. With <paramref name="onlyLists"/>, it reads no dump.</summary>
    public int Run(string folder, bool onlyLists = false)
    {
        if (CommandFor(folder) is { } command)
        {
            log.Bad($"[ERR] {folder} is not the directory of a backup. This checks it: {command}");
            return 1;
        }

        using var hold = new BackupHold(folder);
        log.Step($">>> Checking the backup in {folder}");
        if (new BackupFolder(folder, files).Read(out string unreadable) is not { } dumps)
        {
            log.Bad($"[ERR] {unreadable}");
            return 1;
        }

        CheckSlots(dumps);
        if (onlyLists) return List(dumps);
        long keys = dumps.Sum(CheckDump);
        if (dumps.Exists(static dump => dump.HadErrors))
            log.Warn("*** The cluster had problems during this backup. If slots were open, it may lack keys of those.");
        if (dumps.Exists(static dump => dump.Checksum is null))
            log.Warn("*** nodes.json has no checksums, as before Hexad 0.5.0. A file of another backup of these slots is not noticed.");
        if (log.Errors > 0)
        {
            log.Bad($"[ERR] The backup in {folder} is not whole.");
            return 1;
        }

        log.Good($"[OK] The backup in {folder} is whole: {keys} keys in {dumps.Count} files, for all {Layout.SlotCount} slots.");
        return 0;
    }

    private int List(List<BackupDump> dumps)
    {
        foreach (BackupDump dump in dumps)
        {
            long? bytes = files.LengthOf(dump.File);
            if (bytes is null) log.Bad($"[ERR] {dump.File} is missing.");
            else log.Line($"{dump.File}: {dump.Keys} keys, {HistoryListing.SizeText(bytes.Value)}");
            log.Report.Results.Add([("file", dump.File), ("keys", dump.Keys), ("bytes", bytes)]);
        }

        return log.Errors > 0 ? 1 : 0;
    }

    private string? CommandFor(string path)
    {
        if (DumpServer.ManifestIn(path) is { } manifest) return $"{Invocation.Of("check-aof")} {Invocation.Word(manifest)}";
        if (!Files.Exists(path)) return null;
        return Path.GetExtension(path) switch
        {
            ".json" => log.Commands.Tool($"backup-check {Invocation.Word(Path.GetDirectoryName(Path.GetFullPath(path))!)}"),
            ".aof" or ".manifest" => $"{Invocation.Of("check-aof")} {Invocation.Word(path)}",
            _ => $"{Invocation.Of("check-rdb")} {Invocation.Word(path)}",
        };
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

        using var parts = DumpParts.ToRead(dump, log);
        var found = new Contents(dump);
        if (!parts.ForEach((_, node) => found.Add(node))) return 0;
        log.Line($"{dump.File}: {found.Keys} keys, {found.Indexes} search indexes, {found.Libraries} function libraries");
        log.Report.Results.Add([("file", dump.File), ("keys", found.Keys), ("indexes", found.Indexes), ("libraries", found.Libraries)]);
        if (dump.Keys > 0 && dump.Keys != found.Keys)
        {
            log.Note($"*** nodes.json names {dump.Keys} keys for this file. They are counted after the snapshot, so writes and "
                + "expirations make a difference.");
        }

        if (found.FirstForeignKey is { } first) ReportForeignKeys(dump, found.ForeignKeys, first);
        return found.Keys;
    }

    private void ReportForeignKeys(BackupDump dump, long count, byte[] first)
    {
        string text = $"{dump.File} has {count} keys of other slots than nodes.json gives it, such as {QuotedText.Quote(first)}.";
        // The target of an open slot has some of its keys.
        if (dump.HadErrors) log.Warn($"*** {text}");
        else log.Bad($"[ERR] {text}");
    }

    /// <summary>Counts what the parts of a dump have. A foreign key is one of another slot.</summary>
    private sealed class Contents(BackupDump dump)
    {
        private readonly KeyGroups _groups = DumpFacts.KeyGroupsOf(dump.Fetch());

        public long Keys { get; private set; }

        public int Indexes { get; private set; }

        public int Libraries { get; private set; }

        public long ForeignKeys { get; private set; }

        public byte[]? FirstForeignKey { get; private set; }

        public bool Add(ClusterNode node)
        {
            if (!node.Ask(out Reply info, "INFO", "keyspace") || !node.Ask(out Reply indexes, "FT._LIST")
                || !node.Ask(out Reply libraries, "FUNCTION", "LIST")) return false;
            List<int> databases = InfoText.Databases(info.Text);
            Keys += databases.Sum(database => InfoText.KeyCount(info.Text, database, "keys"));
            Indexes += indexes.Elements.Count;
            Libraries += libraries.Elements.Count;
            return dump.Slots.Count == Layout.SlotCount
                || databases.TrueForAll(database => node.InDatabase(database, () => KeyScan.Run(node, CountForeign)));
        }

        private bool CountForeign(byte[][] keys)
        {
            foreach (byte[] key in keys.Where(key => !dump.Slots.Has(_groups.SlotOf(key).Value)))
            {
                ForeignKeys++;
                FirstForeignKey ??= key;
            }

            return true;
        }
    }
}
