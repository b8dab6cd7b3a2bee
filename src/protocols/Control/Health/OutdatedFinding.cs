using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>Finds the running members that this release refuses on the bus.</summary>
public static class OutdatedFinding
{
    private static readonly Version Oldest = Version.Parse(Versions.OldestPeer);

    /// <summary>Null if there are none.</summary>
    public static Finding? Among(IEnumerable<ObservedNode> nodes)
    {
        ObservedNode[] outdated = [.. nodes.Where(IsOutdated)];
        if (outdated.Length == 0) return null;
        IEnumerable<string> releases =
            outdated.GroupBy(static node => node.Version).Select(static same => $"{same.Key} on {Diagnosis.Addresses(same)}");
        return Finding.Risk(FindingCode.OutdatedMember, Diagnosis.Addresses(outdated),
            $"Nodes run a Hexad older than {Versions.OldestPeer}: {string.Join("; ", releases)}.",
            "Nodes of this release refuse them, as if the network between them were cut.",
            $"Either upgrade the whole cluster to {Versions.OldestPeer} first, one machine at a time. Or stop all machines that run an "
            + "older release, upgrade them, and start them.");
    }

    private static bool IsOutdated(ObservedNode node) =>
        node.Server == ServerKind.Hexad && Version.TryParse(node.Version.Split('-', '+')[0], out Version? release) && release < Oldest;
}
