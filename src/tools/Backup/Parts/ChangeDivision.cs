// Which parts of a dump need a change:
//
//   DEL, MSET, TS.MADD …      each key stands alone, so each part gets the command with its own keys
//   others with keys          the keys are joined, and their part gets it
//   FUNCTION, FT.CREATE …     the part with the definitions
//   flushes, SWAPDB …         all parts
//
// Only a compaction rule lets a change reach a key that it does not name. TS.CREATERULE names both keys, and a saved destination names
// its source. Scripts, SORT with patterns, and the deletion of an index's documents are logged as their effects.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

/// <summary>Divides files of changes. A temporary server says where commands have their keys.</summary>
internal sealed class ChangeDivision(ClusterLog log) : IDisposable
{
    private const int ArgumentOverheadBytes = 24;

    private readonly List<byte[]> _keys = [];
    private ScratchServer? _server;

    private ScratchServer Server => _server ??= new ScratchServer(databases: 1, log);

    /// <summary>Weighs each change as if it only added data, and joins the keys that depend on each other.</summary>
    public void Weigh(string file, KeyPartition partition)
    {
        using var change = new ReplayReader(file);
        while (change.MoveNext())
        {
            if (EntriesOf(change) is { } entries)
            {
                for (int at = entries.First; at < entries.End; at += entries.Step)
                    partition.Weigh(change[at], WeightOf(change, at, at + entries.Step));
            }
            else if (KeysOf(change) is [var first, ..] keys)
            {
                partition.Weigh(first, WeightOf(change, 0, change.Count));
                for (int i = 1; i < keys.Count; i++) partition.Join(first, keys[i]);
                if (change.Name.StartsWith("RESTORE", StringComparison.Ordinal)) JoinSource(change, partition);
            }
        }
    }

    public void Write(string file, KeyPartition partition, PartFiles parts)
    {
        using var change = new ReplayReader(file);
        while (change.MoveNext())
        {
            if (EntriesOf(change) is { } entries) WriteEntries(change, entries, partition, parts);
            else if (KeysOf(change) is [var first, ..]) parts.Write(partition.PartOf(first), change.Selection, change.Bytes);
            else if (IsDefinition(change.Name)) parts.Write(KeyPartition.Definitions, change.Selection, change.Bytes);
            else parts.WriteToAll(change.Selection, change.Bytes);
        }
    }

    public void Dispose() => _server?.Dispose();

    private static bool IsDefinition(string name) => name.Split('.')[0] is "FUNCTION" or "FT" or "_FT";

    // A command with a condition is logged only if that has held for all its keys.
    private static Entries? EntriesOf(ReplayReader change) => change.Name switch
    {
        "DEL" or "UNLINK" => new Entries(1, change.Count, 1),
        "MSET" or "MSETNX" => new Entries(1, change.Count, 2),
        "JSON.MSET" or "TS.MADD" => new Entries(1, change.Count, 3),
        "MSETEX" => new Entries(2, 2 + (2 * int.Parse(change[1], CultureInfo.InvariantCulture)), 2),
        _ => null,
    };

    private static long WeightOf(ReplayReader change, int first, int end)
    {
        long bytes = 0;
        for (int i = first; i < end; i++) bytes += change[i].Length + ArgumentOverheadBytes;
        return bytes;
    }

    private static void JoinSource(ReplayReader restore, KeyPartition partition)
    {
        for (int i = 2; i < restore.Count; i++)
        {
            if (!SeriesSource.TryRead(restore[i], out byte[]? source))
                throw new InvalidDataException("A time series was restored in parts that are too short to show its source.");
            if (source is not null) partition.Join(restore[1], source);
        }
    }

    private static void WriteEntries(ReplayReader change, Entries entries, KeyPartition partition, PartFiles parts)
    {
        IEnumerable<int> starts = Enumerable.Range(0, (entries.End - entries.First) / entries.Step)
            .Select(entry => entries.First + (entry * entries.Step));
        foreach (IGrouping<int, int> own in starts.GroupBy(at => partition.PartOf(change[at])))
        {
            List<byte[]> arguments = [change[0].ToArray()];
            if (change.Name == "MSETEX") arguments.Add(SourceCommand.Word($"{own.Count()}"));
            foreach (int at in own) arguments.AddRange(ArgumentsOf(change, at, at + entries.Step));
            arguments.AddRange(ArgumentsOf(change, entries.End, change.Count));
            parts.Write(own.Key, change.Selection, SavedChange.Encode(arguments));
        }
    }

    private static byte[][] ArgumentsOf(ReplayReader change, int first, int end)
    {
        byte[][] arguments = new byte[end - first][];
        for (int i = first; i < end; i++) arguments[i - first] = change[i].ToArray();
        return arguments;
    }

    // The list is valid until the next call.
    private List<byte[]> KeysOf(ReplayReader change)
    {
        _keys.Clear();
        KeyPositions positions = Server.PositionsOf(change.Name);
        if (positions.HasSubcommands && change.Count > 1)
            positions = Server.PositionsOf($"{change.Name}|{Encoding.Latin1.GetString(change[1])}");
        if (positions.AreMovable)
        {
            Reply keys = Server.Call("COMMAND GETKEYS", ArgumentsOf(change, 0, change.Count));
            _keys.AddRange(keys.Elements.Select(static key => key.Bytes));
        }
        else
        {
            for (int i = positions.First; i > 0 && i <= positions.LastOf(change.Count); i += positions.Step) _keys.Add(change[i].ToArray());
        }

        return _keys;
    }

    /// <summary>The arguments of a command that are independent entries, each of which begins with its key.</summary>
    private readonly record struct Entries(int First, int End, int Step);
}
