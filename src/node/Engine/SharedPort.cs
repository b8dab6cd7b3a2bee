using System.Collections.Generic;
using System.Linq;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine;

/// <summary>
/// Listens on <c>primary-port</c> together with other nodes of the machine. The kernel gives each listener a share of the new connections,
/// so a node listens only while it can serve: not while it loads its files or shuts down, nor outside a cluster.
/// </summary>
internal sealed class SharedPort(NodeState node, ClusterModule cluster, Listeners listeners) : IModule
{
    private const int LookEveryMs = 1000;
    private readonly List<Listener> _open = [];
    private readonly HashSet<Endpoint> _failed = [];
    private int _openingCount;
    private bool _wasFit;
    private MonotonicMs _nextLook;

    // A tool that has seen the node ready expects the port to be open.
    public MonotonicMs NextWake => _openingCount == 0 && IsFit != _wasFit ? node.Now.Monotonic : new(long.MaxValue);

    private bool IsFit => listeners.IsReady && !node.IsStopping && cluster.IsStarted && cluster.Machine.Slots.Assigned > 0
        && !node.Options.PrimaryPortClosed;

    public void Start()
    {
    }

    public void Tick()
    {
        bool isFit = IsFit;
        if (_openingCount > 0 || (isFit == _wasFit && node.Now.Monotonic < _nextLook)) return;
        (_wasFit, _nextLook) = (isFit, node.Now.Monotonic + LookEveryMs);
        Listener[] wanted = isFit ? [.. listeners.OfPrimaryPort()] : [];
        foreach (Listener outdated in _open.ExceptBy(wanted.Select(PlaceOf), PlaceOf).ToList())
        {
            _open.Remove(outdated);
            node.Host.StopListening(outdated);
        }

        foreach (Listener missing in wanted.ExceptBy(_open.Select(PlaceOf), PlaceOf))
        {
            _openingCount++;
            node.Host.Listen(missing);
        }
    }

    /// <summary>The host has opened a listener, or could not.</summary>
    public void Opened(Listener listener, string? error)
    {
        _openingCount--;
        if (error is null)
        {
            _open.Add(listener);
            _failed.Remove(listener.At);
            node.Host.Log(LogLevel.Notice, $"Accepting connections on the shared primary-port {listener.At}");
        }
        else if (_failed.Add(listener.At))
        {
            node.Host.Log(LogLevel.Warning, $"Could not listen on the shared primary-port {listener.At}: {error}. All nodes on it need "
                + "primary-port-shared yes, and must run as the same user on Linux. Trying again every second.");
        }
    }

    private static (Endpoint, bool) PlaceOf(Listener listener) => (listener.At, listener.UsesTls);
}
