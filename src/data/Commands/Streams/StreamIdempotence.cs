// XADD with IDMP or IDMPAUTO, XCFGSET and XIDMPRECORD: a producer names each entry with an idempotent ID, so that a retry returns the
// entry that exists instead of adding another one. IDMPAUTO computes the name from the fields.
//
// Each node forgets IDs by its own clock, so a replica must never decide whether a call is a duplicate. It is given the result:
//
//   a new entry    XADD key id field value …   XIDMPRECORD key producer name id   XTRIM …
//   a duplicate    XADD key NOMKSTREAM IDMP producer name 0-1 - -              which only counts, since no entry can get this ID
//
// The trim comes last: it may remove the new entry, and Redis records no ID for an entry that does not exist.
// Redis propagates the call itself instead: with the ID if it has added an entry, and with * if not.
using System;
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Numerics;
using Hexad.Keyspace;
using Hexad.Structures;

namespace Hexad.Commands;

internal static class StreamIdempotence
{
    /// <summary>The size of the name that IDMPAUTO computes.</summary>
    public const int HashBytes = 16;

    private static StreamId NoNewEntry => new(0, 1);

    [Command("XCFGSET", arity: -2, Flags.Write | Flags.Fast, Group.Stream, since: "8.6.0",
        syntax: "key:key [IDMP-DURATION idmp-duration:integer] [IDMP-MAXSIZE idmp-maxsize:integer]",
        Summary = "Sets for how long a stream remembers the idempotent IDs of its producers, and how many of each.",
        Complexity = "O(N) where N is the number of remembered IDs, which a change forgets.", Feature = "streams-8.8")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Configure(ref CommandContext call)
    {
        if (!TryFind(call, out EntryRef entry)) return;
        int seconds = 0, ids = 0;
        for (int i = 2; i < call.Count; i += 2)
        {
            bool isRead = i + 1 == call.Count ? Refuse(call, ErrorReplies.Syntax)
                : call.IsKeyword(i, "IDMP-DURATION"u8)
                    ? TryLimit(call, i + 1, ref seconds, ProducerLimits.MaxSeconds, StreamCallErrors.DurationTwice,
                        StreamCallErrors.DurationRange)
                : call.IsKeyword(i, "IDMP-MAXSIZE"u8)
                    ? TryLimit(call, i + 1, ref ids, ProducerLimits.MaxIds, StreamCallErrors.SizeTwice, StreamCallErrors.SizeRange)
                : Refuse(call, ErrorReplies.Syntax);
            if (!isRead) return;
        }

        if (call.Count == 2)
        {
            call.Reply.Error(StreamCallErrors.NoLimits);
            return;
        }

        ProducerLimits before = StreamProducers.LimitsOf(entry.Root);
        var limits = new ProducerLimits(seconds == 0 ? before.Seconds : seconds, ids == 0 ? before.Ids : ids);
        if (limits != before)
        {
            StreamEdit stream = StreamEdit.Begin(call, entry);
            stream.Producers.SetLimits(stream.Root, limits);
            stream.Save(call, call[1]);
            call.Services.Changes++;
        }

        call.Reply.Ok();
    }

    [Command("XIDMPRECORD", arity: 5, Flags.Write | Flags.DenyOom | Flags.Fast, Group.Stream, since: "8.6.2",
        syntax: "key:key pid iid stream-id",
        Summary = "Remembers the idempotent ID with which a producer has added a stream entry. Used by replication.",
        Complexity = "O(log(N)) where N is the number of remembered IDs.", Feature = "streams-8.8")]
    [Key(1, KeyFlags.ReadWrite | KeyFlags.Update)]
    internal static void Record(ref CommandContext call)
    {
        if (!StreamIdText.TryId(call, 4, out StreamId id)) return;
        if (call[2].IsEmpty || call[3].IsEmpty)
        {
            call.Reply.Error(call[2].IsEmpty ? StreamCallErrors.EmptyProducer : StreamCallErrors.EmptyName);
            return;
        }

        if (!TryFind(call, out EntryRef entry)) return;

        // Release 0.3.0 records an ID after the trim of its XADD, and a primary may have forgotten an ID earlier than this node.
        bool isReplayed = call.Db.Expired == ExpiredKeys.Ignore;
        bool isKnown = call.Db.Collections.Streams.Producers.TryFind(entry.Root, call[2], call[3], out StreamId known);
        if (!isReplayed && !StreamTree.Contains(entry.Root, id)) call.Reply.Error(StreamCallErrors.NoSuchEntry);
        else if (!isReplayed && isKnown && known != id) call.Reply.Error(StreamCallErrors.NameTaken);
        else
        {
            if (isReplayed || !isKnown)
            {
                StreamEdit stream = StreamEdit.Begin(call, entry);
                stream.Producers.Remember(stream.Root, call[2], call[3], id);
                stream.Save(call, call[1]);
                call.Services.Changes++;
            }

            call.Reply.Ok();
        }
    }

    /// <summary>The limits of a new stream.</summary>
    public static ProducerLimits DefaultLimits(ValueServices services) =>
        new(services.Options.StreamIdempotenceSeconds, services.Options.StreamIdempotenceIds);

    /// <summary>The idempotent ID of an XADD; empty if it has none.</summary>
    public static ReadOnlySpan<byte> NameOf(in CommandContext call, scoped in StreamTrimArguments arguments, Span<byte> room)
    {
        if (arguments.IdempotenceAt == 0) return default;
        if (arguments.IdempotenceCount == 3) return call[arguments.IdempotenceAt + 2];

        // As Redis, so that the IDs in its files and streams stay valid. The order of the fields does not matter.
        XxHash128 hasher = call.Services.FieldHasher;
        ulong sumLow = 0, sumHigh = 0, xorLow = 0, xorHigh = 0;
        for (int i = arguments.IdAt + 1; i < call.Count; i += 2)
        {
            hasher.Reset();
            hasher.Append(call[i]);
            BinaryPrimitives.WriteInt64LittleEndian(room, call[i].Length);
            hasher.Append(room[..sizeof(long)]);
            hasher.Append(call[i + 1]);
            UInt128 hash = hasher.GetCurrentHashAsUInt128();
            (ulong low, ulong high) = ((ulong)hash, (ulong)(hash >> 64));
            (sumLow, sumHigh, xorLow, xorHigh) = (sumLow + low, sumHigh + high, xorLow ^ low, xorHigh ^ high);
        }

        BinaryPrimitives.WriteUInt64LittleEndian(room, sumLow ^ BitOperations.RotateLeft(xorHigh, 1));
        BinaryPrimitives.WriteUInt64LittleEndian(room[sizeof(long)..], sumHigh ^ BitOperations.RotateLeft(xorLow, 1));
        return room;
    }

    /// <summary>If an XADD repeats an earlier one, counts that, replies with the ID of its entry, and returns true.</summary>
    public static bool TryRepeat(in CommandContext call, EntryRef entry, in StreamTrimArguments arguments, scoped ReadOnlySpan<byte> name)
    {
        if (!entry.Found) return false;
        ReadOnlySpan<byte> producer = call[arguments.IdempotenceAt + 1];
        bool isKnown = call.Db.Collections.Streams.Producers.TryFind(entry.Root, producer, name, out StreamId id);
        bool isDecided = call.Db.Expired == ExpiredKeys.Ignore && (arguments.HasId || !call.Db.IsImport);
        bool isDuplicate = isDecided ? !arguments.HasId || arguments.Id == NoNewEntry : isKnown;
        if (!isDuplicate) return false;
        StreamEdit stream = StreamEdit.Begin(call, entry);
        stream.Producers.CountDuplicate(stream.Root);
        stream.Save(call, call[1]);
        call.Services.Changes++;
        StreamReplies.Id(call.Reply, id);

        Propagation instead = call.Propagation;
        instead.Instead(call.Db.Index, 9);
        instead.Add("XADD"u8);
        instead.Add(call[1]);
        instead.Add("NOMKSTREAM"u8);
        instead.Add("IDMP"u8);
        instead.Add(producer);
        instead.Add(name);
        instead.Add(NoNewEntry.Format(stackalloc byte[StreamId.MaxBytes]));
        instead.Add("-"u8);
        instead.Add("-"u8);
        return true;
    }

    /// <summary>Propagates a new entry and its idempotent ID, without the trim of the call.</summary>
    public static void Propagate(in CommandContext call, in StreamTrimArguments arguments, scoped ReadOnlySpan<byte> name, StreamId id)
    {
        Propagation also = call.Propagation;
        Span<byte> text = stackalloc byte[StreamId.MaxBytes];
        also.Instead(call.Db.Index, 2 + call.Count - arguments.IdAt);
        also.Add("XADD"u8);
        also.Add(call[1]);
        also.Add(id.Format(text));
        for (int i = arguments.IdAt + 1; i < call.Count; i++) also.Add(call[i]);
        also.Also(call.Db.Index, 5);
        also.Add("XIDMPRECORD"u8);
        also.Add(call[1]);
        also.Add(call[arguments.IdempotenceAt + 1]);
        also.Add(name);
        also.Add(id.Format(text));
    }

    private static bool TryFind(in CommandContext call, out EntryRef entry)
    {
        entry = call.FindForWrite(call[1]);
        return entry.Found ? call.Holds(entry, ObjectType.Stream) : Refuse(call, ErrorReplies.NoSuchKey);
    }

    private static bool TryLimit(
        in CommandContext call, int at, ref int limit, int most, ReadOnlySpan<byte> twice, ReadOnlySpan<byte> range)
    {
        if (limit != 0) return Refuse(call, twice);
        if (!call.TryLong(at, out long value)) return false;
        if (value < 1 || value > most) return Refuse(call, range);
        limit = (int)value;
        return true;
    }

    private static bool Refuse(in CommandContext call, ReadOnlySpan<byte> error)
    {
        call.Reply.Error(error);
        return false;
    }
}
