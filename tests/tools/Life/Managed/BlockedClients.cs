using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A worker waits for a job at one server while another reboots. It must get the job or an error.</summary>
internal static class BlockedClients
{
    private const string Queue = $"{Contents.Sessions}jobs";
    private const int BlockMs = 500, SyncMs = 200, JobLifetimeMs = 30_000;

    /// <summary>A power failure closes no connection, and the primary can be back before the others have missed it.</summary>
    public static void RebootPrimary(ManagedLife life)
    {
        life.ComeToRest();
        Region region = life.Source;
        Server primary = region.Leader, relay = life.Dice.Of<Server>([.. region.Members.Except([primary])]);
        using var worker = new Caller(life, Role.Application) { KeepsWaiting = static () => true };
        Task<Reply> job = Ambient.Start(() => worker.Call(relay.ClientPort, "BLPOP", Queue, "0"));
        ClusterLife.Require(!Ambient.Wait(job, BlockMs), Rule.NoOutage, $"a worker cannot wait at {relay}");

        life.Tell($"{primary} reboots, while a worker waits at {relay}");
        life.Outages.Allow(Impact.Failover, region);
        if (region.IsSingleShard) RebootAndReelect(life, primary);
        else Reboot(life, primary);
        life.Mend();
        if (region.IsSingleShard && region.Leader == primary) life.Count(ManagedEvent.RelayedToRebootedPrimary);

        life.Insist(region.Balancer, "EVAL",
            $"redis.call('rpush', KEYS[1], 'job') redis.call('pexpire', KEYS[1], {JobLifetimeMs})", "1", Queue);
        ClusterLife.Require(Ambient.Wait(job, life.FailoverMs), Rule.NoOutage, $"the worker at {relay} gets neither its job nor an error");
        life.Insist(region.Balancer, "DEL", Queue);
    }

    private static void Reboot(ManagedLife life, Server server)
    {
        using (server.DelayAddress()) Ambient.Sleep(life.Dice.Between(10, 200));
    }

    // Only the primary has the last write, and the others cannot vote for each other.
    private static void RebootAndReelect(ManagedLife life, Server primary)
    {
        Server[] others = [.. primary.Region.Members.Except([primary])];
        using var allowance = life.Outages.Allow(Impact.Outage, primary.Region);
        using Undo partition = Undo.All(others.SelectMany((server, index) => others[..index].Select(server.CutOffFrom)));
        using (primary.Isolate())
        {
            Ambient.Wait(Ambient.Start(() => life.Call(primary.ClientPort, "SETEX", $"{Contents.Sessions}last", "30", "x")), SyncMs);
            Reboot(life, primary);
        }

        life.Insist(primary.ClientPort, "DEL", $"{Contents.Sessions}last");
    }
}
