using System;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>Finds out whether a server would run a command, without running it.</summary>
internal static class PermissionProbe
{
    /// <summary>
    /// A server checks the name and the permissions of a command when it queues it in a transaction, which is then discarded.
    /// Returns the error; null if there is none, or if the server allows no transaction.
    /// </summary>
    public static string? RefusalOf(Connection connection, byte[][] command)
    {
        // Outside a transaction, a server that offers DISCARD says that MULTI is missing.
        if (!connection.Call("DISCARD").StartsWith("ERR DISCARD without MULTI"u8) || connection.Call("MULTI").IsError) return null;
        Reply queued = connection.Call(command);
        Reply discarded = connection.Call("DISCARD");
        if (discarded.IsError) throw new ConnectionException(ConnectionFault.Refused, discarded.Text);
        return IsRefusal(queued) ? queued.Text.TrimEnd('.', ' ') : null;
    }

    /// <summary>Whether the login may not run a command, or the server does not have it. Other errors may pass.</summary>
    public static bool IsRefusal(Reply reply) => reply.IsError && (reply.StartsWith("NOPERM "u8) || reply.StartsWith("ERR unknown "u8));

    /// <summary>The same, unless only its key is forbidden.</summary>
    public static bool IsRefusalOfCommand(Reply reply) => IsRefusal(reply) && !reply.Text.Contains("to access", StringComparison.Ordinal);

    /// <summary>The same, or the server takes no writes at present.</summary>
    public static bool IsRefusalOfWrite(Reply reply) => IsRefusal(reply)
        || (reply.IsError && reply.Text.Split(' ')[0] is "NOREPLICAS" or "MISCONF" or "READONLY" or "CLUSTERDOWN");
}
