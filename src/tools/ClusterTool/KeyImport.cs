using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>
/// Transfers all keys of a server to the nodes of a cluster that own their slots. Keys are moved with MIGRATE, which connects the servers
/// to each other, or copied through this machine with DUMP and RESTORE.
/// </summary>
public sealed class KeyImport(ClusterRequest request, ClusterMap map, ClusterLog log, PlanRun run)
{
    private const string ScanPage = "1000";
    private const int ExampleCount = 10;

    // The version and the checksum at the end of a payload.
    private const int FooterBytes = 10;
    private static readonly byte[] Dump = "DUMP"u8.ToArray(), TimeToLive = "PTTL"u8.ToArray(), Restore = "RESTORE"u8.ToArray();
    private readonly ClusterNode?[] _owners = Owners(map);
    private readonly List<byte[]> _differing = [];

    /// <summary>Whether keys are moved instead of copied.</summary>
    public bool Moves { get; init; }

    /// <summary>Whether existing keys are no error and keep their values, as those that an interrupted run has copied.</summary>
    public bool KeepsExisting { get; init; }

    /// <summary>The slots whose keys are transferred; null for all.</summary>
    public SlotSet? Slots { get; init; }

    /// <summary>Whether the import failed because the cluster has a key already.</summary>
    public bool FoundExisting { get; private set; }

    /// <summary>The number of keys that have been transferred.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The number of those that the cluster had already, and has kept.</summary>
    public long KeptCount { get; private set; }

    /// <summary>
    /// With <c>only-missing</c>: the number of kept keys whose payloads differ. For a large set or hash, that may be only the order.
    /// </summary>
    public long DifferingCount { get; private set; }

    /// <summary>The first of them.</summary>
    public IReadOnlyList<byte[]> Differing => _differing;

    /// <summary>
    /// Transfers the keys of databases to the same ones of the cluster; false after an error, which is printed. The state file stays for
    /// the next run, unless the error is an existing key.
    /// </summary>
    public bool Run(ClusterNode source, List<int> databases, StateFile state)
    {
        state.Write([]);
        if (databases.TrueForAll(database => source.InDatabase(database, () => RunSelected(source, database)))) return true;
        if (FoundExisting) state.Delete();
        return false;
    }

    private bool RunSelected(ClusterNode source, int database)
    {
        string cursor = "0";
        do
        {
            if (!source.Ask(out Reply page, "SCAN", cursor, "COUNT", ScanPage) || page.Elements.Count != 2) return false;
            cursor = page.Elements[0].Text;
            foreach (IGrouping<ClusterNode, byte[]> keys in page.Elements[1].Elements.Select(static key => key.Bytes)
                .Where(key => Slots?.Has(SlotIndex.Of(key).Value) ?? true).GroupBy(key => _owners[SlotIndex.Of(key).Value]!))
            {
                foreach (byte[][] batch in keys.Chunk(Math.Max(1, request.Pipeline)))
                {
                    if (Moves ? !Move(source, keys.Key, database, batch) : !Copy(source, keys.Key, database, batch)) return false;
                    run.Advance(batch.Length);
                }
            }
        }
        while (cursor != "0");

        return true;
    }

    private static ClusterNode?[] Owners(ClusterMap map)
    {
        var owners = new ClusterNode?[Layout.SlotCount];
        foreach (ClusterNode master in map.Masters)
        {
            for (int slot = 0; slot < Layout.SlotCount; slot++)
            {
                if (master.Slots.Has(slot)) owners[slot] = master;
            }
        }

        return owners;
    }

    private bool Move(ClusterNode source, ClusterNode target, int database, byte[][] keys)
    {
        if (source.Call(SlotMover.MigrateCommand(request, target, database, keys, request.Replace)) is not { } reply) return false;
        if (reply.IsError)
        {
            FoundExisting = reply.Text.Contains("BUSYKEY", StringComparison.Ordinal);
            log.Bad($"Source {source.Address} replied with error:\n{reply.Text}");
            return false;
        }

        if (reply.Text != "NOKEY") KeyCount += keys.Length;
        Report(target, keys);
        return true;
    }

    private bool Copy(ClusterNode source, ClusterNode target, int database, byte[][] keys)
    {
        byte[][][] questions = [.. keys.SelectMany(static key => (byte[][][])[[Dump, key], [TimeToLive, key]])];
        if (source.CallAll(questions) is not { } values) return false;
        var commands = new List<byte[][]>();
        for (int i = 0; i < keys.Length; i++)
        {
            // The key may have expired before DUMP or before PTTL. To RESTORE, 0 means that it never does.
            long leftMs = values[2 * i + 1].Integer;
            if (values[2 * i].IsNull || leftMs is 0 or -2) continue;
            byte[] timeToLive = Encoding.ASCII.GetBytes(Math.Max(0, leftMs).ToString());
            byte[][] command = [Restore, keys[i], timeToLive, values[2 * i].Bytes];
            commands.Add(request.Replace ? [.. command, "REPLACE"u8.ToArray()] : command);
        }

        List<Reply>? replies = null;
        bool isCopied = target.InDatabase(database, () => (replies = target.CallAll(commands, IsAccepted)) is not null
            && (!request.OnlyMissing || Compare(target, [.. commands.Where((_, i) => replies[i].IsError)])));
        if (!isCopied) return false;
        KeptCount += replies!.Count(static reply => reply.IsError);
        KeyCount += commands.Count;
        Report(target, keys);
        return true;
    }

    // The arguments of each RESTORE that has found its key.
    private bool Compare(ClusterNode target, List<byte[][]> refused)
    {
        if (target.CallAll(refused.ConvertAll(static restore => (byte[][])[Dump, restore[1]])) is not { } present) return false;
        for (int i = 0; i < refused.Count; i++)
        {
            if (present[i].IsNull || ValueOf(present[i].Bytes).SequenceEqual(ValueOf(refused[i][3]))) continue;
            if (DifferingCount++ < ExampleCount) _differing.Add(refused[i][1]);
        }

        return true;
    }

    private static ReadOnlySpan<byte> ValueOf(byte[] payload) => payload.AsSpan(0, Math.Max(0, payload.Length - FooterBytes));

    private bool IsAccepted(Reply error)
    {
        bool exists = error.StartsWith("BUSYKEY"u8);
        FoundExisting |= exists && !KeepsExisting;
        return exists && KeepsExisting;
    }

    /// <summary>As redis-cli: a line for each key. A terminal shows the progress instead.</summary>
    private void Report(ClusterNode target, byte[][] keys)
    {
        if (log.Console.OutputIsTerminal || request.Json || request.Command != "import") return;
        foreach (byte[] key in keys) log.Line($"Migrating {LosslessUtf8.GetString(key)} to {target.Address}: OK");
    }
}
