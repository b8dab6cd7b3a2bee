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

    /// <summary>The endpoint of the first node, from which clients learn the others.</summary>
    public EndpointReference PrimaryEndpoint => Nodes[0].PrimaryEndpoint;

    /// <summary>The host of <see cref="PrimaryEndpoint"/>.</summary>
    public EndpointReferenceExpression HostExpression => Nodes[0].HostExpression;

    /// <summary>The port of <see cref="PrimaryEndpoint"/>.</summary>
    public EndpointReferenceExpression PortExpression => Nodes[0].PortExpression;

    /// <summary>The password of the default user; null if there is none.</summary>
    public ParameterResource? PasswordParameter => _options.Password;

    /// <summary><c>redis://:password@host:port</c>, for clients in other languages.</summary>
    public ReferenceExpression UriExpression => _options.Uri(Nodes[0]);

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        _options.Properties(Nodes[0]);

    HexadOptions IHexadResource.Options => _options;

    internal int Shards { get; init; }
}
