// The keys of a part, as the trial has read them from its temporary server. Applications are not paused then, and a later pass need not
// load the part again. There is a file for each database:
//
//   file = (length i32, keys of that length)*        little end first; each key is a DumpedKey
//
// The keys of a slot follow each other, so that one command can take several. The slots are shuffled, so that a page has all shards.
using System;
using System.Buffers;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Client;
using Hexad.Core;
using Hexad.Persistence.Rdb;
using Hexad.Reconciling;

namespace Hexad.Backup;

/// <summary>The names of its files begin with <paramref name="prefix"/>.</summary>
internal sealed class PartExtract(string prefix)
{
    // Below the size of large objects, which only a full collection frees.
    private const int BlockBytes = 32 << 10;

    // An odd number permutes the slots.
    private const int SlotStride = 6311;

    private const int PagesInMemory = 64;

    // Its entry, its place in the order, and its head.
    private const int BytesPerKey = 96;

    public List<int> Databases { get; } = [];

    /// <summary>The keys in the bytes of some <see cref="DumpedKey"/>s.</summary>
    public static void AddKeysIn(byte[] bytes, List<Entry> keys)
    {
        for (int end = 0; end < bytes.Length;)
        {
            var key = DumpedKey.Read(bytes.AsSpan(end));
            end += key.Length;
            int payloadAt = end - key.Payload.Length;
            Memory<byte> name = bytes.AsMemory(payloadAt - key.Name.Length, key.Name.Length);
            keys.Add(new Entry(name, key.DeadlineMs, bytes.AsMemory(payloadAt..end)) { MemoryBytes = key.MemoryBytes });
        }
    }

    /// <summary>Returns false at a large value, which only a server hands out.</summary>
    public bool TryAdd(ISourceDatabase database, long memoryBytes)
    {
        Databases.Add(database.Number);
        using var file = new BinaryWriter(Files.Open(PathOf(database.Number), FileMode.Create, FileAccess.Write, bufferSize: BlockBytes));
        IEnumerable<(Entry, long)> keys = database.Pages(memoryBytes / PagesInMemory).SelectMany(static page => page)
            .Select(static key => (key, (long)BytesPerKey + key.Name.Length + key.Payload.Length));
        foreach (List<Entry> run in Runs.Of(memoryBytes, keys))
        {
            if (run.Exists(static key => key.Payload.IsEmpty)) return false;
            Write(run, file);
        }

        return true;
    }

    public IEnumerable<Entry> Read(int database)
    {
        using var file = new BinaryReader(Files.Open(PathOf(database), FileMode.Open, FileAccess.Read, FileShare.Read, BlockBytes));
        List<Entry> keys = [];
        for (long left = file.BaseStream.Length; left > 0;)
        {
            byte[] block = new byte[file.ReadInt32()];
            file.BaseStream.ReadExactly(block);
            left -= sizeof(int) + block.Length;
            keys.Clear();
            AddKeysIn(block, keys);
            foreach (Entry key in keys) yield return key;
        }
    }

    public void Delete() => Databases.ForEach(database => Files.Delete(PathOf(database)));

    private static void Write(List<Entry> keys, BinaryWriter file)
    {
        List<long> order = [.. keys.Select(static (key, index) =>
            ((long)(KeyGroups.None.SlotOf(key.Name.Span).Value * SlotStride % SlotIndex.Count) << 32) + index)];
        order.Sort();
        var block = new ArrayBufferWriter<byte>();
        for (int i = 0; i < order.Count; i++)
        {
            ref Entry key = ref CollectionsMarshal.AsSpan(keys)[(int)order[i]];
            new DumpedKey(key.Name.Span, key.DeadlineMs, key.MemoryBytes, key.Payload.Span).WriteTo(block);
            if (block.WrittenCount < BlockBytes && i < order.Count - 1) continue;
            file.Write(block.WrittenCount);
            file.Write(block.WrittenSpan);
            block.ResetWrittenCount();
        }
    }

    private string PathOf(int database) => $"{prefix}.{database}.keys";
}
