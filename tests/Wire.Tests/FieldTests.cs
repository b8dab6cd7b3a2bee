using System;
using System.Linq;
using Xunit;

namespace Hexad.Wire.Tests;

public sealed class FieldTests
{
    // Nodes and files of 0.4.0 have these bytes.
    private const string Pinned = "ac02" + "ffffffffffffffffff01" + "01" + "bff003" + "0107" + "00" + "010108" + "01e9" + "02c3a9"
        + "0205ff7f" + "09" + "0201" + "feffffff" + "0300000000000000" + "0100000004" + "6162";

    [Fact]
    public void Each_kind_of_field_keeps_its_bytes()
    {
        FieldWriter fields = new FieldWriter().Number(300).Number(-1).Flag(true).Real(1.5).Bytes([7]).OptionalBytes(null).OptionalBytes([8])
            .Text("\u00e9").Utf8Text("\u00e9").Slots([5, 16383]).Byte(9).UInt16(258).Int32(-2).Int64(3).Bytes32([4]).RawText("ab");
        Assert.Equal(Pinned, Convert.ToHexStringLower(fields.Written));
        Assert.Equal("300 -1 True 1.5 07 True 08 \u00e9 \u00e9 5,16383 9 258 -2 3 04 6162", ReadAll(fields.Take(), out bool isComplete));
        Assert.True(isComplete);
        Assert.Equal(0, fields.Length);
    }

    [Fact]
    public void A_message_that_is_cut_anywhere_is_not_complete()
    {
        byte[] bytes = Convert.FromHexString(Pinned);
        for (int length = 0; length < bytes.Length; length++)
        {
            ReadAll(bytes.AsSpan(0, length), out bool isComplete);
            Assert.False(isComplete);
        }
    }

    [Theory]
    [InlineData("0500")]
    [InlineData("ffffffff0f00")]
    [InlineData("ffffffffffffffffff0100")]
    [InlineData("808080808080808080800000")]
    public void After_a_bad_count_nothing_more_is_read(string hex)
    {
        var fields = new FieldReader(Convert.FromHexString(hex));
        Assert.Equal((0, true, false), (fields.Count(), fields.HasFailed, fields.HasMore));
        Assert.True(fields.Rest().IsEmpty);
    }

    [Fact]
    public void Long_arrays_keep_their_places_among_short_fields()
    {
        byte[] value = [.. Enumerable.Range(0, 5000).Select(static i => (byte)i)];
        byte[] copied = new FieldWriter().Number(1).Bytes(value.AsSpan()).Bytes(value.AsSpan()).Number(2).ToArray();
        Assert.Equal(copied, new FieldWriter().Number(1).Bytes(value).Bytes(value).Number(2).ToArray());
    }

    private static string ReadAll(ReadOnlySpan<byte> bytes, out bool isComplete)
    {
        var fields = new FieldReader(bytes);
        object[] values =
        [
            fields.Number(), fields.Number(), fields.Flag(), fields.Real(), Convert.ToHexString(fields.Bytes()),
            fields.OptionalBytes() is null, Convert.ToHexString(fields.OptionalBytes() ?? []), fields.Text(), fields.Utf8Text(),
            string.Join(',', fields.Slots()), fields.Byte(), fields.UInt16(), fields.Int32(), fields.Int64(),
            Convert.ToHexString(fields.Bytes32()), Convert.ToHexString(fields.Raw(2)),
        ];
        isComplete = fields.IsComplete;
        return string.Join(' ', values.Select(static value => FormattableString.Invariant($"{value}")));
    }
}
