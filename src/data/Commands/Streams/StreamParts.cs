// The parts in which snapshots and RDB files hold a stream: see StreamTree for the pieces.
//
// When a stream is loaded, the decoder has validated each listpack. This class checks what depends on the rest of the stream: listpacks are
// in order, no name and no pending ID occurs twice, and each pending entry has one consumer or was released.
using System;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal ref struct StreamParts
{
    private readonly StreamTree _streams;
    private readonly nint _root;
    private StreamGroup _group;
    private StreamConsumer _consumer;

    private StreamParts(StreamTree streams, nint root)
    {
        _streams = streams;
        _root = root;
        _group = StreamGroups.Newest(root);
        _consumer = _group.Found ? StreamGroups.Newest(_group) : default;
    }

    /// <summary>Loads a part of a stream.</summary>
    public static bool Load(ValueServices services, ref CollectionEdit edit, in ValuePart part)
    {
        StreamTree streams = services.Databases.Collections.Streams;
        if (edit.Root == 0) edit.Become(ObjectEncoding.Stream, streams.Create(StreamIdempotence.DefaultLimits(services)));
        var loading = new StreamParts(streams, edit.Root);
        for (var reader = new ElementReader(part.Bytes); !reader.IsAtEnd;)
            if (!loading.TryPiece(ref reader)) return false;
        return true;
    }

    /// <summary>Adds the entries to a digest, in order. Consumer groups do not count.</summary>
    public static void Digest(ValueDigest digest, ObjectEncoding encoding, ReadOnlySpan<byte> part)
    {
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        for (var reader = new ElementReader(part); !reader.IsAtEnd && reader.Byte() == (byte)StreamPiece.Pack;)
        {
            StreamId first = Id(ref reader);
            for (var entries = new StreamPackReader(first, reader.Bytes()); entries.MoveNext();)
            {
                digest.Mix(entries.Id.Format(text, (byte)'.'));
                for (long left = entries.FieldCount; left > 0; left--)
                {
                    entries.ReadField(out ListpackElement field, out ListpackElement value);
                    digest.Mix(field.WriteText(text));
                    digest.Mix(value.WriteText(text));
                }
            }
        }
    }

    private bool TryPiece(ref ElementReader reader)
    {
        switch ((StreamPiece)reader.Byte())
        {
            case StreamPiece.Pack: return _streams.TryAddNode(_root, Id(ref reader), reader.Bytes());
            case StreamPiece.Facts: return TryFacts(ref reader);
            case StreamPiece.Group: return TryGroup(ref reader);
            case StreamPiece.Pending: return TryPending(ref reader);
            case StreamPiece.GroupEnd: return IsComplete();
            case StreamPiece.Consumer: return TryConsumer(ref reader);
            case StreamPiece.Released: return _streams.Groups.TryLoadReleased(_root, _group, Id(ref reader));
            case StreamPiece.Limits: return TryLimits(ref reader);
            case StreamPiece.Producer: return _streams.Producers.TryLoadProducer(_root, reader.Bytes()) && reader.Int64() > 0;
            case StreamPiece.Produced: return _streams.Producers.TryLoadId(_root, reader.Bytes(), Id(ref reader));
            case StreamPiece.Totals:
                _streams.Producers.LoadTotals(_root, reader.Int64(), reader.Int64());
                return true;
            default: return TryIds(ref reader);
        }
    }

    private readonly bool TryFacts(ref ElementReader reader)
    {
        var facts = new StreamFacts
        {
            Length = reader.Int64(), LastId = Id(ref reader), FirstId = Id(ref reader), MaxDeletedId = Id(ref reader),
                EntriesAdded = reader.Int64(),
        };
        reader.Int64();

        // The first ID follows from the entries, and the last ID must not be below an existing one, or XADD could add it again.
        facts.FirstId = facts.Length == 0 ? StreamId.Zero : StreamTree.FirstIdOf(_root);
        StreamId greatest = StreamTree.GreatestIdOf(_root);
        if (facts.LastId < StreamTree.LastIdOf(_root)) return false;
        if (facts.LastId < greatest) facts.LastId = greatest;
        _streams.ChangeFacts(_root) = facts;
        return true;
    }

    private bool TryGroup(ref ElementReader reader)
    {
        reader.Int64();
        ReadOnlySpan<byte> name = reader.Bytes();
        StreamId last = Id(ref reader);
        long read = reader.Int64();
        reader.Int64();
        if (read == StreamGroup.UncountedEntriesRead) read = StreamCounters.EntriesUpTo(StreamTree.FactsOf(_root), last);
        _consumer = default;
        return _streams.Groups.TryAdd(_root, name, last, read, out _group);
    }

    private readonly bool TryPending(ref ElementReader reader)
    {
        reader.Int64();
        for (long left = reader.Int64(); left > 0; left--)
        {
            bool loaded = _streams.Groups.TryLoadPending(_group, Id(ref reader), reader.Int64(), reader.Int64());
            reader.Int64();
            if (!loaded) return false;
        }

        return true;
    }

    private bool TryConsumer(ref ElementReader reader)
    {
        reader.Int64();
        bool made = _streams.Groups.TryAddConsumer(_root, _group, reader.Bytes(), reader.Int64(), reader.Int64(), out _consumer);
        reader.Int64();
        return made;
    }

    private readonly bool TryIds(ref ElementReader reader)
    {
        for (long left = reader.Int64(); left > 0; left--)
            if (!_streams.Groups.TryAssign(_group, _consumer, Id(ref reader))) return false;
        return true;
    }

    // A stream with the limits of the options, and nothing else about producers, can be written in the older forms again.
    private readonly bool TryLimits(ref ElementReader reader)
    {
        long seconds = reader.Int64(), ids = reader.Int64();
        reader.Int64();
        if (seconds is < 1 or > ProducerLimits.MaxSeconds || ids is < 1 or > ProducerLimits.MaxIds) return false;
        var limits = new ProducerLimits((int)seconds, (int)ids);
        if (limits != StreamProducers.LimitsOf(_root)) _streams.Producers.SetLimits(_root, limits);
        return true;
    }

    /// <summary>Whether each pending entry of the group has a consumer or was released: then the numbers are equal.</summary>
    private readonly bool IsComplete()
    {
        long assigned = _group.ReleasedCount;
        for (int i = 0; i < _group.ConsumerCount; i++) assigned += _group.ConsumerAt(i).PendingCount;
        return assigned == _group.PendingCount;
    }

    private static StreamId Id(ref ElementReader reader) => new((ulong)reader.Int64(), (ulong)reader.Int64());
}
