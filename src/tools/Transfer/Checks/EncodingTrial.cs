// Predicts the memory of values in a cluster whose encodings may differ from those of the source. It restores some of them, one at a time,
// on a temporary server with the options of their shard. The others count as growing like the measured ones of their kind:
//
//   kind = options of the shard, encoding or type at the source, power of two of the size there
//
// The first values of a kind are all measured, and later ones ever more rarely, so the cost grows with the logarithm of their number.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

internal sealed class EncodingTrial : IDisposable
{
    // So many values, or bytes of them, are measured before the first is left out.
    private const int SampleValues = 32, SampleBytes = 256 << 10;

    private readonly List<Shard> _shards = [];
    private readonly Shard?[] _shardOfSlot = new Shard?[SlotIndex.Count];
    private readonly Dictionary<(Shard Shard, int Form, long Size), Kind> _kinds = [];

    /// <summary>Takes the <see cref="EncodingOptions"/> that the cluster gets before the keys.</summary>
    public EncodingTrial(ClusterMap map, Dictionary<string, string> copied)
    {
        foreach (ClusterNode primary in map.Masters.Where(static node => node.Slots.Count > 0))
        {
            var shard = new Shard(EncodingOptions.PlannedFor(primary, copied));
            shard = _shards.Find(other => other.Text == shard.Text) ?? shard;
            if (!_shards.Contains(shard)) _shards.Add(shard);
            foreach (int slot in Enumerable.Range(0, SlotIndex.Count).Where(primary.Slots.Has)) _shardOfSlot[slot] = shard;
        }
    }

    /// <summary>Why nothing more is measured; null unless a temporary server has failed.</summary>
    public string? Fault { get; private set; }

    /// <summary>Whether all shards are known to store values as a server with these options does.</summary>
    public bool IsLike(Dictionary<string, string>? source) => source is { Count: > 0 } && _shards.TrueForAll(shard =>
        shard.Options.Count > 0 && shard.Options.All(option => source.GetValueOrDefault(option.Key, option.Value) == option.Value));

    /// <summary>Counts a value. Null if it is too large to be measured, or if the options of its shard are unknown.</summary>
    public Kind? Classify(int slot, int form, long sourceBytes)
    {
        if (sourceBytes is <= 0 or > ValueParts.WholeBytes || _shardOfSlot[slot] is not { Options.Count: > 0 } shard) return null;
        (Shard, int, long) key = (shard, form, long.Log2(sourceBytes));
        if (!_kinds.TryGetValue(key, out Kind? kind)) _kinds[key] = kind = new Kind(shard);
        kind.IsDue = ++kind.Count >= kind.NextCount && Fault is null;
        if (kind.IsDue) kind.NextCount = kind.Count + 1 + kind.Count / Math.Clamp(SampleBytes / sourceBytes, 1, SampleValues);
        return kind;
    }

    /// <summary>Returns the memory of the value that is due; null if the temporary server does not take it.</summary>
    public long? Measure(Kind kind, byte[] key, byte[] payload, long sourceBytes)
    {
        if (ServerOf(kind.Shard) is not { } server) return null;
        var name = new SourceKey(0, key);
        List<Reply>? replies = server.Node.CallAll(
        [
            name.Command("RESTORE", SourceCommand.Word("0"), payload).Arguments, [.. SourceCommand.Words("MEMORY USAGE"), key],
            name.Command("DEL").Arguments,
        ], static _ => true);
        if (replies is null) Fault = "The temporary server has ended.";
        if (replies is not [_, { IsError: false, IsNull: false } size, _]) return null;
        kind.SourceBytes += sourceBytes;
        kind.TargetBytes += size.Integer;
        return size.Integer;
    }

    public void Dispose() => _shards.ForEach(static shard => shard.Server?.Dispose());

    private ScratchServer? ServerOf(Shard shard)
    {
        if (shard.Server is not null) return shard.Server;
        var errors = ClusterLog.Quiet();
        try
        {
            return shard.Server = new ScratchServer(databases: 1, errors, options: shard.Text);
        }
        catch (Exception e) when (e is ImportException or IOException or UnauthorizedAccessException)
        {
            Fault = $"{e.Message} {errors.Report.ErrorLine}".TrimEnd();
            return null;
        }
    }

    /// <summary>Stands for all shards with the same options.</summary>
    internal sealed class Shard(Dictionary<string, string> options)
    {
        public Dictionary<string, string> Options => options;

        public string Text => ReplayOptions.TextOf(options);

        public ScratchServer? Server { get; set; }
    }

    /// <summary>Values that grow alike.</summary>
    internal sealed class Kind(Shard shard)
    {
        public Shard Shard => shard;

        public long Count { get; set; }

        public long NextCount { get; set; }

        /// <summary>Whether its latest value is to be measured.</summary>
        public bool IsDue { get; set; }

        public long SourceBytes { get; set; }

        public long TargetBytes { get; set; }

        /// <summary>What its values need for each byte at the source; null while none has been measured.</summary>
        public double? Growth => SourceBytes == 0 ? null : (double)TargetBytes / SourceBytes;
    }
}
