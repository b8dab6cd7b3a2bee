using System;
using System.Buffers;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Storage;
using Hexad.Structures;

namespace Hexad.Engine;

/// <summary>The subcommands of DEBUG with which a restore reads its temporary server.</summary>
internal static class DebugDumps
{
    private const int MaxCount = 100_000, MaxValueBytes = 256 << 10, MaxReplyBytes = 16 << 20, KeysPerStep = 8;

    // Below the size of large objects, which only a full collection frees.
    private const int StringBytes = 32 << 10;

    /// <summary>DUMP-CONTENTS: saves the restore a pass over all keys for each thing that the dataset lacks.</summary>
    public static void Contents(ref CommandContext call)
    {
        call.Reply.Map(2);
        call.Reply.Bulk("expiring-fields"u8);
        call.Reply.Integer(call.Services.Databases.HasExpiringFields ? 1 : 0);
        call.Reply.Bulk("time-series"u8);
        call.Reply.Integer(call.Services.Databases.Holds(ObjectType.TimeSeries) ? 1 : 0);
    }

    /// <summary>
    /// DUMP-SCAN cursor count: SCAN, PEXPIRETIME, MEMORY USAGE and DUMP in one call. The reply is the next cursor, and then strings
    /// with any number of <see cref="DumpedKey"/>. A payload is left out for a large value, or when the reply is full.
    /// </summary>
    public static void Scan(ref CommandContext call, StorageModule storage)
    {
        if (!call.TryLong(2, out long start) || !call.TryLong(3, out long count)) return;
        var keys = new KeyBuffer();
        var last = new ArrayBufferWriter<byte>();
        List<byte[]> full = [];
        (ulong cursor, int left, long bytes) = ((ulong)start, (int)Math.Clamp(count, 1, MaxCount), 0);
        using DumpPayload writer = storage.Persistence.PayloadWriter();
        do
        {
            // A few keys at a time, which are still in the cache when they are read.
            keys.Clear();
            cursor = call.Db.ScanSteps(cursor, Math.Clamp(left / KeysPerStep, 1, BlockFetch.MaxCount), keys);
            for (int i = 0; i < keys.Count; i++)
            {
                EntryRef entry = call.Db.PeekRaw(keys[i]);
                long size = call.Db.MemoryUsage(entry);
                bool fits = size <= MaxValueBytes && (bytes += size) <= MaxReplyBytes;
                ReadOnlySpan<byte> payload = fits ? ValueCapture.Dump(call.Db.Collections, entry, writer) : default;
                new DumpedKey(keys[i], entry.TryGetExpiry(out UnixMs deadline) ? deadline.Value : -1, size, payload).WriteTo(last);
                if (last.WrittenCount < StringBytes) continue;
                full.Add(last.WrittenSpan.ToArray());
                last.ResetWrittenCount();
            }
        }
        while (cursor != 0 && (left -= keys.Count) > 0 && bytes < MaxReplyBytes);

        call.Reply.Array(full.Count + 2);
        call.Reply.Integer((long)cursor);
        foreach (byte[] each in full) call.Reply.Bulk(each);
        call.Reply.Bulk(last.WrittenSpan);
    }
}
