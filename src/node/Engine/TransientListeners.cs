using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine;

/// <summary>
/// The listeners that come and go with the node's state. The kernel gives each listener of a shared port some of the new connections, so a
/// node listens there only while it can serve: not while it loads its files or shuts down, nor outside a cluster. An isolated node can
/// close <c>primary-port</c>, shared or not. A port that is taken is tried again, and never ends the node.
/// </summary>
internal sealed class TransientListeners(
    ServingModule serving, ClusterModule cluster, Listeners listeners, Action<Predicate<Link>> endRelays) : IModule
{
    private const int LookEveryMs = 1000;
    private readonly NodeState _node = serving.State;
    private readonly List<Listener> _open = [], _opening = [];
    private readonly HashSet<Endpoint> _failed = [];
    private Situation _followed;
    private MonotonicMs _nextLook;

    // A tool that has seen the node ready expects the port to be open.
    public MonotonicMs NextWake => Present != _followed && IsSettled ? _node.Now.Monotonic : new(long.MaxValue);

    /// <summary>The ports on which the node wants to listen, and cannot.</summary>
    public IEnumerable<int> Unavailable => _failed.Select(static place => place.Port).Distinct().Order();

    private bool IsSettled => _opening.Count == 0 && listeners.IsSettled;

    private bool IsFitToShare => listeners.IsReady && !_node.IsStopping && cluster.IsStarted && cluster.Machine.Slots.Assigned > 0
        && !_node.Options.PrimaryPortClosed;

    private Situation Present => new(!_node.Options.PrimaryPortShared || IsFitToShare, cluster.Reach.ClosesPort,
        _node.Options.PrimaryPortPlain, _node.Options.SentinelPort, _node.Options.SentinelPortTarget);

    public void Start() => _followed = Present;

    public void Tick()
    {
        (Situation before, Situation present) = (_followed, Present);
        if (!IsSettled || (present == before && _node.Now.Monotonic < _nextLook)) return;
        (_followed, _nextLook) = (present, _node.Now.Monotonic + LookEveryMs);
        if (present.IsIsolated != before.IsIsolated) LogIsolation(present.IsIsolated);
        if (present.IsIsolated) _open.AddRange(listeners.HandOverPrimaryPort());
        if (listeners.HasTransient) MoveListeners(present);
        // Replies that wait for a commit would keep the connections of an isolated node open.
        if (present.IsIsolated && !before.IsIsolated) Disconnect(CloseMode.Now);
        else if (present.PlainPort != before.PlainPort) Disconnect(CloseMode.AfterFlush);
    }

    /// <summary>Whether a connection has come in at a <c>primary-port</c> that is closed to its clients now.</summary>
    public bool Excludes(Link link) => link.Listener is { LeadsToPrimary: true, At.Port: var port }
        && (cluster.Reach.ClosesPort || (port != _node.Options.PrimaryPort && port != _node.Options.PrimaryPortPlain));

    public bool IsOpening(Listener listener) => _opening.Contains(listener);

    /// <summary>The host has opened a listener, or could not.</summary>
    public void Opened(Listener listener, string? error)
    {
        Invariant.That(IsOpening(listener));
        _opening.Remove(listener);
        string name = $"{(listener.IsShared ? "the shared " : "")}{(listener.LeadsToPrimary ? "primary" : "sentinel")}-port {listener.At}";
        if (error is null)
        {
            _open.Add(listener);
            _failed.Remove(listener.At);
            _node.Host.Log(LogLevel.Notice, $"Accepting connections on {name}");
        }
        else if (!listener.Optional && _failed.Add(listener.At))
        {
            string need = listener.IsShared ? "All nodes on it need primary-port-shared yes, and must run as the same user on Linux. " : "";
            _node.Host.Log(LogLevel.Warning, $"Could not listen on {name}: {error}. {need}Trying again every second.");
        }
    }

    private void LogIsolation(bool isIsolated) => _node.Host.Log(LogLevel.Warning, isIsolated
        ? "This node reaches no shard that serves. It closes primary-port until it does (primary-port-close-when-isolated)."
        : "primary-port is no longer closed for isolation.");

    private void MoveListeners(Situation present)
    {
        Listener[] wanted = [.. listeners.Transient().Where(listener => present.IsFit && !(present.IsIsolated && listener.LeadsToPrimary))];
        _failed.IntersectWith(wanted.Select(static listener => listener.At));
        foreach (Listener outdated in _open.ExceptBy(wanted.Select(PlaceOf), PlaceOf).ToList())
        {
            _open.Remove(outdated);
            _node.Host.StopListening(outdated);
        }

        foreach (Listener missing in wanted.ExceptBy(_open.Select(PlaceOf), PlaceOf))
        {
            _opening.Add(missing);
            _node.Host.Listen(missing);
        }
    }

    private void Disconnect(CloseMode mode)
    {
        endRelays(Excludes);
        foreach (Session session in serving.Sessions.ToArray())
            if (session.Link is { } link && Excludes(link)) serving.Sessions.Close(session, mode);
    }

    private static (Endpoint, LinkKind, bool) PlaceOf(Listener listener) => (listener.At, listener.Kind, listener.UsesTls);

    private readonly record struct Situation(bool IsFit, bool IsIsolated, int PlainPort, int SentinelPort, SentinelTarget Target);
}
