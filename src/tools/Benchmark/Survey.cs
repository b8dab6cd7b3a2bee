using System;
using System.Collections.Generic;

using Hexad.Client;
using Hexad.Core;
using Hexad.Host.Sockets;

namespace Hexad.Benchmark;

/// <summary>What the load generator must know about the server: its settings, the primaries of the cluster, the first requests.</summary>
internal sealed class Survey
{
    private Survey()
    {
    }

    /// <summary>Why the test cannot start; else null.</summary>
    internal string? Problem { get; private set; }

    /// <summary>Warnings for the user.</summary>
    internal List<string> Notes { get; } = [];

    /// <summary>The servers that receive the load.</summary>
    internal List<LoadTarget> Targets { get; private set; } = [];

    /// <summary>The first requests of each connection.</summary>
    internal LoadPreamble Preamble { get; private set; } = new([], 0);

    /// <summary>Settings of each server; null if they are unknown.</summary>
    internal List<ServerSettings?> Settings { get; } = [];

    /// <summary>The slots of the primaries, in cluster mode.</summary>
    internal ClusterSlots? Cluster { get; private set; }

    /// <summary>The targets, rotated: with a different start for each thread, even a few clients reach all nodes.</summary>
    internal List<LoadTarget> TargetsFrom(int first)
    {
        var rotated = new List<LoadTarget>(Targets.Count);
        for (int i = 0; i < Targets.Count; i++) rotated.Add(Targets[(first + i) % Targets.Count]);
        return rotated;
    }

    /// <summary>Queries the server.</summary>
    /// <exception cref="ConnectionException">The connection failed.</exception>
    internal static Survey Of(BenchmarkArguments arguments)
    {
        var survey = new Survey();
        survey.CreatePreamble(arguments);
        var credentials = arguments.Credentials;
        using Connection connection = Connection.Open(arguments.Endpoint, new ConnectOptions { Tls = arguments.Tls });
        survey.Problem = credentials.Authenticate(connection);
        if (survey.Problem is not null) return survey;
        if (arguments.Cluster) survey.QueryCluster(connection, credentials);
        else survey.QueryServer(connection);
        return survey;
    }

    private void CreatePreamble(BenchmarkArguments arguments)
    {
        var bytes = new List<byte>();
        int replies = 0;
        if (arguments.Password is not null)
            Add(arguments.User is null ? ["AUTH", arguments.Password] : ["AUTH", arguments.User, arguments.Password]);
        if (arguments.Tracking) Add(["CLIENT", "TRACKING", "on"]);
        if (arguments.Database != 0 && !arguments.Cluster) Add(["SELECT", arguments.Database.ToString()]);
        if (arguments.Resp3) Add(["HELLO", "3"]);
        Preamble = new LoadPreamble([.. bytes], replies);

        void Add(string[] words)
        {
            bytes.AddRange(Workload.Of("", Array.ConvertAll(words, LosslessUtf8.GetBytes)).Request);
            replies++;
        }
    }

    private void QueryServer(Connection connection)
    {
        Endpoint server = connection.Endpoint;
        SocketAddress address;
        if (server.SocketPath is { } path) address = SocketAddress.Unix(path);
        else if (!SocketAddress.TryResolve(server.Host, server.Port, out address)) Problem = $"The name {server.Host} is not known";
        Targets.Add(new LoadTarget(address, server, []));
        Settings.Add(SettingsOf(connection));
        if (Settings[0] is null) Notes.Add("WARNING: Could not fetch server CONFIG");
    }

    private void QueryCluster(Connection connection, Credentials credentials)
    {
        try
        {
            Cluster = ClusterSlots.Read(connection, credentials);
        }
        catch (ConnectionException e)
        {
            Problem = $"Failed to fetch cluster configuration from {connection.Endpoint}: {e.Message}";
            return;
        }

        Targets = Cluster.Targets;
        foreach (LoadTarget target in Targets)
        {
            using Connection node = Connection.Open(target.Server, new ConnectOptions { Tls = credentials.Tls });
            Problem ??= credentials.Authenticate(node);
            Settings.Add(SettingsOf(node));
            if (Settings[^1] is null) Notes.Add($"WARNING: Could not fetch node CONFIG {target.Server}");
        }
    }

    private static ServerSettings? SettingsOf(Connection connection) =>
        Setting(connection, "save") is { } save && Setting(connection, "appendonly") is { } log ? new ServerSettings(save, log) : null;

    private static string? Setting(Connection connection, string name)
    {
        Reply reply = connection.Call("CONFIG", "GET", name);
        return reply is { IsAggregate: true, Elements.Count: 2 } ? reply.Elements[1].Text : null;
    }
}
