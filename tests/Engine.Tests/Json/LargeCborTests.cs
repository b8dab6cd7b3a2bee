using System;
using System.Linq;
using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Json;

/// <summary>A large document that Redis has saved as CBOR.</summary>
public sealed class LargeCborTests
{
    private const int Count = 30_000, PartBytes = 100_003;

    [Fact]
    public void It_is_built_as_its_bytes_arrive()
    {
        string text = string.Concat(Enumerable.Repeat("\u20ac\"", Count));
        byte[] cbor =
        [
            0x83, .. Head(0x7A, 4 * Count), .. Encoding.UTF8.GetBytes(text),
            0xD8, 0x56, .. Head(0x5A, 8 * Count), .. Enumerable.Range(0, Count).SelectMany(static i => BitConverter.GetBytes(i + 0.5)),
            .. Head(0xBA, Count), .. Enumerable.Range(0, Count).SelectMany(static i => (byte[])[0x65, .. Ascii($"{i:D5}"), 0x81, 0xF6]),
        ];
        var family = new Family();
        NetHost node = family.Add(6379);
        NetClient client = node.Connect();
        string payload = OtherServers.Payload(cbor);
        client.Run("RESTORE-PART k BEGIN");
        for (int at = 0; at < payload.Length; at += PartBytes)
        {
            long before = node.Node.State.Databases.UsedBytes;
            string part = payload.Substring(at, Math.Min(PartBytes, payload.Length - at));
            Assert.Equal("+OK\r\n", client.Call("RESTORE-PART", "k", "ADD", "11", part));
            Assert.True(at == 0 || part.Length < PartBytes || node.Node.State.Databases.UsedBytes > before, $"Nothing is stored at {at}");
        }

        Assert.Equal("+OK\r\n", client.Run("RESTORE-PART k END 0"));
        string numbers = string.Join(',', Enumerable.Range(0, Count).Select(static i => $"{i}.5"));
        string members = string.Join(',', Enumerable.Range(0, Count).Select(static i => $"\"{i:D5}\":[null]"));
        string expected = $"[\"{text.Replace("\"", "\\\"", StringComparison.Ordinal)}\",[{numbers}],{{{members}}}]";
        Assert.Equal(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(expected)), client.Run("JSON.GET k").Split("\r\n")[1]);
    }

    private static byte[] Head(byte first, int count) => [first, .. BitConverter.GetBytes(count).Reverse()];

    private static byte[] Ascii(string text) => Encoding.ASCII.GetBytes(text);
}
