using System;
using System.Linq;
using System.Text;

namespace Hexad.Commands.Tests;

/// <summary>Replies in a short form, for tests of whole sequences of calls.</summary>
internal static class Replies
{
    /// <summary>Runs calls that are separated by "; ". Each reply is its strings, numbers and nils, separated by spaces.</summary>
    public static string Of(TestClient client, string calls) => string.Join("; ", calls.Split("; ").Select(call => Flat(client.Run(call))));

    public static string Flat(string reply) => string.Join(' ', reply.Split("\r\n")[..^1]
        .Where(line => line is "$-1" or "*-1" || !(line.StartsWith('$') || line.StartsWith('*')))
        .Select(line => line is "$-1" or "*-1" ? "nil" : line.StartsWith(':') || line.StartsWith('+') || IsError(line) ? line[1..] : line));

    /// <summary>The string of a bulk reply.</summary>
    public static string Body(string bulk) => bulk[(bulk.IndexOf('\n') + 1)..^2];

    public static string Latin(byte[] bytes) => Encoding.Latin1.GetString(bytes);

    public static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private static bool IsError(string line) => line.StartsWith("-ERR", StringComparison.Ordinal);
}
