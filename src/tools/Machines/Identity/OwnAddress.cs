using System;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The address in a machine's settings. After a boot, DHCP or a VPN may bring it late, or bring another.</summary>
internal static class OwnAddress
{
    private const int LookEveryMs = 500;

    /// <summary>Whether this machine has an address. It tries to listen, since the package's unit may not list the interfaces.</summary>
    public static bool IsPresent(string address)
    {
        try
        {
            Ambient.Listen(new Endpoint(address, 0)).Dispose();
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressNotAvailable)
        {
            return false;
        }
    }

    /// <summary>Null if the machine has its address.</summary>
    public static Finding? Absence(MachineDirectory machine, CommandText commands)
    {
        string address = machine.Settings.Address;
        if (IsPresent(address)) return null;
        AdvisedCommand change = commands.ForMachine("address", Placeholder.Ip).If(Precondition.AddressChanged, address);
        return Finding.Fault(FindingCode.AddressAbsent, address, $"This machine does not have its address {address}.",
            "Its service waits for that before it starts the nodes.", "If the machine has a new one, run '" + change + "'.");
    }

    public static void Require(MachineDirectory machine, CommandText commands)
    {
        if (Absence(machine, commands) is { } absence) throw new MachineException($"{absence.Problem} {absence.Reason}\n{absence.Remedy}");
    }

    /// <summary>Waits until the machine has its address; false if a signal stops the service first.</summary>
    public static bool Await(MachineDirectory machine, Action<string> log)
    {
        if (Absence(machine, CommandText.Plain) is not { } absence) return true;
        using var stopping = new CancellationTokenSource();
        using IDisposable terminate = Ambient.OnSignal(PosixSignal.SIGTERM, stopping.Cancel),
            interrupt = Ambient.OnSignal(PosixSignal.SIGINT, stopping.Cancel),
            reload = Ambient.OnSignal(PosixSignal.SIGHUP, static () => { });
        log($"{absence.Problem} {absence.Reason} {absence.Remedy}");
        // Otherwise the boot and "systemctl start" would wait too, and with them whatever brings the address.
        Systemd.Notify($"READY=1\nSTATUS=Waiting for the address {machine.Settings.Address}", log);
        while (!stopping.IsCancellationRequested && !IsPresent(machine.Settings.Address))
            Ambient.SleepUnlessCanceled(LookEveryMs, stopping.Token);
        return !stopping.IsCancellationRequested;
    }
}
