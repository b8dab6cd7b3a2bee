using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>
/// The options on which the result of a logged command depends, as <c>name=number,...</c>. Commands on filters and time series are logged
/// with their parameters, and the other options choose only encodings. A temporary server takes those too, from the cluster that
/// gets its values.
/// </summary>
internal static class ReplayOptions
{
    private static readonly string[] OfValues =
        ["hll-sparse-max-bytes", "stream-idmp-duration", "stream-idmp-maxsize", "stream-node-max-bytes", "stream-node-max-entries"];

    private static readonly string[] OfDatabases = ["cluster-databases", "databases"];

    /// <summary>The command that asks for them.</summary>
    public static string[] Question { get; } = ["CONFIG", "GET", .. OfValues, .. OfDatabases];

    /// <summary>Those of a node; null if it does not show them.</summary>
    public static string? Of(ClusterNode node) => node.TryRequest(out Reply reply, out _, Question) ? In(reply) : null;

    /// <summary>Those in the reply to <see cref="Question"/>.</summary>
    public static string In(Reply reply) =>
        string.Join(',', reply.Elements.Chunk(2).Select(static pair => $"{pair[0].Text}={pair[^1].Text}").Order(StringComparer.Ordinal));

    /// <summary>
    /// Those for the temporary server of a dump, which then stores values as the target will. <paramref name="settings"/> are the saved
    /// ones that the target gets, if any. Changes whose options are not known are replayed with those of the target.
    /// </summary>
    public static string For(BackupDump dump, ClusterNode target, byte[]? settings)
    {
        string? ofReplay = dump is { Changes: not null, Options: null } ? Of(target) : dump.Options;
        return $"{ofReplay},{TextOf(EncodingOptions.PlannedFor(target, EncodingOptions.In(settings)))}".Trim(',');
    }

    public static string TextOf(Dictionary<string, string> options) =>
        string.Join(',', options.Select(static option => $"{option.Key}={option.Value}").Order(StringComparer.Ordinal));

    /// <summary>The arguments for a temporary server that has at least a number of databases.</summary>
    public static string[] ArgumentsOf(string? options, int databases)
    {
        List<(string Name, long Value)> pairs = [.. (options ?? "").Split(',').Select(static pair => pair.Split('='))
            .Select(static pair => (pair[0], CNumber.Integer(pair[^1])))];
        long count = pairs.Where(static it => OfDatabases.Contains(it.Name)).Select(static it => it.Value).Append(databases).Max();
        return
        [
            "--databases", $"{Math.Min(count, DumpServer.MaxDatabases)}",
            .. pairs.Where(static it => OfValues.Contains(it.Name) || EncodingOptions.OfLoading.Contains(it.Name))
                .SelectMany(static it => (string[])[$"--{it.Name}", $"{it.Value}"]),
        ];
    }
}
