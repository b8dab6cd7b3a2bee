using System;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using Hexad.Client;

namespace Hexad.Chaos;

/// <summary>The servers of a run. Until it is made durable, it uses only commands that every Redis Cluster has.</summary>
internal sealed class Cluster(Network network, string[] command, Settings settings)
{
    private const int SlotCount = 16384, PollMs = 200;

    public Server[] Servers { get; } =
    [
        .. from shard in Enumerable.Range(0, settings.Shards)
           from member in Enumerable.Range(0, settings.Replicas + 1)
           let isOlder = settings.Older is not null && (shard + member) % 2 == 1
           select new Server(network, isOlder ? [settings.Older!, "server"] : command, settings, shard, member),
    ];

    /// <summary>The servers that are the primaries when a fault begins.</summary>
    public Server[] Heads => Array.FindAll(Servers, static server => server.Member == 0);

    public bool IsMixed => settings.Older is not null;

    public bool IsDurable { get; private set; }

    /// <summary>How often the tool has been asked to recover a shard.</summary>
    public int Takeovers { get; private set; }

    public Server[] MembersOf(int shard) => Array.FindAll(Servers, server => server.Shard == shard);

    public void Create()
    {
        Array.ForEach(Servers, static server => server.Start());
        Await(() => Array.Find(Servers, static server => server.Call("PING").IsError)?.Address);
        foreach (Server server in Servers.Where(static server => server.AheadMs > 0)) CheckClock(server);
        foreach (Server head in Heads)
        {
            int first = SlotCount * head.Shard / settings.Shards, end = SlotCount * (head.Shard + 1) / settings.Shards;
            head.Order(["CLUSTER", "ADDSLOTS", .. Enumerable.Range(first, end - first).Select(static slot => $"{slot}")]);
        }

        foreach ((int index, Server server) in Servers.Index()) server.Order("CLUSTER", "SET-CONFIG-EPOCH", $"{index + 1}");
        foreach (Server server in Servers[1..]) Servers[0].Order("CLUSTER", "MEET", server.Endpoint.Host, $"{server.Endpoint.Port}");
        foreach (Server replica in Servers.Except(Heads))
        {
            string id = Heads[replica.Shard].Call("CLUSTER", "MYID").Text;
            Await(() => replica.Call("CLUSTER", "REPLICATE", id) is { IsError: true } error ? error.Text : null);
        }

        AwaitRest();
    }

    /// <summary>Waits until all nodes agree, each shard has one primary, and its replicas follow it.</summary>
    public void AwaitRest() => Await(WhyNotAtRest);

    /// <summary>Waits until the replicas of a small cluster of Hexad nodes vote. Until then none of them can take over.</summary>
    public void AwaitVoters() => Await(() => settings.Shards >= 3 || Servers.Length < 3
        || Servers.All(static server => server.Field("cluster_voters", "CLUSTER", "INFO") != "") ? null : "the replicas do not vote");

    public void MakeDurable()
    {
        foreach (Server head in Heads) Await(() => head.Call("CLUSTER", "DURABILITY", "ON") is { IsError: true } error ? error.Text : null);
        IsDurable = true;
        AwaitRest();
    }

    /// <summary>Waits until all members of a durable shard say that it has lost data, and lets the cluster tool recover it.</summary>
    public void AcceptLoss(int shard)
    {
        Server[] members = MembersOf(shard);
        Await(() => Array.Find(members, static member => member.Durability("state") != "stopped" || member.Durability("waits_for") != ""
            || member.Field("loading", "INFO", "persistence") != "0") is { } other ? $"{other.Address} has not stopped" : null);
        Takeovers++;
        RunTool("recover", members[0].Address);
    }

    public void SwitchLogOn() => RunTool("changes", Servers[0].Address, "on");

    /// <summary>Gives the role of the primary back to a head, so that each fault meets the same layout with every server.</summary>
    public void HandBack(Server head)
    {
        Await(() => head.IsPrimary() ? null : $"{head.Address} does not take over: {head.Call("CLUSTER", "FAILOVER").Text}", pollMs: 1000);
        AwaitRest();
    }

    /// <summary>Waits until <paramref name="obstacle"/> returns null.</summary>
    public void Await(Func<string?> obstacle, int pollMs = PollMs)
    {
        for (var clock = Stopwatch.StartNew(); ; Thread.Sleep(pollMs))
        {
            string? reason;
            try
            {
                reason = obstacle();
            }
            catch (ConnectionException failure)
            {
                reason = failure.Message;
            }

            if (reason is null) return;
            if (clock.ElapsedMilliseconds > settings.PatienceMs) throw new StuckException($"after {settings.PatienceMs} ms: {reason}");
        }
    }

    private static void CheckClock(Server server)
    {
        long beforeMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        long[] time = [.. server.Call("TIME").Elements.Select(static part => long.Parse(part.Text))];
        if ((time[0] * 1000) + (time[1] / 1000) + 1 < beforeMs + server.AheadMs)
            throw new SetupException($"the clock of {server.Address} is not ahead: --skew needs Debian's libfaketime");
    }

    private void RunTool(params string[] arguments)
    {
        Processes.Outcome outcome = Processes.Shell.Run(command[0], ["cli", "--cluster", .. arguments, "--cluster-yes"]);
        if (outcome.Code != 0) throw new StuckException($"{arguments[0]} has failed:\n{outcome.Output}{outcome.Error}");
    }

    private string? WhyNotAtRest()
    {
        Server[] primaries = Array.FindAll(Servers, static server => server.IsPrimary());
        if (!primaries.Select(static primary => primary.Shard).SequenceEqual(Enumerable.Range(0, settings.Shards)))
            return $"the primaries are {string.Join(", ", primaries.Select(static primary => primary.Address))}";
        foreach (Server server in Servers)
        {
            if (server.Field("cluster_state", "CLUSTER", "INFO") != "ok") return $"the cluster is down for {server.Address}";
            string nodes = server.Call("CLUSTER", "NODES").Text;
            string[][] lines = [.. nodes.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split(' '))];
            bool Knows(Server other) => lines.Any(line => line.Length > 2 && line[1].StartsWith(other.Address + "@")
                && line[2].Replace("myself,", "") == (primaries.Contains(other) ? "master" : "slave"));
            if (!Servers.All(Knows)) return $"{server.Address} sees\n{nodes}";
            if (IsDurable && server.Durability("state") is not ("primary" or "in-sync") and var state)
                return $"{server.Address} is {state}";
            if (IsDurable && server.Durability("voter_machines") != $"{Network.MachineCount}") return $"{server.Address} lacks voters";
            if (primaries.Contains(server)) continue;
            bool follows = server.Field("master_link_status", "INFO", "replication") == "up"
                && server.Field("master_port", "INFO", "replication") == $"{primaries[server.Shard].Endpoint.Port}";
            if (!follows) return $"{server.Address} does not follow its primary";
        }

        return null;
    }
}
