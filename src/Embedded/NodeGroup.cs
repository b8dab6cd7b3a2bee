using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Core;
using Hexad.Host.Process;

using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hexad.Embedded;

/// <summary>
/// What the nodes of a cluster have in common: a temporary directory, a clock, a log, and their fate. If one fails, all stop, and every
/// further call throws its report.
/// </summary>
internal sealed class NodeGroup(HexadServerOptions options) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private HexadException? _failure;
    private bool _isDisposed;

    /// <summary>The temporary directory; empty before <see cref="Create"/>.</summary>
    internal string Folder { get; private set; } = "";

    internal HexadServerOptions Options { get; } = options;

    // A single server has nobody to take for dead, and reads the clock only when it has something to do.
    internal TimeProvider Clock { get; } = options is HexadClusterOptions ? new ProcessClock() : HostClock.Monotonic;

    internal ILogger Logger { get; } = options.Logger ?? NullLogger.Instance;

    internal Switchboard Switchboard { get; } = new();

    internal List<HexadNode> Nodes { get; } = [];

    /// <summary>The numbers of the nodes that the others cannot reach.</summary>
    internal IReadOnlySet<int> Isolated { get; private set; } = new HashSet<int>();

    /// <summary>Creates the nodes. They are not started yet, but have their ports.</summary>
    internal void Create(int count, int shards, byte firstAddress)
    {
        lock (_gate)
        {
            Check();
            Folder = Directory.CreateTempSubdirectory("hexad-").FullName;
            // macOS has only one loopback address.
            IPAddress AddressOf(int i) => Platform.IsNative ? new IPAddress([127, 0, 0, (byte)(firstAddress + i)]) : IPAddress.Loopback;
            for (int i = 0; i < count; i++) Nodes.Add(new HexadNode(this, i, AddressOf(i), i % shards));
        }
    }

    /// <summary>Separates these nodes from all others, and joins those that were separated before.</summary>
    internal async Task IsolateAsync(IReadOnlyCollection<HexadNode> nodes)
    {
        Isolated = nodes.Select(static node => node.Number).ToHashSet();
        await Task.WhenAll(Nodes.ConvertAll(static node => node.FollowPartitionAsync())).ConfigureAwait(false);
    }

    /// <summary>The numbers of the nodes that a node cannot reach.</summary>
    internal IReadOnlySet<int> UnreachableFrom(HexadNode node) => Isolated.Contains(node.Number)
        ? Nodes.Select(static other => other.Number).Where(number => !Isolated.Contains(number)).ToHashSet()
        : Isolated;

    /// <summary>Throws if a node has failed, or everything has been disposed.</summary>
    internal void Check()
    {
        if (_failure is { } failure) throw new HexadException(failure.Message, failure.InnerException);
        ObjectDisposedException.ThrowIf(_isDisposed, typeof(HexadCluster));
    }

    /// <summary>A node has failed. The first report is the one that matters: the others follow from it.</summary>
    internal void Fail(string report, Exception failure)
    {
        if (Interlocked.CompareExchange(ref _failure, new HexadException(report, failure), null) is not null) return;
        foreach (HexadNode node in Nodes) node.Abandon();
    }

    /// <summary>Kills all nodes and deletes their files. Throws if one had failed.</summary>
    public async ValueTask DisposeAsync()
    {
        await CleanUpAsync().ConfigureAwait(false);
        if (_failure is { } failure) throw new HexadException(failure.Message, failure.InnerException);
    }

    /// <summary>Kills all nodes and deletes their files.</summary>
    internal async Task CleanUpAsync()
    {
        lock (_gate)
        {
            if (_isDisposed) return;
            _isDisposed = true;
        }

        await Task.WhenAll(Nodes.ConvertAll(static node => node.EndAsync())).ConfigureAwait(false);
        if (Folder.Length > 0) Directory.Delete(Folder, recursive: true);
    }
}
