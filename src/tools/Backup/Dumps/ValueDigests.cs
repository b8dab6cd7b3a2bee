using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// Texts that are equal for equal values, whatever their encodings, from a <see cref="DumpServer"/>. To DEBUG DIGEST-VALUE they add what
/// that leaves out: the deadlines of keys and fields, and the last id, the groups and the pending entries of streams.
/// </summary>
internal static class ValueDigests
{
    /// <summary>The type and the text of each key; null after an error, which is printed.</summary>
    public static (string Type, string Text)[]? Of(ClusterNode server, byte[][] keys, bool countsIdleConsumers = true)
    {
        // PFCOUNT brings the count that a HyperLogLog caches up to date, and refuses other values.
        if (server.CallAll([.. keys.Select(static key => Command("PFCOUNT", key))], static _ => true) is null) return null;
        if (server.CallAll([.. keys.SelectMany(static key =>
            (byte[][][])[Command("TYPE", key), Command("PEXPIRETIME", key), Command("DEBUG DIGEST-VALUE", key)])]) is not { } replies)
            return null;
        (string Type, string Text)[] digests =
            [.. replies.Chunk(3).Select(static it => (it[0].Text, $"{it[1].Integer} {it[2].Elements[0].Text}"))];
        int[] OfType(string type) => [.. Enumerable.Range(0, keys.Length).Where(i => digests[i].Type == type)];
        (int[] hashes, int[] streams) = (OfType("hash"), OfType("stream"));
        if (server.CallAll([.. hashes.Select(i => Command("HKEYS", keys[i]))]) is not { } names
            || server.CallAll([.. hashes.Zip(names, (i, fields) => DeadlineQuestion(keys[i], fields))]) is not { } deadlines
            || server.CallAll([.. streams.Select(i => Command("XINFO STREAM", keys[i], "FULL COUNT 0"))]) is not { } infos) return null;
        foreach ((int i, Reply reply) in hashes.Zip(deadlines)) digests[i].Text += TextOf(reply);
        foreach ((int i, Reply reply) in streams.Zip(infos)) digests[i].Text += StateOf(reply, countsIdleConsumers);
        return digests;
    }

    /// <summary>All that a reply has.</summary>
    public static string TextOf(Reply? reply) => reply is { IsAggregate: true }
        ? $"[{string.Join(' ', reply.Elements.Select(TextOf))}]"
        : Convert.ToHexString(reply?.Bytes ?? []);

    private static byte[][] Command(string name, byte[] key, string rest = "") => [.. Words(name), key, .. Words(rest)];

    private static IEnumerable<byte[]> Words(string text) =>
        text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Encoding.ASCII.GetBytes);

    private static byte[][] DeadlineQuestion(byte[] key, Reply fields) =>
    [
        .. Command("HPEXPIRETIME", key, $"FIELDS {fields.Elements.Count}"),
        .. fields.Elements.Select(static it => it.Bytes).OrderBy(static it => Encoding.Latin1.GetString(it), StringComparer.Ordinal),
    ];

    // Without the times of consumers, which reads change. A dump has the limits for idempotent IDs only if they are in use.
    private static string StateOf(Reply stream, bool countsIdleConsumers) => Fields(stream, "last-generated-id")
        + (stream.Find("iids-added")?.Integer > 0 ? Fields(stream, "idmp-duration", "idmp-maxsize") : "")
        + string.Concat(stream.Find("groups")!.Elements.Select(
            group => Fields(group, "name", "last-delivered-id")
                + string.Concat(group.Find("consumers")!.Elements.Where(it => countsIdleConsumers || it.Find("pel-count")!.Integer > 0)
                    .Select(static consumer => Fields(consumer, "name")))
                + string.Concat(group.Find("pending")!.Elements.Select(static it => $"({it.Elements[0].Text} {TextOf(it.Elements[1])})"))));

    private static string Fields(Reply map, params string[] names) => $"[{string.Join(' ', names.Select(name => TextOf(map.Find(name))))}]";
}
