using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.Clustering;

/// <summary>What a client says about where it wants to be served.</summary>
public static class RoutingCommands
{
    [Command("ASKING", arity: 1, Flags.Fast, Group.Cluster, since: "3.0.0", Categories = Acl.Connection,
        Summary = "Lets the next command access a hash slot that this node is importing. Sent after an ASK redirection.",
        Complexity = "O(1)")]
    public static void Asking(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (Refuses(ref call, session, cluster)) return;
        session.Flags |= SessionFlags.Asking;
        call.Reply.Ok();
    }

    [Command("READONLY", arity: 1, Flags.Loading | Flags.Stale | Flags.Fast, Group.Cluster, since: "3.0.0", Categories = Acl.Connection,
        Summary = "Lets this connection read from a cluster replica instead of being redirected to the primary.", Complexity = "O(1)")]
    public static void ReadOnly(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (Refuses(ref call, session, cluster)) return;
        session.Flags |= SessionFlags.ReadOnly;
        call.Reply.Ok();
    }

    [Command("READWRITE", arity: 1, Flags.Loading | Flags.Stale | Flags.Fast, Group.Cluster, since: "3.0.0", Categories = Acl.Connection,
        Summary = "Ends READONLY: a cluster replica redirects the reads of this connection to the primary again.", Complexity = "O(1)")]
    public static void ReadWrite(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        if (Refuses(ref call, session, cluster)) return;
        session.Flags &= ~SessionFlags.ReadOnly;
        call.Reply.Ok();
    }

    private static bool Refuses(ref CommandContext call, Session session, ClusterModule? cluster)
    {
        // Clients that are redirected by replicas outside a cluster, as in Valkey, use these commands there, too.
        if (cluster is not null || (session.Flags & SessionFlags.Redirects) != 0) return false;
        call.Reply.Error(ErrorReplies.ClusterDisabled);
        return true;
    }
}
