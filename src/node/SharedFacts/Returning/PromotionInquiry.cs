using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SharedFacts;

/// <summary>
/// Asks all machines of the other regions at once whether their region was promoted. Any of them passes the question on to its primaries,
/// so one answer for each region is enough.
/// </summary>
internal sealed class PromotionInquiry
{
    private const int PatienceMs = 5_000;

    // The machines' services keep an entry for each other region, with the "host:port" of its services.
    private const string RegionPrefix = SharedDocument.ToolPrefix + "region:";

    // A service listens 10,000 above the port for clients, and the first node of its machine 1 above.
    private const int ServiceAboveNode = 9_999;

    private readonly NodeState _node;
    private readonly MonotonicMs _deadline;
    private readonly List<(string Region, SourceLink Link)> _links = [];
    private readonly HashSet<string> _answered = [];
    private readonly (string Region, string Services)[] _regions;

    public PromotionInquiry(NodeState node, ServingModule serving, SharedDocument document, Func<Transition, bool> fences)
    {
        (_node, _deadline) = (node, node.Now.Monotonic + PatienceMs);
        _regions = [.. document.Under(RegionPrefix)];
        foreach ((string region, string services) in _regions)
        {
            foreach (Endpoint address in FirstNodesOf(services))
            {
                // An operator's own certificate need not name the machines' addresses.
                var link = new SourceLink(node, serving, address, static _ => { }) { ChecksHostName = false };
                _links.Add((region, link));
                link.Describe(SlotRanges.Empty, description =>
                {
                    _answered.Add(region);
                    if (description.FencingPromotion is { } promotion && fences(promotion)) Successor = promotion.Fence;
                });
            }
        }
    }

    /// <summary>The promoted cluster that fences this one; null if none has said so.</summary>
    public StandbySource? Successor { get; private set; }

    /// <summary>Whether all regions that can be reached have had the time to answer. The others are still asked.</summary>
    public bool IsLate => _node.Now.Monotonic >= _deadline;

    public IEnumerable<string> SilentRegions => _links.Select(static it => it.Region).Except(_answered);

    public static bool HasRegions(SharedDocument document) => document.Under(RegionPrefix).Any();

    /// <summary>Whether a document still has the same regions, with the same machines.</summary>
    public bool IsAbout(SharedDocument document) => document.Under(RegionPrefix).SequenceEqual(_regions);

    public void Tick() => _links.ForEach(static it => it.Link.Tick());

    public void End() => _links.ForEach(static it => it.Link.Dispose());

    private static IEnumerable<Endpoint> FirstNodesOf(string services)
    {
        foreach (string service in services.Split(' '))
        {
            int colon = service.LastIndexOf(':');
            if (colon > 0 && ushort.TryParse(service.AsSpan(colon + 1), out ushort port) && port > ServiceAboveNode)
                yield return new Endpoint(service[..colon].Trim('[', ']'), port - ServiceAboveNode);
        }
    }
}
