using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The reply of a source to INFO.</summary>
internal sealed record SourceInfo(Endpoint Address, string Text)
{
    public string? ReplicationId => InfoText.Field(Text, "master_replid");

    public long Offset => InfoText.Number(Text, "master_repl_offset");

    public long KeyCount => InfoText.Databases(Text).Sum(database => InfoText.KeyCount(Text, database, "keys"));

    /// <summary>Null unless the server is a replica.</summary>
    public Endpoint? Primary =>
        InfoText.Field(Text, "master_host") is { } host ? new(host, (int)InfoText.Number(Text, "master_port")) : null;

    /// <summary>Those that listen on a port, unlike this tool.</summary>
    public IEnumerable<Endpoint> Replicas => Enumerable.Range(0, (int)InfoText.Number(Text, "connected_slaves"))
        .Select(index => InfoText.Field(Text, $"slave{index}"))
        .Select(static line => new Endpoint(ValueIn(line, "ip"), CNumber.Int32(ValueIn(line, "port")))).Where(static it => it.Port > 0);

    /// <inheritdoc cref="ImportOrder.JsonVersion"/>
    public int JsonVersion => InfoText.Field(Text, "hexad_version") is not null ? 0
        : Module("json") is not null ? ImportOrder.ValkeyJson : CNumber.Int32(ValueIn(Module("ReJSON"), "ver"));

    /// <summary>Whether its stream is the one with this id, or continues that after a failover.</summary>
    public bool Continues(string? id) => id is not null && (ReplicationId == id || InfoText.Field(Text, "master_replid2") == id);

    private static string ValueIn(string? line, string name) =>
        line?.Split(',').Select(static pair => pair.Split('=')).FirstOrDefault(pair => pair[0] == name)?[^1] ?? "";

    private string? Module(string name) => Array.Find(Text.Split('\n'), line => ValueIn(line, "module:name") == name);
}

/// <summary>The server that is imported. After a failover, it is the replica that has taken over.</summary>
internal sealed class SourceServer(Endpoint typed, Credentials login)
{
    private const int TimeoutMs = 5_000, MaxChain = 8;

    // The last primary comes first.
    private List<Endpoint> _known = [typed];

    public Credentials Login => login;

    /// <summary>Adds the address that the cluster has stored.</summary>
    public void Consider(StandbySource? stored)
    {
        if (stored is not null) _known = [.. _known.Prepend(new Endpoint(stored.Host, stored.Port)).Distinct()];
    }

    /// <exception cref="ConnectionException">The server does not answer, or refuses the login.</exception>
    public Connection Connect(Endpoint address)
    {
        var options = new ConnectOptions { ConnectTimeoutMs = TimeoutMs, ReplyTimeoutMs = TimeoutMs, Tls = login.Tls };
        var connection = Connection.Open(address, options);
        try
        {
            return login.Authenticate(connection) is { } error ? throw new ConnectionException(ConnectionFault.Refused, error) : connection;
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
        Reply reply = connection.Call(command);
        return reply.IsError ? throw new ConnectionException(ConnectionFault.Refused, reply.Text) : reply;
    }

    /// <summary>The primary that continues a stream, or else the one to which the typed or the last address leads.</summary>
    /// <returns>Null if there is none; <paramref name="problem"/> then has the reason.</returns>
    public SourceInfo? FindPrimary(string? replicationId, out string problem)
    {
        (SourceInfo? found, problem) = (null, "");
        foreach (Endpoint address in _known)
        {
            try
            {
                SourceInfo info = PrimaryBehind(address);
                if (info.Continues(replicationId) || address == typed || address == _known[0]) found = info;
                if (info.Continues(replicationId)) break;
            }
            catch (ConnectionException e)
            {
                if (problem.Length == 0) problem = $"{address}: {e.Message}";
            }
        }

        // A replica leaves the list of its primary just before it takes over, so none is forgotten.
        if (found is not null) _known = [.. found.Replicas.Prepend(found.Address).Union(_known)];
        return found;
    }

    /// <summary>The stored address has precedence, for failovers. It must not silently replace another server that was meant.</summary>
    /// <exception cref="ImportException">The typed address leads to another primary.</exception>
    public void CheckTyped(SourceInfo primary, ClusterLog log)
    {
        if (primary.Address == typed) return;
        try
        {
            if (PrimaryBehind(typed).ReplicationId == primary.ReplicationId) return;
            throw new ImportException($"This cluster imports from {primary.Address}, and {typed} is another server. "
                + $"Name {primary.Address} to go on, or give that import up first.");
        }
        catch (ConnectionException e)
        {
            log.Warn($"*** {typed} does not answer ({e.Message}). The import from {primary.Address} goes on.");
        }
    }

    private SourceInfo PrimaryBehind(Endpoint address)
    {
        for (int i = 0; i < MaxChain; i++)
        {
            var info = new SourceInfo(address, Call(address, "INFO").Text);
            if (info.Primary is null) return info;
            address = info.Primary;
        }

        throw new ConnectionException(ConnectionFault.Refused, "it is a replica, and has no primary");
    }
}
