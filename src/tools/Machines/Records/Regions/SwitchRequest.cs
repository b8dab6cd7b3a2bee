using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>A region of a switch, as the verb has found it.</summary>
/// <param name="Id">See <see cref="KnownRegion.Id"/>.</param>
/// <param name="Label">What the operator types for it.</param>
/// <param name="Entrance">The port for clients that the messages name. Each of its machines has that port.</param>
/// <param name="Nodes">The ordinary ports of all its nodes.</param>
/// <param name="Token">The value of its <see cref="RoleFence"/>; null if it had none.</param>
internal sealed record SwitchRegion(string Id, string Label, Endpoint Entrance, IReadOnlyList<Endpoint> Nodes, string? Token)
{
    public Endpoint[] Entrances => [.. Nodes.Select(node => Entrance with { Host = node.Host }).Prepend(Entrance).Distinct()];

    public static SwitchRegion In(Operation operation, string side) => new(
        operation[side] ?? "",
        operation[$"{side}-label"] ?? "",
        Peers.Endpoints([operation[$"{side}-entrance"] ?? ""])[0],
        Peers.Endpoints((operation[$"{side}-nodes"] ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries)),
        operation[$"{side}-token"]);

    public (string, string?)[] Arguments(string side) =>
    [
        (side, Id), ($"{side}-label", Label), ($"{side}-entrance", $"{Entrance}"),
        ($"{side}-nodes", string.Join(' ', Nodes)), ($"{side}-token", Token),
    ];
}

/// <summary>The arguments of a switch.</summary>
/// <param name="Source">The region that gives the writes up.</param>
/// <param name="Standby">The region that takes them.</param>
/// <param name="Stream">The source's stream of changes. Each promotion begins another, so it identifies this change of roles.</param>
/// <param name="Token">What this switch stores in the <see cref="RoleFence"/> of both.</param>
internal sealed record SwitchRequest(SwitchRegion Source, SwitchRegion Standby, string Stream, string Token)
{
    private const string SourceName = "source", StandbyName = "standby";

    /// <summary>Where the source is to follow the standby; null for any of the standby's machines.</summary>
    public Endpoint? Via { get; init; }

    /// <summary>Whether <see cref="Via"/> is only the host name of one machine, and not the operator's choice.</summary>
    public bool IsViaDefault { get; init; }

    /// <summary>After this time the verb's checks are too old for sealing a source that accepts writes.</summary>
    public long SealByUnixMs { get; init; }

    public bool AcceptsGap { get; init; }

    public int PatienceSeconds { get; init; }

    public static bool Involves(Operation operation, string regionId) =>
        operation.Kind == OperationKind.Switch && (operation[SourceName] == regionId || operation[StandbyName] == regionId);

    /// <summary>Whether the value of a region's <see cref="RoleFence"/> is that of a later command.</summary>
    public static bool IsSuperseded(Operation operation, string regionId, string? token) => Involves(operation, regionId)
        && token != operation["token"] && token != operation[$"{(operation[SourceName] == regionId ? SourceName : StandbyName)}-token"];

    public static SwitchRequest In(Operation operation) => new(
        SwitchRegion.In(operation, SourceName), SwitchRegion.In(operation, StandbyName),
        operation["stream"] ?? "", operation["token"] ?? "")
    {
        Via = operation["via"] is { } via ? Peers.Endpoints([via])[0] : null,
        IsViaDefault = operation["via-default"] is not null,
        SealByUnixMs = InfoFields.NumberIn(operation["seal-by"] ?? "") ?? 0,
        AcceptsGap = operation["accept-gap"] is not null,
        PatienceSeconds = (int)(InfoFields.NumberIn(operation["patience"] ?? "") ?? 0),
    };

    public Operation StoredIn(Operation operation) => operation.With(
    [
        .. Source.Arguments(SourceName), .. Standby.Arguments(StandbyName),
        ("stream", Stream), ("token", Token), ("via", Via?.ToString()), ("seal-by", $"{SealByUnixMs}"),
        ("accept-gap", AcceptsGap ? "yes" : null), ("patience", $"{PatienceSeconds}"), ("via-default", IsViaDefault ? "yes" : null),
    ]);
}
