using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.SingleShard;

/// <summary>The subcommands of SENTINEL.</summary>
internal sealed class SentinelQueries(NodeState node, SentinelAccess access, ShardView view, RequestedFailover? failover)
{
    /// <summary>A subcommand with the right number of arguments.</summary>
    public void Run(SentinelClient client, string name, string[] rest)
    {
        ReplyWriter reply = client.Reply;
        if (name is "masters" or "primaries" or "master" or "primary" or "get-master-addr-by-name" or "get-primary-addr-by-name")
            node.Statistics.SentinelLookups++;
        switch (name)
        {
            case "myid": reply.Bulk(view.IdOf(view.Myself).ToString()); break;
            case "masters" or "primaries":
                Write(reply, Find(view.Name) is { } only ? [view.DescribePrimary(only, client.Link)] : []);
                break;
            case "get-master-addr-by-name" or "get-primary-addr-by-name": Address(client, Find(rest[0])); break;
            case "master" or "primary" or "replicas" or "slaves" or "sentinels" or "ckquorum" or "failover":
                if (Find(rest[0]) is { } primary) About(client, name, primary);
                else reply.Error("ERR No such master with that name"u8);
                break;
            case "is-master-down-by-addr": IsDown(client, rest); break;
            case "info-cache": InfoCache(client, rest.Contains(view.Name) ? Find(view.Name) : null); break;
            case "pending-scripts": reply.Array(0); break;
            case "flushconfig": reply.Ok(); break;
            case "config" when rest[0].Equals("get", StringComparison.OrdinalIgnoreCase): Config(reply, rest[1..]); break;
            case "debug" when rest.Length == 0:
                Write(reply, [("DEFAULT-DOWN-AFTER", node.Options.ClusterNodeTimeoutMs),
                    ("DEFAULT-FAILOVER-TIMEOUT", ShardView.FailoverTimeoutMs)]);
                break;
            default:
                reply.Error("ERR The nodes of this shard watch each other by themselves: change it with "
                    + $"{node.Options.Advice.ChangeShard}, and their options with CONFIG SET on the client port");
                break;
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

    private void Config(ReplyWriter reply, string[] patterns)
    {
        NodeOptions options = node.Options;
        string usesNames = options.ClusterEndpointType == EndpointType.HostName ? "yes" : "no";
        List<(string Field, object Value)> all =
        [
            ("resolve-hostnames", usesNames), ("announce-hostnames", usesNames), ("announce-ip", options.ClusterAnnounceIp ?? ""),
            ("announce-port", options.SentinelAnnouncePort), ("sentinel-user", ""), ("sentinel-pass", ""),
            ("loglevel", options.LogLevel.ToString().ToLowerInvariant()),
        ];
        Write(reply, all.FindAll(option => patterns.Any(pattern =>
            Glob.Matches(Encoding.Latin1.GetBytes(pattern), Encoding.ASCII.GetBytes(option.Field), ignoreCase: true))));
    }

    private void IsDown(SentinelClient client, string[] rest)
    {
        if (SentinelCommands.Number(rest[1]) is not { } port || SentinelCommands.Number(rest[2]) is null)
        {
            client.Reply.Error(ErrorReplies.NotAnInteger);
            return;
        }

        bool isDown = view.Primary is { } primary && view.IsShownDown(primary)
            && view.AddressOf(primary, client.Link) is var at && at.Address == rest[0] && at.Port == port;
        client.Reply.Array(3);
        client.Reply.Integer(isDown ? 1 : 0);
        client.Reply.Bulk("*"u8);
        client.Reply.Integer(0);
    }

    // The nodes do not ask each other for INFO: these are the lines of it that the bus carries.
    private void InfoCache(SentinelClient client, ClusterNode? primary)
    {
        ReplyWriter reply = client.Reply;
        reply.Array(primary is null ? 0 : 2);
        if (primary is null) return;
        ClusterNode[] members = [primary, .. view.Replicas];
        Endpoint at = view.AddressOf(primary, client.Link);
        reply.Bulk(view.Name);
        reply.Array(members.Length);
        foreach (ClusterNode member in members)
        {
            string role = member == primary ? "master"
                : $"slave\r\nmaster_host:{at.Address}\r\nmaster_port:{at.Port}\r\n"
                    + $"master_link_status:{(view.IsLinked(member) ? "up" : "down")}";
            reply.Array(2);
            reply.Integer(view.SilentMs(member));
            reply.Bulk($"# Server\r\nrun_id:{view.IdOf(member)}\r\ntcp_port:{view.AddressOf(member, client.Link).Port}\r\n\r\n"
                + $"# Replication\r\nrole:{role}\r\nmaster_repl_offset:{view.OffsetOf(member)}\r\n");
        }
    }

    private void Address(SentinelClient client, ClusterNode? primary)
    {
        if (primary is null || (view.SourcePrimary is null && (!primary.IsReachable || view.MayBeOutdated(primary))))
        {
            client.Reply.NullArray();
            return;
        }

        Endpoint at = view.SourcePrimary ?? view.AddressOf(primary, client.Link);
        client.Reply.Array(2);
        client.Reply.Bulk(at.Address);
        client.Reply.BulkInteger(at.Port);
    }

    private void About(SentinelClient client, string name, ClusterNode primary)
    {
        ReplyWriter reply = client.Reply;
        switch (name)
        {
            // node-redis asks the next sentinel only after an error.
            case "master" or "primary" when view.SourcePrimary is null && view.MayBeOutdated(primary):
                reply.Error("MASTERDOWN This node knows no primary that serves. Ask another one; SENTINEL MASTERS shows the last"u8);
                break;
            case "master" or "primary": Write(reply, view.DescribePrimary(primary, client.Link)); break;
            case "sentinels": Write(reply, view.DescribeSentinels(client.Link)); break;
            case "replicas" or "slaves":
                Write(reply, view.Replicas.Where(static member => member.Services?.IsAnnounced != false)
                    .Select(member => view.DescribeReplica(member, client.Link)).ToList());
                break;
            case "ckquorum" when view.Usable >= view.Quorum:
                reply.Simple(
                    Encoding.ASCII.GetBytes($"OK {view.Usable} usable Sentinels. Quorum and failover authorization can be reached"));
                break;
            case "ckquorum": reply.Error(view.NoQuorum); break;
            default:
                string? error = !access.MayRun(client, ["CLUSTER", "FAILOVER"]) ? "NOPERM Log in as a user who may run CLUSTER FAILOVER"
                    : failover is null ? "ERR This cluster is sharded: send CLUSTER FAILOVER to the ordinary port of a replica"
                    : failover.Begin(primary);
                if (error is null) reply.Ok();
                else reply.Error(error);
                break;
        }
    }
}
