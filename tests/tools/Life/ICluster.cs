using Hexad.Client;

namespace Hexad.Life;

/// <summary>A cluster as its clients know it.</summary>
internal interface ICluster
{
    /// <summary>The address for clients, which leads to some <c>primary-port</c>.</summary>
    Endpoint Balancer { get; }

    /// <summary>Identifies the process to which the balancer leads. When it changes, the balancer ends its connections.</summary>
    object? Route { get; }
}

internal enum Role
{
    Operator,
    Application,

    /// <summary>The reader of changes.</summary>
    Reader,
}

internal sealed record Login(string User, string Password, ClientTls? Tls)
{
    /// <summary>Whether the client asks a single shard to show its cluster, with <c>CLIENT CAPA</c>.</summary>
    public bool SeesCluster { get; init; }
}
