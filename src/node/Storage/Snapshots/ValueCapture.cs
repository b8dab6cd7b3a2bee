// Returns a single value in parts, as a snapshot does. DUMP and the digests use it for values of any type.
using System;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Structures;

namespace Hexad.Storage;

/// <summary>Receives the parts of a value.</summary>
public interface IValueListener
{
    /// <summary>The next part: the text of a string, the block of a packed value, or items (see <see cref="ElementBuffer"/>).</summary>
    void Part(scoped ReadOnlySpan<byte> part);
}

public static class ValueCapture
{
    private const int PartBytes = 64 * 1024;

    /// <summary>Passes a value to a listener part by part. A caller that does this often brings a buffer for the parts.</summary>
    public static void Capture<TListener>(Collections collections, EntryRef entry, ref TListener listener, ElementBuffer? buffer = null)
        where TListener : IValueListener, allows ref struct
    {
        if (entry.IsString)
        {
            listener.Part(entry.GetString(stackalloc byte[Database.ScratchBytes]));
            return;
        }

        if (!entry.IsCollection)
        {
            listener.Part(collections.PackOf(entry));
            return;
        }

        ICollection structure = collections.Of(entry.Type);
        using ElementBuffer items = buffer ?? new ElementBuffer();
        UInt128 cursor = 0;
        do
        {
            items.Clear();
            cursor = structure.CopyPage(entry.Root, cursor, items, PartBytes);
            listener.Part(items.Bytes);
        }
        while (cursor != 0);
    }

    /// <summary>The DUMP payload of a value. Valid until the payload object is used again.</summary>
    public static ReadOnlySpan<byte> Dump(Collections collections, EntryRef entry, DumpPayload payload)
    {
        long items = entry.IsCollection ? collections.Of(entry.Type).ItemCountOf(entry.Root) : 1;
        var writer = new PayloadWriter(payload, entry, collections.CapturedEncodingOf(entry), items);
        Capture(collections, entry, ref writer, payload.Items);
        return payload.End();
    }

    private struct PayloadWriter(DumpPayload payload, EntryRef entry, ObjectEncoding encoding, long items) : IValueListener
    {
        private bool _begun;

        public void Part(scoped ReadOnlySpan<byte> part)
        {
            // Strings are passed as text here, including integers.
            if (!_begun) payload.Begin(entry.Type, entry.IsString ? ObjectEncoding.Raw : encoding, items, part);
            _begun = true;
            payload.Part(part);
        }
    }
}
