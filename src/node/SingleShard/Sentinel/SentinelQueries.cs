using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>The subcommands of SENTINEL.</summary>
internal sealed class SentinelQueries(SentinelAccess access, ShardView view, RequestedFailover failover)
{
    private static readonly string[] Help =
    [
        "SENTINEL <subcommand> [<arg> ...]. Subcommands are:",
        "CKQUORUM <name>", "    Check whether enough nodes are in touch to elect a primary.",
        "FAILOVER <name>", "    Let a replica take over. Needs a user who may run CLUSTER FAILOVER.",
        "GET-MASTER-ADDR-BY-NAME <name>", "    Return the address and port of the primary.",
        "MASTER <name>", "    Return the state of the primary.",
        "MASTERS", "    Return a list with the state of the primary.",
        "MYID", "    Return the ID of this node.",
        "REPLICAS <name>", "    Return the state of the replicas.",
        "SENTINELS <name>", "    Return the state of the other nodes that have a sentinel port.",
        "HELP", "    Print this help.",
    ];

    public void Run(SentinelClient client, string[] words)
    {
        ReplyWriter reply = client.Reply;
        string name = words[0].ToLowerInvariant();
        switch (name, words.Length)
        {
            case ("myid", 1): reply.Bulk(view.Myself.Id.ToString()); break;
            case ("masters" or "primaries", 1):
                Write(reply, view.Primary is { } only ? [view.DescribePrimary(only, client.Link)] : []);
                break;
            case ("help", 1):
                reply.Array(Help.Length);
                foreach (string line in Help) reply.Simple(Encoding.ASCII.GetBytes(line));
                break;
            case ("get-master-addr-by-name" or "get-primary-addr-by-name", 2): Address(client, Find(words[1])); break;
            case ("master" or "primary" or "replicas" or "slaves" or "sentinels" or "ckquorum" or "failover", 2):
                if (Find(words[1]) is { } primary) About(client, name, primary);
                else reply.Error("ERR No such master with that name"u8);
                break;
            case ("myid" or "masters" or "get-master-addr-by-name" or "master" or "replicas" or "slaves" or "sentinels" or "ckquorum"
                or "failover", _):
                reply.Error(ErrorReplies.WrongArity("sentinel|" + name));
                break;
            case ("monitor" or "remove" or "set" or "reset" or "config" or "flushconfig", _):
                reply.Error("ERR The nodes of this shard watch each other by themselves: change it with hexad cli --cluster"u8);
                break;
            default: reply.Error($"ERR unknown subcommand '{SentinelCommands.Shown(words[0])}'. Try SENTINEL HELP."); break;
        }
    }

    private static void Write(ReplyWriter reply, List<List<(string Field, object Value)>> list)
    {
        reply.Array(list.Count);
        foreach (List<(string Field, object Value)> fields in list) Write(reply, fields);
    }

    private static void Write(ReplyWriter reply, List<(string Field, object Value)> fields)
    {
        reply.Map(fields.Count);
        foreach ((string field, object value) in fields)
        {
            reply.Bulk(field);
            reply.Bulk($"{value}");
        }
    }

    private ClusterNode? Find(string name) => name == view.Name ? view.Primary : null;

    // A primary that has lost its majority cannot know its successor: without an answer, the client asks the next sentinel.
    private void Address(SentinelClient client, ClusterNode? primary)
    {
        if (primary is null || (primary.IsMyself && view.IsDown(primary)))
        {
            client.Reply.NullArray();
            return;
        }

        Endpoint at = view.AddressOf(primary, client.Link);
        client.Reply.Array(2);
        client.Reply.Bulk(at.Address);
        client.Reply.BulkInteger(at.Port);
    }

    private void About(SentinelClient client, string name, ClusterNode primary)
    {
        ReplyWriter reply = client.Reply;
        switch (name)
        {
            case "master" or "primary": Write(reply, view.DescribePrimary(primary, client.Link)); break;
            case "sentinels": Write(reply, view.Sentinels.Select(member => view.DescribeSentinel(member, client.Link)).ToList()); break;
            case "replicas" or "slaves":
                Write(reply, view.Replicas.Select(member => view.DescribeReplica(member, client.Link)).ToList());
                break;
            case "ckquorum" when view.Usable >= view.Quorum:
                reply.Simple(
                    Encoding.ASCII.GetBytes($"OK {view.Usable} usable Sentinels. Quorum and failover authorization can be reached"));
                break;
            case "ckquorum":
                reply.Error($"NOQUORUM {view.Usable} usable Sentinels. An election needs {view.Quorum}");
                break;
            default:
                string? error = access.MayFailOver(client.User, client.Link)
                    ? failover.Begin()
                    : "NOPERM Log in as a user who may run CLUSTER FAILOVER";
                if (error is null) reply.Ok();
                else reply.Error(error);
                break;
        }
    }
}
