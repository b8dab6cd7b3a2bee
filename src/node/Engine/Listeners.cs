using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine;

/// <summary>
/// The listening sockets for clients, monitoring tools and the cluster bus, from the options <c>bind</c>, <c>port</c>, <c>tls-port</c>,
/// <c>metrics-port</c>, <c>cluster-port</c>, <c>tls-cluster</c> and <c>unixsocket</c>.
/// </summary>
internal sealed class Listeners(NodeState node) : IModule
{
    private readonly List<Listener> _open = [];
    private int _waiting;
    private bool _failed;
    private bool _hasData;
    private Action<bool>? _moved;
    private Action? _whenBusIsOpen;

    public MonotonicMs NextWake => new(long.MaxValue);

    /// <summary>Whether the ports are open, and the data has been loaded.</summary>
    public bool IsReady => _hasData && node.IsListening;

    /// <summary>Whether the ports have been opened, and none is being moved.</summary>
    public bool IsSettled => node.IsListening && _waiting == 0;

    /// <summary>Whether <c>primary-port</c> is left to <see cref="TransientListeners"/>.</summary>
    public bool HasTransient { get; private set; } = node.Options.PrimaryPortShared;

    private bool IsSentinelPortShared => node.Options is { PrimaryPortShared: true, SentinelPortTarget: not SentinelTarget.Port };

    /// <summary>New listeners for the ports that are left to <see cref="TransientListeners"/>.</summary>
    public IEnumerable<Listener> Transient() => AllPlaces().Where(IsTransient).Select(ListenerAt);

    /// <summary>Leaves <c>primary-port</c> to the caller from now on, and returns its open listeners.</summary>
    public List<Listener> HandOverPrimaryPort()
    {
        Invariant.That(IsSettled);
        HasTransient = true;
        List<Listener> given = _open.FindAll(static listener => listener.LeadsToPrimary);
        _open.RemoveAll(given.Contains);
        return given;
    }

    public void Start()
    {
    }

    /// <summary>Opens the bus port. The node ends if that fails.</summary>
    public void OpenBus(Action then)
    {
        _whenBusIsOpen = then;
        foreach (Place place in Places().Where(static p => p.Kind == LinkKind.BusInbound)) Listen(place);
        if (_waiting == 0) then();
    }

    /// <summary>Opens all others. The node ends if one that is required fails.</summary>
    public void OpenAll()
    {
        foreach (Place place in Places().Where(static p => p.Kind != LinkKind.BusInbound)) Listen(place);
        if (node.Options.UnixSocket is { } path)
        {
            _waiting++;
            node.Host.Listen(new Listener
            {
                Kind = LinkKind.Client,
                At = new Endpoint(path, 0),
                IsUnix = true,
                UnixMode = (int)node.Options.UnixSocketMode,
                UnixGroup = node.Options.UnixSocketGroup,
                Backlog = node.Options.TcpBacklog,
            });
        }

        if (_waiting == 0) RefuseToBeDeaf();
    }

    public void Tick()
    {
    }

    /// <summary>
    /// Closes the listeners that the options no longer name and opens new ones; reports whether all required ones are open. Existing
    /// connections are kept: through those of the bus, the other nodes learn the new ports.
    /// </summary>
    public void Move(Action<bool> moved)
    {
        Invariant.That(_moved is null);
        List<Place> missing = Places();
        for (int i = _open.Count - 1; i >= 0; i--)
        {
            Listener listener = _open[i];
            if (listener.IsUnix || missing.RemoveAll(p => p.IsAt(listener)) > 0) continue;
            _open.RemoveAt(i);
            node.Host.StopListening(listener);
        }

        _failed = false;
        if (missing.Count == 0)
        {
            moved(true);
            return;
        }

        _moved = moved;
        foreach (Place place in missing) Listen(place);
    }

    /// <summary>The host has opened a listener, or could not.</summary>
    public void Opened(Listener listener, string? error)
    {
        _waiting--;
        if (error is null) _open.Add(listener);
        else if (listener.IsUnix)
        {
            node.Host.Log(LogLevel.Warning, $"Failed opening Unix socket: {error}");
            node.Host.Exit(1);
            return;
        }
        else
        {
            node.Host.Log(LogLevel.Warning, $"Warning: Could not create server TCP listening socket {listener.At}: {error}");
            if (!listener.Optional && _moved is null)
            {
                string use = listener.Kind == LinkKind.BusInbound ? "cluster" : "TCP";
                node.Host.Log(LogLevel.Warning, $"Failed listening on port {listener.At.Port} ({use}), aborting: {error}");
                _failed = true;
                node.Host.Exit(1);
                return;
            }

            _failed |= !listener.Optional;
        }

        if (_waiting > 0) return;
        if (_moved is { } moved)
        {
            _moved = null;
            moved(!_failed);
        }
        else if (listener.Kind == LinkKind.BusInbound)
        {
            if (!_failed) _whenBusIsOpen!();
        }
        else if (_open.Exists(static l => l.Kind != LinkKind.BusInbound))
        {
            // The node is about to exit, although some of its addresses are free.
            if (_failed) return;
            node.IsListening = true;
            node.Host.Log(LogLevel.Notice, "Server initialized");
            SayIfReady();
        }
        else RefuseToBeDeaf();
    }

    /// <summary>The data has been loaded, before or after the ports were opened.</summary>
    internal void DataIsReady()
    {
        _hasData = true;
        SayIfReady();
    }

    // Scripts and test suites wait for this line, and then expect no LOADING.
    private void SayIfReady()
    {
        if (!IsReady) return;
        string bus = node.Options.ClusterEnabled ? $", cluster bus on port {node.Options.BusPort}" : "";
        IEnumerable<string> places = _open.Where(static l => l.Kind == LinkKind.Client)
            .Select(static l => l.IsUnix ? l.At.Address : l.At.ToString());
        node.Host.Log(LogLevel.Notice, $"Ready to accept connections tcp on {string.Join(", ", places)}{bus}");
    }

    /// <summary>No client could connect: the node exits with an error.</summary>
    private void RefuseToBeDeaf()
    {
        node.Host.Log(LogLevel.Warning,
            "Configured to not listen anywhere, exiting. Set 'port' or 'tls-port' and 'bind', or 'unixsocket'.");
        node.Host.Exit(1);
    }

    private List<Place> Places() => AllPlaces().FindAll(place => !IsTransient(place));

    private bool IsTransient(Place place) => place.LeadsToPrimary ? HasTransient : place.Kind == LinkKind.Sentinel && IsSentinelPortShared;

    private List<Place> AllPlaces()
    {
        bool namesPlainPort = node.Options.SentinelPortTarget == SentinelTarget.PrimaryPortPlain;
        var places = new List<Place>();
        foreach (string address in node.Options.Bind.Addresses)
        {
            bool isOptional = address.StartsWith('-');
            string bare = isOptional ? address[1..] : address;
            Add(LinkKind.Client, node.Options.Port, usesTls: false);
            Add(LinkKind.Client, node.Options.TlsPort, usesTls: true);
            Add(LinkKind.Web, node.Options.MetricsPort, usesTls: false);
            Add(LinkKind.Sentinel, node.Options.SentinelPort, node.UsesTlsOnOtherPorts && !namesPlainPort);
            Add(LinkKind.BusInbound, node.Options.ClusterEnabled ? node.Options.BusPort : 0, node.Options.TlsCluster);

            void Add(LinkKind kind, int port, bool usesTls)
            {
                if (port != 0) places.Add(new Place(kind, new Endpoint(bare, port), isOptional, usesTls, LeadsToPrimary: false));
            }
        }

        places.AddRange(PrimaryPlaces());
        return places;
    }

    private IEnumerable<Place> PrimaryPlaces()
    {
        IEnumerable<string> addresses = node.Options.PrimaryPortBind is [_, ..] own ? [own] : node.Options.Bind.Addresses;
        IEnumerable<Place> At(int port, bool usesTls) => port == 0 ? [] : addresses.Select(address => new Place(LinkKind.Client,
            new Endpoint(address.TrimStart('-'), port), IsOptional: address.StartsWith('-'), usesTls, LeadsToPrimary: true));
        return At(node.Options.PrimaryPort, node.UsesTlsOnOtherPorts).Concat(At(node.Options.PrimaryPortPlain, usesTls: false));
    }

    private void Listen(Place place)
    {
        _waiting++;
        node.Host.Listen(ListenerAt(place));
    }

    private Listener ListenerAt(Place place) => new()
    {
        Kind = place.Kind,
        At = place.At,
        UsesTls = place.UsesTls,
        LeadsToPrimary = place.LeadsToPrimary,
        IsShared = IsTransient(place) && node.Options.PrimaryPortShared,
        Backlog = node.Options.TcpBacklog,
        Optional = place.IsOptional,
    };

    private readonly record struct Place(LinkKind Kind, Endpoint At, bool IsOptional, bool UsesTls, bool LeadsToPrimary)
    {
        public bool IsAt(Listener listener) => listener.Kind == Kind && listener.At == At && listener.UsesTls == UsesTls;
    }
}
