using System;
using System.Collections.Generic;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Simulator.RealHost;

/// <summary>
/// Stands in for a cluster bus: the node connects to itself, and the two ends pass a counter back and forth. The signs of life that the
/// busy watch puts in between must leave both streams whole.
/// </summary>
internal sealed class BusEcho(HostWorld world, IHost host, SegmentPool pool, bool usesTls)
{
    private const long Sign = -1;

    private readonly Dictionary<Link, List<byte>> _input = [];
    private Link? _nextSender;
    private long _counter;

    public Listener Listener { get; } = new() { Kind = LinkKind.BusInbound, At = new Endpoint("127.0.0.1", 16379), UsesTls = usesTls };

    public bool IsOpen => _input.Count == 2;

    /// <summary>Whether the watch has sent a sign of life since this was cleared.</summary>
    public bool HasSigned { get; set; }

    public static bool Owns(Link link) => link.Kind != LinkKind.Client;

    public void Connect() => host.Connect(new Link(LinkKind.BusOutbound, pool) { Remote = Listener.At, UsesTls = usesTls });

    public void Opened(Link link)
    {
        _input.Add(link, []);
        _nextSender = IsOpen ? link : null;
        link.SignOfLife = () =>
        {
            HasSigned = true;
            return BitConverter.GetBytes(Sign);
        };
    }

    public void Received(Link link, ReadOnlySpan<byte> bytes)
    {
        List<byte> input = _input[link];
        for (input.AddRange(bytes); input.Count >= sizeof(long); input.RemoveRange(0, sizeof(long)))
        {
            long packet = BitConverter.ToInt64([.. input[..sizeof(long)]]);
            world.Require(packet == Sign || (packet == _counter && _nextSender is null), () => $"the bus gets {packet} for {_counter}");
            if (packet == Sign) world.Count(HostEvent.SignOfLife);
            else _nextSender = link;
        }
    }

    public void Tick()
    {
        if (_nextSender is not { } link) return;
        _nextSender = null;
        link.Output.Write(BitConverter.GetBytes(++_counter));
        link.Output.Release(link.Output.Written);
        host.Flush(link);
    }
}
