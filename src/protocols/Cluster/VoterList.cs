using System;
using System.Globalization;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.Cluster;

/// <summary>
/// Who votes about failures, elections and the owners of slots (docs/design/cluster.md).
/// </summary>
/// <param name="Version">The epoch in which it was decided; 0 if none ever was.</param>
/// <param name="Members">The voters. Empty: the primaries with slots, whoever they are.</param>
/// <param name="Former">The previous voters until the list is settled: until then, a majority of both is needed. Null: settled.</param>
public sealed record VoterList(ulong Version, NodeId[] Members, NodeId[]? Former)
{
    /// <summary>The most members that a list has.</summary>
    public const int MostMembers = 5;

    private const int MostPrimaries = 2, FewestNodes = 3;

    /// <summary>
    /// How many of the nodes should vote: an odd number, or none where the primaries can form a majority, or nobody can.
    /// </summary>
    public static int CountFor(int primaries, int nodes) =>
        primaries > MostPrimaries || nodes < FewestNodes ? 0 : Math.Min((nodes - 1) | 1, MostMembers);

    /// <summary>Before anything was decided: the primaries with slots.</summary>
    public static readonly VoterList Unwritten = new(0, [], null);

    /// <summary>Whether a majority of both the old and the new voters has it.</summary>
    public bool IsSettled => Former is null;

    /// <summary>Whether the primaries with slots vote, by this list or by its predecessor while that still counts.</summary>
    public bool FollowsSlots => Members.Length == 0 || Former is { Length: 0 };

    /// <summary>Whether it replaces the other one: it has a later version, or is the same list and settled.</summary>
    public bool IsNewerThan(VoterList other) => Version > other.Version || (Version == other.Version && IsSettled && !other.IsSettled);

    /// <summary>For nodes.conf.</summary>
    public string Describe() => $"{Version}:{Describe(Members)}" + (Former is null ? "" : ":" + Describe(Former));

    /// <summary>Reads what <see cref="Describe()"/> has written.</summary>
    public static VoterList? Parse(string text)
    {
        string[] parts = text.Split(':');
        if (parts.Length is not (2 or 3) || !ulong.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out ulong version))
            return null;
        NodeId[]? former = null;
        if (ParseIds(parts[1]) is not { } members || (parts.Length == 3 && (former = ParseIds(parts[2])) is null)) return null;
        return new VoterList(version, members, former);
    }

    /// <summary>Whether these are the same voters.</summary>
    public static bool AreSame(NodeId[] one, NodeId[] other) => one.AsSpan().SequenceEqual(other);

    private static string Describe(NodeId[] ids) => ids.Length == 0 ? "-" : string.Join<NodeId>(',', ids);

    private static NodeId[]? ParseIds(string text)
    {
        if (text == "-") return [];
        string[] parts = text.Split(',');
        if (parts.Length > MostMembers) return null;
        var ids = new NodeId[parts.Length];
        for (int i = 0; i < ids.Length; i++)
        {
            if (!HexId.TryParse(parts[i], out HexId id) || id.IsNone) return null;
            ids[i] = new NodeId(id);
        }

        return ids;
    }
}
