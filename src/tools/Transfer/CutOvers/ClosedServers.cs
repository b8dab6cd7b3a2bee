using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Transfer;

/// <summary>A server that refuses writes only until its next restart.</summary>
/// <param name="Address">Where the cut-over has reached it.</param>
/// <param name="RunId">The process that the cut-over has closed.</param>
/// <param name="ReplicationId">Its history at that time.</param>
public sealed record ClosedServer(Endpoint Address, string RunId, string ReplicationId);

/// <summary>The servers of the <see cref="SourceWatch"/>, as the cluster stores them.</summary>
public sealed class ClosedServers(string text)
{
    /// <summary>Its name in CLUSTER FACTS.</summary>
    public const string Entry = "manager-closed-servers";

    private const string Prefix = "server-";
    private const long DayMs = 24 * 3_600_000;

    private readonly EntryFields _fields = new(text);

    public bool HasExpired => Ambient.UnixMs > (_fields.Number("until") ?? 0);

    public IEnumerable<ClosedServer> All => _fields.Under(Prefix).Select(static line =>
        Endpoint.TryParse(line.Key, out Endpoint address) && line.Value.Split(' ') is [var run, var history, ..]
            ? new ClosedServer(address, run, history) : null).OfType<ClosedServer>();

    /// <summary>The text without some servers; null if none is left.</summary>
    public string? Without(IEnumerable<ClosedServer> servers) =>
        servers.Aggregate(_fields, static (rest, server) => rest.Without($"{Prefix}{server.Address} ")) is var left
        && left.Under(Prefix).Count > 0 ? left.Text : null;

    /// <summary>The text for a watch that begins now.</summary>
    internal static string Encode(IEnumerable<SourceInfo> servers) => EntryFields.Encode(
    [
        ("until", Ambient.UnixMs + DayMs),
        .. servers.Select(static it => ($"{Prefix}{it.Address}", (object?)$"{it.RunId} {it.ReplicationId}")),
    ]);
}
