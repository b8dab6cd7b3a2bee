using Hexad.Core;

namespace Hexad.Client;

/// <summary>Calls of a tool that manages a cluster. The nodes of a single shard show their cluster only to a client that asks.</summary>
public static class ClusterCalls
{
    /// <summary>Sends a command. If the node hides its cluster, declares the capability, and repeats the command.</summary>
    /// <param name="connection">The connection, which keeps the capability.</param>
    /// <param name="command">Any command.</param>
    /// <param name="wasHidden">Whether that was needed and has helped, so that this is a node of a single shard.</param>
    public static Reply CallAsOperator(this Connection connection, string[] command, out bool wasHidden)
    {
        wasHidden = false;
        Reply reply = connection.Call(command);
        if (!IsHidden(reply)) return reply;
        Reply declared = connection.Call("CLIENT", "CAPA", "cluster");
        if (declared.IsError) return declared.StartsWith("NOPERM "u8) ? declared : reply;
        reply = connection.Call(command);
        wasHidden = !IsHidden(reply);
        return reply;
    }

    private static bool IsHidden(Reply reply) => reply.IsError && ForeignText.ErrorOf(reply.Text) == KnownError.ClusterDisabled;
}
