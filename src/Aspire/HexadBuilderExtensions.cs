using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using Aspire.Hosting.ApplicationModel;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Hosting.Aspire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>Adds Hexad to an app host.</summary>
public static class HexadBuilderExtensions
{
    private const string DashboardEndpoint = "dashboard";
    private const int MaxNodes = 100;
    private const int MinDurableNodes = 3;
    private const int BusPortDistance = 10_000;

    /// <summary>Adds a server.</summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of the connection string.</param>
    /// <param name="port">The port for clients; null: any free port.</param>
    /// <param name="folder">Where the server keeps its data, relative to the app host; null: it is lost when the app host ends.</param>
    public static IResourceBuilder<HexadResource> AddHexad(this IDistributedApplicationBuilder builder, [ResourceName] string name,
        int? port = null, string? folder = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new HexadOptions { IsPersistent = folder is not null };
        return Add(builder, new HexadResource(name, builder.AppHostDirectory, options) { Port = port ?? FreePorts.Take() }, folder);
    }

    /// <summary>Adds a cluster. Each of its nodes is a resource, too.</summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource and of the connection string.</param>
    /// <param name="shards">The number of primaries, which share the slots.</param>
    /// <param name="replicas">The number of replicas of each primary.</param>
    /// <param name="port">The port of the first node for clients; the others have the next ones. Null: any free ports.</param>
    /// <param name="folder">
    /// Where the nodes keep their data, relative to the app host; null: the data is lost when the app host ends. With a folder, the cluster
    /// needs a port, too, because the nodes remember each other's addresses.
    /// </param>
    public static IResourceBuilder<HexadClusterResource> AddHexadCluster(this IDistributedApplicationBuilder builder,
        [ResourceName] string name, int shards = 3, int replicas = 1, int? port = null, string? folder = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(shards);
        ArgumentOutOfRangeException.ThrowIfNegative(replicas);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(shards * (replicas + 1L), MaxNodes, nameof(shards));
        if (folder is not null && port is null) throw new ArgumentException("A cluster that keeps its data needs a port.", nameof(port));

        var options = new HexadOptions { IsPersistent = folder is not null };
        HexadResource[] nodes = [.. Enumerable.Range(0, shards * (replicas + 1)).Select(i =>
            new HexadResource($"{name}-{i + 1}", builder.AppHostDirectory, options)
            {
                Port = port + i ?? FreePorts.Take(), BusPort = port + i + BusPortDistance ?? FreePorts.Take(),
            })];
        string[] lists = NewCluster.Files([.. nodes.Select(static node => new NewNode(
            RandomNumberGenerator.GetHexString(HexId.TextLength, lowercase: true), HexadOptions.Host, node.Port, node.BusPort))], shards);
        for (int i = 0; i < nodes.Length; i++) nodes[i].NodeList = lists[i];

        var cluster = new HexadClusterResource(name, nodes, options) { Shards = shards };
        IResourceBuilder<HexadClusterResource> added = builder.AddResource(cluster).ExcludeFromManifest();
        foreach (HexadResource node in nodes)
            Add(builder, node, folder is null ? null : Path.Combine(folder, node.Name)).WithParentRelationship(added);
        added.WithHealthCheck(AddHealthCheck(builder, name, nodes));
        return added.OnInitializeResource(static async (cluster, start, cancellation) =>
        {
            var connection = new ConnectionStringAvailableEvent(cluster, start.Services);
            await start.Eventing.PublishAsync(connection, cancellation).ConfigureAwait(false);
            await start.Notifications.PublishUpdateAsync(cluster, static state => state with { State = KnownResourceStates.Running })
                .ConfigureAwait(false);
        });
    }

    /// <summary>
    /// Makes the shards durable: no acknowledged write is lost when a node is stopped or killed. The cluster is healthy from then on. It
    /// needs three nodes or more.
    /// </summary>
    public static IResourceBuilder<HexadClusterResource> WithDurability(this IResourceBuilder<HexadClusterResource> builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        HexadClusterResource cluster = builder.Resource;
        HexadOptions options = ((IHexadResource)cluster).Options;
        if (cluster.Nodes.Count < MinDurableNodes)
            throw new ArgumentException($"A durable cluster needs {MinDurableNodes} nodes or more, so that a majority outlives each one.");
        if (options.Durability is not null) return builder;
        DurableStart start = options.Durability = new DurableStart(cluster.Nodes, cluster.Shards, options);
        string key = cluster.Name + "_durability";
        builder.ApplicationBuilder.Services.AddHealthChecks().AddCheck(key, () => start.Obstacle is { } obstacle
            ? HealthCheckResult.Unhealthy($"It is not durable yet. {obstacle}") : HealthCheckResult.Healthy());
        return builder.WithHealthCheck(key).OnInitializeResource((_, _, cancellation) => start.RunAsync(cancellation));
    }

    /// <summary>Gives a new cluster prefixes whose keys share a slot, so that a library's scripts work on its primary ports.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="groups">Each is <c>name=prefix,prefix</c>, or <c>known</c>. Without any: the groups of the known job queues.</param>
    public static IResourceBuilder<HexadClusterResource> WithKeyGroups(this IResourceBuilder<HexadClusterResource> builder,
        params string[] groups)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(groups);
        HexadOptions options = ((IHexadResource)builder.Resource).Options;
        string text = groups.Length == 0 ? KeyGroups.KnownWord : string.Join(';', groups);
        options.KeyGroups = options.KeyGroups.TryAdd(text, out KeyGroups? all, out string? error)
            ? all : throw new ArgumentException($"{error}.", nameof(groups));
        return builder;
    }

    /// <summary>
    /// Makes a cluster of one shard a standalone server to clients: any keys may meet in a command, and there are several databases. The
    /// connection string names the primary ports, on which every node leads to the current primary.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="primaryPort">The primary port of the first node; the others have the next ones. Null: any free ports.</param>
    /// <param name="sentinelPort">The same for the ports at which the nodes answer as sentinels.</param>
    public static IResourceBuilder<HexadClusterResource> AsSingleShard(this IResourceBuilder<HexadClusterResource> builder,
        int? primaryPort = null, int? sentinelPort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.Resource.Shards != 1) throw new ArgumentException("A single shard needs a cluster with shards: 1.");
        builder.AsOneServer(primaryPort);
        for (int i = 0; i < builder.Resource.Nodes.Count; i++)
        {
            HexadResource node = builder.Resource.Nodes[i];
            node.SentinelPort = sentinelPort + i ?? FreePorts.Take();
            builder.ApplicationBuilder.CreateResourceBuilder(node)
                .WithEndpoint(port: node.SentinelPort, targetPort: node.SentinelPort, scheme: "tcp", name: "sentinel", isProxied: false);
        }

        return builder;
    }

    /// <summary>
    /// Makes a cluster with any number of shards a standalone server to clients: commands and transactions may use keys of any slots. The
    /// connection string names the primary ports, on which every node serves all keys.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="primaryPort">The primary port of the first node; the others have the next ones. Null: any free ports.</param>
    public static IResourceBuilder<HexadClusterResource> AsOneServer(this IResourceBuilder<HexadClusterResource> builder,
        int? primaryPort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        for (int i = 0; i < builder.Resource.Nodes.Count; i++)
        {
            HexadResource node = builder.Resource.Nodes[i];
            node.PrimaryPort = primaryPort + i ?? FreePorts.Take();
            builder.ApplicationBuilder.CreateResourceBuilder(node).WithEndpoint(port: node.PrimaryPort, targetPort: node.PrimaryPort,
                scheme: "tcp", name: HexadResource.RelayEndpoint, isProxied: false);
        }

        return builder;
    }

    /// <summary>Sets the password of the default user. It is a part of the connection string.</summary>
    public static IResourceBuilder<T> WithPassword<T>(this IResourceBuilder<T> builder, IResourceBuilder<ParameterResource> password)
        where T : IHexadResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(password);
        builder.Resource.Options.Password = password.Resource;
        return builder;
    }

    /// <summary>Sets an option of the configuration file, such as <c>maxmemory</c>; in a cluster, for all nodes.</summary>
    public static IResourceBuilder<T> WithOption<T>(this IResourceBuilder<T> builder, string name, string value) where T : IHexadResource
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.Options.Set(name, value);
        return builder;
    }

    private static string AddHealthCheck(IDistributedApplicationBuilder builder, string name, IReadOnlyList<HexadResource> servers)
    {
        string key = name + "_check";
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(key,
            services => new ServerHealth(servers, services.GetRequiredService<ResourceNotificationService>()), null, null));
        return key;
    }

    // Clients use the ports of the nodes themselves, since the nodes tell each other's ports to clients.
    private static IResourceBuilder<HexadResource> Add(IDistributedApplicationBuilder builder, HexadResource server, string? folder)
    {
        builder.Services.TryAddSingleton<TemporaryFolder>();
        return builder.AddResource(server).ExcludeFromManifest()
            .WithEndpoint(port: server.Port, targetPort: server.Port, scheme: "tcp", name: HexadResource.ClientEndpoint, isProxied: false)
            .WithHttpEndpoint(port: server.DashboardPort, targetPort: server.DashboardPort, name: DashboardEndpoint, isProxied: false)
            .WithUrlForEndpoint(DashboardEndpoint, static url => url.DisplayText = "Dashboard")
            .WithHealthCheck(AddHealthCheck(builder, server.Name, [server]))
            .WithArgs(async context =>
            {
                string place = folder is not null ? Path.Combine(builder.AppHostDirectory, folder)
                    : Path.Combine(context.ExecutionContext.Services.GetRequiredService<TemporaryFolder>().Path, server.Name);
                string[] arguments = await server.Prepare(place, context.CancellationToken).ConfigureAwait(false);
                foreach (string argument in arguments) context.Args.Add(argument);
            });
    }
}
