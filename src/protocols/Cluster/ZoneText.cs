using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;

namespace Hexad.Cluster;

/// <summary>
/// The zones of the nodes as a variable of nodes.conf: <c>zones ID:NAME[,ID:NAME]...</c>, with names escaped as in a URL. Valkey writes
/// a zone into the line of its node, but Redis refuses such a line, and skips a variable that it does not know.
/// </summary>
internal static class ZoneText
{
    private const int MaxLength = 255;

    /// <summary>The name as it travels. The option has no limit, and the first packet on a connection has one.</summary>
    public static string Shorten(string zone) =>
        zone.Length <= MaxLength ? zone : zone[..(char.IsLowSurrogate(zone[MaxLength]) ? MaxLength - 1 : MaxLength)];

    /// <summary>The name in a text that has one character for each byte; null if the option would refuse it.</summary>
    public static string? Decode(string bytes) => Checked(LosslessUtf8.GetString(Encoding.Latin1.GetBytes(bytes)));

    /// <summary>Whether Valkey can store a name. It writes any into its nodes.conf, and then cannot start with many of them.</summary>
    public static bool IsPlain(string zone) =>
        zone.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or ':' or '/');

    public static string Describe(NodeTable nodes)
    {
        var zones = new List<string>();
        foreach (ClusterNode node in nodes.Each)
            if (node.Zone.Length > 0 && !node.InHandshake) zones.Add($"{node.Id}:{Uri.EscapeDataString(node.Zone)}");
        return zones.Count == 0 ? "" : $" zones {string.Join(',', zones)}";
    }

    public static bool TryLoad(string text, NodeTable nodes)
    {
        foreach (string entry in text.Split(','))
        {
            if (entry.Split(':') is not [var node, var name] || !HexId.TryParse(node, out HexId id)) return false;
            if (Checked(Uri.UnescapeDataString(name)) is not { } zone) return false;
            if (nodes.Find(new NodeId(id)) is { } known) known.Announced = known.Announced with { Zone = zone };
        }

        return true;
    }

    private static string? Checked(string zone) => zone.AsSpan().ContainsAnyInRange('\0', '\x1f') ? null : Shorten(zone);
}
