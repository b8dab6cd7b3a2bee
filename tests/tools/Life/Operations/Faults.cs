using System;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>One occurrence of a fault in a hand-run life.</summary>
internal sealed class NodeStrike : Strike
{
    public NodeStrike(HandRunLife life, Dice dice) : base(dice)
    {
        (Life, Side) = (life, life.DrawSide(dice));
        (Shard, Others) = (dice.Of(Side.Shards()), [.. life.Machines.Except(Side.Machines)]);
        (Machine, Neighbors) = (dice.Of(Shard.Machines), Side.Machines);
    }

    public HandRunLife Life { get; }

    public override ICluster Cluster => Side;

    public Side Side { get; }

    /// <summary>The one that it strikes.</summary>
    public Machine Machine { get; }

    public Shard Shard { get; }

    /// <summary>The machines of its side.</summary>
    public Machine[] Neighbors { get; }

    /// <summary>The machines of the other side.</summary>
    public Machine[] Others { get; }

    public override string ToString() => Machine.Host;
}

internal static class Faults
{
    private const string LogFolder = "appendonlydir", Counter = "visits";
    private const int HealthCheckMs = 4000;

    public static readonly Fault<NodeStrike>[] All =
    [
        new(Crash, Impact.Failover, Harm.Crash),
        new(ShardCrash, Impact.Outage, Harm.Crash),
        new(Hang, Impact.Failover, Harm.Absence),
        new(Isolation, Impact.Failover, Harm.Absence),
        new(BrokenLine, Needs: Features.Standby),
        new(FullDisk, Impact.Failover, Harm.History),
        new(ClockSkew, Harm: Harm.Clock),
        new(ClockJump, Harm: Harm.Clock),
        new(BackupDown, Harm: Harm.BackupLag, Needs: Features.Backup),
        new(FullBackupDisk, Harm: Harm.BackupLag, Needs: Features.Backup),
        new(ReaderDown),
        new(Rewrite),
        new(DamagedHistory, Harm: Harm.History),
        new(Burst),
        new(SecondOperator),
    ];

    public static byte[] WithFlippedBit(Dice dice, byte[] content)
    {
        byte[] damaged = [.. content];
        damaged[^dice.Between(1, content.Length)] ^= (byte)(1 << dice.Below(8));
        return damaged;
    }

    private static void Crash(NodeStrike at)
    {
        at.Life.Hazards.Crash(at.Shard, memberCount: 1);
        at.Machine.Send(at.Dice.Of(NodeSignal.Kill, NodeSignal.PowerFailure));
        at.Until(at.Machine.Start);
    }

    private static void ShardCrash(NodeStrike at)
    {
        at.Life.Hazards.Crash(at.Shard, at.Shard.Machines.Length);
        foreach (Machine machine in at.Shard.Machines) machine.Send(NodeSignal.PowerFailure);
        at.Until(() => Array.ForEach(at.Shard.Machines, static machine => machine.Start()));
    }

    private static void Hang(NodeStrike at)
    {
        at.Machine.Send(NodeSignal.Pause);
        at.Until(() => at.Machine.Send(NodeSignal.Resume));
    }

    private static void Isolation(NodeStrike at)
    {
        Machine[] rest = [.. at.Neighbors.Except([at.Machine])];
        Action mend = at.Life.World.Cut([at.Machine], rest) + (at.Dice.OneIn(2) ? at.Life.World.Cut(rest, [at.Machine]) : null);
        int durationMs = at.Dice.Between(500, 20_000);
        Ambient.Sleep(Math.Min(durationMs, HealthCheckMs));
        at.Side.Unhealthy = at.Machine;
        Ambient.Sleep(Math.Max(0, durationMs - HealthCheckMs));
        at.Side.Unhealthy = null;
        mend();
    }

    private static void BrokenLine(NodeStrike at) => at.Until(at.Life.World.Cut(at.Neighbors, at.Others));

    private static void FullDisk(NodeStrike at)
    {
        at.Machine.SetDiskFull(true);
        at.Until(() => at.Machine.SetDiskFull(false));
    }

    private static void ClockSkew(NodeStrike at) => StepClock(at, at.Dice.Of(-1, 1));

    private static void ClockJump(NodeStrike at)
    {
        // A documented limit: a node that starts with its clock ahead, and hears fewer than two others, drags all stamps along.
        bool mayBeAlone = at.Life.Episode.Faults.Any(static fault => fault.Harm == Harm.Absence || fault.Impact == Impact.Outage);
        StepClock(at, at.Dice.OneIn(2) || mayBeAlone ? -86_400 : 86_400);
    }

    private static void StepClock(NodeStrike at, int seconds)
    {
        at.Machine.StepClock(seconds);
        at.Until(() => at.Machine.StepClock(-seconds));
    }

    private static void BackupDown(NodeStrike at)
    {
        at.Life.Backup.Stop(isKill: !at.Dice.OneIn(3));
        at.Until(at.Life.Backup.Start);
    }

    private static void FullBackupDisk(NodeStrike at)
    {
        SetFull(true);
        at.Until(() => SetFull(false));

        void SetFull(bool isFull)
        {
            if (at.Life.World is VirtualWorld { Desk.Disk: var disk }) disk.CapacityBytes = isFull ? disk.UsedBytes : long.MaxValue;
            else RealWorld.SetFull(at.Life.World.Folder, isFull);
        }
    }

    private static void ReaderDown(NodeStrike at)
    {
        at.Life.Reader.IsDown = true;
        at.Until(() => at.Life.Reader.IsDown = false);
    }

    private static void Rewrite(NodeStrike at)
    {
        foreach (Machine machine in at.Shard.Machines) at.Life.Call(machine.Endpoint, "BGREWRITEAOF");
    }

    // A file that a rewrite has replaced is deleted, or one of its bits flips.
    private static void DamagedHistory(NodeStrike at)
    {
        Rewrite(at);
        Ambient.Sleep(500);
        string[] names = at.Machine.List(LogFolder);
        if (at.Machine.Read($"{LogFolder}/appendonly.aof.manifest") is not { } manifest) return;
        string[] inUse = [.. Encoding.UTF8.GetString(manifest).Split('\n').Where(static line => line.Contains(" type i"))];
        string? name = names.Where(static name => name.EndsWith(".incr.aof")).OrderBy(static name => name.Length)
            .TakeWhile(name => !inUse.Any(line => line.Contains(name))).LastOrDefault();
        if (name is null || at.Machine.Read($"{LogFolder}/{name}") is not { Length: > 0 } content) return;
        bool isDeleted = at.Dice.OneIn(2);
        at.Life.Tell($"! {name} is {(isDeleted ? "deleted" : "damaged")}");
        if (isDeleted) at.Machine.Delete($"{LogFolder}/{name}");
        else at.Machine.Write($"{LogFolder}/{name}", WithFlippedBit(at.Dice, content));
    }

    // More changes than one reply of the stream holds.
    private static void Burst(NodeStrike at)
    {
        at.Life.Ledger.Admit(Counter);
        at.Life.Call(at.Life.Source.Balancer, "EVAL", "for i = 1, 10001 do redis.call('incr', KEYS[1]) end", "1", Counter);
    }

    private static void SecondOperator(NodeStrike at) =>
        at.Life.Operator.Type($"{at.Dice.Of("rebalance", "fix")} {at.Machine} --cluster-by keys", answer: "no");
}
