using System.Collections.Generic;
using System.Linq;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>A Hexad node that holds a copy of this node's data, and what it can read.</summary>
public readonly record struct OlderMember(string Name, FeatureSet Features);

/// <summary>
/// The members of the shard that run an older Hexad, as during a rolling upgrade. A write that one of them cannot read is refused: that
/// member would lose it, or be unable to follow, and a failover to it would go back in time.
/// </summary>
public sealed class OlderMembers(NodeState node)
{
    private OlderMember[] _replicas = [];
    private OlderMember[] _inCluster = [];

    /// <summary>Sets those that are connected as replicas.</summary>
    public void SetReplicas(IEnumerable<OlderMember> members)
    {
        _replicas = [.. members];
        Changed();
    }

    /// <summary>Sets those that the cluster knows, connected or not.</summary>
    public void SetInCluster(IEnumerable<OlderMember> members)
    {
        _inCluster = [.. members];
        Changed();
    }

    /// <summary>The error for a call, or null.</summary>
    public string? RefusalOf(CommandRow row, in Arguments call) =>
        (node.Conditions & (uint)NodeConditions.OlderMember) != 0 && Lack(Features.Of(row, call)) is { } lack
            ? $"ERR {row.FullName.ToUpperInvariant().Replace('|', ' ')} is refused: {lack}"
            : null;

    /// <summary>Says which member lacks one of these features; null if all have them.</summary>
    public string? Lack(FeatureSet needed)
    {
        if (needed.IsEmpty) return null;
        foreach (OlderMember member in _inCluster.Concat(_replicas))
        {
            if (needed.Without(member.Features) is { IsEmpty: false } missing)
                return $"{member.Name} runs an older Hexad without the feature '{missing.First.Name}'. Upgrade or remove it first";
        }

        return null;
    }

    private void Changed() => node.Set(NodeConditions.OlderMember, _replicas.Length + _inCluster.Length > 0);
}
