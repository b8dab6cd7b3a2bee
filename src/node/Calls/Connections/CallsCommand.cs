using System.Security.Cryptography;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>CLUSTER CALLS, with which a node opens its connection for calls.</summary>
public static class CallsCommand
{
    /// <summary>The token, which the caller has announced on the bus, takes the place of a password.</summary>
    [Command("CLUSTER|CALLS", arity: 5, Flags.NoAuth | Flags.Loading | Flags.Stale | Flags.NoScript | Flags.NoMulti | Flags.AllowBusy,
        Group.Cluster, since: "8.4.0", syntax: "caller-id target-id token",
        Summary = "Opens the connection on which another node of the cluster runs calls. For internal use.", Complexity = "O(1)")]
    public static void Calls(ref CommandContext call, Session session, ServingModule serving, CallsModule? calls)
    {
        serving.Dispatcher.Hide(4);
        if (calls is null)
        {
            call.Reply.Error(ErrorReplies.ClusterDisabled);
        }
        else if (session is not { IsClient: true, IsGuest: false, Link: { Output.Written: 0 } link })
        {
            call.Reply.Error("ERR CLUSTER CALLS must be the first command of a connection"u8);
        }
        else if (!NodeId.TryParse(call[2], out NodeId from) || calls.Find(from) is not { IsMyself: false, CallToken: { } token } peer
            || !CryptographicOperations.FixedTimeEquals(call[4], Encoding.Latin1.GetBytes(token)))
        {
            call.Reply.Error("TRYAGAIN No node has announced this token on the cluster bus"u8);
        }
        else if (!NodeId.TryParse(call[3], out NodeId to) || to != calls.Myself.Id)
        {
            call.Reply.Error("ERR Another node has this address now"u8);
        }
        else
        {
            call.Reply.Ok();
            serving.State.Statistics.CountNodeCommand();
            serving.Sessions.Remove(session);
            calls.Accept(peer, link);
        }
    }
}
