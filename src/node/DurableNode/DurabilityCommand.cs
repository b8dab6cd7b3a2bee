using System.Text;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Serving;

namespace Hexad.DurableNode;

/// <summary>CLUSTER DURABILITY.</summary>
public static class DurabilityCommand
{
    [Command("CLUSTER|DURABILITY", arity: 3, Flags.Admin | Flags.Stale | Flags.Loading | Flags.NoScript, Group.Cluster, since: "8.4.0",
        syntax: "action:(ON | OFF | STATUS)",
        Summary = "Switches the promise that no acknowledged write is lost on or off for this shard, or returns its state.",
        Complexity = "O(N) where N is the number of nodes.")]
    public static void Durability(ref CommandContext call, Session session, ClusterModule? cluster, DurableModule? durable)
    {
        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        bool isOn = call.IsKeyword(2, "ON"u8);
        if (call.IsKeyword(2, "STATUS"u8))
        {
            var text = new InfoText();
            durable!.AddInfo(text);
            call.Reply.Verbatim(Encoding.Latin1.GetBytes(text.ToString()), "txt"u8);
        }
        else if (!isOn && !call.IsKeyword(2, "OFF"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else if (!call.MayBlock) call.Reply.Error("ERR CLUSTER DURABILITY ON and OFF wait for other nodes, which a transaction cannot");
        else
        {
            session.Wait();
            durable!.Switch(isOn, error => session.EndWait(reply =>
            {
                if (error is null) reply.Ok();
                else reply.Error("ERR " + error);
            }));
        }
    }
}
