using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>The documentation of all commands without a node, for the help of the client.</summary>
public static class BuiltInDocs
{
    /// <summary>Returns the reply to COMMAND DOCS.</summary>
    public static byte[] Write()
    {
        var pool = new SegmentPool();
        var queue = new OutputQueue(pool);
        var reply = new ReplyWriter(queue, pool);
        reply.Map(CommandTable.Rows.Length);
        foreach (CommandRow row in CommandTable.Rows)
        {
            reply.Bulk(row.FullName);
            CommandReplies.Docs(reply, row);
        }

        byte[] docs = queue.ToArray();
        queue.Close();
        return docs;
    }
}
