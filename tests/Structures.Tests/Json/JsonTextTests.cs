using System;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Structures.Tests;

public sealed class JsonTextTests : IDisposable
{
    private readonly JsonScene _scene = new();

    public void Dispose() => _scene.Dispose();

    [Theory]
    [InlineData(" [ 1 ,\t2,\r\n{ \"a\" : null } ] ", "[1,2,{\"a\":null}]")]
    [InlineData("{\"a\":[1],\"a longer name\":2,\"a\":\"the last\",\"a longer name\":{}}", "{\"a\":\"the last\",\"a longer name\":{}}")]
    [InlineData("\"\\u00e9\\ud83d\\ude00\\/\\b\\u001f\\u007f\"", "\"é😀/\\b\\u001f\u007f\"")]
    [InlineData("[-0,1E2,1e16,1e15,0.00001,0.000001,1.50]", "[-0.0,100.0,1e16,1000000000000000.0,0.00001,1e-6,1.5]")]
    [InlineData("[-9223372036854775808,-9223372036854775809]", "[-9223372036854775808,-9.223372036854776e18]")]
    [InlineData("[18446744073709551615,18446744073709551616,1e-999]", "[18446744073709551615,1.8446744073709552e19,0.0]")]
    public void A_text_is_written_in_one_form(string text, string written) => Assert.Equal(written, _scene.TakeText(_scene.Parse(text)));

    [Fact]
    public void Every_double_reads_back_from_its_fewest_digits()
    {
        var random = new SeededRandom(1);
        for (int i = 0; i < 20_000; i++)
        {
            double value = i % 2 == 0
                ? BitConverter.UInt64BitsToDouble(random.Next())
                : random.Below(1L << random.Below(60)) / Math.Pow(10, random.Below(12));
            if (!double.IsFinite(value)) continue;
            string shortest = value.ToString("R", CultureInfo.InvariantCulture);
            string written = _scene.TakeText(new JsonItem(JsonValue.Of(value)));
            Assert.Equal(value, _scene.Parse(written).Value.Real);
            Assert.Equal(Digits(shortest), Digits(written));
        }

        static string Digits(string number) => string.Concat(number.Split('e', 'E')[0].Where(char.IsAsciiDigit)).Trim('0');
    }

    [Theory]
    [InlineData(JsonPrecision.Fp64, "[1,0.123456789]", "[1.0,0.123456789]")]
    [InlineData(JsonPrecision.Fp32, "[0.123456789,{\"a\":[0.1,2]},0.123456789]", "[0.12345679,{\"a\":[0.1,2.0]},0.123456789]")]
    [InlineData(JsonPrecision.Fp16, "[0.123456789,200.25,4097]", "[0.1235,200.25,4096.0]")]
    [InlineData(JsonPrecision.Bf16, "[0.123456789,3.14159]", "[0.1235,3.14]")]
    public void A_precision_rounds_the_numbers_with_which_an_array_begins(JsonPrecision precision, string text, string written) =>
        Assert.Equal(written, _scene.TakeText(_scene.Parse(text, precision)));

    [Fact]
    public void Every_cut_of_a_text_is_refused_and_leaves_nothing_allocated()
    {
        byte[] text = Encoding.UTF8.GetBytes("{\"a longer name\":[140737488355328,-1.5e3,\"é\\ud83d\\ude00 and more\",{\"b\":[true]}]}");
        for (int length = 0; length < text.Length; length++)
            Assert.False(new JsonParser(_scene.Tree.Builder, text.AsSpan(0, length), JsonDocument.MaxSize).TryParse(out _));
    }

    [Theory]
    [InlineData(127, JsonFault.None)]
    [InlineData(128, JsonFault.TooDeep)]
    [InlineData(1_000_000, JsonFault.TooDeep)]
    public void Nesting_is_limited(int depth, JsonFault fault)
    {
        var parser = new JsonParser(_scene.Tree.Builder, Encoding.ASCII.GetBytes(new string('[', depth) + new string(']', depth)), 1 << 20);
        parser.TryParse(out JsonItem item);
        Assert.Equal(fault, parser.Fault);
        _scene.Tree.Heap.Free(item.Value);
        byte[] cbor = [.. Enumerable.Repeat((byte)0x81, depth - 1), 0x80];
        Assert.Equal(fault == JsonFault.None, FromCbor(cbor) is not null);
    }

    [Theory]
    [InlineData("[1,2,3,4,5]")]
    [InlineData("{\"a\":1,\"b\":2,\"c\":3}")]
    [InlineData("[\"\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\\u0001\"]")]
    public void A_text_beyond_the_size_is_refused(string text)
    {
        var parser = new JsonParser(_scene.Tree.Builder, Encoding.ASCII.GetBytes(text), maxSize: 100);
        Assert.False(parser.TryParse(out _));
        Assert.Equal(JsonFault.TooLarge, parser.Fault);
    }

    [Theory]
    [InlineData("a2616183f4f5f6616220", "{\"a\":[false,true,null],\"b\":-1}")]
    [InlineData("831bfffffffffffffffff93e00fa3dcccccd", "[18446744073709551615,1.5,0.10000000149011612]")]
    [InlineData("82d8484280ffd84544ffff0100", "[[-128,-1],[65535,1]]")]
    [InlineData("83d85544cdcccc3dd85442425ada0001000042c03f", "[[0.1],[200.25],[1.5]]")]
    [InlineData("86a06080d84040f980006422e282ac", "[{},\"\",[],[],-0.0,\"\\\"\u20ac\"]")]
    public void Cbor_is_read_with_its_typed_arrays(string hex, string text)
    {
        byte[] bytes = Convert.FromHexString(hex);
        for (int length = 1; length <= bytes.Length; length++) Assert.Equal(text, FromCbor(bytes, pieceBytes: length));
        for (int length = 0; length < bytes.Length; length++) Assert.Null(FromCbor(bytes[..length]));
    }

    [Theory]
    [InlineData("9bffffffffffffffff01")]
    [InlineData("ba7fffffff616101")]
    [InlineData("7a7fffffff61")]
    [InlineData("d8565b7fffffffffffffff00")]
    [InlineData("a10101")]
    [InlineData("62c328")]
    [InlineData("3bffffffffffffffff")]
    [InlineData("f97e00")]
    [InlineData("d85543000000")]
    [InlineData("c14100")]
    [InlineData("0101")]
    public void Cbor_with_false_counts_or_values_that_are_no_JSON_is_refused(string hex) =>
        Assert.Null(FromCbor(Convert.FromHexString(hex)));

    private string? FromCbor(byte[] bytes, int pieceBytes = 1000)
    {
        var cbor = new JsonCbor();
        using var text = new Hexad.Core.GrowableBuffer();
        bool isRead = bytes.Chunk(pieceBytes).All(piece => cbor.TryTake(piece, text)) && cbor.IsComplete;
        return isRead && new JsonParser(_scene.Tree.Builder, text.Written, JsonDocument.MaxSize).TryParse(out JsonItem item)
            ? _scene.TakeText(item) : null;
    }
}
