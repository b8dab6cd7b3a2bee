using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Aspire.Hosting.ApplicationModel;
using Hexad.Cluster;
using Hexad.Options;

namespace Hexad.Hosting.Aspire;

/// <summary>A Hexad server. It runs in its own process, without a container.</summary>
public sealed class HexadResource : ExecutableResource, IHexadResource
{
    internal const string ClientEndpoint = "tcp", RelayEndpoint = "primary";

    // The app host has the settings of another program. Its framework is ASP.NET Core, so the assemblies of that framework which
    // Lucene.Net needs are not copied beside this one.
    private const string RuntimeConfig = """
        {
          "runtimeOptions": {
            "framework": { "name": "Microsoft.AspNetCore.App", "version": "10.0.0" },
            "configProperties": { "System.GC.Concurrent": false, "System.GC.Gen0Size": 4194304, "System.Globalization.Invariant": true }
          }
        }
        """;

    private readonly HexadOptions _options;

    internal HexadResource(string name, string appHost, HexadOptions options) : base(name, "dotnet", appHost) => _options = options;

    /// <summary>The port at which clients connect.</summary>
    public int Port { get; internal init; }

    /// <summary>After <c>AsSingleShard</c> or <c>AsOneServer</c>, the port at which this node serves all keys; else null.</summary>
    public int? PrimaryPort { get; internal set; }

    /// <summary>In a single shard, the port at which this node answers as a sentinel for <c>mymaster</c>; else null.</summary>
    public int? SentinelPort { get; internal set; }

    /// <summary>The address and the password, for <c>AddRedisClient</c> and StackExchange.Redis.</summary>
    public ReferenceExpression ConnectionStringExpression => _options.Connect([this]);

    /// <summary>The endpoint for clients: that of <see cref="PrimaryPort"/>, if there is one.</summary>
    public EndpointReference PrimaryEndpoint => new(this, PrimaryPort is null ? ClientEndpoint : RelayEndpoint);

    /// <summary>The host of <see cref="PrimaryEndpoint"/>: the IPv4 address, by which nodes name each other, too.</summary>
    public EndpointReferenceExpression HostExpression => PrimaryEndpoint.Property(EndpointProperty.IPV4Host);

    /// <summary>The port of <see cref="PrimaryEndpoint"/>.</summary>
    public EndpointReferenceExpression PortExpression => PrimaryEndpoint.Property(EndpointProperty.Port);

    /// <summary>The password of the default user; null if there is none.</summary>
    public ParameterResource? PasswordParameter => _options.Password;

    /// <summary><c>redis://:password@host:port</c>, for clients in other languages.</summary>
    public ReferenceExpression UriExpression => _options.Uri(this);

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        _options.Properties(this);

    HexadOptions IHexadResource.Options => _options;

    internal int DashboardPort { get; } = FreePorts.Take();

    /// <summary>The port of the cluster bus; 0 if the server is not in a cluster.</summary>
    internal int BusPort { get; init; }

    /// <summary>The first <c>nodes.conf</c> of a node of a cluster.</summary>
    internal string? NodeList { get; set; }

    /// <summary>Writes the files that the server needs in a folder. Returns the arguments for "dotnet".</summary>
    internal async Task<string[]> Prepare(string folder, CancellationToken cancellation)
    {
        Directory.CreateDirectory(folder);
        string runtime = Path.Combine(folder, "runtime.json"), config = Path.Combine(folder, "hexad.conf");
        await File.WriteAllTextAsync(runtime, RuntimeConfig, cancellation).ConfigureAwait(false);
        await WriteConfig(config, folder, cancellation).ConfigureAwait(false);
        // A node that starts again has its own list.
        string nodes = Path.Combine(folder, "nodes.conf");
        string? list = SentinelPort is null ? NodeList : NewCluster.AsSingleShard(NodeList!, _options.Databases);
        if (list is not null && !File.Exists(nodes))
            await File.WriteAllTextAsync(nodes, NewCluster.WithKeyGroups(list, _options.KeyGroups), cancellation).ConfigureAwait(false);
        return ["exec", "--runtimeconfig", runtime, typeof(HexadResource).Assembly.Location, config];
    }

    private async Task WriteConfig(string path, string folder, CancellationToken cancellation)
    {
        (string, string)[] own =
        [
            ("bind", HexadOptions.Host), ("port", $"{Port}"), ("metrics-port", $"{DashboardPort}"), ("dir", folder), ("hotkey-top-k", "10"),
        ];
        (string, string)[] cluster = BusPort == 0 ? []
            : [("cluster-enabled", "yes"), ("cluster-port", $"{BusPort}"), ("cluster-node-timeout", "5000")];
        (string, string)[] shard = SentinelPort is null ? [] : [("cluster-single-shard", "yes"), ("sentinel-port", $"{SentinelPort}")];
        if (PrimaryPort is not null) shard = [.. shard, ("primary-port", $"{PrimaryPort}")];
        (string, string)[] all = [.. own, .. cluster, .. shard, .. await _options.Lines(cancellation).ConfigureAwait(false)];
        string text = string.Concat(all.Select(static line => $"{line.Item1} {ConfigTokens.Quote(line.Item2)}\n"));
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        // It has the password.
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await using var file = new FileStream(path, options);
        await file.WriteAsync(Encoding.UTF8.GetBytes(text), cancellation).ConfigureAwait(false);
    }
}
