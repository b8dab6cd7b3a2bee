using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Text;
using Hexad.Persistence.Rdb;
using Hexad.Structures;
using Xunit;

namespace Hexad.Persistence.Tests;

/// <summary>What Redis 8.6 and newer, and Valkey 9 and newer, have added to the format.</summary>
public sealed class NewerServersTests
{
    private const byte Stream3 = 21, Stream4 = 26, Stream5 = 27;

    // Seconds, most entries; producer "p" with 2 entries; entries added, duplicates.
    private static readonly byte[] Deduplication =
        [50, 0x40, 200, 1, 1, (byte)'p', 2, 2, (byte)'i', (byte)'1', 5, 1, 2, (byte)'i', (byte)'2', 5, 2, 2, 0];

    // No entries: length, last, first and greatest deleted id, entries added. Then the number of groups.
    private static readonly byte[] Stream = [0, 0, 5, 2, 0, 0, 5, 2, 2, 2];

    // Name, last id, entries read, a pending entry, a consumer that owns it.
    private static readonly byte[] Group =
    [
        1, (byte)'g', 5, 2, 2, 1, .. new byte[16], .. new byte[8], 1, 1, 1, (byte)'c', .. new byte[16], 1, .. new byte[16],
    ];

    [Fact]
    public void Streams_are_read_with_their_producers_and_released_entries()
    {
        string withProducers = Parts(Stream4, [.. Stream, .. Group, .. Group, .. Deduplication], 13);
        Assert.NotEqual(Parts(Stream3, [.. Stream, .. Group, .. Group], 12), withProducers);
        Assert.Equal(withProducers, Parts(Stream5, [.. Stream, .. Group, 0, .. Group, 0, .. Deduplication], 14));
        Assert.NotEqual(withProducers, Parts(Stream5, [.. Stream, .. Group, 0, .. Group, 1, .. new byte[16], .. Deduplication], 14));
    }

    [Fact]
    public void A_stream_is_read_from_pieces_of_any_size()
    {
        byte[] file =
        [
            .. "REDIS0014"u8, Stream5, 1, (byte)'k', .. Stream, .. Group, 0, .. Group, 0, .. Deduplication, 0, 1, (byte)'l', 1, (byte)'v',
            0xFF, .. new byte[8],
        ];
        for (int size = 1; size <= file.Length; size++)
        {
            var decoder = new RdbDecoder();
            var batch = new RdbBatch();
            RdbOutcome outcome = RdbOutcome.NeedMore;
            for (int at = 0; at < file.Length; at += size)
                outcome = decoder.Decode(file.AsSpan(at, Math.Min(size, file.Length - at)), batch);
            Assert.Equal((RdbOutcome.Finished, ""), (outcome, decoder.Fault));
            int keys = 0;
            foreach (RdbRecord record in batch) keys += record.IsLast ? 1 : 0;
            Assert.Equal(2, keys);
        }
    }

    [Fact]
    public void Expiration_times_of_hash_fields_of_Valkey_are_read()
    {
        const long Expiry = 4_102_444_800_000;
        byte[] value =
        [
            2, 1, (byte)'f', 1, (byte)'v', .. BitConverter.GetBytes(-1L), 1, (byte)'g', 1, (byte)'w', .. BitConverter.GetBytes(Expiry),
        ];
        var batch = new RdbBatch();
        Assert.Equal(PayloadFault.None, Payloads.Read(Payload(22, value, 80), true, batch));
        var fields = new List<(string, string, long)>();
        foreach (RdbRecord record in batch)
            for (var reader = new ElementReader(record.Value); !reader.IsAtEnd;)
                fields.Add((Encoding.ASCII.GetString(reader.Bytes()), Encoding.ASCII.GetString(reader.Bytes()), reader.Int64()));
        Assert.Equal([("f", "v", 0), ("g", "w", Expiry)], fields);
    }

    [Theory]
    [InlineData("REDIS0017", 35, "Key 'k' in database 0 has a value of type set with expiring members (RDB type 35, version 17), which " +
        "Hexad does not support")]
    [InlineData("VALKEY081", 23, "Key 'k' in database 0 has a value of type path hash (RDB type 23, version 81 of Valkey), which Hexad " +
        "does not support")]
    [InlineData("REDIS0013", 243, "The RDB file of version 13 contains metadata of modules for single keys, which Hexad does not support")]
    [InlineData("VALKEY080", 243, "The RDB file of version 80 of Valkey contains the state of a slot import, which Hexad does not support")]
    public void What_Hexad_does_not_have_is_refused_by_name(string magic, byte code, string message)
    {
        var decoder = new RdbDecoder();
        Assert.Equal(RdbOutcome.Faulty, decoder.Decode([.. Encoding.ASCII.GetBytes(magic), code, 1, (byte)'k', 1, 1, 1], new RdbBatch()));
        Assert.Equal(message, decoder.Fault);
    }

    private static byte[] Payload(byte type, byte[] value, ushort version)
    {
        byte[] payload = [type, .. value, .. new byte[10]];
        BinaryPrimitives.WriteUInt16LittleEndian(payload.AsSpan(payload.Length - 10), version);
        DumpPayload.Seal(payload);
        return payload;
    }

    private static string Parts(byte type, byte[] value, ushort version)
    {
        var batch = new RdbBatch();
        Assert.Equal(PayloadFault.None, Payloads.Read(Payload(type, value, version), true, batch));
        var parts = new StringBuilder();
        foreach (RdbRecord record in batch) parts.Append(Convert.ToHexString(record.Value));
        return parts.ToString();
    }
}
