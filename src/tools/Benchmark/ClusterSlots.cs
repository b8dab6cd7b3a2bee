using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Threading;

using Hexad.Client;
using Hexad.Core;
using Hexad.Host.Sockets;

namespace Hexad.Benchmark;

/// <summary>
/// The primaries of a cluster with their slots, and a hash tag for each slot. When a primary refuses a request because its slots have
/// changed, a load thread calls <see cref="Refresh"/>.
/// </summary>
public sealed class ClusterSlots
{
    private static readonly TimeSpan RefreshEvery = TimeSpan.FromSeconds(1);
    private readonly Credentials _credentials;
    private readonly Lock _lock = new();
    private long _readAt;

    private ClusterSlots(Credentials credentials, KeyGroups groups) => (_credentials, Tags) = (credentials, Workload.MakeTags(groups));

    /// <summary>The primaries.</summary>
    public List<LoadTarget> Targets { get; } = [];

    /// <summary>A hash tag for each slot.</summary>
    public byte[][] Tags { get; }

    /// <summary>Asks a node for the primaries and their slots.</summary>
    /// <exception cref="ConnectionException">That failed; the message is the reason.</exception>
    internal static ClusterSlots Read(Connection connection, Credentials credentials)
    {
        string named = InfoText.Field(connection.Call("INFO", "cluster").Text, "cluster_key_groups") ?? "";
        var cluster = new ClusterSlots(credentials, KeyGroupsField.Read(named));
        foreach ((Endpoint primary, List<ushort> slots) in cluster.Ask(connection))
        {
            if (!SocketAddress.TryResolve(primary.Host, primary.Port, out SocketAddress address))
                throw Failed($"the name of the node {primary} is not known");
            cluster.Targets.Add(new LoadTarget(address, primary, [.. slots]));
        }

        return cluster;
    }

    /// <summary>Asks a primary for the slots of all, at most once per second; returns the reason if that fails.</summary>
    public string? Refresh(LoadTarget from)
    {
        lock (_lock)
        {
            if (Stopwatch.GetElapsedTime(_readAt) < RefreshEvery) return null;
            try
            {
                using Connection connection = Connection.Open(from.Server, new ConnectOptions { Tls = _credentials.Tls });
                if (_credentials.Authenticate(connection) is { } refusal) return refusal;
                Dictionary<Endpoint, List<ushort>> primaries = Ask(connection);
                foreach (LoadTarget target in Targets)
                {
                    target.Slots = primaries.TryGetValue(target.Server, out List<ushort>? slots) ? [.. slots] : [];
                }

                return from.Slots.Length == 0 ? $"{from.Server} no longer serves any slots" : null;
            }
            catch (ConnectionException e)
            {
                return $"Could not update the slots from {from.Server}: {e.Message}";
            }
        }
    }

    // CLUSTER SLOTS: [from, to, [ip, port, id, …], replicas…]…
    private Dictionary<Endpoint, List<ushort>> Ask(Connection connection)
    {
        Reply reply = connection.Call("CLUSTER", "SLOTS");
        _readAt = Stopwatch.GetTimestamp();
        if (reply.IsError) throw Failed(reply.Text);
        var primaries = new Dictionary<Endpoint, List<ushort>>();
        foreach (Reply range in reply.Elements)
        {
            if (range.Elements is not [var first, var last, { Elements: [var host, var port, ..] }, ..]
                || first.Integer < 0 || last.Integer >= SlotIndex.Count) throw Failed("the reply to CLUSTER SLOTS is not valid");
            // An empty host is the one that was asked.
            var node = new Endpoint(host.Text.Length == 0 ? connection.Endpoint.Host : host.Text, (int)port.Integer);
            if (!primaries.TryGetValue(node, out List<ushort>? slots)) primaries.Add(node, slots = []);
            for (long slot = first.Integer; slot <= last.Integer; slot++) slots.Add((ushort)slot);
        }

        return primaries.Count > 0 ? primaries : throw Failed("no slots are served");
    }

    private static ConnectionException Failed(string reason) => new(ConnectionFault.Protocol, reason);
}
