// CLIENT: connections of clients.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Access;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine;

[Command("CLIENT", arity: -2, Flags.None, Group.Connection, since: "2.4.0",
    Summary = "Contains the subcommands that inspect and control client connections.", Complexity = "Depends on the subcommand.",
    Traits = Traits.KeepsCachingChoice)]
internal static class ClientCommands
{
    private const int MaxNameBytes = SessionText.MaxNameBytes;

    [Command("CLIENT|ID", arity: 2, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "5.0.0",
        Summary = "Returns the ID of this connection.", Complexity = "O(1)")]
    internal static void Id(ref CommandContext call, Session session) => call.Reply.Integer(session.Id);

    [Command("CLIENT|INFO", arity: 2, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "6.2.0",
        Summary = "Returns details about this connection.", Complexity = "O(1)", Tips = "nondeterministic_output")]
    internal static void Info(ref CommandContext call, Session session, ServingModule serving) =>
        Reply(ref call, new ClientView(serving, session), [session]);

    [Command("CLIENT|LIST", arity: -2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "2.4.0",
        syntax: "[TYPE client-type:(NORMAL | MASTER | REPLICA | PUBSUB)^5.0.0] [ID client-id:integer^6.2.0+] [USER username^8.1.0] "
            + "[ADDR addr=ip:port^8.1.0] [LADDR laddr=ip:port^8.1.0] [SKIPME skipme:(YES | NO)^8.1.0] [MAXAGE maxage:integer^8.1.0] "
            + "[NAME name^9.0.0] [IDLE idle:integer^9.0.0] [FLAGS flags^9.0.0] [LIB-NAME lib-name^9.0.0] [LIB-VER lib-ver^9.0.0] [DB "
            + "db:integer^9.0.0] [CAPA capa^9.0.0] [IP ip^9.0.0] [NOT-TYPE not-client-type:(NORMAL | MASTER | REPLICA | "
            + "PUBSUB)^9.0.0] [NOT-ID not-client-id:integer^9.0.0+] [NOT-USER not-username^9.0.0] [NOT-ADDR not-addr=ip:port^9.0.0] "
            + "[NOT-LADDR not-laddr=ip:port^9.0.0] [NOT-NAME not-name^9.0.0] [NOT-FLAGS not-flags^9.0.0] [NOT-LIB-NAME "
            + "not-lib-name^9.0.0] [NOT-LIB-VER not-lib-ver^9.0.0] [NOT-DB not-db:integer^9.0.0] [NOT-CAPA not-capa^9.0.0] [NOT-IP "
            + "not-ip^9.0.0]",
        Summary = "Lists the client connections, or those that match all given filters.",
        Complexity = "O(N) where N is the number of connections.",
        History =
        [
            "2.8.12|Added the field `id`.",
            "5.0.0|Added the `TYPE` filter.",
            "6.0.0|Added the field `user`.",
            "6.2.0|Added the `ID` filter and the fields `argv-mem`, `tot-mem`, `laddr` and `redir`.",
            "7.0.0|Added the fields `resp`, `multi-mem`, `rbs` and `rbp`.",
            "7.0.3|Added the field `ssub`.",
            "7.2.0|Added the fields `lib-name` and `lib-ver`.",
            "7.4.0|Added the field `watch`.",
            "8.0.0|Added the field `io-thread`.",
            "9.0.0|Added the filters of CLIENT KILL and many more.",
        ],
        Tips = "nondeterministic_output", Traits = Traits.CoversNodes)]
    internal static void List(ref CommandContext call, Session session, NodeState node, ServingModule serving, UserTable users)
    {
        var sessions = new List<Session>();
        var view = new ClientView(serving, session);
        if (call.Count == 2) sessions.AddRange(view.All());
        else if (call.Count > 3 && call.IsKeyword(2, "ID"u8) && IsOnlyIds(call))
        {
            for (int i = 3; i < call.Count; i++)
            {
                if (!call.TryLong(i, out long id, "ERR Invalid client ID"u8)) return;
                if (view.Find(id) is { } found) sessions.Add(found);
            }
        }
        else
        {
            if (ClientFilter.Read(node, users, view, call, 2, skipMe: false) is not { } filter) return;
            foreach (Session other in view.All())
                if (filter.Matches(other) && !(filter.SkipMe && ReferenceEquals(other, view.Caller))) sessions.Add(other);
        }

        Reply(ref call, view, sessions);
    }

    private static void Reply(ref CommandContext call, ClientView view, List<Session> sessions)
    {
        const long MaxBytes = 1L << 30;
        long bytes = 0;
        foreach (Session session in sessions) bytes += SessionText.EstimateOf(session);
        if (bytes > MaxBytes)
        {
            call.Reply.Error("ERR the description of these clients would be larger than 1 GB"u8);
            return;
        }

        using var text = new GrowableBuffer();
        foreach (Session session in sessions)
        {
            SessionText.Append(text, session, view.IdOf(session));
            text.Append((byte)'\n');
        }

        call.Reply.Verbatim(text.Written, "txt"u8);
    }

    [Command("CLIENT|SETNAME", arity: 3, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "2.6.9",
        syntax: "connection-name",
        Summary = "Sets the name of this connection.",
        Complexity = "O(1)", Tips = "request_policy:all_nodes response_policy:all_succeeded",
        Traits = Traits.ServesRecovery)]
    internal static void SetName(ref CommandContext call, Session session)
    {
        if (NameError("Client names"u8, call[2]) is { } error)
        {
            call.Reply.Error(error);
            return;
        }

        session.Name = call[2].ToArray();
        call.Reply.Ok();
    }

    [Command("CLIENT|GETNAME", arity: 2, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "2.6.9",
        Summary = "Returns the name of this connection.", Complexity = "O(1)")]
    internal static void GetName(ref CommandContext call, Session session)
    {
        if (session.Name.Length == 0) call.Reply.Null();
        else call.Reply.Bulk(session.Name);
    }

    [Command("CLIENT|SETINFO", arity: 4, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "7.2.0",
        syntax: "attr:(LIB-NAME libname | LIB-VER libver)",
        Summary = "Sets the name or the version of the client library that uses this connection.",
        Complexity = "O(1)", Tips = "request_policy:all_nodes response_policy:all_succeeded")]
    internal static void SetInfo(ref CommandContext call, Session session)
    {
        bool isName = call.IsKeyword(2, "LIB-NAME"u8);
        if (!isName && !call.IsKeyword(2, "LIB-VER"u8)) call.Reply.Error([.. "ERR Unrecognized option '"u8, .. call[2], (byte)'\'']);
        else if (NameError(call[2], call[3]) is { } error) call.Reply.Error(error);
        else
        {
            byte[] value = call[3].ToArray();
            if (isName) session.LibraryName = value;
            else session.LibraryVersion = value;
            call.Reply.Ok();
        }
    }

    [Command("CLIENT|REPLY", arity: 3, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.NoMulti, Group.Connection, since: "3.2.0",
        syntax: "action:(ON | OFF | SKIP)",
        Summary = "Sets whether the server sends replies to this connection.", Complexity = "O(1)")]
    internal static void Reply(ref CommandContext call, Session session, ServingModule serving)
    {
        if (call.IsKeyword(2, "ON"u8))
        {
            session.Flags &= ~(SessionFlags.ReplyOff | SessionFlags.ReplySkip);
            serving.Dispatcher.ReplyTo(session).Ok();
        }
        else if (call.IsKeyword(2, "OFF"u8)) session.Flags |= SessionFlags.ReplyOff;
        else if (!call.IsKeyword(2, "SKIP"u8)) call.Reply.Error(ErrorReplies.Syntax);
        else if ((session.Flags & SessionFlags.ReplyOff) == 0) session.Flags |= SessionFlags.ReplySkipNext;
    }

    [Command("CLIENT|NO-EVICT", arity: 3, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "7.0.0",
        syntax: "enabled:(ON | OFF)",
        Summary = "Sets whether this connection is exempt from client eviction (see maxmemory-clients).", Complexity = "O(1)")]
    internal static void NoEvict(ref CommandContext call, Session session) => Switch(ref call, session, SessionFlags.NoEvict);

    [Command("CLIENT|NO-TOUCH", arity: 3, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "7.2.0",
        syntax: "enabled:(ON | OFF)",
        Summary = "Sets whether commands from this connection leave the last access time of keys unchanged.", Complexity = "O(1)")]
    internal static void NoTouch(ref CommandContext call, Session session) => Switch(ref call, session, SessionFlags.NoTouch);

    [Command("CLIENT|DURABILITY", arity: 3, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "8.4.0",
        syntax: "enabled:(ON | OFF)",
        Summary = "Sets whether replies to this connection wait for the in-sync members of a durable shard.", Complexity = "O(1)")]
    internal static void Durability(ref CommandContext call, Session session)
    {
        if (call.IsKeyword(2, "ON"u8)) session.Flags &= ~SessionFlags.SkipsCommit;
        else if (call.IsKeyword(2, "OFF"u8)) session.Flags |= SessionFlags.SkipsCommit;
        else
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        call.Reply.Ok();
    }

    [Command("CLIENT|IMPORT-SOURCE", arity: 3, Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "8.1.0",
        syntax: "enabled:(ON | OFF)",
        Summary = "Sets whether this connection copies data into a node in import mode, and so works on expired keys, too.",
        Complexity = "O(1)")]
    internal static void ImportSource(ref CommandContext call, Session session)
    {
        if (call.Services.Options.ImportMode || call.IsKeyword(2, "OFF"u8)) Switch(ref call, session, SessionFlags.ImportSource);
        else call.Reply.Error("ERR Server is not in import mode"u8);
    }

    [Command("CLIENT|CAPA", arity: -3, Flags.NoScript | Flags.Loading | Flags.Stale | Flags.AllowBusy, Group.Connection, since: "8.0.0",
        syntax: "capability+", Traits = Traits.ServesRecovery,
        Summary = "Declares what the client supports. With `redirect`, a replica redirects it to its primary.", Complexity = "O(1)")]
    internal static void Capabilities(ref CommandContext call, Session session)
    {
        for (int i = 2; i < call.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(call[i], "redirect")) session.Flags |= SessionFlags.Redirects;
            if (Ascii.EqualsIgnoreCase(call[i], "cluster")) session.Flags |= SessionFlags.SeesCluster;
        }

        call.Reply.Ok();
    }

    [Command("CLIENT|KILL", arity: -3, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "2.4.0",
        syntax: "filter:(old-format=ip:port~2.8.12 | new-format:([ID client-id:integer^2.8.12] | [TYPE client-type:(NORMAL | "
            + "MASTER^3.2.0 | PRIMARY^8.0.0 | SLAVE | REPLICA^5.0.0 | PUBSUB)^2.8.12] | [USER username] | [ADDR addr=ip:port] | "
            + "[LADDR laddr=ip:port^6.2.0] | [SKIPME skipme:(YES | NO)] | [MAXAGE maxage:integer^7.4.0] | [NAME name^9.0.0] | [IDLE "
            + "idle:integer^9.0.0] | [FLAGS flags^9.0.0] | [LIB-NAME lib-name^9.0.0] | [LIB-VER lib-ver^9.0.0] | [DB "
            + "db:integer^9.0.0] | [CAPA capa^9.0.0] | [IP ip^9.0.0] | [NOT-TYPE not-client-type:(NORMAL | MASTER | PRIMARY | SLAVE | "
            + "REPLICA | PUBSUB)^9.0.0] | [NOT-ID not-client-id:integer^9.0.0+] | [NOT-USER not-username^9.0.0] | [NOT-ADDR "
            + "not-addr=ip:port^9.0.0] | [NOT-LADDR not-laddr=ip:port^9.0.0] | [NOT-NAME not-name^9.0.0] | [NOT-FLAGS "
            + "not-flags^9.0.0] | [NOT-LIB-NAME not-lib-name^9.0.0] | [NOT-LIB-VER not-lib-ver^9.0.0] | [NOT-DB not-db:integer^9.0.0] "
            + "| [NOT-CAPA not-capa^9.0.0] | [NOT-IP not-ip^9.0.0])+)",
        Summary = "Closes the client connections that match all given filters.",
        Complexity = "O(N) where N is the number of connections.",
        History =
        [
            "2.8.12|Added the form with filters.",
            "2.8.12|Added the `ID` filter.",
            "3.2.0|`TYPE` accepts `MASTER`.",
            "5.0.0|`TYPE` accepts `REPLICA` as well as `SLAVE`.",
            "6.2.0|Added the `LADDR` filter.",
            "7.4.0|Added the `MAXAGE` filter.",
            "9.0.0|Added many more filters.",
        ],
        Traits = Traits.CoversNodes)]
    internal static void Kill(ref CommandContext call, Session session, NodeState node, ServingModule serving, UserTable users)
    {
        var view = new ClientView(serving, session);
        ClientFilter? filter = call.Count == 3
            ? ClientFilter.OfAddress(users, view, Encoding.UTF8.GetString(call[2]))
            : ClientFilter.Read(node, users, view, call, 2, skipMe: true);
        if (filter is null) return;
        int killed = 0;
        bool killsItself = false;
        foreach (Session other in view.All())
        {
            bool itself = ReferenceEquals(other, view.Caller);
            if (!filter.Matches(other) || (itself && filter.SkipMe)) continue;
            killed++;
            if (itself) killsItself = true;
            else serving.Sessions.Close(other, CloseMode.Now);
        }

        if (call.Count > 3) call.Reply.Integer(killed);
        else if (killed > 0) call.Reply.Ok();
        else call.Reply.Error("ERR No such client"u8);
        if (killsItself && ReferenceEquals(view.Caller, session)) serving.Sessions.Close(session, CloseMode.AfterFlush);
        else if (killsItself) view.Caller!.Flags |= SessionFlags.KilledItself;
    }

    [Command("CLIENT|PAUSE", arity: -3, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "3.0.0",
        syntax: "timeout:integer [mode:(WRITE | ALL)^6.2.0]",
        Summary = "Suspends commands from all clients for a number of milliseconds.", Complexity = "O(1)",
        History = ["6.2.0|Added the `WRITE` and `ALL` modes."], Traits = Traits.CoversNodes | Traits.SwitchesPause)]
    internal static void Pause(ref CommandContext call, Session session, NodeState node, ServingModule serving)
    {
        bool all = true;
        if (call.Count > 4)
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        if (call.Count == 4)
        {
            all = call.IsKeyword(3, "ALL"u8);
            if (!all && !call.IsKeyword(3, "WRITE"u8))
            {
                call.Reply.Error("ERR CLIENT PAUSE mode must be WRITE or ALL"u8);
                return;
            }
        }

        if (!call.TryLong(2, out long milliseconds, "ERR timeout is not an integer or out of range"u8)) return;
        if (milliseconds < 0) call.Reply.Error("ERR timeout is negative"u8);
        else if (milliseconds > long.MaxValue - node.Now.Monotonic.Value) call.Reply.Error("ERR timeout is out of range"u8);
        else
        {
            PauseSwitch pause = session.CallerId is null ? serving.Pause.ByCommand : serving.Pause.OfCluster;
            pause.Begin(all ? PauseScope.Everything : PauseScope.Writes, node.Now.Monotonic + milliseconds);
            call.Reply.Ok();
        }
    }

    [Command("CLIENT|UNPAUSE", arity: 2, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "6.2.0",
        Summary = "Resumes the clients that CLIENT PAUSE suspended.", Complexity = "O(N) where N is the number of suspended clients.",
        Traits = Traits.CoversNodes | Traits.SwitchesPause)]
    internal static void Unpause(ref CommandContext call, Session session, ServingModule serving)
    {
        call.Reply.Ok();
        serving.Pause.ByCommand.End();
        serving.Pause.OfCluster.End();
    }

    [Command("CLIENT|UNBLOCK", arity: -3, Flags.Admin | Flags.NoScript | Flags.Loading | Flags.Stale, Group.Connection, since: "5.0.0",
        syntax: "client-id:integer [unblock-type:(TIMEOUT | ERROR)]",
        Summary = "Ends the blocking command of another client, as if it had timed out or failed.",
        Complexity = "O(log(N)) where N is the number of connections.", Traits = Traits.CoversNodes)]
    internal static void Unblock(ref CommandContext call, Session session, ServingModule serving)
    {
        bool withError = call.Count == 4 && call.IsKeyword(3, "ERROR"u8);
        if (call.Count > 4)
        {
            call.Reply.Error(ErrorReplies.WrongSubcommand(call[0], call[1]));
            return;
        }

        if (call.Count == 4 && !withError && !call.IsKeyword(3, "TIMEOUT"u8))
        {
            call.Reply.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR"u8);
            return;
        }

        if (!call.TryLong(2, out long id)) return;
        Session? target = new ClientView(serving, session).Find(id);
        if (target?.WaitsFor is not { } wait)
        {
            call.Reply.Integer(0);
            return;
        }

        call.Reply.Integer(1);
        wait.Unblock(target, withError);
    }

    [Command("CLIENT|HELP", arity: 2, Flags.Loading | Flags.Stale, Group.Connection, since: "5.0.0",
        Summary = "Lists the subcommands of CLIENT.", Complexity = "O(1)")]
    internal static void Help(ref CommandContext call, Session session) => HelpText.Write(call.Reply, "CLIENT",
    [
        "CACHING (YES|NO)", "    Choose whether the keys that the next command reads are tracked, in OPTIN and OPTOUT mode.",
        "GETNAME", "    Return the name of this connection.",
        "GETREDIR", "    Return the ID of the client that receives the invalidation messages of this connection.",
        "ID", "    Return the ID of this connection.",
        "INFO", "    Return details about this connection.",
        "KILL <ip:port>", "    Close the connection from <ip:port>.",
        "KILL <option> <value> [<option> <value> [...]]", "    Close the connections that match all given options. Options are:",
        "    * ADDR <ip:port>", "      Connections from this address.",
        "    * LADDR <ip:port>", "      Connections to this local address.",
        "    * ID <client-id>", "      The connection with this ID.",
        "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)", "      Connections of this type.",
        "    * USER <username>", "      Connections authenticated as this user.",
        "    * SKIPME (YES|NO)", "      Whether to leave this connection open (default: yes).",
        "    * MAXAGE <seconds>, IDLE <seconds>", "      Connections at least this old, or idle for at least this long.",
        "    * NAME, LIB-NAME, LIB-VER, IP, DB, FLAGS", "      Connections whose CLIENT LIST field has the given value.",
        "    * NOT-... (all but SKIPME, MAXAGE and IDLE)", "      Connections that do not match the option of that name.",
        "LIST [options ...]", "    Return details about all connections, or about those that match all given options:",
        "    * TYPE (NORMAL|MASTER|REPLICA|PUBSUB)", "      Connections of this type.",
        "    * ID <client-id> [<client-id> ...]", "      Connections with these IDs.",
        "    * All other options of CLIENT KILL.",
        "NO-EVICT (ON|OFF)", "    Exempt this connection from client eviction, or end the exemption.",
        "CAPA <capability> [...]", "    Declare what the client supports: REDIRECT, or CLUSTER to manage a single shard.",
        "DURABILITY (ON|OFF)", "    Set whether replies to this connection wait for the in-sync members of a durable shard.",
        "IMPORT-SOURCE (ON|OFF)", "    Set whether this connection copies data into a node in import mode.",
        "NO-TOUCH (ON|OFF)", "    Set whether commands from this connection leave the last access time of keys unchanged.",
        "PAUSE <timeout> [WRITE|ALL]", "    Suspend all commands, or only writes, from all clients for <timeout> milliseconds.",
        "REPLY (ON|OFF|SKIP)", "    Turn replies to this connection on or off, or skip the next one.",
        "SETINFO <option> <value>", "    Set the name (LIB-NAME) or the version (LIB-VER) of the client library.",
        "SETNAME <name>", "    Set the name of this connection.",
        "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> [...]]", "         [OPTIN] [OPTOUT] [NOLOOP]",
        "    Notify this connection when keys change that it may keep copies of.",
        "TRACKINGINFO", "    Return the state of client-side caching for this connection.",
        "UNBLOCK <client-id> [TIMEOUT|ERROR]", "    End the blocking command of a client, as if it had timed out or failed.",
        "UNPAUSE", "    Resume the clients that CLIENT PAUSE suspended.",
    ]);

    /// <summary>
    /// The error if a name has other than visible ASCII characters, or too many; null if it is valid. Names are kept for each connection,
    /// and for calls in the logs.
    /// </summary>
    internal static byte[]? NameError(ReadOnlySpan<byte> what, ReadOnlySpan<byte> name) =>
        name.ContainsAnyExceptInRange((byte)'!', (byte)'~')
            ? [.. "ERR "u8, .. what, .. " cannot contain spaces, newlines or special characters."u8]
            : name.Length > MaxNameBytes ? [.. "ERR "u8, .. what, .. " cannot be longer than 1024 bytes."u8] : null;

    private static void Switch(ref CommandContext call, Session session, SessionFlags flag)
    {
        if (call.IsKeyword(2, "ON"u8)) session.Flags |= flag;
        else if (call.IsKeyword(2, "OFF"u8)) session.Flags &= ~flag;
        else
        {
            call.Reply.Error(ErrorReplies.Syntax);
            return;
        }

        call.Reply.Ok();
    }

    // An argument that is not a number may be another filter, if one follows.
    private static bool IsOnlyIds(in CommandContext call)
    {
        for (int i = 4; i + 1 < call.Count; i++)
            if (!NumberText.TryInt64(call[i], out _)) return false;
        return true;
    }
}
