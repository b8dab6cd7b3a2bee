using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hardware = Hexad.Simulator.Virtual.Machine;

namespace Hexad.Life;

/// <summary>What a platform gives the containers of one cluster: names, the list of peers, secrets and the command.</summary>
internal sealed class Deployment(VirtualWorld world, string prefix, int size)
{
    public const string PeersFile = "/etc/hexad/peers", SecretsFolder = "/run/secrets";

    /// <summary>How many names the list of peers has. Containers see a change after <see cref="Mount"/>.</summary>
    public int Size { get; set; } = size;

    public Dictionary<string, string> Secrets { get; } = new() { ["join-key"] = $"{prefix}-0123456789abcdefghij", ["password"] = "first" };

    /// <summary>Further options of <c>hexad run</c>.</summary>
    public List<string> Options { get; } = [];

    /// <summary>Its further variables.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>For how long a name still leads to the former address of a container that starts.</summary>
    public int StaleMs { get; set; }

    public string Peers => string.Join(',', Enumerable.Range(0, Size).Select(NameOf));

    public string NameOf(int ordinal) => $"{prefix}-{ordinal}.{prefix}";

    /// <summary>The first process of the container on a machine; null if none runs.</summary>
    public VirtualTool? ProcessOn(Hardware machine) => world.ToolsOn(machine).FirstOrDefault(static tool => tool.Arguments is ["run", ..]);

    public void Mount(Hardware machine)
    {
        machine.Disk.MakeFolder(Path.GetDirectoryName(PeersFile)!);
        machine.Disk.MakeFolder(SecretsFolder);
        machine.Disk.Place(PeersFile, Encoding.UTF8.GetBytes(Peers.Replace(',', '\n')));
        foreach ((string name, string text) in Secrets) machine.Disk.Place($"{SecretsFolder}/{name}", Encoding.UTF8.GetBytes(text + "\n"));
    }

    public VirtualTool Start(Hardware machine, int ordinal)
    {
        if (!machine.IsOn) machine.SwitchOn();
        Mount(machine);
        world.World.Names.Set(NameOf(ordinal), machine.Address, StaleMs);
        VirtualTool run = world.StartHexad(machine, ["run", "--peers", PeersFile, "--secrets", SecretsFolder, .. Options], Stream.Null,
            new JournalStream(world, machine));
        run.Variables.Clear();
        run.Variables["HEXAD_NAME"] = NameOf(ordinal);
        foreach ((string name, string value) in Variables) run.Variables[name] = value;
        return run;
    }

    /// <summary>The job that a chart runs before and after an update. It has the secrets, and no volume.</summary>
    public VirtualTool StartHook(params string[] options)
    {
        Mount(world.Desk);
        return world.StartHexad(world.Desk, ["apply", "--peers", Peers, "--secrets", SecretsFolder, .. options], Stream.Null);
    }

    /// <summary>The status line of the reply to a probe, such as 200; 0 without a reply.</summary>
    public static int Probe(string address, string name)
    {
        try
        {
            var options = new ConnectOptions { ConnectTimeoutMs = 1000, ReplyTimeoutMs = 1000 };
            using var web = Connection.Open(new Endpoint(address, Machine.MetricsPort), options);
            web.Raw(Encoding.ASCII.GetBytes($"GET /health/{name} HTTP/1.0\r\n\r\n"));
            web.Flush();
            return int.Parse(web.ReadRaw("HTTP/1.1 200".Length)[^3..], provider: null);
        }
        catch (ConnectionException)
        {
            return 0;
        }
    }
}
