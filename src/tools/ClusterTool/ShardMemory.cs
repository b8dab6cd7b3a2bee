using System.Collections.Generic;
using System.Linq;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Observes nodes for a <see cref="ShardRoom"/>.</summary>
public sealed class ShardMemory(IEnumerable<ClusterNode> nodes, bool allowsEviction)
{
    private readonly List<ObservedNode> _observed = [];

    /// <summary>Asks the nodes; false after an error, which is printed.</summary>
    public bool TryRead() => nodes.All(node =>
    {
        if (!node.Ask(out Client.Reply info, "INFO", "memory")) return false;
        _observed.Add(new ObservedNode(node.Address, node.View, [], info.Text));
        return true;
    });

    public string? Lack(string primaryId, double addedBytes) => new ShardRoom(new(_observed), allowsEviction).Lack(primaryId, addedBytes);
}
