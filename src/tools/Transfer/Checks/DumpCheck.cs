using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.ClusterTool;
using Hexad.Core;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>Reads dumps to their ends, as a transfer that stores nothing. A damaged file or a foreign value ends it.</summary>
internal sealed class DumpCheck(DataEstimate estimate, ImportFindings findings) : ITransferTarget
{
    // An empty range of slots is no chance if the others suggest that this many of them have keys.
    private const int SuspiciousSlots = 100;

    private readonly string?[] _dumpOfSlot = new string?[SlotIndex.Count];
    private string _dump = "";
    private KeyGroups _groups = KeyGroups.None;

    /// <summary>The databases that have keys.</summary>
    public SortedSet<int> Databases { get; } = [];

    public List<string> Libraries { get; } = [];

    public List<string> Indexes { get; } = [];

    public void Run(DumpSource source, ClusterLog log)
    {
        long writerBytes = 0;
        foreach (string dump in source.Dumps)
        {
            RdbFacts facts = DumpSource.FactsOf(dump);
            (_dump, _groups) = (dump, facts.KeyGroups);
            writerBytes += facts.UsedMemoryBytes;
            long keyCount = DumpSource.Copy(dump, this, log, static _ => { });
            findings.KeyCount += keyCount;
            string time = facts.CreatedAtSeconds > 0 ? $", as of {log.Commands.Time(facts.CreatedAtSeconds * 1000)}" : "";
            findings.Add("method", ImportSeverity.Note, $"{dump} has {keyCount} keys{time}. Hexad reads all of them.");
            if (facts.Transactions.Count > 0)
                findings.Add("open-transactions", ImportSeverity.Obstacle, $"{dump} may have parts of transactions across shards.");
        }

        FindMissingShard();
        estimate.AllowFor(writerBytes);
        findings.Add("sizes-unknown", ImportSeverity.Unknown,
            "the sizes of keys in memory. They are estimated from a sample in the encodings here, and the memory that their server used.");
    }

    void ITransferTarget.Put(SplitKey key, PayloadPart part)
    {
        estimate.Add(key.Name, part);
        Databases.Add(key.Database);
        if (OpenKeyMove.Owns(key.Name)) throw new ImportException("It is from a change of the key groups. The command restore takes it.");
        string owner = _dumpOfSlot[_groups.SlotOf(key.Name).Value] ??= _dump;
        if (owner != _dump)
            throw new ImportException($"{owner} has keys of the same slots. A directory must have one dump for each shard of one cluster.");
    }

    // The temporary server that lists libraries and indexes has checked them.
    void ITransferTarget.AddLibrary(byte[] code) => Libraries.Add(ExportContents.NameOfLibrary(code));

    void ITransferTarget.AddDefinition(byte[][] command)
    {
        if (new SourceCommand(0, command).Name == "FT.CREATE") Indexes.Add(LosslessUtf8.GetString(command[1]));
    }

    void ITransferTarget.Flush()
    {
    }

    // A dump does not record which slots its server had.
    private void FindMissingShard()
    {
        int[] used = [.. Enumerable.Range(0, SlotIndex.Count).Where(slot => _dumpOfSlot[slot] is not null)];
        (int before, int after) = used.Prepend(-1).Zip(used.Append(SlotIndex.Count)).MaxBy(static gap => gap.Second - gap.First);
        if ((after - before - 1) * used.Length / SlotIndex.Count < SuspiciousSlots) return;
        findings.Add("shard-missing", ImportSeverity.Obstacle, $"No key has a slot from {before + 1} to {after - 1}, so a shard of a "
            + "cluster seems to be missing. Name a directory with the dumps of all shards.");
    }
}
