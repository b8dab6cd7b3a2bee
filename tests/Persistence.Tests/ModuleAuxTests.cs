using System;
using System.Buffers.Binary;
using System.Linq;
using Hexad.Persistence.Rdb;
using Xunit;

namespace Hexad.Persistence.Tests;

/// <summary>Dumps of servers that have modules loaded, and do not use them.</summary>
public sealed class ModuleAuxTests
{
    private static readonly byte[] Key = [0, 1, (byte)'k', 1, (byte)'v'];

    [Fact]
    public void Records_that_describe_nothing_are_skipped_wherever_the_file_is_cut_into_pieces()
    {
        byte[] file = Dump([.. Record("scdtype00", 1, 0), .. Record("ft_index0", 1, 0), .. Key, .. Record("scdtype00", 2, 0)]);
        for (int cut = 0; cut < file.Length; cut++)
        {
            using var decoder = new RdbDecoder();
            var batch = new RdbBatch();
            Assert.Equal(RdbOutcome.NeedMore, decoder.Decode(file.AsSpan(0, cut), batch));
            Assert.Equal(RdbOutcome.Finished, decoder.Decode(file.AsSpan(cut), batch));
            int keys = 0;
            foreach (RdbRecord _ in batch) keys++;
            Assert.Equal(1, keys);
        }
    }

    [Fact]
    public void A_record_of_search_is_passed_on_once_wherever_the_file_is_cut()
    {
        byte[] file = Dump([.. Record("ft_index0", 1, 7), .. Key]);
        for (int cut = 0; cut < file.Length; cut++)
        {
            using var decoder = new RdbDecoder();
            var batch = new RdbBatch();
            decoder.Decode(file.AsSpan(0, cut), batch);
            Assert.Equal(RdbOutcome.Finished, decoder.Decode(file.AsSpan(cut), batch));
            Assert.Equal([2, 1, 2, 7], Assert.Single(batch.SearchRecords).Body);
        }
    }

    [Theory]
    [InlineData("graphdata", 1, "no matching module 'graphdata'")]
    [InlineData("other-one", 0, "no matching module 'other-one'")]
    public void Other_records_are_refused(string module, byte count, string message)
    {
        using var decoder = new RdbDecoder();
        Assert.Equal(RdbOutcome.Faulty, decoder.Decode(Dump([.. Record(module, 1, count), .. Key]), new RdbBatch()));
        Assert.Contains(message, decoder.Fault, StringComparison.Ordinal);
    }

    private static byte[] Dump(byte[] items) => [.. "REDIS0012"u8, .. items, 0xFF, .. new byte[8]];

    private static byte[] Record(string module, byte when, byte count)
    {
        const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        var id = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(id, (module.Aggregate(0UL, (bits, c) => (bits << 6) | (uint)Alphabet.IndexOf(c)) << 10) | 1);
        return [247, 0x81, .. id, 2, when, 2, count, 0];
    }
}
