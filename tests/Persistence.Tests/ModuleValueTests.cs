using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Persistence.Rdb;
using Hexad.Structures;
using Xunit;

namespace Hexad.Persistence.Tests;

/// <summary>Values with the type byte of modules are found by their id.</summary>
public sealed class ModuleValueTests
{
    // An integer, a float, a double, a string, and the end.
    private static readonly byte[] Items = [2, 0x40, 200, 3, 0, 0, 0x80, 0x3F, 4, 0, 0, 0, 0, 0, 0, 0, 0x40, 5, 2, 97, 98, 0];

    [Theory]
    [InlineData("TSDB-TYPE", 1, "time series 'TSDB-TYPE' with encoding 1")]
    [InlineData("trietype0", 3, "search suggestions")]
    [InlineData("bloomfltr", 1, "Bloom filter of Valkey")]
    [InlineData("MBbloom--", 9, "module value 'MBbloom--' with encoding 9")]
    public void A_value_that_cannot_be_read_is_named(string name, int version, string expected)
    {
        using var decoder = new RdbDecoder();
        Assert.Equal(RdbOutcome.Faulty, decoder.Decode(File(name, version), new RdbBatch()));
        Assert.Contains($"Key 'k' in database 0 has a value of type {expected}", decoder.Fault, StringComparison.Ordinal);
    }

    [Fact]
    public void The_items_are_the_same_however_the_file_is_cut()
    {
        byte[] file = File("CMSk-TYPE", 0);
        for (int pieceBytes = 1; pieceBytes <= file.Length; pieceBytes++)
        {
            using var decoder = new RdbDecoder();
            using var batch = new RdbBatch();
            RdbOutcome outcome = RdbOutcome.NeedMore;
            for (int at = 0; at < file.Length; at += pieceBytes)
                outcome = decoder.Decode(file.AsSpan(at, Math.Min(pieceBytes, file.Length - at)), batch);
            Assert.Equal(RdbOutcome.Finished, outcome);
            List<byte> parts = [];
            foreach (RdbRecord record in batch) parts.AddRange(record.Value);
            var items = new ModuleReader(parts.ToArray());
            Assert.Equal(ModuleTag.Version, items.Next().Tag);
            Assert.Equal((200UL, 1f, 2d), (items.Next().Unsigned, items.Next().Float, items.Next().Double));
            Assert.True(items.Next().Bytes.SequenceEqual("ab"u8) && items.IsAtEnd);
        }
    }

    private static byte[] File(string name, int version) =>
    [
        .. "REDIS0010"u8, 7, 1, (byte)'k', 0x81,
        .. BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(ModuleId.Of(name, version).Bits)), .. Items, 255, .. new byte[8],
    ];
}
