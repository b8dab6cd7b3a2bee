using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Transfer;

/// <summary>The way to a source: the address of any of its servers or of a sentinel, and the login. Any thread may use it.</summary>
internal sealed class SourceServer(Endpoint typed, Credentials login)
{
    private const int TimeoutMs = 5_000;

    private readonly ConcurrentDictionary<string, ClientTls> _tlsByHost = [];

    public Endpoint Typed => typed;

    public Credentials Login => login;

    /// <exception cref="ConnectionException">The server does not answer, or does not know its history yet.</exception>
    public static SourceInfo Describe(Connection connection)
    {
        var server = new SourceInfo(connection.Endpoint, Checked(connection.Call("INFO")).Text);
        if (server.IsPrimary && InfoText.Number(server.Text, "loading") == 1) throw Refusal("it is loading its data");
        bool isNode = InfoText.Number(server.Text, "cluster_enabled") == 1;
        if (!isNode && (server.IsSentinel || InfoText.Field(server.Text, "hexad_version") is null)) return server;
        // Some ports of Hexad show their cluster only on request.
        if (!isNode) connection.Call("CLIENT", "CAPA", "cluster");
        Reply list = connection.Call("CLUSTER", "NODES");
        if (list.IsError && !isNode) return server;
        if (!NodeView.TryParse(Checked(list).Text, out List<NodeView> nodes) || nodes.Find(static it => it.IsMyself) is not { } myself)
            throw Refusal("its reply to CLUSTER NODES is malformed");
        bool usesNames = nodes.Exists(static node => node.Hostname.Length > 0) && SendsClientsToNames(connection);
        return server with
        {
            Nodes = nodes.ConvertAll(node => node with { Host = HostOf(node) }),
            MovesSlots = server.IsPrimary
                && (myself.Migrating.Count + myself.Importing.Count > 0 || MigratesAtomically(connection, server)),
        };

        string HostOf(NodeView node) => usesNames && node.Hostname.Length > 0 ? node.Hostname
            : node.IsMyself && node.Host.Length == 0 ? server.Address.Host : node.Host;
    }

    /// <summary>Asks all members at once: those of the copy, and those to which they and the typed address lead.</summary>
    public SourceView Observe(SourceCopy copy, int timeoutMs = TimeoutMs) => new SourceObserver(this, copy, timeoutMs).Run();

    /// <exception cref="ConnectionException">The server does not answer, or refuses the login.</exception>
    public Connection Connect(Endpoint address, int timeoutMs = TimeoutMs)
    {
        var options = new ConnectOptions { ConnectTimeoutMs = timeoutMs, ReplyTimeoutMs = timeoutMs, Tls = TlsFor(address.Host) };
        var connection = Connection.Open(address, options);
        try
        {
            // A sentinel often needs no login, although its servers do.
            Credentials own = address == typed ? login.Sentinel ?? login : login;
            return own.Authenticate(connection) is not { } error || new SourceInfo(address, connection.Call("INFO").Text).IsSentinel
                ? connection : throw Refusal(error);
        }
        catch (ConnectionException)
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends one command on a new connection, since a cut-over closes all.</summary>
    /// <exception cref="ConnectionException">Also for an error reply.</exception>
    public Reply Call(Endpoint address, params string[] command)
    {
        using Connection connection = Connect(address);
        return Checked(connection.Call(command));
    }

    /// <summary>The stored members have precedence, for failovers. They must not silently replace another source that was meant.</summary>
    /// <exception cref="ImportException">The typed address leads to another source.</exception>
    public void CheckTyped(SourceView view, ClusterLog log)
    {
        if (view.Kind == SourceKind.Sentinel || view.Primaries.FirstOrDefault() is not { } primary) return;
        if (view.Servers.FirstOrDefault(server => server.Address == typed) is not { } named)
        {
            log.Warn($"*** {typed} does not answer. The import from {view} goes on.");
            return;
        }

        // A member may have restarted empty, or have left its cluster.
        bool isMember = named.Nodes is [{ Slots.Count: 0 }] || primary.Nodes.Any(node => node.Id == named.Myself?.Id)
            || view.Shards.Any(shard => shard.Absent.Any(member => member.Address == typed)
                || shard.Replicas.Concat(shard.Rivals).Append(shard.Primary).Any(member => member?.RunId == named.RunId));
        if (isMember) return;
        throw new ImportException($"This cluster imports from {view}, and {typed} is another server. "
            + $"Name {primary.Address} to go on, or give that import up first.");
    }

    private static ConnectionException Refusal(string reason) => new(ConnectionFault.Refused, reason);

    private static Reply Checked(Reply reply) => reply.IsError ? throw Refusal(reply.Text) : reply;

    private static bool SendsClientsToNames(Connection connection) =>
        connection.Call("CLUSTER", "SLOTS").Elements is [{ Elements: [_, _, { Elements: [var host, ..] }, ..] }, ..]
        && !IPAddress.TryParse(host.Text, out _);

    private static bool MigratesAtomically(Connection connection, SourceInfo server)
    {
        if (!server.IsValkey)
            return InfoText.Number(connection.Call("CLUSTER", "INFO").Text, "cluster_slot_migration_active_tasks") > 0;
        // Before version 9 the reply is an error, which has no elements.
        return connection.Call("CLUSTER", "GETSLOTMIGRATIONS").Elements
            .Any(static migration => migration.Find("state")?.Text is not ("success" or "failed" or "cancelled"));
    }

    // A proxy may choose the node by the name that the client sends.
    public ClientTls? TlsFor(string host) => login.Tls is not { } tls || host == typed.Host || IPAddress.TryParse(host, out _) ? login.Tls
        : _tlsByHost.GetOrAdd(host, tls.For);
}
