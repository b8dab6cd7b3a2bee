using System;
using System.Buffers.Binary;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Payloads that claim to hold more than they do.</summary>
public class FalseCountTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void A_payload_reserves_no_more_memory_than_its_bytes_could_need(byte type)
    {
        var node = new TestNode();
        TestClient client = node.Connect();
        // The type, a count of 4 million, one element, RDB version 10, the checksum.
        byte[] payload = [type, 0x80, 0, 0x40, 0, 0, 1, (byte)'a', 1, (byte)'b', .. new byte[16], 10, 0, .. new byte[8]];
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(payload.Length - 8), Crc64.Of(payload.AsSpan(0, payload.Length - 8)));
        long before = node.Node.State.Databases.Collections.Memory.Slabs.ReservedBytes;
        Assert.StartsWith("-ERR Bad data format", client.Call("RESTORE", "k", "0", Encoding.Latin1.GetString(payload)));
        Assert.InRange(node.Node.State.Databases.Collections.Memory.Slabs.ReservedBytes - before, 0, 1_000_000);
    }
}
