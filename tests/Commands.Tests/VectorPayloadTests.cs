using System;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Payloads of vector sets, written as their items: numbers, and strings in quotes. VectorPieces describes them.</summary>
public sealed class VectorPayloadTests
{
    // One dimension, two elements, int8 and M 16, no flags.
    private const string Head = "1 2 4097 0";

    // Name, vector, count of numbers, id, level, one link with room for 32, its id, norm and range.
    private const string A = "'a' 'x' 6 1 0 1 32 2 0", B = "'b' 'x' 6 2 0 1 32 1 0";

    private readonly TestNode _node = new();

    [Theory]
    [InlineData($"{Head} {A} {B}")]
    [InlineData($"1 2 1 0 {A} {B}")]
    [InlineData($"1 2 4097 1 2 'aaaabbbb' {A} {B}")]
    [InlineData($"{Head} 'a' 'x' 7 1 16777216 1 99 18446744073709551615 0 0 'b' 'x' 6 18446744073709551615 0 1 1 1 0")]
    [InlineData($"{Head} 'a' 'x' 5 1 0 0 32 0 'b' 'x' 7 2 1 0 32 0 16 0")]
    public void A_whole_graph_is_taken_and_can_be_changed(string items)
    {
        TestClient client = _node.Connect();
        Assert.Equal("+OK\r\n", client.Call("RESTORE", "v", "0", Payload(items)));
        Assert.Equal(":1\r\n", client.Run("VREM v a"));
        Assert.Equal("*1\r\n$1\r\nb\r\n", client.Run("VSIM v ELE b"));
        _node.Node.State.Databases.Validate();
    }

    [Theory]
    [InlineData("no dimensions", "0 1 4097 0 'a' '' 5 1 0 0 32 0")]
    [InlineData("too many dimensions", "4294967297 1 4097 0 'a' 'x' 5 1 0 0 32 0")]
    [InlineData("no elements", "1 0 4097 0")]
    [InlineData("a false count", $"1 2147483647 4097 0 {A} {B}")]
    [InlineData("more elements than counted", $"1 1 4097 0 {A} {B}")]
    [InlineData("an unknown quantization", $"1 2 4099 0 {A} {B}")]
    [InlineData("too large an M", $"1 2 16776961 0 {A} {B}")]
    [InlineData("an unknown flag", $"1 2 4097 4 {A} {B}")]
    [InlineData("a short matrix", $"1 2 4097 1 65536 'aaaa' {A} {B}")]
    [InlineData("an absurd matrix", "65536 2 4097 1 65536 'aaaa'")]
    [InlineData("a long vector", $"{Head} {A} 'b' 'xx' 6 2 0 1 32 1 0")]
    [InlineData("a component of -128", $"{Head} {A} 'b' '\u0080' 6 2 0 1 32 1 0")]
    [InlineData("bits beyond the dimensions", "1 1 4098 0 'a' 'xxxxxxxx' 5 1 0 0 32 0")]
    [InlineData("a name twice", $"{Head} {A} 'a' 'x' 6 2 0 1 32 1 0")]
    [InlineData("an id twice", $"{Head} 'a' 'x' 5 1 0 0 32 0 'b' 'x' 5 1 0 0 32 0")]
    [InlineData("a link to nothing", $"{Head} 'a' 'x' 6 1 0 1 32 9 0 'b' 'x' 5 2 0 0 32 0")]
    [InlineData("a link to itself", "1 1 4097 0 'a' 'x' 6 1 0 1 32 1 0")]
    [InlineData("a link forward only", $"{Head} {A} 'b' 'x' 5 2 0 0 32 0")]
    [InlineData("a link backward only", $"{Head} 'a' 'x' 5 1 0 0 32 0 {B}")]
    [InlineData("a link twice", $"{Head} 'a' 'x' 7 1 0 2 32 2 2 0 'b' 'x' 7 2 0 2 32 1 1 0")]
    [InlineData("a link above its element", $"{Head} {A} 'b' 'x' 8 2 1 0 32 1 16 1 0")]
    [InlineData("more links than numbers", $"{Head} {A} 'b' 'x' 6 2 0 9999 9999 1 0")]
    [InlineData("an absurd count of numbers", $"{Head} 'a' 'x' 4294967302 1 0 1 32 2 0 {B}")]
    [InlineData("too high a level", $"{Head} {A} 'b' 'x' 6 2 255 1 32 1 0")]
    [InlineData("an unknown form", $"{Head} {A} 'b' 'x' 8 2 33554432 1 32 1 0 0 0")]
    public void A_damaged_graph_is_refused_and_leaves_nothing(string damage, string items)
    {
        TestClient client = _node.Connect();
        long used = _node.Node.State.Databases.UsedBytes;
        Assert.True(client.Call("RESTORE", "v", "0", Payload(items)).StartsWith("-ERR", StringComparison.Ordinal), damage);
        Assert.Equal(used, _node.Node.State.Databases.UsedBytes);
    }

    private static string Payload(string items)
    {
        List<byte> bytes = [7, .. Number(0xBDE72DA2BB1EB400)];
        foreach (string item in items.Split(' '))
        {
            if (item[0] == '\'') bytes.AddRange([5, (byte)(item.Length - 2), .. item[1..^1].Select(c => (byte)c)]);
            else bytes.AddRange([2, .. Number(ulong.Parse(item))]);
        }

        byte[] payload = [.. bytes, 0, 10, 0, .. new byte[8]];
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(^8), Crc64.Of(payload.AsSpan(..^8)));
        return Encoding.Latin1.GetString(payload);
    }

    private static byte[] Number(ulong value) => [0x81, .. BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(value))];
}
