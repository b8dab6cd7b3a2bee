using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>What <c>doctor</c> says about the scripts that run on copies of their keys.</summary>
public static class CopyingScripts
{
    private const string Field = "copying_script_", AdviceField = "copying_advice_";
    private const int MaxListed = 10;

    /// <summary>Prints those that have copied most on all nodes, and warns of the ones that copy much.</summary>
    public static void Show(ClusterMap map, ClusterLog log)
    {
        List<Script> all = [];
        foreach (ClusterNode node in map.Nodes)
            if (node.TryRequest(out Reply info, out _, "INFO", "transactions")) all.AddRange(Read(info.Text));
        if (all.Count == 0) return;
        log.Step(">>> Scripts with keys in several slots. Each call copies these keys");
        Script[] merged = [.. all.GroupBy(static each => each.Name).Select(Merge).OrderByDescending(static each => each.Bytes)];
        Script[] listed = [.. merged.Where(static (each, place) => place < MaxListed || each.IsLarge)];
        foreach (Script script in listed)
        {
            string keys = script.Prefix.Length == 0 ? "no common prefix" : $"prefix {script.Prefix}";
            log.Line($"{script.Name} | {script.Calls} calls | {script.Bytes} bytes | at most {script.MaxBytes} in a call | {keys}");
            if (!script.IsLarge) continue;
            log.Warn($"*** The script {script.Name} copies large values, and fails beyond cluster-transaction-max-bytes. "
                + (script.Group is { } group
                    ? "A key group avoids that: "
                        + log.Commands.Tool($"key-groups {map.Nodes[0].Address} add {group} {log.Option("move-keys")}")
                    : "A common hash tag avoids that."));
        }

        if (listed.Length < merged.Length) log.Line($"... and {merged.Length - listed.Length} that have copied less");
    }

    private static IEnumerable<Script> Read(string info)
    {
        string[] lines = info.Split("\r\n");
        foreach (string line in lines.Where(static line => line.StartsWith(Field, StringComparison.Ordinal)))
        {
            string[] parts = line[Field.Length..].Split(':', 2);
            string Text(string name) => parts[^1].Split(',').Select(static pair => pair.Split('='))
                .FirstOrDefault(pair => pair[0] == name)?[^1] ?? "";
            long Figure(string name) => CNumber.Integer(Text(name));
            string start = $"{AdviceField}{parts[0]}:";
            string? advice = Array.Find(lines, each => each.StartsWith(start, StringComparison.Ordinal))?[start.Length..];
            yield return new Script(parts[0], Figure("calls"), Figure("bytes"), Figure("max_bytes"), Text("prefix"),
                IsLarge: advice is not (null or "outdated"),
                Group: advice is "none" or "outdated" ? null : advice?.Replace(' ', '=').Replace('|', ','));
        }
    }

    private static Script Merge(IEnumerable<Script> ofNodes) => ofNodes.Aggregate(static (one, other) =>
    {
        byte[] prefix = Unescape(one.Prefix);
        return new Script(one.Name, one.Calls + other.Calls, one.Bytes + other.Bytes, Math.Max(one.MaxBytes, other.MaxBytes),
            KeyGroup.Escape(prefix.AsSpan(0, prefix.AsSpan().CommonPrefixLength(Unescape(other.Prefix)))),
            one.IsLarge || other.IsLarge, one.Group ?? other.Group);
    });

    private static byte[] Unescape(string prefix) => KeyGroup.Unescape(prefix) ?? [];

    /// <summary>A line of INFO, or the sum of several. The prefix is written as that of a key group.</summary>
    private sealed record Script(string Name, long Calls, long Bytes, long MaxBytes, string Prefix, bool IsLarge, string? Group);
}
