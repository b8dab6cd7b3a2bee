using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>What a trial load of a dump has measured. <paramref name="TransferMs"/> is extrapolated from a sample of its keys.</summary>
internal readonly record struct RestoreEstimate(long LoadMs, long KeyCount, long MemoryBytes, long TransferMs)
{
    // A plan writes nothing, so it cannot measure commits. These are the rates of three machines on two shared cores, with one key in
    // each command.
    private const int KeysPerMs = 100, BytesPerMs = 40_000;

    // They are compared and copied a hundred at a time. On those machines, 60,000 small hashes took six times as long as their plain copy.
    private const int ConflictsPerMs = 3;

    private const int SampleKeys = 200, MaxSampleKeyBytes = 64 << 10;

    /// <summary>The transfer or the commits limit it.</summary>
    public long CopyMs => Math.Max(TransferMs, (KeyCount / KeysPerMs) + (MemoryBytes / BytesPerMs));

    public static long DurationOfConflictsMs(long count) => count / ConflictsPerMs;

    /// <summary>Dumps a sample of a temporary server's keys, and has the cluster echo them.</summary>
    public static long MeasureTransferMs(ClusterNode source, int database, long memoryBytes, ClusterNode cluster)
    {
        List<Reply> Ask(ClusterNode node, IEnumerable<byte[][]> commands) => node.CallAll([.. commands], static _ => true) ?? [];
        byte[][] Command(string name, byte[] argument) => [.. SourceCommand.Words(name), argument];

        List<Reply> page = Ask(source, [SourceCommand.Words($"SELECT {database}"), SourceCommand.Words($"SCAN 0 COUNT {SampleKeys}")]);
        byte[][] keys = page is [_, { Elements: [_, var names] }] ? [.. names.Elements.Select(static name => name.Bytes)] : [];
        (byte[] Key, Reply Size)[] sample = [.. keys.Zip(Ask(source, keys.Select(key => Command("MEMORY USAGE", key))))
            .Where(static it => it.Second.Integer is > 0 and < MaxSampleKeyBytes)];
        long began = Ambient.Timestamp;
        Ask(cluster, Ask(source, sample.Select(it => Command("DUMP", it.Key))).Select(payload => Command("ECHO", payload.Bytes)));
        double sampleMs = Ambient.Elapsed(began).TotalMilliseconds;
        Ask(source, [SourceCommand.Words("SELECT 0")]);
        // In a small sample, the round trips would count for more than the keys.
        return sample.Length < SampleKeys / 2 ? 0 : (long)(sampleMs * memoryBytes / sample.Sum(static it => it.Size.Integer));
    }
}
