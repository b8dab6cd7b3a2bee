using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The allocator of the tests' ports. Two ranges lock each other out as two programs do.</summary>
public sealed class PortRangeTests
{
    private const int Size = 4 * PortRange.BlockSize;

    // The locks of the ports from FreePorts are taken, so these tests use the bus ports that come with them.
    private readonly int _first = (FreePorts.Take(Size + PortRange.BlockSize) / PortRange.BlockSize * PortRange.BlockSize)
        + PortRange.BlockSize + 10_000;

    [Fact]
    public void Two_programs_never_get_the_same_port_although_nothing_listens_yet()
    {
        using PortRange one = Range(), other = Range();
        HashSet<int> ones = [], others = [];
        for (int i = 0; i < 2 * Size; i++)
        {
            ones.UnionWith(Enumerable.Range(one.Take(3), 3));
            others.UnionWith(Enumerable.Range(other.Take(2), 2));
        }

        Assert.Empty(ones.Intersect(others));
    }

    [Fact]
    public void The_ports_of_a_program_are_free_when_it_has_ended()
    {
        using PortRange other = Range();
        using (PortRange one = Range())
        {
            one.Take(Size);
            Assert.Throws<InvalidOperationException>(() => other.Take(1));
        }

        // A child that another test is starting holds the locks until it runs its program.
        Patience.Until(() => Record.Exception(() => other.Take(Size)) is null, "the locks are released");
    }

    [Fact]
    public void A_port_is_passed_over_if_a_server_or_outgoing_connections_use_it_or_its_bus_port()
    {
        const int Offset = Size / 2;
        using var server = new TcpListener(IPAddress.Loopback, _first + Offset);
        server.Start();
        using var range = new PortRange(_first, _first + Offset, [0, Offset]) { Outgoing = (_first + Offset + 3, 65_535) };
        Assert.Equal([_first + 1, _first + 2], Enumerable.Range(0, Size).Select(_ => range.Take(1)).Distinct().Order());
        Assert.Contains("ip_local_port_range", Assert.Throws<InvalidOperationException>(() => range.Take(3)).Message);
    }

    private PortRange Range() => new(_first, _first + Size, [0]);
}
