using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Calls;

/// <summary>CLUSTER CALLS, with which a node opens its connection for calls.</summary>
public static class CallsCommand
{
    /// <summary>It needs no AUTH before it: <see cref="CallAccess"/> decides.</summary>
    [Command("CLUSTER|CALLS", arity: -5,
        Flags.Admin | Flags.NoAuth | Flags.Loading | Flags.Stale | Flags.NoScript | Flags.NoMulti | Flags.AllowBusy,
        Group.Cluster, since: "8.4.0", syntax: "caller-id target-id token [login:{username password}]",
        Summary = "Opens the connection on which another node of the cluster runs calls. For internal use.", Complexity = "O(1)")]
    public static void Calls(ref CommandContext call, Session session, ServingModule serving, Admission admission, CallsModule? calls)
    {
        for (int i = 4; i < call.Count; i++) serving.Dispatcher.Hide(i);
        if (calls is null)
        {
            call.Reply.Error(ErrorReplies.ClusterDisabled);
        }
        else if (call.Count is not (5 or 7))
        {
            call.Reply.Error(ErrorReplies.Syntax);
        }
        else if (session is not { IsClient: true, IsForwarded: false, Link: { Output.Written: 0 } link })
        {
            call.Reply.Error("ERR CLUSTER CALLS must be the first command of a connection"u8);
        }
        else if (!NodeId.TryParse(call[3], out NodeId to) || to != calls.Myself.Id)
        {
            call.Reply.Error("ERR Another node has this address now"u8);
        }
        else if (calls.Peers.IsHandingBack)
        {
            call.Reply.Error("ERR This node shuts down"u8);
        }
        else if (!NodeId.TryParse(call[2], out NodeId from) || calls.Find(from) is not { IsMyself: false } peer
            || calls.Access.SecretOf(call[4], peer, calls.Myself) is not { } secret)
        {
            call.Reply.Error("TRYAGAIN No node has announced this token on the cluster bus"u8);
        }
        else if (LogIn(ref call, session, admission, calls.Access, secret) is var shown && !calls.Access.Admits(shown))
        {
            call.Reply.Error(call.Count == 5 ? "NOAUTH Calls need a login"u8
                : shown.User is null ? "WRONGPASS masteruser or masterauth is wrong"u8
                : "NOPERM masteruser lacks a password or the right +cluster|calls"u8);
        }
        else
        {
            call.Reply.Ok();
            serving.Sessions.Remove(session);
            calls.Accept(peer, link, shown);
        }
    }

    // Before its first command, only a certificate gives a session another user than the default one.
    private static Credentials LogIn(ref CommandContext call, Session session, Admission admission, CallAccess access, string secret)
    {
        var shown = new Credentials(secret, session.User is User { Name: not UserTable.DefaultName } user ? user : null, null, []);
        bool isRight = call.Count == 7 && admission.Authenticate(session, call[5], call[6], call[0]);
        return isRight ? access.WithLogin(shown, call[5], call[6]) : shown;
    }
}
