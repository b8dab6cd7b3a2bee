using System;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>
/// The clients of this node as a CLIENT command sees them. One from <c>primary-port</c> of a sharded cluster runs on each node in a
/// session of its own: it sees clients with their ids in the cluster, and no links between nodes.
/// </summary>
internal sealed class ClientView(ServingModule serving, Session session)
{
    /// <summary>The client that has sent the command; null if it is one of another node.</summary>
    public Session? Caller { get; } = session.CallerId is { } id ? serving.Sessions.Find(id) : session;

    private bool IsOfCluster => session.CallerId is not null;

    /// <summary>All of them, the oldest first.</summary>
    public Session[] All() => Array.FindAll(serving.Sessions.ByAge(), Shows);

    public long IdOf(Session client) => IsOfCluster ? serving.Sessions.ClusterIdOf(client) : client.Id;

    /// <summary>The id that a client has on the ordinary port names it only for clients of its own node.</summary>
    public Session? Find(long id)
    {
        if (!IsOfCluster) return serving.Sessions.Find(id);
        Session? found = serving.Sessions.Find(id) ?? serving.Sessions.Find(id - serving.Sessions.ClusterIdBase);
        return found is not null && Shows(found) && HasId(found, other => other == id) ? found : null;
    }

    public bool HasId(Session client, Predicate<long> isWanted) => isWanted(IdOf(client)) || (Caller is not null && isWanted(client.Id));

    private bool Shows(Session client) => !IsOfCluster || !(client.IsForwarded || client.IsOfNode);
}
