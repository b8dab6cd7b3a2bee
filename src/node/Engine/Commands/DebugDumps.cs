using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Storage;

namespace Hexad.Engine;

/// <summary>
/// DEBUG DUMP-SCAN cursor count: SCAN, PEXPIRETIME and DUMP in one call, with which a restore reads its temporary server. The reply is the
/// next cursor, and then each key, its deadline or null, and its payload. That is null for a large value, or when the reply is full.
/// </summary>
internal static class DebugDumps
{
    private const int MaxCount = 100_000, MaxValueBytes = 256 << 10, MaxReplyBytes = 16 << 20;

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
