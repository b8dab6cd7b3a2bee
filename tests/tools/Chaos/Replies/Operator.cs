using System;
using System.Linq;
using System.Threading;
using Hexad.Chaos.Replies.Deployments;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Chaos.Replies;

/// <summary>Causes the faults of a run in turn. Each is followed by at least as long a time in which nothing is excused.</summary>
internal sealed class Operator(Scene scene, Kind[] faults, ulong seed)
{
    private const int QuietMs = 3_000, FailoverRetryMs = 12_000, MovedSlots = 1_500;
    private readonly SeededRandom _random = new(seed);
    private readonly Deployment _deployment = scene.Deployment;

    public void Run()
    {
        TimeSpan lastDuration = TimeSpan.FromMilliseconds(QuietMs);
        for (int turn = 0; faults.Length > 0; turn++)
        {
            DateTime due = DateTime.UtcNow + lastDuration + TimeSpan.FromMilliseconds(_random.Below(QuietMs));
            while (!scene.IsOver && DateTime.UtcNow < due) Thread.Sleep(100);
            if (scene.IsOver) return;
            Kind fault = faults[turn % faults.Length];
            DateTime start = DateTime.UtcNow;
            _deployment.Faults.During(() =>
            {
                if (fault == Kind.Failovers) FailOver();
                else if (fault == Kind.SlotMoves) MoveSlots();
                else Crash();
                _deployment.AwaitRedundancy();
                _deployment.AwaitHealth();
            });
            lastDuration = DateTime.UtcNow - start;
            scene.Tally.Add(fault);
            Console.WriteLine($"{start:HH:mm:ss.fff} to {DateTime.UtcNow:HH:mm:ss.fff}  {Tally.NameOf(fault)}: {scene.Tally[fault]}");
        }
    }

    // A planned failover loses no write, also in an asynchronous shard. It gives up if the replica lags, and is then asked for again.
    private void FailOver()
    {
        Endpoint replica = AnyReplica();
        long askedAt = 0;
        _deployment.Await($"{replica} has taken over", () =>
        {
            if (_deployment.IsPrimary(replica)) return true;
            if (Environment.TickCount64 - askedAt < FailoverRetryMs) return false;
            askedAt = Environment.TickCount64;
            _deployment.Call(replica, "CLUSTER", "FAILOVER");
            return false;
        });
    }

    private void Crash()
    {
        var machines = (Machines)_deployment;
        Endpoint primary = _deployment.PrimaryOf(AnyReplica())!;
        Endpoint[] heirs = [.. _deployment.Nodes.Where(node => _deployment.PrimaryOf(node) == primary)];
        machines.Kill(primary.Host);
        _deployment.Await($"a replica has replaced {primary}", () => heirs.Any(_deployment.IsPrimary));
        Thread.Sleep(_random.Below(QuietMs));
        machines.Start(primary.Host);
    }

    // The largest shard gives slots away, so that none is left without any.
    private void MoveSlots()
    {
        Endpoint?[] owners = _deployment.Owners;
        Endpoint[] bySize = [.. owners.OfType<Endpoint>().CountBy(static owner => owner).OrderBy(static shard => shard.Value)
            .Select(static shard => shard.Key)];
        (Endpoint source, Endpoint target) = (bySize[^1], bySize[_random.Below(bySize.Length - 1)]);
        int[] slots = [.. Enumerable.Range(0, owners.Length).Where(slot => owners[slot] == source)];
        slots = [.. slots.Skip(_random.Below(slots.Length - MovedSlots)).Take(MovedSlots)];
        int[] firsts = [.. slots.Except(slots.Select(static slot => slot + 1))];
        int[] lasts = [.. slots.Except(slots.Select(static slot => slot - 1))];
        string[] ranges = [.. firsts.Zip(lasts).SelectMany(static range => (string[])[$"{range.First}", $"{range.Second}"])];
        string task = _deployment.Call(target, ["CLUSTER", "MIGRATION", "IMPORT", .. ranges]).Text;
        _deployment.Await($"slots have moved from {source} to {target}", () =>
            _deployment.Call(target, "CLUSTER", "MIGRATION", "STATUS", "ID", task).Elements[0].Find("state")!.Text == "completed");
    }

    private Endpoint AnyReplica()
    {
        Endpoint[] replicas = [.. _deployment.Nodes.Where(node => _deployment.PrimaryOf(node) is not null)];
        return replicas[_random.Below(replicas.Length)];
    }
}
