using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Replicating;

/// <summary>
/// The replies of a node that <see cref="NodeState.DisownsPrimaryRole"/>. Clients and load balancers know two roles only, so it is a
/// replica to them, with the fields that they read of one.
/// </summary>
internal static class UnknownPrimary
{
    private const string Host = "?";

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
