using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Up;

/// <summary>One of the two clusters of <c>up --standby</c>, with its present role.</summary>
/// <param name="entrance">The address for clients, and for the other side.</param>
/// <param name="infos">The replies to INFO of its primaries that respond.</param>
public sealed class LocalSide(Endpoint entrance, IReadOnlyList<string> infos)
{
    public Endpoint Entrance => entrance;

    /// <summary>Null if no primary responds.</summary>
    public StandbyState? State { get; } = infos.Select(StateOf).Distinct().ToArray() switch
    {
        [] => null,
        [var common] => common,
        var all when all.All(IsFollowing) => StandbyState.Copying,
        var all when all.All(IsSealing) => StandbyState.Sealing,
        // A shard that has been added since a promotion knows nothing of it.
        var all => all.All(AcceptsWrites) ? StandbyState.Promoted : StandbyState.Mixed,
    };

    public bool IsWritable => State is { } state && AcceptsWrites(state);

    public bool Follows => State is { } state && IsFollowing(state);

    public bool IsSealed => State is { } state && IsSealing(state);

    /// <summary>Its address and its role, as part of a sentence.</summary>
    public string Role => $"{entrance} " + (IsWritable ? "accepts writes" : State switch
    {
        null => "has no primary that responds",
        StandbyState.Mixed => "has shards with different roles",
        _ => "refuses writes",
    });

    private long PromotedStamp => CNumber.Integer(Field("standby_promoted_stamp") ?? "0");

    /// <summary>Whether it was promoted in place of the other side, which an earlier switch may have promoted, too.</summary>
    public bool HasReplaced(LocalSide other) => State == StandbyState.Promoted && (PromotedStamp == other.PromotedStamp
        ? Field("standby_source_stream") == other.Field("changes_stream") : PromotedStamp > other.PromotedStamp);

    private static bool AcceptsWrites(StandbyState state) => state is StandbyState.None or StandbyState.Promoted;

    private static bool IsSealing(StandbyState state) => state is StandbyState.Sealing or StandbyState.Sealed;

    private static bool IsFollowing(StandbyState state) => state is StandbyState.Copying or StandbyState.Following;

    private static StandbyState StateOf(string info) =>
        Enum.TryParse(InfoText.Field(info, "standby_state"), ignoreCase: true, out StandbyState state) ? state : StandbyState.Mixed;

    private string? Field(string name) => infos.Select(info => InfoText.Field(info, name)).FirstOrDefault(static text => text is not null);
}
