using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;

namespace Hexad.Processes;

/// <summary>
/// Hands out TCP ports from blocks that it has reserved. A port that is free now may not stay so until its server has started, or while
/// that restarts, so all programs agree on a lock: a block belongs to the one that has bound the UDP port with its first number. Like the
/// ports, such a lock is valid in one network namespace, and the system releases it when the program ends. After the end of the range, its
/// own ports are used again.
/// </summary>
/// <param name="first">The first port; a multiple of <see cref="BlockSize"/>.</param>
/// <param name="end">The port after the last.</param>
/// <param name="offsets">The distances from a port at which a server listens.</param>
public sealed class PortRange(int first, int end, int[] offsets) : IDisposable
{
    public const int BlockSize = 10;
    private const string OutgoingSetting = "/proc/sys/net/ipv4/ip_local_port_range";
    private readonly Dictionary<int, Socket> _locks = [];

    // Programs begin at different blocks, and so avoid the closing connections of their predecessors.
    private int _next = first + (Environment.ProcessId % ((end - first) / BlockSize) * BlockSize);

    /// <summary>The ports that the system gives to outgoing connections. None of them is handed out.</summary>
    public (int First, int Last) Outgoing { get; init; } = ReadOutgoing();

    /// <summary>The first of <paramref name="count"/> free ports in a row.</summary>
    /// <exception cref="InvalidOperationException">There are none.</exception>
    public int Take(int count)
    {
        lock (_locks)
        {
            for (int tries = 0; tries < end - first; tries++, _next++)
            {
                if (_next + count > end) _next = first;
                if (_next + count > end || !Enumerable.Range(_next, count).All(IsAvailable)) continue;
                _next += count;
                return _next - count;
            }
        }

        throw new InvalidOperationException($"There are no {count} free ports in a row from {first} to {end - 1}. " +
            $"Those from {Outgoing.First} to {Outgoing.Last} are left to outgoing connections (net.ipv4.ip_local_port_range).");
    }

    public void Dispose()
    {
        foreach (Socket held in _locks.Values) held.Dispose();
    }

    private bool IsAvailable(int port) => offsets.All(offset => port + offset < Outgoing.First || port + offset > Outgoing.Last)
        && TryReserve(port - (port % BlockSize)) && offsets.All(offset => IsFree(port + offset));

    private bool TryReserve(int block) =>
        _locks.ContainsKey(block) || (TryBind(SocketType.Dgram, IPAddress.Loopback, block) is { } held && _locks.TryAdd(block, held));

    private static bool IsFree(int port)
    {
        using Socket? probe = TryBind(SocketType.Stream, IPAddress.Any, port);
        return probe is not null;
    }

    private static Socket? TryBind(SocketType type, IPAddress address, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, type == SocketType.Dgram ? ProtocolType.Udp : ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(address, port));
            return socket;
        }
        catch (SocketException taken) when (taken.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            socket.Dispose();
            return null;
        }
    }

    private static (int, int) ReadOutgoing() =>
        File.Exists(OutgoingSetting) && File.ReadAllText(OutgoingSetting).Split() is [string low, string high, ..]
            ? (int.Parse(low), int.Parse(high)) : (49_152, 65_535);
}
