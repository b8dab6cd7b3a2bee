using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The source of an import: one server or a cluster of three, with a password.</summary>
internal sealed class OldServers
{
    public const string Password = "oldsecret";

    private const int FormMs = 60_000;

    /// <param name="world">The simulator.</param>
    /// <param name="hosts">One address, or three.</param>
    /// <param name="options">Further lines of their configuration.</param>
    public OldServers(VirtualWorld world, string[] hosts, string options = "")
    {
        Machines = Array.ConvertAll(hosts, host => world.AddMachine(host, balancer: ""));
        string mode = hosts.Length > 1 ? "yes" : "no";
        foreach (Machine machine in Machines)
        {
            machine.Install($"requirepass {Password}\nmasterauth {Password}\n"
                + $"save \"\"\nrepl-diskless-sync-delay 0\ncluster-enabled {mode}\n{options}");
        }

        Ambient.Sleep(100);
        if (hosts.Length > 1)
        {
            ITool create = world.StartTool(
                ["-a", Password, "--cluster", "create", .. Machines.Select(static it => $"{it}"), "--cluster-yes"], "");
            ClusterLife.Require(create.WaitForExit(FormMs) && create.ExitCode == 0, Rule.NoDeadEnd, create.Output);
        }

        ClusterLife.Eventually(Rule.NoDeadEnd, FormMs, Refusal);
    }

    /// <summary>Keys that are on three different shards.</summary>
    public static string[] Tags => ["{a}", "{b}", "{c}"];

    public Machine[] Machines { get; }

    public string Url => $"redis://:{Password}@{Machines[0]}";

    /// <summary>Sends a command to the server that has its key.</summary>
    public Reply Call(params string[] command)
    {
        Reply reply = Call(Machines[0].Endpoint, command);
        return reply.IsError && reply.Text.Split(' ') is ["MOVED", _, var address] && Endpoint.TryParse(address, out Endpoint owner)
            ? Call(owner, command) : reply;
    }

    /// <summary>Gives a node the slot of a key, unless it has that.</summary>
    public static void MoveSlot(string key, Machine target)
    {
        string slot = Call(target.Endpoint, ["CLUSTER", "KEYSLOT", key]).Text;
        if (Redirection() is not null) Call(target.Endpoint, ["CLUSTER", "MIGRATION", "IMPORT", slot, slot]);
        ClusterLife.Eventually(Rule.NoDeadEnd, FormMs, Redirection);

        string? Redirection() => Call(target.Endpoint, ["EXISTS", key]) is { IsError: true } reply ? reply.Text : null;
    }

    /// <summary>It keeps its data and its history.</summary>
    public void Restart(Machine machine)
    {
        Call(machine.Endpoint, ["SHUTDOWN", "SAVE", "NOW"]);
        ClusterLife.Eventually(Rule.NoDeadEnd, FormMs, () =>
        {
            machine.Start();
            return Refusal();
        });
    }

    /// <summary>Null if all servers accept writes.</summary>
    public string? Refusal() => Tags.Select(tag => Call("DEL", $"{tag}none")).Where(static reply => reply.IsError)
        .Select(static reply => $"the source replies: {reply.Text}").FirstOrDefault();

    public IEnumerable<string> Keys() =>
        Machines.SelectMany(static it => Call(it.Endpoint, ["KEYS", "*"]).Elements, static (_, key) => key.Text);

    private static Reply Call(Endpoint server, string[] command) => MovingClients.Call(server, new Credentials(null, Password), command);
}
