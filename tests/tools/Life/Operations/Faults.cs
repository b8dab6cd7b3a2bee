using System;
using System.Linq;
using System.Text;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Something that happens during an operation, on a thread of its own. It is over when its method returns.</summary>
/// <param name="Weight">How often it is drawn.</param>
/// <param name="Run">What it does.</param>
/// <param name="Harm">What it can do to a correct cluster.</param>
internal sealed record Fault(int Weight, Action<Strike> Run, Harm Harm = Harm.None)
{
    public string Name => Run.Method.Name;
}

internal enum Harm
{
    None,

    /// <summary>A node loses what it has not synced.</summary>
    Crash,

    /// <summary>A node misses writes, and may never get their history.</summary>
    Absence,

    /// <summary>Stamps are less exact.</summary>
    Clock,

    /// <summary>A node loses history.</summary>
    History,
}

/// <summary>One occurrence of a fault.</summary>
internal sealed class Strike
{
    /// <summary>The operation begins this long after the episode, so that a fault can come before it.</summary>
    public const int LeadMs = 1200;

    private readonly Fault _fault;

    public Strike(ClusterLife life, Fault fault, Dice dice)
    {
        (Life, _fault, Dice, Side) = (life, fault, dice, dice.Of(life.Source, life.Source, life.Standby));
        (Shard, Others) = (Side.DrawShard(dice), [.. life.Machines.Except(Side.Machines)]);
        (Machine, Neighbors) = (dice.Of(Shard), Side.Machines);
    }

    public ClusterLife Life { get; }

    public Dice Dice { get; }

    public Side Side { get; }

    /// <summary>The one that it strikes.</summary>
    public Machine Machine { get; }

    /// <summary>The machines of its shard.</summary>
    public Machine[] Shard { get; }

    /// <summary>The machines of its side.</summary>
    public Machine[] Neighbors { get; }

    /// <summary>The machines of the other side.</summary>
    public Machine[] Others { get; }

    public void Run()
    {
        Ambient.Sleep(Dice.OneIn(2) ? Dice.Below(LeadMs) : LeadMs + Dice.Between(5, 4000));
        Life.Tell($"! {_fault.Name} begins at {Machine.Host}");
        _fault.Run(this);
        Life.Tell($"! {_fault.Name} ends");
    }

    /// <summary>Lets the fault last for a while, and then ends it.</summary>
    public void Until(Action end)
    {
        Ambient.Sleep(Dice.Between(500, 20_000));
        end();
    }
}

internal static class Faults
{
    private const string LogFolder = "appendonlydir";

    public static readonly Fault[] All =
    [
        new(4, Crash, Harm.Crash),
        new(1, ShardCrash, Harm.Crash),
        new(2, Hang, Harm.Absence),
        new(2, Isolation, Harm.Absence),
        new(2, BrokenLine),
        new(2, FullDisk, Harm.History),
        new(1, ClockSkew, Harm.Clock),
        new(1, ClockJump, Harm.Clock),
        new(4, BackupDown),
        new(1, FullBackupDisk),
        new(1, ReaderDown),
        new(2, Rewrite),
        new(2, DamagedHistory, Harm.History),
        new(1, Burst),
        new(1, SecondOperator),
    ];

    public static byte[] WithFlippedBit(Dice dice, byte[] content)
    {
        byte[] damaged = [.. content];
        damaged[^dice.Between(1, content.Length)] ^= (byte)(1 << dice.Below(8));
        return damaged;
    }

    private static void Crash(Strike at)
    {
        at.Machine.Send(at.Dice.Of(NodeSignal.Kill, NodeSignal.PowerFailure));
        at.Until(at.Machine.Start);
    }

    private static void ShardCrash(Strike at)
    {
        foreach (Machine machine in at.Shard) machine.Send(NodeSignal.PowerFailure);
        at.Until(() => Array.ForEach(at.Shard, static machine => machine.Start()));
    }

    private static void Hang(Strike at)
    {
        at.Machine.Send(NodeSignal.Pause);
        at.Until(() => at.Machine.Send(NodeSignal.Resume));
    }

    private static void Isolation(Strike at)
    {
        Machine[] rest = [.. at.Neighbors.Except([at.Machine])];
        at.Until(at.Life.World.Cut([at.Machine], rest) + (at.Dice.OneIn(2) ? at.Life.World.Cut(rest, [at.Machine]) : null));
    }

    private static void BrokenLine(Strike at) => at.Until(at.Life.World.Cut(at.Neighbors, at.Others));

    private static void FullDisk(Strike at)
    {
        at.Machine.SetDiskFull(true);
        at.Until(() => at.Machine.SetDiskFull(false));
    }

    private static void ClockSkew(Strike at) => StepClock(at, at.Dice.Of(-1, 1));

    private static void ClockJump(Strike at) => StepClock(at, at.Dice.Of(-86_400, 86_400));

    private static void StepClock(Strike at, int seconds)
    {
        at.Machine.StepClock(seconds);
        at.Until(() => at.Machine.StepClock(-seconds));
    }

    private static void BackupDown(Strike at)
    {
        at.Life.Backup.Stop(isKill: !at.Dice.OneIn(3));
        at.Until(at.Life.Backup.Start);
    }

    // The simulator gives the tools a real directory, which it cannot fill.
    private static void FullBackupDisk(Strike at)
    {
        if (at.Life.World is not RealWorld) return;
        RealWorld.SetFull(at.Life.World.Folder, true);
        at.Until(() => RealWorld.SetFull(at.Life.World.Folder, false));
    }

    private static void ReaderDown(Strike at)
    {
        at.Life.Reader.IsDown = true;
        at.Until(() => at.Life.Reader.IsDown = false);
    }

    private static void Rewrite(Strike at)
    {
        foreach (Machine machine in at.Shard) at.Life.Call(machine.Endpoint, "BGREWRITEAOF");
    }

    // A file that a rewrite has replaced is deleted, or one of its bits flips.
    private static void DamagedHistory(Strike at)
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
    private static void Burst(Strike at) =>
        at.Life.Call(at.Life.Source.Balancer, "EVAL", "for i = 1, 10001 do redis.call('incr', KEYS[1]) end", "1", Contents.Counter);

    private static void SecondOperator(Strike at) =>
        at.Life.Operator.Type($"{at.Dice.Of("rebalance", "fix")} {at.Machine} --cluster-by keys", answer: "no");
}
