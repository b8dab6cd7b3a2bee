using System;
using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading.Tasks;
using Hexad.Client;


namespace Hexad.Machines;

/// <summary>Listens on the ports of a future machine. That shows that they are free, and lets other machines try them.</summary>
internal sealed class MachinePorts : IDisposable
{
    private const int ConnectTimeoutMs = 3000;
    private readonly List<IListener> _listeners = [];
    private readonly MachineSettings _settings;

    /// <param name="settings">Those of the machine.</param>
    /// <param name="inheritedPort">A port whose present server the machine will replace, or 0.</param>
    public MachinePorts(MachineSettings settings, int inheritedPort)
    {
        _settings = settings;
        int[] all =
            [settings.Port, settings.TlsPort, .. BetweenMachines(settings), .. Enumerable.Range(settings.MetricsPort, settings.NodeCount)];
        foreach (int port in all.Except([inheritedPort]))
        {
            try
            {
                _listeners.Add(Ambient.Listen(new Endpoint(settings.Address, port)));
            }
            catch (SocketException e)
            {
                Dispose();
                throw new MachineException(e.SocketErrorCode == SocketError.AddressNotAvailable
                    ? $"{settings.Address} is not an address of this machine. Name one with --address."
                    : $"Cannot listen on port {port} of {settings.Address}: {e.Message}.");
            }
        }
    }

    /// <summary>The ports that must be open between the machines, as ranges.</summary>
    public static string Ranges(MachineSettings settings)
    {
        (int first, int last) = (settings.Port, settings.Port + settings.NodeCount);
        return $"{settings.TlsPort}-{last} and {first + MachineSettings.BusOffset}-{last + MachineSettings.BusOffset}";
    }

    /// <summary>The ports of another machine that this one cannot connect to.</summary>
    public static string[] ClosedAt(MachineSettings settings, string address)
    {
        Task<string?>[] probes =
            [.. BetweenMachines(settings).Select(port => Ambient.Start(() => IsOpen(new Endpoint(address, port)) ? null : $"{port}"))];
        return [.. probes.Select(Ambient.ResultOf).OfType<string>()];
    }

    /// <summary>Throws unless a standby can connect to all ports of this machine of its source.</summary>
    public static void CheckSource(MachineSettings source)
    {
        string[] closed = ClosedAt(source, source.Address);
        if (!IsOpen(new Endpoint(source.Address, source.TlsPort))) closed = [$"{source.TlsPort}", .. closed];
        Require(source, closed, "This machine", source.Address);
    }

    public static bool IsOpen(Endpoint endpoint)
    {
        try
        {
            Connection.Open(endpoint, new ConnectOptions { ConnectTimeoutMs = ConnectTimeoutMs }).Dispose();
            return true;
        }
        catch (ConnectionException)
        {
            return false;
        }
    }

    /// <summary>The address from which this machine connects to another.</summary>
    public static string AddressTowards(Endpoint other)
    {
        using Connection connection = Connection.Open(other, new ConnectOptions { ConnectTimeoutMs = ConnectTimeoutMs });
        return connection.Local!.Address.ToString();
    }

    /// <summary>Those at which other machines may reach this one. A link-local address serves only to leave the host.</summary>
    public static IPAddress[] Reachable() => Array.FindAll(MachineSystem.Current.Addresses(),
        static address => !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal && address.GetAddressBytes() is not [169, 254, _, _]);

    /// <summary>The same, but only those of IPv4 if there are any.</summary>
    public static IPAddress[] Preferred() =>
        Array.FindAll(Reachable(), static it => it.AddressFamily == AddressFamily.InterNetwork) is [_, ..] old ? old : Reachable();

    /// <summary>The only preferred address of this machine. Among several, a guess could choose the public one.</summary>
    public static string OnlyAddress() => Preferred() is [var only] ? only.ToString() : throw new MachineException(
        "Name the address at which the other machines reach this one, with --address. "
        + $"It has {string.Join(", ", Reachable().DefaultIfEmpty(IPAddress.Loopback))}.");

    /// <summary>
    /// Throws if a port is closed in either direction between this machine and one that answers. Returns the machines that do not: a
    /// dead one must not prevent its own replacement.
    /// </summary>
    public List<string> CheckWith(Invitation invitation)
    {
        List<string> silent = [];
        foreach (Endpoint service in invitation.Services.Where(service => service.Host != _settings.Address))
        {
            string[] closed = ClosedAt(_settings, service.Host);
            if (closed.Length == BetweenMachines(_settings).Length)
            {
                silent.Add(service.Host);
                continue;
            }

            Require(_settings, closed, "This machine", service.Host);
            closed = Peers.Send(service, invitation.Tls, "PROBE", invitation.Secrets[MachineSecrets.ServiceKey], _settings.Address);
            Require(_settings, closed, service.Host, $"this machine, {_settings.Address}");
        }

        return silent;
    }

    public void Dispose()
    {
        foreach (IListener listener in _listeners) listener.Dispose();
    }

    private static int[] BetweenMachines(MachineSettings settings) =>
    [
        .. Enumerable.Range(settings.Port + 1, settings.NodeCount),
        .. Enumerable.Range(settings.Port + MachineSettings.BusOffset, settings.NodeCount + 1),
    ];

    private static void Require(MachineSettings settings, string[] closed, string from, string to)
    {
        if (closed.Length == 0) return;
        throw new MachineException($"{from} cannot connect to {(closed.Length == 1 ? "port" : "the ports")} {string.Join(", ", closed)} "
            + $"of {to}. Open {Ranges(settings)} between all machines.");
    }
}
