using System;
using System.Linq;
using System.Net.NetworkInformation;
using Hexad.Processes;

namespace Hexad.Chaos;

/// <summary>
/// Three machines, which are network namespaces on one bridge. The clients are in the namespace of the bridge, and reach every machine
/// whatever is cut between the machines. That is the case in which a primary acknowledges the most writes that it cannot keep.
/// </summary>
internal sealed class Network
{
    public const int MachineCount = 3;

    /// <summary>A file system in memory that only this run sees.</summary>
    public const string Folder = "/run";

    private Network()
    {
    }

    /// <summary>Sets up the machines. It refuses to touch any network but a new and empty one.</summary>
    public static Network Create()
    {
        if (Environment.ProcessId != 1 || NetworkInterface.GetIsNetworkAvailable())
            throw new SetupException("a run has to be the first process of new namespaces");
        Execute("mount", "-t", "tmpfs", "-o", "size=2g", "chaos", Folder);
        // libfaketime leaves its shared memory behind when a server is killed.
        Execute("mount", "-t", "tmpfs", "chaos", "/dev/shm");
        Execute("ip", "link", "set", "lo", "up");
        Execute("ip", "link", "add", "name", "hub", "type", "bridge");
        Execute("ip", "address", "add", "10.0.0.254/24", "dev", "hub");
        Execute("ip", "link", "set", "hub", "up");
        for (int machine = 0; machine < MachineCount; machine++)
        {
            string name = NameOf(machine);
            Execute("ip", "netns", "add", name);
            Execute("ip", "link", "add", "name", name, "type", "veth", "peer", "name", "eth0", "netns", name);
            Execute("ip", "link", "set", "dev", name, "master", "hub", "up");
            Execute("ip", "-n", name, "address", "add", $"{AddressOf(machine)}/24", "dev", "eth0");
            Execute("ip", "-n", name, "link", "set", "eth0", "up");
            Execute("ip", "-n", name, "link", "set", "lo", "up");
        }

        return new Network();
    }

    public static string AddressOf(int machine) => $"10.0.0.{machine + 1}";

    /// <summary>Makes a command run on a machine. The process keeps its id.</summary>
    public string[] On(int machine, params string[] command) => ["nsenter", $"--net={Folder}/netns/{NameOf(machine)}", "--", .. command];

    /// <summary>Drops the packets that a machine sends to the others, and unless the cut is one-way, those that it gets.</summary>
    public void Cut(int machine, bool isOneWay)
    {
        foreach (int other in Enumerable.Range(0, MachineCount).Where(other => other != machine))
        {
            Execute(On(other, "iptables", "-A", "INPUT", "-s", AddressOf(machine), "-j", "DROP"));
            if (!isOneWay) Execute(On(machine, "iptables", "-A", "INPUT", "-s", AddressOf(other), "-j", "DROP"));
        }
    }

    public void Heal()
    {
        for (int machine = 0; machine < MachineCount; machine++) Execute(On(machine, "iptables", "-F", "INPUT"));
    }

    private static string NameOf(int machine) => $"machine{machine}";

    private static void Execute(params string[] command)
    {
        Outcome outcome = Shell.Run(command[0], command[1..]);
        if (outcome.Code != 0) throw new SetupException($"{string.Join(' ', command)}: {outcome}");
    }
}
