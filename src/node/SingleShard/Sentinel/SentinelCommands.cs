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
    NodeState node, ServingModule serving, SentinelAccess access, ShardView view, RequestedFailover? failover, SentinelClients clients)
{
    private const int MaxShownLength = 128;
    private const string WrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";
    private readonly SentinelQueries _queries = new(node, access, view, failover);
    private readonly SentinelTable _table = new(node.Commands);

    /// <summary>A client's word within an error.</summary>
    public static string Shown(string word) =>
        string.Concat(word.Take(MaxShownLength).Select(static letter => letter is >= ' ' and <= '~' ? letter : '?'));

    public static long? Number(string word) => NumberText.TryInt64(Encoding.Latin1.GetBytes(word), out long value) ? value : null;

    public void Run(SentinelClient client, string[] words)
    {
        string name = words[0].ToLowerInvariant();
        bool isListening = client.IsSubscribed && !client.Reply.Resp3;
        if (name is "post" or "host:") client.Close(CloseMode.Now);
        else if (!client.IsLoggedIn && name is not ("auth" or "hello" or "quit" or "reset")) client.Reply.Error(ErrorReplies.NoAuth);
        else if (_table.Find(words, out string error) is not { } row) client.Reply.Error(error);
        else if (isListening && name is not ("ping" or "quit" or "reset") && !name.EndsWith("subscribe", StringComparison.Ordinal))
            client.Reply.Error($"ERR Can't execute '{row.FullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET "
                + "are allowed in this context");
        else
        {
            client.Calls(row.FullName);
            if (row.Name == row.FullName) Run(client, name, words[1..], isListening);
            else RunSubcommand(client, name, row, words);
        }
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

    private void Run(SentinelClient client, string name, string[] rest, bool isListening)
    {
        ReplyWriter reply = client.Reply;
        switch (name, rest.Length)
        {
            case ("ping", <= 1): Ping(reply, rest, isListening); break;
            case ("auth", 1 or 2): Auth(client, rest); break;
            case ("hello", _): Hello(client, rest); break;
            case ("command", _): _table.Describe(reply, "info", rest); break;
            case ("info", _): reply.Bulk(Encoding.Latin1.GetBytes(Info(client.Link, rest))); break;
            case ("role", _): Role(reply); break;
            case ("subscribe" or "psubscribe", _): client.Subscribe(name, rest, name[0] == 'p'); break;
            case ("unsubscribe" or "punsubscribe", _): client.Unsubscribe(name, rest, name[0] == 'p'); break;
            case ("publish", _): reply.Error("ERR The sentinel port accepts no messages"u8); break;
            case ("shutdown", _): reply.Error("ERR This sentinel is part of a node with data: send SHUTDOWN to its client port"u8); break;
            case ("reset", _): Reset(client); break;
            case ("quit", _): client.Refuse("+OK\r\n"); break;
            default: reply.Error(ErrorReplies.WrongArity(name)); break;
        }
    }

    private void RunSubcommand(SentinelClient client, string container, CommandRow row, string[] words)
    {
        ReplyWriter reply = client.Reply;
        switch (container, row.Name)
        {
            case (_, "help"): _table.Help(reply, container); break;
            case ("sentinel", _): _queries.Run(client, row.Name, words[2..]); break;
            case ("command", _): _table.Describe(reply, row.Name, words[2..]); break;
            case ("acl", "whoami"): reply.Bulk(Encoding.Latin1.GetBytes(client.UserName)); break;
            case ("acl", "setuser" or "deluser" or "load" or "save"):
                reply.Error("ERR The sentinel port has the users of its node: change them on the client port"u8);
                break;
            // The password of the port gives power over the port, and none over the node.
            case ("client", "kill" or "pause") when !(access.HasPassword && client.User is null) && !access.MayRun(client, words):
            case ("acl", not ("cat" or "genpass")) when !access.MayRun(client, words):
                reply.Error($"NOPERM Log in as a user who may run {container.ToUpperInvariant()} {row.Name.ToUpperInvariant()}");
                break;
            case ("acl", _): serving.Dispatcher.RunAside(row, SentinelAccess.ArgumentsOf(words), reply); break;
            default: clients.Run(client, row.Name, words[2..]); break;
        }
    }

    private void Reset(SentinelClient client)
    {
        client.ForgetSubscriptions();
        client.Tracking.Stop();
        client.ChooseReplies("on");
        (client.IsLoggedIn, client.User, client.Name) = (!access.RequiresLogin, null, "");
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
            if (option == "setname" && i + 1 < rest.Length && SentinelClients.WhyNoName(rest[i + 1]) is null) client.Name = rest[++i];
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
        reply.TurnTo(reply.Target, isResp3);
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
            sentinel.Add($"master0:name={view.Name},status={(primary.IsFailed ? "odown" : view.IsShownDown(primary) ? "sdown" : "ok")},"
                + $"address={view.AddressOf(primary, link)},slaves={view.Replicas.Count()},sentinels={view.Sentinels.Count() + 1}");
        }

        ProcessFacts facts = node.Host.Facts();
        (string Name, List<string> Lines)[] sections =
        [
            ("Server", [$"redis_version:{node.Options.RedisVersion}", $"hexad_version:{Versions.Hexad}", "redis_mode:sentinel",
                $"process_id:{facts.ProcessId}", $"run_id:{view.RunId}", $"tcp_port:{node.Options.SentinelPort}",
                $"uptime_in_seconds:{(node.Now.Monotonic - node.StartedAt.Monotonic) / 1000}"]),
            ("Clients", [$"connected_clients:{clients.All.Count}", $"maxclients:{node.Options.MaxClients}", "blocked_clients:0",
                $"pubsub_clients:{clients.All.Count(static client => client.IsSubscribed)}"]),
            ("Stats", [$"total_connections_received:{clients.Accepted}", $"total_commands_processed:{clients.Calls}"]),
            ("CPU", [FormattableString.Invariant($"used_cpu_sys:{facts.SystemCpuSeconds:F6}"),
                FormattableString.Invariant($"used_cpu_user:{facts.UserCpuSeconds:F6}")]),
            ("Sentinel", sentinel),
        ];
        bool isAll = asked.Length == 0 || asked.Any(static name => name.ToLowerInvariant() is "all" or "default" or "everything");
        return string.Join("\r\n", sections.Where(section => isAll || asked.Contains(section.Name, StringComparer.OrdinalIgnoreCase))
            .Select(static section => $"# {section.Name}\r\n{string.Join("\r\n", section.Lines)}\r\n"));
    }
}
