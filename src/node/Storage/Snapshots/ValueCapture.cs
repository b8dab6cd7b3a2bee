// Returns a single value in parts, as a snapshot does. DUMP and the digests use it for values of any type.
using System;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Structures;

namespace Hexad.Storage;

/// <summary>Receives the parts of a value.</summary>
public interface IValueListener
{
    /// <summary>
    /// The next part: the text of a string, the block of a packed value, or items (see <see cref="ElementBuffer"/>). Returns whether the
    /// rest is wanted.
    /// </summary>
    bool Part(scoped ReadOnlySpan<byte> part);
}

/// <summary>Receives a payload as it grows.</summary>
public interface IPayloadListener
{
    /// <summary>More has been written; the listener may take it and have it forgotten. Returns whether the rest is wanted.</summary>
    bool Wrote(DumpPayload payload);
}

public static class ValueCapture
{
    private const int PartBytes = 64 * 1024;

    /// <summary>
    /// Passes a value to a listener part by part. Returns false if it has stopped. A caller that does this often brings a buffer.
    /// </summary>
    public static bool Capture<TListener>(Collections collections, EntryRef entry, ref TListener listener, ElementBuffer? buffer = null)
        where TListener : IValueListener, allows ref struct
    {
        if (entry.IsString) return listener.Part(entry.GetString(stackalloc byte[Database.ScratchBytes]));
        if (!entry.IsCollection) return listener.Part(collections.PackOf(entry));

        ICollection structure = collections.Of(entry.Type);
        using ElementBuffer items = buffer ?? new ElementBuffer();
        using NodeCapture? reading = collections.BeginReading(entry);
        UInt128 cursor = 0;
        for (bool isLast = false; !isLast;)
        {
            items.Clear();
            isLast = reading?.Copy(items, PartBytes) ?? (cursor = structure.CopyPage(entry.Root, cursor, items, PartBytes)) == 0;
            if (!listener.Part(items.Bytes)) return false;
        }

        return true;
    }

    /// <summary>The DUMP payload of a value in one buffer, which is valid until the payload object is used again.</summary>
    public static ReadOnlySpan<byte> Dump(Collections collections, EntryRef entry, DumpPayload payload)
    {
        var keeper = default(Keeper);
        Write(collections, entry, payload, rehearses: false, ref keeper);
        return payload.Written;
    }

    /// <summary>
    /// Writes the DUMP payload of a value. Returns false if the listener has stopped; the caller then disposes the payload object. With a
    /// rehearsal, long strings are written in pieces, too, and compressed twice.
    /// </summary>
    public static bool Write<TListener>(
        Collections collections, EntryRef entry, DumpPayload payload, bool rehearses, ref TListener listener)
        where TListener : IPayloadListener
    {
        if (rehearses && entry.IsCollection) Rehearse(collections, entry, payload);
        long items = entry.IsCollection ? collections.Of(entry.Type).ItemCountOf(entry.Root) : 1;
        var writer = new PayloadWriter<TListener>(payload, entry, collections.CapturedEncodingOf(entry), items, listener);
        bool isWritten = rehearses && entry.IsString && entry.StringLength > PartBytes
            ? writer.LongString(entry.GetString(default))
            : Capture(collections, entry, ref writer, payload.Items);
        listener = writer.Listener;
        if (!isWritten) return false;
        payload.End();
        return listener.Wrote(payload);
    }

    private static void Rehearse(Collections collections, EntryRef entry, DumpPayload payload)
    {
        using NodeCapture? reading = collections.BeginReading(entry);
        for (bool isLast = false; reading is not null && !isLast;)
        {
            payload.Items.Clear();
            isLast = reading.Rehearse(payload.Items, PartBytes);
            payload.Rehearse(entry.Type, payload.Items.Bytes);
        }
    }

    private struct PayloadWriter<TListener>(DumpPayload payload, EntryRef entry, ObjectEncoding encoding, long items, TListener listener)
        : IValueListener where TListener : IPayloadListener
    {
        private TListener _listener = listener;
        private bool _begun;

        public readonly TListener Listener => _listener;

        public bool Part(scoped ReadOnlySpan<byte> part)
        {
            // Strings are passed as text here, including integers.
            if (!_begun) payload.Begin(entry.Type, entry.IsString ? ObjectEncoding.Raw : encoding, items, part);
            _begun = true;
            payload.Part(part);
            return _listener.Wrote(payload);
        }

        public bool LongString(ReadOnlySpan<byte> text)
        {
            for (int at = 0; at < text.Length; at += PartBytes) payload.Rehearse(ObjectType.String, PieceAt(text, at));
            payload.Begin(ObjectType.String, ObjectEncoding.Raw, items, default);
            for (int at = 0; at < text.Length; at += PartBytes)
            {
                payload.TextPiece(PieceAt(text, at), isLast: text.Length - at <= PartBytes);
                if (!_listener.Wrote(payload)) return false;
            }

            return true;
        }

        private static ReadOnlySpan<byte> PieceAt(ReadOnlySpan<byte> text, int at) => text.Slice(at, Math.Min(PartBytes, text.Length - at));
    }

    private readonly struct Keeper : IPayloadListener
    {
        public bool Wrote(DumpPayload payload) => true;
    }
}
