using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// The replies of a node that <see cref="NodeState.DisownsPrimaryRole"/>, or whose cluster refuses writes. Clients and load balancers
/// know two roles only, so it is a replica to them, with the fields that they read of one.
/// </summary>
public static class UnknownPrimary
{
    private const string Host = "?";

    /// <summary>What <see cref="WriteRole"/> writes.</summary>
    public const string RoleReply = $"*5\r\n$5\r\nslave\r\n$1\r\n{Host}\r\n:0\r\n$7\r\nconnect\r\n:-1\r\n";

    public static void AddInfo(InfoText text, ReplicationOffset offset)
    {
        text.Line("master_host", Host);
        text.Line("master_port", 0);
        text.Line("master_link_status", "down");
        text.Line("master_last_io_seconds_ago", -1);
        text.Line("master_sync_in_progress", false);
        text.Line("slave_repl_offset", offset.Value);
    }

    public static void WriteRole(ReplyWriter reply)
    {
        reply.Array(5);
        reply.Bulk("slave"u8);
        reply.Bulk(Host);
        reply.Integer(0);
        reply.Bulk("connect"u8);
        reply.Integer(-1);
    }
}
