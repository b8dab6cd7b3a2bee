using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What one node of a region reports.</summary>
/// <param name="Region">The region that was asked.</param>
/// <param name="Node">The node that has answered.</param>
/// <param name="Entries">Its facts about regions.</param>
/// <param name="Info">Its INFO facts.</param>
internal sealed record RegionView(KnownRegion Region, Endpoint Node, Dictionary<string, string> Entries, InfoFields Info)
{
    /// <summary>Whether the node is known to be a primary without slots, which only repeats the role of the shards.</summary>
    public bool IsSpare { get; init; }

    /// <summary>The ordinary ports of all nodes that it knows; empty if it was not asked.</summary>
    public Endpoint[] KnownNodes { get; init; } = [];

    /// <summary>The committed records of its region; null if it was not asked, or has no quorum.</summary>
    public List<Operation>? Operations { get; init; }

    public RegionProfile Profile => RegionProfile.Parse(Entries.GetValueOrDefault(RegionProfile.Entry), Region.Id);

    /// <summary>False if another cluster has got the address. A region lists only others.</summary>
    public bool IsOfRegion => Profile.Id == Region.Id && !Entries.ContainsKey(KnownRegion.Prefix + Region.Id);

    public string Role => Info["facts_role"] ?? "";

    /// <summary>A standby that is being formed has no role either, but lacks the identity of the data.</summary>
    public bool TakesWrites => Role == "promoted" || (Role == "none" && Info["facts_identity"] is not null);

    public bool HasForgotten(string id) => Entries.ContainsKey(KnownRegion.ForgottenPrefix + id);

    /// <summary>Whether a cluster follows this region, or did so until its promotion. A takeover changes the stream.</summary>
    public bool IsSourceOf(StandbyStatus other) => Info["facts_stream"] == other.SourceStream
        || RegisteredReader.AllOf(Info).Any(reader => reader.Id == RegionProfile.ReaderOf(other.Id))
        || (Endpoint.TryParse(other.Source, out Endpoint source) && Region.Services.Exists(service => HasPort(service, source)));

    public bool IsSuccessorOf(StandbyStatus other) =>
        other is { IsSealed: true, SuccessorId: > 0 } && Profile.Reader == RegionProfile.ReaderOf(other.SuccessorId);

    public static bool HasPort(Endpoint service, Endpoint clientPort) =>
        service.Host == clientPort.Host && service.Port - MachineSettings.BusOffset - clientPort.Port is 0 or 1;
}
