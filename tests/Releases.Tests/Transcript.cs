using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Text;
using Hexad.Client;

namespace Hexad.Releases.Tests;

/// <summary>Commands that read stored data, with the replies of the release that stored it: <c>GET key => "value"</c>.</summary>
internal static class Transcript
{
    public const string FileName = "replies.txt";
    private const string Arrow = " => ";
    private const int LongestReply = 200;

    public static void Record(Endpoint server, IEnumerable<string> commands, string file) =>
        File.WriteAllLines(file, commands.Select(command => Line(server, command)));

    /// <summary>The lines of a file, with the replies of this server.</summary>
    public static string[] Repeat(Endpoint server, string file) =>
        [.. File.ReadLines(file).Select(line => Line(server, line[..line.IndexOf(Arrow, StringComparison.Ordinal)]))];

    private static string Line(Endpoint server, string command)
    {
        string[] arguments = command.Split(' ');
        Reply reply = server.Call(arguments);
        string text = arguments switch
        {
            ["SMEMBERS" or "KEYS", ..] when !reply.IsError => string.Join(' ', reply.Elements.Select(Text).Order(StringComparer.Ordinal)),
            // Without the idle time.
            ["XPENDING", ..] when !reply.IsError => string.Join(' ', reply.Elements.Select(static entry => Fields(entry, 0, 1, 3))),
            ["XINFO", "GROUPS", ..] when !reply.IsError =>
                string.Join(' ', reply.Elements.Select(static group => Fields(group, 1, 3, 5, 7))),
            ["ACL", "DRYRUN", ..] when !reply.IsError => reply.Text == "OK" ? "allowed" : "denied",
            ["CLUSTER", "NODES"] when !reply.IsError => Topology(reply.Text),
            _ => Text(reply),
        };
        if (text.Length > LongestReply && arguments[0] is not ("KEYS" or "CLUSTER"))
            text = $"{text.Length} characters with the SHA-256 {Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(text)))}";
        return command + Arrow + text;
    }

    // Of each node: id, address, role, primary, epoch of a primary, slots. Whether it can be reached is not stored.
    private static string Topology(string nodes) => string.Join("; ", nodes.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static line => line.Split(' '))
        .Select(static fields => string.Join(' ', (string[])
        [
            fields[0], fields[1].Split('@')[0], .. fields[2].Split(',').Intersect(["myself", "master", "slave"]), fields[3],
            fields[3] == "-" ? fields[6] : "-", .. fields[8..],
        ])).Order(StringComparer.Ordinal));

    private static string Fields(Reply reply, params int[] indexes) =>
        $"[{string.Join(' ', indexes.Select(i => Text(reply.Elements[i])))}]";

    private static string Text(Reply reply) =>
        reply.IsNull ? "nil"
        : reply.IsError ? reply.Text.Split(' ')[0]
        : reply.IsAggregate ? $"[{string.Join(' ', reply.Elements.Select(Text))}]"
        : reply.Kind == ReplyKind.Integer ? reply.Text
        : $"\"{string.Concat(reply.Bytes.Select(static b => b is >= 0x20 and < 0x7f ? $"{(char)b}" : $"\\x{b:x2}"))}\"";
}
