using System.Collections.Generic;
using Aspire.Hosting.ApplicationModel;

namespace Hexad.Hosting.Aspire;

/// <summary>A Redis Cluster of Hexad servers. Each node is a resource of its own: stop one, and see a failover.</summary>
public sealed class HexadClusterResource : Resource, IHexadResource, IResourceWithWaitSupport
{
    private readonly HexadOptions _options;

    internal HexadClusterResource(string name, IReadOnlyList<HexadResource> nodes, HexadOptions options) : base(name) =>
        (Nodes, _options) = (nodes, options);

    /// <summary>The nodes: first the primaries, then their replicas.</summary>
    public IReadOnlyList<HexadResource> Nodes { get; }

    /// <summary>The addresses of all nodes and the password, for <c>AddRedisClient</c> and StackExchange.Redis.</summary>
    public ReferenceExpression ConnectionStringExpression => _options.Connect(Nodes);

    HexadOptions IHexadResource.Options => _options;

    internal int Shards { get; init; }
}
