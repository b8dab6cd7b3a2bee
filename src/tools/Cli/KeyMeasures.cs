using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Cli;

/// <summary>Asks a server for the types, lengths and sizes of keys, with one round trip for all keys of a page.</summary>
internal sealed class KeyMeasures(Connection connection, CliOptions options, ToolConsole console)
{
    private static readonly Dictionary<string, (string Command, string Unit)> Lengths = new()
    {
        ["string"] = ("STRLEN", "bytes"),
        ["list"] = ("LLEN", "items"),
        ["set"] = ("SCARD", "members"),
        ["hash"] = ("HLEN", "fields"),
        ["zset"] = ("ZCARD", "members"),
        ["stream"] = ("XLEN", "entries"),
        ["array"] = ("ARCOUNT", "elements"),
        ["vectorset"] = ("VCARD", "vectors"),
    };

    /// <summary>What the length of a type counts; null if it has none.</summary>
    public static string? UnitOf(string type) => Lengths.GetValueOrDefault(type).Unit;

    /// <summary>The type of each key; null for one that is gone.</summary>
    public string?[] TypesOf(IReadOnlyList<Reply> keys)
    {
        foreach (Reply key in keys) connection.Write("TYPE"u8.ToArray(), key.Bytes);
        return [.. keys.Select(_ => Read("TYPE").Text is var type and not "none" ? type : null)];
    }

    /// <summary>The length of each key; 0 if its type has none.</summary>
    public long[] LengthsOf(IReadOnlyList<Reply> keys, string?[] types) =>
        Measure(keys, Array.ConvertAll(types, type => Lengths.GetValueOrDefault(type ?? "").Command), []);

    /// <summary>The memory of each key, in bytes.</summary>
    public long[] SizesOf(IReadOnlyList<Reply> keys, string?[] types) => Measure(keys,
        Array.ConvertAll(types, type => type is null ? null : "MEMORY USAGE"),
        options.MemorySamples == 0 ? [] : ["SAMPLES", options.MemorySamples.ToString(CultureInfo.InvariantCulture)]);

    private long[] Measure(IReadOnlyList<Reply> keys, string?[] commands, string[] after)
    {
        for (int i = 0; i < keys.Count; i++)
        {
            if (commands[i] is { } command)
                connection.Write([.. command.Split(' ').Select(Bytes), keys[i].Bytes, .. after.Select(Bytes)]);
        }

        long[] numbers = new long[keys.Count];
        for (int i = 0; i < keys.Count; i++)
        {
            if (commands[i] is not { } command) continue;
            Reply reply = Read(command);
            if (reply.Kind == ReplyKind.Integer) numbers[i] = reply.Integer;
            else console.WriteError($"Warning:  {command} on '{keys[i].Text}' failed (may have changed type)\n");
        }

        return numbers;
    }

    private static byte[] Bytes(string text) => Encoding.ASCII.GetBytes(text);

    /// <summary>Reads a reply. The only error that does not end the scan is that of a key whose type has changed meanwhile.</summary>
    private Reply Read(string command)
    {
        Reply reply = connection.Read();
        return reply.IsError && !reply.StartsWith("WRONGTYPE"u8)
            ? throw new ConnectionException(ConnectionFault.Protocol, $"{command} error: {reply.Text}")
            : reply;
    }
}
