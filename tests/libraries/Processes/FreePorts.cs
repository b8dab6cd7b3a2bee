using System;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;

namespace Hexad.Processes;

/// <summary>
/// Ports that nobody listens on, on any address of this machine, nor on the bus ports above them. All lie below those
/// from which the system takes its own for outgoing connections, bus ports too. Each process begins elsewhere and no port
/// is given twice in a round, so that tests side by side rarely meet.
/// </summary>
public static class FreePorts
{
    private const int FirstWithSentinel = 11_000;
    private const int First = 12_000;
    private const int End = 21_000;
    private const int BusOffset = 10_000;
    private const int SentinelOffset = 20_000;
    private const int MaxCount = 100;
    private static int _taken = Environment.ProcessId * 97;

    /// <summary>The first of <paramref name="count"/> free ports in a row.</summary>
    public static int Take(int count = 1) => Take(count, First, End, [0, BusOffset]);

    /// <summary>The same for "hexad up --single-shard", whose nodes also have sentinel ports.</summary>
    public static int TakeWithSentinel(int count) => Take(count, FirstWithSentinel, First, [0, BusOffset, SentinelOffset]);

    private static int Take(int count, int lowest, int end, int[] offsets)
    {
        for (int tries = 0; tries < end - lowest; tries++)
        {
            // The same remainder for all, whatever their count: so nobody gets a port that another one has just been given.
            int before = (Interlocked.Add(ref _taken, count) - count) & int.MaxValue;
            int first = lowest + (before % (end - lowest - MaxCount));
            if (Enumerable.Range(first, count).All(port => offsets.All(offset => IsFree(port + offset)))) return first;
        }

        throw new InvalidOperationException($"There are no {count} free ports in a row");
    }

    private static bool IsFree(int port)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            probe.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
