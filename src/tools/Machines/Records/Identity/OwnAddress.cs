using System;
using System.Net.Sockets;

using Hexad.Client;
using Hexad.Control;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>The address in a machine's settings. After a boot, DHCP or a VPN may bring it late, or bring another.</summary>
internal static class OwnAddress
{
    private const int PollEveryMs = 500;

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
        string edit = machine.AcceptedSettings is { } former && former.Address != address
            ? $" At its last start, {machine.SettingsFile} had {former.Address}." : "";
        return Finding.Fault(FindingCode.AddressAbsent, address, $"This machine does not have its address {address}.",
            "Its service waits for that before it starts the nodes." + edit, "If the machine has a new one, run '" + change + "'.");
    }

    public static void Require(MachineDirectory machine, CommandText commands)
    {
        if (Absence(machine, commands) is { } absence) throw new MachineException($"{absence.Problem} {absence.Reason}\n{absence.Remedy}");
    }

    /// <summary>Waits until the machine has its address; false if a signal stops the service first.</summary>
    public static bool Await(MachineDirectory machine, INodeLauncher launcher, Action<string> log)
    {
        if (Absence(machine, CommandText.Verbs) is not { } absence) return true;
        log($"{absence.Problem} {absence.Reason} {absence.Remedy}");
        // Otherwise the boot and "systemctl start" would wait too, and with them whatever brings the address.
        launcher.Notify($"READY=1\nSTATUS=Waiting for the address {machine.Settings.Address}");
        while (!launcher.WaitForStop(PollEveryMs))
        {
            // "hexad address" changes the file without a stop, which would end a container.
            machine.Settings = machine.Reread().Settings;
            if (IsPresent(machine.Settings.Address)) return true;
        }

        return false;
    }
}
