using System.Collections.Generic;
using System.Linq;

namespace Hexad.Chaos.Replies;

/// <summary>Requests and replies as they are on the wire, with a character for each byte.</summary>
internal static class Frames
{
    public const string Ok = "+OK\r\n", Queued = "+QUEUED\r\n";
    private const int PrintedLength = 160;

    // The errors of a failover or a slot move after which a command has not been executed.
    private static readonly string[] Refusals =
        ["-MOVED ", "-ASK ", "-CLUSTERDOWN ", "-TRYAGAIN ", "-READONLY ", "-MASTERDOWN ", "-LOADING ", "-UNBLOCKED "];

    public static string Number(long value) => $":{value}\r\n";

    public static string Bulk(string value) => $"${value.Length}\r\n{value}\r\n";

    public static string BulkOrNull(string? value, bool isResp3) => value is not null ? Bulk(value) : isResp3 ? "_\r\n" : "$-1\r\n";

    public static string Array(params string[] frames) => $"*{frames.Length}\r\n{string.Concat(frames)}";

    public static string Bulks(params IEnumerable<string> values) => Array([.. values.Select(Bulk)]);

    public static string Push(bool isResp3, params string[] frames) => (isResp3 ? '>' : '*') + Array(frames)[1..];

    public static bool IsRefusal(string frame) => Refusals.Any(frame.StartsWith);

    /// <summary>The start of a text, on one line.</summary>
    public static string Print(string text) => (text.Length <= PrintedLength ? text : $"{text[..PrintedLength]}… ({text.Length} bytes)")
        .Replace("\r", "\\r").Replace("\n", "\\n");
}
