using System;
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
    private const int MaxCount = 100_000, MaxValueBytes = 256 << 10, MaxReplyBytes = 16 << 20;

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
    /// DUMP-SCAN cursor count: SCAN, PEXPIRETIME and DUMP in one call. The reply is the next cursor, and then each key, its deadline or
    /// null, and its payload. That is null for a large value, or when the reply is full.
    /// </summary>
    public static void Scan(ref CommandContext call, StorageModule storage)
    {
        if (!call.TryLong(2, out long start) || !call.TryLong(3, out long count)) return;
        var keys = new KeyBuffer();
        ulong cursor = (ulong)start;
        do cursor = call.Db.Scan(cursor, keys);
        while (cursor != 0 && keys.Count < Math.Min(count, MaxCount));

        call.Reply.Array(1 + (3 * keys.Count));
        call.Reply.Integer((long)cursor);
        long bytes = 0;
        for (int i = 0; i < keys.Count; i++)
        {
            EntryRef entry = call.Db.PeekRaw(keys[i]);
            call.Reply.Bulk(keys[i]);
            if (entry.TryGetExpiry(out UnixMs deadline)) call.Reply.Integer(deadline.Value);
            else call.Reply.Null();
            long size = call.Db.MemoryUsage(entry);
            if (size > MaxValueBytes || (bytes += size) > MaxReplyBytes)
            {
                call.Reply.Null();
                continue;
            }

            using DumpPayload payload = storage.Persistence.PayloadWriter();
            DumpReply.Write(ref call, entry, payload);
        }
    }
}
