using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>CLUSTER CONNECTIONS, with which a rotation of secrets ends what the old ones have opened.</summary>
internal static class RevocationCommand
{
    [Command("CLUSTER|CONNECTIONS", arity: -3, Flags.Admin | Flags.Loading | Flags.Stale | Flags.NoScript | Flags.NoMulti,
        Group.Cluster, since: "8.4.0", syntax: "action:(REVOKED username | CLOSE-REVOKED closed-username | CLOSE-ALL)",
        Summary = "Lists or closes the connections to this node whose password their user no longer has, or closes all its connections.",
        Complexity = "O(N) where N is the number of connections.")]
    internal static void Connections(ref CommandContext call, Session session, NodeState node, Revocation revocation)
    {
        if (!node.Options.ClusterEnabled) call.Reply.Error(ErrorReplies.ClusterDisabled);
        else if (call.Count == 3 && call.IsKeyword(2, "CLOSE-ALL"u8)) revocation.CloseAll(session);
        else if (call.Count != 4) call.Reply.Error(ErrorReplies.Syntax);
        else if (call.IsKeyword(2, "CLOSE-REVOKED"u8)) revocation.CloseRevoked(session, Encoding.Latin1.GetString(call[3]));
        else if (call.IsKeyword(2, "REVOKED"u8)) List(call.Reply, revocation.RevokedPeersOf(Encoding.Latin1.GetString(call[3])));
        else call.Reply.Error(ErrorReplies.Syntax);
    }

    private static void List(ReplyWriter reply, Endpoint[] peers)
    {
        reply.Array(peers.Length);
        foreach (Endpoint peer in peers) reply.Bulk($"{peer}");
    }
}
