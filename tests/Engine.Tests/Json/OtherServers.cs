using System;
using System.Linq;
using System.Text;
using System.Text.Json.Nodes;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Json;

/// <summary>What other servers send and write.</summary>
internal static class OtherServers
{
    public const string Valkey = "valkey-ver 9.1.0", Stack = "redis-ver 7.4.2", Redis = "redis-ver 8.8.0";

    private const string JsonType = "\u0081\u0045\u00e2\u0052\u0038\u00df\u0091\u002c\u0003";

    /// <summary>A payload of DUMP with a short document.</summary>
    public static string Payload(string document) => Sealed($"\u0007{JsonType}\u0005{(char)document.Length}{document}\0");

    /// <summary>A payload of DUMP with a document in CBOR.</summary>
    public static string Payload(byte[] cbor) => Sealed($"\u0007{JsonType[..^1]}\u0004\u0005\u0080"
        + Encoding.Latin1.GetString([.. BitConverter.GetBytes(cbor.Length).Reverse(), .. cbor, 0]));

    /// <summary>Commands, each as arguments between spaces.</summary>
    public static string Encoded(params string[] lines) => string.Concat(lines.Select(static line => Command(line.Split(' '))));

    public static string Command(params string[] arguments) =>
        $"*{arguments.Length}\r\n{string.Concat(arguments.Select(static argument => $"${argument.Length}\r\n{argument}\r\n"))}";

    /// <summary>A snapshot without a checksum; with a document, it has that at the key "saved".</summary>
    public static string Snapshot(string server, string? document = null)
    {
        static string Text(string text) => (char)text.Length + text;
        string magic = server == Valkey ? "VALKEY080" : server == Redis ? "REDIS0014" : "REDIS0012";
        string key = document is null ? "" : $"\u00fe\0\u0007{Text("saved")}{JsonType}\u0005{Text(document)}\0";
        return $"{magic}\u00fa{string.Concat(server.Split(' ').Select(Text))}{key}\u00ff\0\0\0\0\0\0\0\0";
    }

    public static void AssertDocument(string? expected, Family family, NetHost node, string key)
    {
        string[] reply = family.Run(node, $"JSON.GET {key}").Split("\r\n");
        string? actual = reply[0] == "$-1" ? null : Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(reply[1]));
        bool isEqual = expected is null || actual is null
            ? expected == actual : JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(actual));
        Assert.True(isEqual, $"{key} is {actual}, not {expected}");
    }

    private static string Sealed(string value)
    {
        byte[] bytes = [.. Encoding.Latin1.GetBytes(value), 11, 0];
        return Encoding.Latin1.GetString([.. bytes, .. BitConverter.GetBytes(Crc64.Continue(0, bytes))]);
    }
}
