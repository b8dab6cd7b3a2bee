using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;

using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Finds the regions that a verb means, and a machine of each that serves. It only chooses: the cluster tool asks both sides again, and
/// refuses a pair that does not fit.
/// </summary>
internal sealed class RegionRoles
{
    private const int TimeoutMs = 3000;

    private readonly CommandLine _line;
    private readonly RegionObservation _observation;

    // Of the nodes that reach all shards of their region.
    private readonly Dictionary<Endpoint, Reply[]> _states;

    public RegionRoles(CommandLine line)
    {
        using var node = NodeSession.ForVerb(line.Machine, [ToolCall.AnyMember(line)]);
        (_line, _observation) = (line, new RegionObservation(line.Machine, node));
        _states = QuickCalls.Ask(line.Machine, _observation.All.SelectMany(_observation.ViewsOf).Select(static view => view.Node),
            TimeoutMs, ["CLUSTER", "STANDBY", "STATUS"]);
    }

    /// <summary>The region that the verb acts on.</summary>
    public KnownRegion Subject => _line.Argument is { } name ? Named(name) : _observation.Own;

    /// <summary>All but that one.</summary>
    public KnownRegion[] Others => [.. _observation.All.Except([Subject])];

    /// <summary>Advice that calls the regions by their names.</summary>
    public CommandText Commands => _line.Commands with
    {
        RegionAt = address => Matching(address) is [var region] ? (LabelOf(region), region == _observation.Own) : null,
    };

    public KnownRegion Named(string name) => Matching(name) switch
    {
        [var region] => region,
        [] => throw MachineException.Usage($"No region has the name or the machine {name}. See '{_line.Typed("regions")}'. "
            + "For one that this region has forgotten, run the command on its own machines."),
        _ => throw MachineException.Usage($"{name} fits several regions. Give an id from '{_line.Typed("regions")}'."),
    };

    /// <summary>By name, id or machine, or by a host name that another region has stored for it, such as a load balancer's.</summary>
    public KnownRegion[] Matching(string name)
    {
        if (_observation.Matching(name) is [_, ..] named) return named;
        if (!Endpoint.TryParse(name, out Endpoint address))
            return [.. _observation.All.Select(region => KnownTo(region, name)).OfType<KnownRegion>().Distinct()];
        return OwnerOf(address) is { } owner ? [owner] : Matching(address.Host);
    }

    /// <summary>The region with this port for clients.</summary>
    public KnownRegion? OwnerOf(Endpoint address) =>
        _observation.All.FirstOrDefault(region => region.Services.Exists(service => RegionView.HasPort(service, address)));

    /// <summary>Whether the fence of a region's promotion seals another. That must be its source, without a later promotion.</summary>
    public bool CanSeal(KnownRegion region, KnownRegion other)
    {
        long EraOf(KnownRegion of) => StandbyStatus.EraOf(ViewOf(of)?.Info["facts_stream"]) ?? 0;
        return SourceOf(region) == other && StatusOf(region) is not { IsSealed: true }
            && !(TakesWrites(region) && ViewOf(other)?.Role == "promoted" && EraOf(other) > EraOf(region));
    }

    /// <summary>What the subject has last heard from another region about itself.</summary>
    public RegionProfile ProfileOf(KnownRegion region) =>
        RegionProfile.Parse(ViewOf(Subject)?.Entries.GetValueOrDefault(RegionProfile.CopyPrefix + region.Id), region.Id);

    /// <summary>The same for the regions that it has forgotten.</summary>
    public IEnumerable<RegionProfile> ForgottenProfiles() => ViewOf(Subject)?.Entries is not { } entries ? []
        : KnownRegion.IdsUnder(KnownRegion.ForgottenPrefix, entries)
            .Select(id => RegionProfile.Parse(entries.GetValueOrDefault(RegionProfile.CopyPrefix + id), id));

    public bool HasProfileOf(KnownRegion region) => ViewOf(Subject)?.Entries.ContainsKey(RegionProfile.CopyPrefix + region.Id) == true;

    public string LabelOf(KnownRegion region) => _observation.LabelOf(region);

    public string Describe(KnownRegion region) => $"{region.Name} ({(region == _observation.Own ? "this region" : region.Addresses)})";

    public bool Answers(KnownRegion region) => _observation.Answers(region);

    public bool Answers(KnownRegion region, string host) => _observation.ViewsOf(region).Any(view => view.Node.Host == host);

    public bool TakesWrites(KnownRegion region) =>
        StatusOf(region) is { } status ? status.State is StandbyState.None or StandbyState.Promoted : _observation.TakesWrites(region);

    /// <summary>Null if it lacks a shard, or does not answer.</summary>
    public StandbyStatus? StatusOf(KnownRegion region) => ViewOf(region) is { } view && _states.TryGetValue(view.Node, out Reply[]? replies)
        ? StandbyStatus.Of(name => replies[0].Find(name)?.Text) : null;

    /// <summary>The region that one follows, or has followed until its promotion; null if that is unknown.</summary>
    public KnownRegion? SourceOf(KnownRegion standby)
    {
        KnownRegion[] others = [.. _observation.All.Except([standby])];
        if (StatusOf(standby) is not { } status) return others is [var only] ? only : null;
        if (!Endpoint.TryParse(status.Source, out Endpoint address)) return null;
        return Array.Find(others, region => ViewOf(region)?.Info["facts_stream"] == status.SourceStream)
            ?? Array.Find(others, region => region == OwnerOf(address))
            ?? Array.Find(others, region => ViewOf(region)?.IsSourceOf(status) == true)
            // A host name does not show whose it is.
            ?? (!IPAddress.TryParse(address.Host, out _) && Array.FindAll(others, it => !Answers(it)) is [var silent] ? silent : null);
    }

    /// <summary>The ordinary port of one of its nodes.</summary>
    public Endpoint NodeOf(KnownRegion region) =>
        ViewOf(region)?.Node ?? throw new MachineException($"The region {region.Name} does not answer at {region.Addresses}.");

    /// <summary>The ordinary ports of all its nodes; none if it does not answer.</summary>
    public Endpoint[] NodesOf(KnownRegion region) => ViewOf(region)?.KnownNodes ?? [];

    public SwitchRegion ForSwitch(KnownRegion region) => new(
        region.Id, LabelOf(region), ClientPortOf(region), NodesOf(region), ViewOf(region)?.Entries.GetValueOrDefault(SwitchFence.Entry));

    /// <summary>The port for clients on the same machine.</summary>
    public Endpoint ClientPortOf(KnownRegion region)
    {
        using var node = new NodeSession(_line.Machine, [NodeOf(region)]);
        return node.Node with { Port = CNumber.Int32(node.Call("CONFIG", "GET", "primary-port").Elements[^1].Text) };
    }

    /// <summary>Where other regions follow it. A certificate of the operator is for a host name, which its service knows.</summary>
    public string AddressForStandbys(KnownRegion region)
    {
        MachineDirectory machine = _line.Machine;
        if (!machine.Certificates.AreOwn) return $"{ClientPortOf(region)}";
        if (region == _observation.Own) return $"{machine.ClientPort with { Host = ClientAccess.HostOf(machine) }}";
        IEnumerable<Endpoint> services = region.Services.OrderBy(at => at.Host != NodeOf(region).Host);
        return Peers.CallAny(machine, services, "REGION", _observation.Own.Id, string.Join(' ', _observation.Own.Services)).Reply
            is [_, _, var clientPort, ..] ? clientPort : throw new MachineException("The other region has sent an unknown reply.");
    }

    private RegionView? ViewOf(KnownRegion region) =>
        _observation.ViewsOf(region).MaxBy(view => (_states.ContainsKey(view.Node), view.Info["cluster_state"] == "ok"));

    private KnownRegion? KnownTo(KnownRegion region, string host) => host.Length == 0 || StatusOf(region) is not { } status ? null
        : MachineVerbs.HostOf(status.Successor) == host ? SuccessorOf(region, status)
        : MachineVerbs.HostOf(status.Source) == host ? SourceOf(region) : null;

    /// <summary>The region for which one is sealed, or null. A new region has not published its registration yet.</summary>
    public KnownRegion? SuccessorOf(KnownRegion region, StandbyStatus status) =>
        _observation.All.Except([region]).ToArray() is [var only] ? only
        : _observation.All.FirstOrDefault(it => (ViewOf(it)?.Profile.Reader ?? it.Reader) == RegionProfile.ReaderOf(status.SuccessorId));
}
