using System.Collections.Generic;
using System.Linq;
using System.Net;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

/// <summary>
/// <c>hexad address</c> changes one line of the settings. All else follows from that in the service, also after an interruption: the
/// certificate and the nodes' options at its start, and the cluster's entries by <see cref="Registration"/>.
/// </summary>
internal static class AddressCommand
{
    private const int PatienceMs = 15_000, PollEveryMs = 200;

    public static readonly MachineCommand Command = new("address", "IP", """
        Changes this machine's IP address, and restarts its service. It keeps its data and its place in the cluster.
        Run it on each machine whose address has changed, in any order. If it is interrupted, run it again.
        """,
        [
            new("--peer", "IP", "The new address of another machine, if all have changed; can be repeated") { IsRepeatable = true },
            StopCommands.Yes,
            new("--no-start", "", "Leaves the service stopped"),
        ],
        Run)
    { Example = "10.0.1.1" };

    private static int Run(CommandLine line)
    {
        MachineDirectory machine = line.Machine;
        if (new ContainerFolder(machine).IsRunning)
            throw new MachineException("'hexad run' takes the address of its container at each start. Restart the container instead.");
        string address = Parse(line.Argument ?? throw new MachineException("Name the new IP address of this machine."));
        string[] peers = [.. line.Values("--peer").Select(Parse).Except([address])];
        bool staysUp = ContainerFolder.EndsWithService(machine);
        // Without its address, the service has no nodes yet, and reads the settings again while it waits.
        if (staysUp && OwnAddress.IsPresent(machine.Settings.Address) && address != machine.Settings.Address)
            throw new MachineException("A stop would end this container. Start it with the new address, and run this command then.");
        Check(line, address);

        var control = new ServiceControl(machine);
        if (ServiceLock.IsRunning(machine) && !staysUp) new StopCommands(line).StopForChange();
        if (ServiceUser.IsNeededFor(machine)) WriteAsService(address, peers);
        else Write(machine, address, peers);
        machine.Settings = machine.Settings with { Address = address };
        line.Print($"This machine has the address {address}. Give it to the clients, in their lists of sentinels, or to their balancer.");
        if (line.Has("--no-start")) return 0;

        line.ShowProgress(ServiceControl.Starting);
        control.Start();
        var identity = new MachineIdentity(machine);
        bool isRegistered = Polling.Until(() => identity.IsRegistered, PatienceMs, PollEveryMs);
        control.RequireRunning();
        line.Print(isRegistered ? $"The cluster has taken it over. See '{line.Typed("status --wait")}'."
            : "It has not reached a majority of its cluster yet, and keeps trying. If all machines have new addresses, run "
                + $"'hexad address IP --peer {address}' on each other one.");
        return 0;
    }

    private static string Parse(string text) =>
        IPAddress.TryParse(text, out IPAddress? address) && address.GetAddressBytes().Any(static part => part != 0)
        && (text.Contains(':') || JoinToken.IsAddress(text))
            ? $"{address}" : throw new MachineException($"'{text}' is not the IP address of a machine.");

    private static void Check(CommandLine line, string address)
    {
        MachineDirectory machine = line.Machine;
        if (!OwnAddress.IsPresent(address))
        {
            throw new MachineException($"{address} is not an address of this machine, which has "
                + $"{string.Join(", ", MachineSystem.Current.Addresses().AsEnumerable())}. Nothing was changed.");
        }

        var settings = MachineSettings.Parse(
            SettingsEdit.TextWith(machine, ("address", address)), machine.SettingsFile, machine.AcceptedSettings);
        var check = new ConfigCheck(machine, settings);
        MachineDirectory moved = check.Machine;
        IEnumerable<string> ofFiles = MachineMigration.IsDue(machine) ? [] : check.Faults;
        string[] faults = [.. ofFiles.Union(check.Nodes.Select(new ReturnCheck(moved, line.Commands).LackOfRoom).OfType<string>())];
        if (faults.Length > 0) throw new MachineException($"{string.Join('\n', faults)}\nNothing was changed.");
        if (address == machine.Settings.Address) return;
        if (SetupMarks.IsFounding(machine) && !machine.Settings.StartsAlone)
        {
            throw new MachineException($"The cluster is not formed yet, and has no data of its own. Run '{line.Typed("service stop")}' on "
                + "its machines, move their directories away, and begin again with 'hexad create'.");
        }

        new MachinePorts(moved.Settings, inheritedPort: 0).Dispose();
        CertificateSource files = moved.Certificates.Own.Source;
        if (moved.Certificates.AreOwn && moved.Certificates.Own.CheckOffer().Reason is { } fault)
            throw new MachineException($"{fault} Overwrite {files.CertificateFile} and {files.KeyFile} first. Nothing was changed.");
    }

    private static void Write(MachineDirectory machine, string address, string[] peers)
    {
        PeerSearch.Name(machine, peers);
        SettingsEdit.Write(machine, ("address", address));
    }

    private static void WriteAsService(string address, string[] peers)
    {
        if (!ServiceUser.TryRunHexad(["address", address, "--no-start", .. peers.Select(static peer => $"--peer={peer}")]))
            throw new MachineException("The user hexad cannot store the new address. The service is stopped.");
    }
}
