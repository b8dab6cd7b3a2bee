using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;

using Hexad.Processes;

namespace Hexad.Bench.Harness;

/// <summary>The running servers, ours first, and the data that they have. They are kept for as long as cases can use them.</summary>
public sealed class Stage(IReadOnlyList<ServerCommand> commands, int serverCore, int loadCore) : IDisposable
{
    private const int FillBytes = 4 << 20;
    private const double IdleUs = 60;
    private readonly Requests _requests = new();
    private Certificates? _certificates;
    private List<string>? _options;
    private (Section, DataSize)? _data;

    /// <summary>The servers that get the load.</summary>
    public List<ServerUnderTest> Servers { get; } = [];

    /// <summary>Their replicas, if the section has some. They share a core with the load.</summary>
    public List<ServerUnderTest> Replicas { get; } = [];

    /// <summary>Starts the servers with the options of a section, unless they have them.</summary>
    public void Start(Section section)
    {
        if (_options?.SequenceEqual(section.Server) != true) Start(section.Server);
    }

    /// <summary>Gives the servers the options and the data of a section.</summary>
    public void Prepare(Section section, DataSize size)
    {
        Start(section);
        if (_data == (section, size)) return;
        _data = null;
        foreach (ServerUnderTest server in Servers.SelectMany(static server => server.Primaries)) server.Call("FLUSHALL", "SYNC");
        foreach (FillStep step in section.Fill)
        {
            ServerUnderTest[] able = [.. Servers.Where(server => server.Knows(step.Calls))];
            if (!section.HasSixNodes) Fill(able, step, size, _requests);
            for (int shard = 0; section.HasSixNodes && shard < SixNodes.Shards; shard++)
                Fill([.. able.Select(server => server.Primaries.ElementAt(shard))], step, size, _requests, shard);
        }

        _data = (section, size);
    }

    /// <summary>Notes that a case has changed the data.</summary>
    public void Spoil() => _data = null;

    /// <summary>
    /// Waits until the servers are idle. This includes work that they defer, and makes their CPU times exact: the kernel adds to
    /// the time of a running thread only now and then.
    /// </summary>
    public void Settle()
    {
        for (int tries = 0; tries < 2000; tries++)
        {
            double before = Servers.Concat(Replicas).Sum(static server => server.CpuUs());
            Thread.Sleep(1);
            if (Servers.Concat(Replicas).Sum(static server => server.CpuUs()) - before < IdleUs) return;
        }

        throw new CaseException("the servers do not become idle");
    }

    /// <summary>Runs a step that creates data; in a cluster, for the keys of one shard.</summary>
    public static void Fill(IReadOnlyList<ServerUnderTest> servers, FillStep step, DataSize size, Requests requests, int? shard = null)
    {
        int keys = step.Scope is "once" or "mishap" ? 1 : size.Keys, elements = step.Scope == "each-element" ? size.Elements : 1;
        int callBytes = requests.Encode(step.Calls, [new Draw(size, 0, 0, 0)], 1).Bytes.Length;
        LoadConnection[] connections =
            [.. servers.Select(server => new LoadConnection(server) { AllowsErrors = step.Scope == "mishap" })];
        try
        {
            IEnumerable<Draw> draws = Enumerable.Range(0, keys * elements).Select(i => new Draw(size, i, i / elements, i % elements))
                .Where(draw => shard is null || SixNodes.ShardOf(draw.Key) == shard);
            foreach (Draw[] part in draws.Chunk(Math.Max(1, FillBytes / callBytes)))
            {
                requests.Encode(step.Calls, part, Math.Clamp(FillBytes / 16 / callBytes, 1, 1000));
                foreach (LoadConnection connection in connections) connection.Run(requests);
            }
        }
        finally
        {
            foreach (LoadConnection connection in connections) connection.Dispose();
        }
    }

    /// <summary>Stops the servers.</summary>
    public void Dispose()
    {
        Stop();
        _certificates?.Dispose();
    }

    private void Start(List<string> options)
    {
        Stop();
        string[] plain = [.. options.Where(static option => option.Contains('=')).SelectMany(static option => ("--" + option).Split('='))];
        foreach (ServerCommand command in commands)
        {
            if (options.Contains("six-nodes"))
            {
                SixNodes.Start(command, serverCore, plain, hasPrimaryPort: options.Contains("primary-port"), Servers);
                continue;
            }

            int tlsPort = options.Contains("tls") ? FreePorts.Take() : 0;
            string[] tls = tlsPort == 0 ? [] :
                ["--tls-port", $"{tlsPort}", "--tls-auth-clients", "no", .. (_certificates ??= new Certificates()).ServerOptions];
            string[] cluster = options.Contains("cluster") ? ["--cluster-enabled", "yes"] : [];
            ServerUnderTest server = ServerUnderTest.Start(command, serverCore, [.. plain, .. tls, .. cluster]);
            Servers.Add(server);
            server.TlsPort = tlsPort;
            if (cluster.Length > 0) server.Call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            if (options.Contains("replica"))
                Replicas.Add(ServerUnderTest.Start(command, loadCore, "--replicaof", "127.0.0.1", $"{server.Port}"));
        }

        foreach (ServerUnderTest server in options.Contains("cluster") ? Servers : [])
            server.Await("cluster_state:ok", "CLUSTER", "INFO");
        foreach (ServerUnderTest replica in Replicas) replica.Await("master_link_status:up", "INFO", "replication");
        foreach (ServerUnderTest first in options.Contains("six-nodes") ? Servers : [])
            SixNodes.Complete(first, isDurable: options.Contains("durable") && first.Command.IsHexad);
        _options = options;
    }

    /// <summary>Stops the servers; the next section gets new ones.</summary>
    public void Stop()
    {
        foreach (ServerUnderTest server in Replicas.Concat(Servers)) server.Dispose();
        Servers.Clear();
        Replicas.Clear();
        (_options, _data) = (null, null);
    }
}
