using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

// The entries about regions among the facts of a cluster:
//
//   region:ID             the services of another region, which that keeps current. The nodes read it too: see PromotionInquiry.
//   region-self           this region's profile
//   region-profile:ID     a copy of another's. It outlasts that region, whose backup may still have the newest data.
//   region-roles          see SwitchFence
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

    /// <summary>The names of its containers, which lead to it when all have new addresses.</summary>
    public string[] Containers { get; init; } = [];

    public string Addresses => string.Join(", ", Services.Select(static service => service.Host));

    /// <summary>From a node's copy of the facts.</summary>
    public static List<KnownRegion> AllIn(ClusterFacts facts) => AllIn(facts.ReadCopy(AllEntries));

    public static List<KnownRegion> AllIn(Dictionary<string, string> entries) =>
    [
        .. from id in IdsUnder(Prefix, entries).Except(IdsUnder(ForgottenPrefix, entries))
           let profile = RegionProfile.Parse(entries.GetValueOrDefault(RegionProfile.CopyPrefix + id), id)
           select new KnownRegion(id, profile.Name, Peers.Endpoints(entries[Prefix + id].Split(' ')))
           {
               Reader = profile.Reader,
               Containers = profile.Containers?.Split(',') ?? [],
           },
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

    private const string FollowMark = "follow", PlaceMark = "backup=", KeyMark = "key=", ContainersMark = "containers=";

    /// <summary>Whether it has a <see cref="UserBaseline"/>.</summary>
    public bool UsersFollow { get; init; }

    /// <summary>Where its backup goes; null if it has none.</summary>
    public string? BackupPlace { get; init; }

    /// <summary>The id of the key for that place; null for a directory.</summary>
    public string? BackupKeyId { get; init; }

    /// <summary>See <see cref="KnownRegion.Containers"/>; they are separated by commas. Null for none.</summary>
    public string? Containers { get; init; }

    /// <summary>What later releases have appended, each word after a space.</summary>
    public string UnknownWords { get; init; } = "";

    /// <summary>A region that is new has no profile.</summary>
    public static RegionProfile Parse(string? text, string defaultId)
    {
        if (text?.Split(' ') is not [var id, var name, var reader, .. var marks]) return new(defaultId, defaultId, "");
        return new(id, name, reader)
        {
            UsersFollow = marks is [FollowMark, ..],
            BackupPlace = ValueOf(PlaceMark, marks),
            BackupKeyId = ValueOf(KeyMark, marks),
            Containers = ValueOf(ContainersMark, marks),
            UnknownWords = string.Join(' ', marks.Where(IsUnknown).Prepend("")),
        };
    }

    /// <summary>The registration of the standby with an id of CLUSTER STANDBY STATUS.</summary>
    public static string ReaderOf(long? standbyId) => standbyId > 0 ? $"hexad-standby:{standbyId:x}" : "";

    public string Encode() =>
        $"{Id} {Name} {Reader}{(UsersFollow ? $" {FollowMark}" : "")}{Marked(PlaceMark, BackupPlace)}{Marked(KeyMark, BackupKeyId)}"
        + Marked(ContainersMark, Containers) + UnknownWords;

    private static bool IsUnknown(string mark) => mark is not ("" or FollowMark)
        && !((string[])[PlaceMark, KeyMark, ContainersMark]).Any(known => mark.StartsWith(known, StringComparison.Ordinal));

    private static string Marked(string mark, string? value) => value is null ? "" : $" {mark}{Uri.EscapeDataString(value)}";

    private static string? ValueOf(string mark, string[] marks) => marks.Where(word => word.StartsWith(mark, StringComparison.Ordinal))
        .Select(word => Uri.UnescapeDataString(word[mark.Length..])).FirstOrDefault();
}
