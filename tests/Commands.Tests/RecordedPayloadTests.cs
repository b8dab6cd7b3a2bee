// Every payload that was recorded of real servers (Redis 7.0.15, and development versions of Redis and Valkey of 2024:
// RDB versions 10, 11 and 12, every type and encoding), those that are equal to the byte once. A line of the file:
//
//   file key(hex)|type|sha1 of the value|digest|"expires" or nothing|payload(hex)
//
// The value is hashed as each element's length, a colon and its bytes; members in order, scores as doubles. The digests of sorted
// sets are those of Redis 8.8. Some of them have none, such as those with a score of -0, which is packed as 0.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.IO.Compression;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Options;
using Xunit;

namespace Hexad.Commands.Tests;

public class RecordedPayloadTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_recorded_payload_is_restored_to_its_value_and_dumped_as_it_again(bool packsNothing)
    {
        var node = new TestNode(o => o.EnableDebugCommand = ProtectedAction.Yes);
        TestClient client = node.Connect();
        if (packsNothing) client.Run(
            "CONFIG SET hash-max-listpack-entries 0 set-max-intset-entries 0 set-max-listpack-entries 0 zset-max-listpack-entries 0 " +
                "list-max-listpack-size 2 list-compress-depth 1");
        int count = 0;
        foreach (string[] line in Lines())
        {
            (string name, string type, string value, string digest, byte[] dump) =
                (line[0], line[1], line[2], line[3], Convert.FromHexString(line[5]));
            Assert.True(client.Call("RESTORE", "k", "0", Encoding.Latin1.GetString(dump), "REPLACE") == "+OK\r\n", name);
            Assert.Equal($"+{type}\r\n", client.Run("TYPE k"));
            if (value.Length > 0) Assert.True(HashOf(client, type) == value, name);
            if (line[4] == "expires") client.Run("PEXPIRE k 1000"); // Which the digest knows.
            Assert.True(client.Run("DEBUG DIGEST-VALUE k").Contains(digest, StringComparison.Ordinal), name);
            client.Run("PERSIST k");
            Assert.Equal("+OK\r\n", client.Call("RESTORE", "again", "0", Bulks(client.Run("DUMP k"))[0], "REPLACE"));
            Assert.Equal(client.Run("DEBUG DIGEST-VALUE k"), client.Run("DEBUG DIGEST-VALUE again"));
            count++;
        }

        Assert.Equal(880, count);
        node.Node.State.Databases.Validate();
    }

    private static IEnumerable<string[]> Lines()
    {
        using var file = new StreamReader(
            new GZipStream(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "data", "dumps", "recorded.txt.gz")),
                CompressionMode.Decompress));
        while (file.ReadLine() is { } line) yield return line.Split('|');
    }

    private static string HashOf(TestClient client, string type)
    {
        List<string> parts = Bulks(client.Run(type switch
        {
            "string" => "GET k",
            "list" => "LRANGE k 0 -1",
            "set" => "SMEMBERS k",
            "hash" => "HGETALL k",
            _ => "ZRANGE k 0 -1 WITHSCORES",
        }));
        if (type == "set") parts.Sort(StringComparer.Ordinal);
        if (type is "hash" or "zset")
            parts = parts.Chunk(2).Select(pair => (Name: pair[0], Value: type == "zset" ? Score(pair[1]) : pair[1]))
                .OrderBy(pair => pair.Name, StringComparer.Ordinal).SelectMany(pair => new[] { pair.Name, pair.Value }).ToList();
        var bytes = new List<byte>();
        foreach (string part in parts)
            bytes.AddRange([.. Encoding.ASCII.GetBytes(part.Length.ToString(CultureInfo.InvariantCulture) + ":"),
                .. Encoding.Latin1.GetBytes(part)]);
#pragma warning disable CA5350 // the sums were recorded so
        return Convert.ToHexStringLower(SHA1.HashData(bytes.ToArray()));
#pragma warning restore CA5350
    }

    private static string Score(string text)
    {
        double score = text switch { "inf" => double.PositiveInfinity, "-inf" => double.NegativeInfinity, _ =>
            double.Parse(text, CultureInfo.InvariantCulture) };
        return BitConverter.DoubleToUInt64Bits(score == 0 ? 0 : score).ToString("x16", CultureInfo.InvariantCulture);
    }

    private static List<string> Bulks(string reply)
    {
        var found = new List<string>();
        for (int at = 0; at < reply.Length;)
        {
            int end = reply.IndexOf('\r', at);
            int length = reply[at] == '$' ? int.Parse(reply.AsSpan(at + 1, end - at - 1), CultureInfo.InvariantCulture) : -1;
            at = end + 2;
            if (length < 0) continue;
            found.Add(reply.Substring(at, length));
            at += length + 2;
        }

        return found;
    }
}
