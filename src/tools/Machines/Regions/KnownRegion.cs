using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

// The entries about regions among the facts of a cluster:
//
//   region:ID             the services of another region, which that keeps current
//   region-self           this region's profile
//   region-profile:ID     a copy of another's
//   region-forgotten:ID   the name of one that is gone for good. It stays, so that no third region brings that one back.

/// <summary>Another region, as this one remembers it.</summary>
/// <param name="Id">The <see cref="MachineSettings.Cluster"/> of its machines.</param>
/// <param name="Name">What the operator calls it; at first its id.</param>
/// <param name="Services">Those of all its machines.</param>
internal sealed record KnownRegion(string Id, string Name, List<Endpoint> Services)
{
    public const string AllEntries = "region", Prefix = "region:", ForgottenPrefix = "region-forgotten:";

    /// <summary>Its registration as a standby; empty if none is known.</summary>
    public string Reader { get; init; } = "";

    public string Addresses => string.Join(", ", Services.Select(static service => service.Host));

    /// <summary>From a node's copy of the facts.</summary>
    public static List<KnownRegion> AllIn(ClusterFacts facts) => AllIn(facts.ReadCopy(AllEntries));

    public static List<KnownRegion> AllIn(Dictionary<string, string> entries) =>
    [
        .. from id in IdsUnder(Prefix, entries).Except(IdsUnder(ForgottenPrefix, entries))
           let profile = RegionProfile.Parse(entries.GetValueOrDefault(RegionProfile.CopyPrefix + id), id)
           select new KnownRegion(id, profile.Name, Peers.Endpoints(entries[Prefix + id].Split(' '))) { Reader = profile.Reader },
    ];

    public static IEnumerable<string> IdsUnder(string prefix, Dictionary<string, string> entries) =>
        entries.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => name[prefix.Length..]);

    /// <summary>The ordinary port of one node on each of its machines.</summary>
    public Endpoint[] FirstNodes() => [.. Services.Select(static at => at with { Port = at.Port - MachineSettings.BusOffset + 1 })];
}

/// <summary>What a region publishes about itself. The members are those of a <see cref="KnownRegion"/>.</summary>
internal sealed record RegionProfile(string Id, string Name, string Reader)
{
    public const string Entry = "region-self", CopyPrefix = "region-profile:";

    private const string FollowMark = "follow";

    /// <summary>Whether it has a <see cref="UserBaseline"/>.</summary>
    public bool UsersFollow { get; init; }

    /// <summary>A region that is new, or runs 0.6.0, has no profile.</summary>
    public static RegionProfile Parse(string? text, string defaultId) =>
        text?.Split(' ') is [var id, var name, var reader, .. var marks]
            ? new(id, name, reader) { UsersFollow = marks is [FollowMark, ..] } : new(defaultId, defaultId, "");

    /// <summary>The registration of the standby with an id of CLUSTER STANDBY STATUS.</summary>
    public static string ReaderOf(long? standbyId) => standbyId > 0 ? $"hexad-standby:{standbyId:x}" : "";

    public string Encode() => $"{Id} {Name} {Reader}{(UsersFollow ? $" {FollowMark}" : "")}";
}
