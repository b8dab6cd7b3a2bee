// Commands about the connection: authentication, protocol, database.
using System;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Messaging;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

internal static class ConnectionCommands
{
    [Command("PING", arity: -1, Flags.Fast | Flags.AllowSubscribed | Flags.HealthCheck, Group.Connection, since: "1.0.0",
        syntax: "[message]",
        Summary = "Returns PONG, or the given message.",
        Complexity = "O(1)", Tips = "request_policy:all_shards response_policy:all_succeeded",
        Traits = Traits.RepliesPong | Traits.ServesRecovery | Traits.ControlsLog)]
    internal static void Ping(ref CommandContext call, Session session)
    {
        if (call.Count > 2) call.Reply.Error(ErrorReplies.WrongArity("ping"));
        else if ((session.Flags & SessionFlags.PubSub) != 0 && !session.Resp3)
        {
            // As Redis: a subscribed RESP2 client gets an array that looks like a message.
            call.Reply.Array(2);
            call.Reply.Bulk("pong"u8);
            call.Reply.Bulk(call.Count == 2 ? call[1] : default);
        }
        else if (call.Count == 2) call.Reply.Bulk(call[1]);
        else call.Reply.Simple("PONG"u8);
    }

    [Command("ECHO", arity: 2, Flags.Loading | Flags.Stale | Flags.Fast, Group.Connection, since: "1.0.0",
        syntax: "message",
        Summary = "Returns the given message.", Complexity = "O(1)")]
    internal static void Echo(ref CommandContext call, Session session) => call.Reply.Bulk(call[1]);

    [Command("QUIT", arity: -1,
        Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.NoAuth | Flags.AllowBusy | Flags.AllowSubscribed,
        Group.Connection, since: "1.0.0", Summary = "Closes the connection.",
        Complexity = "O(1)", Doc = DocFlags.Deprecated, DeprecatedSince = "7.2.0", ReplacedBy = "just closing the connection")]
    internal static void Quit(ref CommandContext call, Session session, ServingModule serving)
    {
        call.Reply.Ok();
        serving.Sessions.Close(session, CloseMode.AfterFlush);
    }

    [Command("RESET", arity: 1,
        Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.NoAuth | Flags.AllowBusy | Flags.AllowSubscribed,
        Group.Connection, since: "6.2.0",
        Summary = "Resets the connection to the state of a new one.", Complexity = "O(1)", Traits = Traits.EndsWatches)]
    internal static void Reset(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, PubSubModule pubSub, KeyTracking tracking,
        Admission admission)
    {
        if ((session.Flags & (SessionFlags.Replica | SessionFlags.Primary)) != 0)
        {
            call.Reply.Error("ERR can only reset normal client connections"u8);
            return;
        }

        if ((session.Flags & SessionFlags.Monitor) != 0) serving.Monitors.Remove(session);
        serving.Transactions.Discard(session);
        pubSub.Forget(session);
        tracking.Stop(session);
        session.Flags &= SessionFlags.Closing | SessionFlags.Unix | SessionFlags.Internal;
        admission.BeDefault(session);
        session.Db = node.Databases[0];
        session.Name = [];
        session.Resp3 = false;
        serving.Dispatcher.ReplyTo(session).Simple("RESET"u8);
    }

    [Command("SELECT", arity: 2, Flags.Loading | Flags.Stale | Flags.Fast, Group.Connection, since: "1.0.0",
        syntax: "index:integer",
        Summary = "Selects the database that this connection uses.", Complexity = "O(1)",
        Traits = Traits.SelectsDatabase | Traits.ControlsLog)]
    internal static void Select(ref CommandContext call, Session session, NodeState node)
    {
        if (!call.TryLong(1, out long index)) return;
        // The append-only file has the hidden databases of a cluster node, too.
        bool isFromLog = (session.Flags & SessionFlags.Primary) != 0;
        Keyspace.Databases all = node.Databases;
        bool exists = isFromLog ? all.Has(index) : index >= 0 && index < all.SelectableCount;
        if (index is < int.MinValue or > int.MaxValue) call.Reply.Error(ErrorReplies.IntegerOutOfRange);
        else if (!exists && all is { Settings.ClusterMode: true, VisibleCount: 1 })
            call.Reply.Error(call.Services.ShowsOneServer ? ErrorReplies.DbIndexOutOfRange : ErrorReplies.SelectInCluster);
        else if (!exists) call.Reply.Error(ErrorReplies.DbIndexOutOfRange);
        else
        {
            session.Db = node.Databases[(int)index];
            call.Reply.Ok();
        }
    }

    [Command("AUTH", arity: -2, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.NoAuth | Flags.AllowBusy,
        Group.Connection, since: "1.0.0",
        syntax: "[username^6.0.0] password",
        Summary = "Authenticates the connection with a password and, optionally, a username.",
        Complexity = "O(N) where N is the number of passwords of the user.",
        History = ["6.0.0|Added the `username` argument."])]
    internal static void Auth(ref CommandContext call, Session session, ServingModule serving, UserTable users, Admission admission)
    {
        for (int i = 1; i < call.Count; i++) serving.Dispatcher.Hide(i);
        if (call.Count > 3)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        if (call.Count == 2 && users.Find(UserTable.DefaultName)!.Rights.HasNoPassword && (session.Flags & SessionFlags.Unconfirmed) == 0)
        {
            call.Reply.Error(NoPasswordSet);
            return;
        }

        ReadOnlySpan<byte> user = call.Count == 3 ? call[1] : "default"u8;
        if (!admission.Authenticate(session, user, call[call.Count - 1], call[0]))
        {
            call.Reply.Error(LoginError(session));
            return;
        }

        call.Reply.Ok();
        users.CloseIfOverhearing(session);
    }

    private static ReadOnlySpan<byte> LoginError(Session session) =>
        (session.Flags & SessionFlags.Unconfirmed) != 0 ? System.Text.Encoding.ASCII.GetBytes(Refusals.IsUnconfirmed) : WrongPassword;

    [Command("HELLO", arity: -1, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.Fast | Flags.NoAuth | Flags.AllowBusy,
        Group.Connection, since: "6.0.0",
        syntax: "[arguments:{protover:integer [AUTH auth:{username password}] [SETNAME clientname]}]",
        Summary = "Sets the protocol version of the connection and returns details about the server.", Complexity = "O(1)",
        History = ["6.2.0|`protover` is optional: without it, the protocol version stays as it is."])]
    internal static void Hello(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, UserTable users, Admission admission)
    {
        serving.Dispatcher.HideAfter("AUTH"u8, 2, call.Arguments);
        long version = session.Resp3 ? 3 : 2;
        if (call.Count >= 2)
        {
            if (!call.TryLong(1, out version, "ERR Protocol version is not an integer or out of range"u8)) return;
            if (version is < 2 or > 3)
            {
                call.Reply.Error("NOPROTO unsupported protocol version"u8);
                return;
            }
        }

        int credentials = 0;
        byte[]? name = null;
        for (int i = 2; i < call.Count; i++)
        {
            if (call.IsKeyword(i, "AUTH"u8) && i + 2 < call.Count)
            {
                credentials = i + 1;
                i += 2;
            }
            else if (call.IsKeyword(i, "SETNAME"u8) && i + 1 < call.Count)
            {
                if (ClientCommands.NameError("Client names"u8, call[++i]) is { } error)
                {
                    call.Reply.Error(error);
                    return;
                }

                name = call[i].ToArray();
            }
            else
            {
                call.Reply.Error([.. "ERR Syntax error in HELLO option '"u8, .. ErrorReplies.UpToZero(call[i]), (byte)'\'']);
                return;
            }
        }

        if (credentials > 0 && !admission.Authenticate(session, call[credentials], call[credentials + 1], call[0]))
        {
            call.Reply.Error(LoginError(session));
            return;
        }

        if ((session.Flags & SessionFlags.Unauthenticated) != 0)
        {
            call.Reply.Error(HelloNeedsAuth);
            return;
        }

        if (name is not null) session.Name = name;
        session.Resp3 = version == 3;
        call.Reply.TurnTo(call.Reply.Target, session.Resp3);
        Describe(call.Reply, session, node);
        if (credentials > 0) users.CloseIfOverhearing(session);
    }

    private static void Describe(ReplyWriter reply, Session session, NodeState node)
    {
        string zone = node.Options.AvailabilityZone;
        reply.Map(zone.Length == 0 ? 7 : 8);
        reply.Bulk("server"u8);
        reply.Bulk("redis"u8);
        reply.Bulk("version"u8);
        reply.Bulk(node.Options.RedisVersion);
        reply.Bulk("proto"u8);
        reply.Integer(session.Resp3 ? 3 : 2);
        reply.Bulk("id"u8);
        reply.Integer(session.Id);
        reply.Bulk("mode"u8);
        reply.Bulk(session.SeesCluster ? "cluster"u8 : "standalone"u8);
        reply.Bulk("role"u8);
        bool isReplica = (node.Conditions & (uint)NodeConditions.Replica) != 0 || node.DisownsPrimaryRole;
        reply.Bulk((isReplica && session.Port is null) || session.SeesStandby ? "replica"u8 : "master"u8);
        reply.Bulk("modules"u8);
        ModuleList.Write(reply);
        if (zone.Length == 0) return;
        reply.Bulk("availability_zone"u8);
        reply.Bulk(zone);
    }

    private static ReadOnlySpan<byte> WrongPassword => "WRONGPASS invalid username-password pair or user is disabled."u8;

    private static ReadOnlySpan<byte> NoPasswordSet =>
        "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"u8;

    private static ReadOnlySpan<byte> HelloNeedsAuth =>
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can "u8 +
            "be used to authenticate the client and select the RESP protocol version at the same time"u8;
}
