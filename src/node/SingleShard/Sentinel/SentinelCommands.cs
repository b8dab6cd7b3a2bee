using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>What client libraries send to a sentinel. As Redis: the replies, and the beginnings of errors.</summary>
internal sealed class SentinelCommands(
    NodeState node, SentinelAccess access, ShardView view, RequestedFailover failover, Func<int> clientCount)
{
    private const int MaxShownLength = 128;
    private const string WrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";
    private readonly SentinelQueries _queries = new(access, view, failover);

    /// <summary>A client's word within an error.</summary>
    public static string Shown(string word) =>
        string.Concat(word.Take(MaxShownLength).Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'));

    public void Run(SentinelClient client, string[] words)
    {
        string name = words[0].ToLowerInvariant();
        string[] rest = words[1..];
        bool isListening = client.IsSubscribed && !client.Reply.Resp3;
        if (!client.IsLoggedIn && name is not ("auth" or "hello" or "quit" or "reset")) client.Reply.Error(ErrorReplies.NoAuth);
        else if (isListening && name is not ("ping" or "quit" or "reset") && !name.EndsWith("subscribe", StringComparison.Ordinal))
            client.Reply.Error($"ERR Can't execute '{Shown(name)}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET "
                + "are allowed in this context");
        else Run(client, name, rest, isListening);
    }

    private static void Ping(ReplyWriter reply, string[] rest, bool isListening)
    {
        if (isListening)
        {
            reply.Array(2);
            reply.Bulk("pong"u8);
        }

        if (isListening || rest.Length > 0) reply.Bulk(Encoding.Latin1.GetBytes(rest.FirstOrDefault("")));
        else reply.Simple("PONG"u8);
    }

    private static void Client(SentinelClient client, string[] rest)
    {
        switch (rest[0].ToLowerInvariant(), rest.Length)
        {
            case ("id", 1): client.Reply.Integer(client.Id); break;
            case ("getname", 1) when client.Name.Length == 0: client.Reply.Null(); break;
            case ("getname", 1): client.Reply.Bulk(Encoding.Latin1.GetBytes(client.Name)); break;
            case ("setname", 2) or ("setinfo", 3):
                if (rest.Length == 2) client.Name = rest[1];
                client.Reply.Ok();
                break;
            default: client.Reply.Error($"ERR unknown subcommand '{Shown(rest[0])}'. Try CLIENT HELP."); break;
        }
    }

    private void Run(SentinelClient client, string name, string[] rest, bool isListening)
    {
        ReplyWriter reply = client.Reply;
        switch (name, rest.Length)
        {
            case ("sentinel", > 0): _queries.Run(client, rest); break;
            case ("ping", <= 1): Ping(reply, rest, isListening); break;
            case ("auth", 1 or 2): Auth(client, rest); break;
            case ("hello", _): Hello(client, rest); break;
            case ("client", > 0): Client(client, rest); break;
            case ("info", _): reply.Verbatim(Encoding.Latin1.GetBytes(Info(client.Link, rest)), "txt"u8); break;
            case ("role", 0): Role(reply); break;
            case ("subscribe" or "psubscribe", > 0): client.Subscribe(name, rest, name[0] == 'p'); break;
            case ("unsubscribe" or "punsubscribe", _): client.Unsubscribe(name, rest, name[0] == 'p'); break;
            case ("publish", _): reply.Error("ERR The sentinel port accepts no messages"u8); break;
            case ("reset", 0): Reset(client); break;
            case ("quit", _): client.Refuse("+OK\r\n"); break;
            case ("post" or "host:", _): client.Close(CloseMode.Now); break;
            case ("sentinel" or "ping" or "auth" or "client" or "role" or "subscribe" or "psubscribe" or "reset", _):
                reply.Error(ErrorReplies.WrongArity(name));
                break;
            default:
                reply.Error($"ERR unknown command '{Shown(name)}' (this is the sentinel port; data is on the primary's client port)");
                break;
        }
    }

    private void Reset(SentinelClient client)
    {
        client.ForgetSubscriptions();
        (client.IsLoggedIn, client.User, client.Name) = (!access.HasPassword, null, "");
        client.Reply.TurnTo(client.Link.Output, resp3: false);
        client.Reply.Simple("RESET"u8);
    }

    private void Role(ReplyWriter reply)
    {
        reply.Array(2);
        reply.Bulk("sentinel"u8);
        reply.Array(view.Primary is null ? 0 : 1);
        if (view.Primary is not null) reply.Bulk(view.Name);
    }

    private void Auth(SentinelClient client, string[] rest)
    {
        if (TryLogIn(client, rest.Length == 2 ? rest[0] : UserTable.DefaultName, rest[^1])) client.Reply.Ok();
    }

    private bool TryLogIn(SentinelClient client, string name, string password)
    {
        bool isRight = access.TryLogIn(Encoding.Latin1.GetBytes(name), Encoding.Latin1.GetBytes(password), client.Link, out User? user);
        if (isRight) (client.IsLoggedIn, client.User) = (true, user);
        else client.Reply.Error(WrongPassword);
        return isRight;
    }

    private void Hello(SentinelClient client, string[] rest)
    {
        ReplyWriter reply = client.Reply;
        if (rest is [not ("2" or "3"), ..])
        {
            reply.Error("NOPROTO unsupported protocol version"u8);
            return;
        }

        for (int i = 1; i < rest.Length; i++)
        {
            string option = rest[i].ToLowerInvariant();
            if (option == "setname" && i + 1 < rest.Length) client.Name = rest[++i];
            else if (option != "auth" || i + 2 >= rest.Length)
            {
                reply.Error($"ERR Syntax error in HELLO option '{Shown(rest[i])}'");
                return;
            }
            else if (!TryLogIn(client, rest[++i], rest[++i])) return;
        }

        if (client.IsLoggedIn) Describe(client, rest.Length > 0 ? rest[0] == "3" : reply.Resp3);
        else reply.Error(ErrorReplies.NoAuth);
    }

    private void Describe(SentinelClient client, bool isResp3)
    {
        ReplyWriter reply = client.Reply;
        reply.TurnTo(client.Link.Output, isResp3);
        reply.Map(6);
        foreach (string text in (string[])["server", "redis", "version", node.Options.RedisVersion, "proto"]) reply.Bulk(text);
        reply.Integer(isResp3 ? 3 : 2);
        reply.Bulk("id"u8);
        reply.Integer(client.Id);
        foreach (string text in (string[])["mode", "sentinel", "modules"]) reply.Bulk(text);
        reply.Array(0);
    }

    private string Info(Link link, string[] asked)
    {
        List<string> sentinel = [$"sentinel_masters:{(view.Primary is null ? 0 : 1)}", "sentinel_tilt:0", "sentinel_tilt_since_seconds:-1",
            "sentinel_total_tilt:0", "sentinel_running_scripts:0", "sentinel_scripts_queue_length:0", "sentinel_simulate_failure_flags:0"];
        if (view.Primary is ClusterNode primary)
        {
            sentinel.Add($"master0:name={view.Name},status={(primary.IsFailed ? "odown" : view.IsDown(primary) ? "sdown" : "ok")},"
                + $"address={view.AddressOf(primary, link)},slaves={view.Replicas.Count()},sentinels={view.Sentinels.Count() + 1}");
        }

        (string Name, List<string> Lines)[] sections =
        [
            ("Server", [$"redis_version:{node.Options.RedisVersion}", $"hexad_version:{Versions.Hexad}", "redis_mode:sentinel",
                $"run_id:{node.RunId}", $"tcp_port:{node.Options.SentinelPort}",
                $"uptime_in_seconds:{(node.Now.Monotonic - node.StartedAt.Monotonic) / 1000}"]),
            ("Clients", [$"connected_clients:{clientCount()}"]),
            ("Sentinel", sentinel),
        ];
        bool isAll = asked.Length == 0 || asked.Any(static name => name.ToLowerInvariant() is "all" or "default" or "everything");
        return string.Join("\r\n", sections.Where(section => isAll || asked.Contains(section.Name, StringComparer.OrdinalIgnoreCase))
            .Select(static section => $"# {section.Name}\r\n{string.Join("\r\n", section.Lines)}\r\n"));
    }
}
