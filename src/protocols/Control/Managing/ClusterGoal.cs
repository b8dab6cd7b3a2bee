// The goal of a managed cluster, as it is stored in the shared document:
//
//   replicas 1
//   spares yes
//   delay 600000
//   paused 0
//   tool-pause 0
//   slots-held 0
//   former-shards 0
//   awaits-machines yes                               only from the start on one machine until three have a vote
//   machine NAME Active HOST:PORT HOST:PORT ...
//   division ID STAGE ...                             once the division of a single shard has begun
//   evict-for NAME                                    only while that machine is drained with eviction
//   successor NAME NAME                               only while the first is drained in favour of the second
//   resize STATE CAUSE FROM TO keep|evict             see Resize
//
// The number of shards is that which the cluster has, except while a machine joins or is drained, and after the loss of a shard.
// Lines and states of later releases are kept as they are. GoalGate says when a release may add its own.
using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>What an operator has asked of a machine. Silence changes none of these states.</summary>
public enum MachineState
{
    /// <summary>It has yet to get its share of the data.</summary>
    Joining,
    Active,

    /// <summary>Its data moves to the others. Then its nodes are reset, and it leaves the goal.</summary>
    Draining,

    /// <summary>It is gone for good. Its nodes are forgotten, and then it leaves the goal.</summary>
    Lost,

    /// <summary>A state of a later release.</summary>
    Unknown,
}

/// <summary>A machine, with <c>host:port</c> of each of its nodes. IPv6 addresses have no brackets.</summary>
public sealed record ManagedMachine(string Name, IReadOnlyList<string> Addresses)
{
    public MachineState State { get; init; } = MachineState.Active;

    /// <summary>The stored name of the state, if that is <see cref="MachineState.Unknown"/>.</summary>
    public string? UnknownState { get; init; }

    /// <summary>Whether its drain may move slots to nodes that have to evict keys for them. It ends with the drain.</summary>
    public bool AllowsEviction { get => field && State == MachineState.Draining; init; }

    /// <summary>The name of the machine that has joined to take its copies; null if none has. It ends with the drain.</summary>
    public string? Successor { get => State == MachineState.Draining ? field : null; init; }

    public string StateName => State == MachineState.Unknown && UnknownState is { } name ? name : $"{State}";

    public bool Stays => State is not (MachineState.Draining or MachineState.Lost);
}

/// <summary>What the manager keeps true.</summary>
public sealed record ClusterGoal(IReadOnlyList<ManagedMachine> Machines)
{
    public const string Prefix = "manager:", Entry = Prefix + "goal";

    /// <summary>The entry which says that the shared options are no former defaults. Their export has it too.</summary>
    public const string DefaultsEntry = "manager-defaults";
    public const int FewestMachines = 3, MaxNodes = 300;
    public const long DefaultDelayMs = 600_000;

    /// <summary>The field of INFO with the copies that each shard is to have.</summary>
    public const string CopiesField = "facts_manager_copies";

    /// <summary>For each shard. While the cluster <see cref="StartsAlone"/>, each of its first three machines has a copy.</summary>
    public int Replicas
    {
        get => StartsAlone ? Math.Clamp(Machines.Count(static machine => machine.Stays), 1, FewestMachines) - 1 : field;
        init;
    } = 1;

    /// <summary>Whether the cluster was formed on one machine, and its shard has never had three voters.</summary>
    public bool StartsAlone { get; init; }

    /// <summary>Whether the cluster grows only so far that the nodes of one machine are left over.</summary>
    public bool KeepsSpares { get; init; } = true;

    /// <summary>How long a node may be silent before its copy is replaced.</summary>
    public long DelayMs { get; init; } = DefaultDelayMs;

    /// <summary>The end of an operator's pause.</summary>
    public long PausedUntilUnixMs { get; init; }

    /// <summary>The end of the pause that a command has taken for itself. If that fails, its next run takes the pause over.</summary>
    public long ToolPauseUntilUnixMs { get; init; }

    public long ResumesAtUnixMs => Math.Max(PausedUntilUnixMs, ToolPauseUntilUnixMs);

    /// <summary>One for each command during which slots keep their primaries.</summary>
    public IReadOnlyList<SlotLease> SlotHolds { get; init; } = [];

    /// <summary>The number of shards before <c>recover</c> gave a lost one up, until the cluster has it again; otherwise 0.</summary>
    public long FormerShards { get; init; }

    /// <summary>The last one that was begun; null for none.</summary>
    public Division? Division { get; init; }

    public bool IsDividing => Division is { HasEnded: false };

    /// <summary>A change of size that is under way, or that the manager had to undo; otherwise null.</summary>
    public Resize? Resize { get; init; }

    public bool IsResizing => Resize is { IsUnderWay: true };

    /// <summary>The lines of later releases.</summary>
    public IReadOnlyList<string> UnknownLines { get; init; } = [];

    /// <summary>Why this release must not change the layout by this goal; null if it understands all of it.</summary>
    public string? WhyNotUnderstood => UnknownParts.FirstOrDefault() is not { } part ? null
        : $"Hexad {Versions.Hexad} does not know {part} in the cluster's goal. Upgrade all machines to the release that has written it.";

    private IEnumerable<string> UnknownParts => Machines.Where(static machine => machine.State == MachineState.Unknown)
        .Select(static machine => $"the state {machine.StateName} of {machine.Name}")
        .Concat(UnknownLines.Select(static line => $"the line '{line.Split(' ')[0]}'"));

    public IEnumerable<string> Addresses => Machines.SelectMany(static machine => machine.Addresses);

    /// <summary>Why this goal cannot be stored; null if it can.</summary>
    public string? Fault =>
        Machines.Any(static machine => machine.Name.Length == 0 || machine.Addresses.Count == 0) ? "A machine needs a name and a node."
        : Machines.DistinctBy(static machine => Uri.EscapeDataString(machine.Name)).Count() < Machines.Count
            ? "Two machines have the same name."
        : Addresses.CountBy(static address => address).FirstOrDefault(static same => same.Value > 1).Key is { } twice
            ? $"Node {twice} is listed twice."
        : Addresses.Count() > MaxNodes ? $"A managed cluster has at most {MaxNodes} nodes."
        : Replicas is < 0 or >= MaxNodes ? "The number of replicas is out of range."
        : DelayMs < 1000 ? "The delay must be a second or more." : null;

    /// <summary>The memory for distinct data, if it is spread evenly.</summary>
    public static long BytesThatFit(int shardCount, long maxMemory) => maxMemory / 100 * ShardRoom.FullestPercent * shardCount;

    /// <summary>Null if the text is no goal.</summary>
    public static ClusterGoal? Parse(string? text)
    {
        ClusterGoal goal = new([]);
        List<string> unknown = [];
        foreach (string line in (text ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (goal.WithLine(line) is { } next) goal = next;
            else unknown.Add(line);
            if (goal.Machines.Count > MaxNodes) return null;
        }

        return goal is { Machines.Count: > 0, Fault: null } ? goal with { UnknownLines = unknown } : null;
    }

    public string Encode() => string.Create(CultureInfo.InvariantCulture,
            $"replicas {Replicas}\nspares {(KeepsSpares ? "yes" : "no")}\ndelay {DelayMs}\npaused {PausedUntilUnixMs}"
            + $"\ntool-pause {ToolPauseUntilUnixMs}\nslots-held {string.Join(' ', SlotHolds.Select(static hold => hold.UntilUnixMs))}"
            + $"\nformer-shards {FormerShards}")
        + (StartsAlone ? "\nawaits-machines yes" : "")
        + string.Concat(Machines.Select(static machine =>
            $"\nmachine {Uri.EscapeDataString(machine.Name)} {machine.StateName} {string.Join(' ', machine.Addresses)}"))
        + string.Concat(Machines.Where(static machine => machine.AllowsEviction)
            .Select(static machine => $"\nevict-for {Uri.EscapeDataString(machine.Name)}"))
        + (Division is null ? "" : $"\n{Division.Encode()}")
        + string.Concat(Machines.Where(static machine => machine.Successor is not null)
            .Select(static machine => $"\nsuccessor {Uri.EscapeDataString(machine.Name)} {Uri.EscapeDataString(machine.Successor!)}"))
        + (Resize is null ? "" : $"\nresize {Resize.Encode()}")
        + string.Concat(UnknownLines.Select(static line => $"\n{line}"));

    /// <summary>
    /// The number of shards for which these machines have nodes. While each machine has a copy of every shard, none keeps spares, since
    /// those could only put a lost copy beside another.
    /// </summary>
    public int ShardsFor(IEnumerable<ManagedMachine> machines)
    {
        int[] sizes = [.. machines.Select(static machine => machine.Addresses.Count)];
        int spareCount = KeepsSpares ? sizes.DefaultIfEmpty().Max() : 0;
        return Math.Max(sizes.Length > Replicas ? sizes.Min() : 1, (sizes.Sum() - spareCount) / (Replicas + 1));
    }

    public bool IsPaused(long unixMs) => unixMs < ResumesAtUnixMs;

    /// <summary>Ends the pause of a command, unless a later one has taken it over.</summary>
    public ClusterGoal WithoutToolPause(long untilUnixMs) =>
        ToolPauseUntilUnixMs == untilUnixMs ? this with { ToolPauseUntilUnixMs = 0 } : this;

    public ClusterGoal WithoutExpiredHolds(long unixMs) =>
        this with { SlotHolds = [.. SlotHolds.Where(hold => hold.UntilUnixMs > unixMs)] };

    /// <summary>Whether the manager may have slots to move.</summary>
    public bool IsMoveDue => FormerShards > 0 || IsResizing || IsDividing || Machines.Any(static it => it.State != MachineState.Active);

    public bool Has(MachineState state) => Machines.Any(machine => machine.State == state);

    public bool IsSuccessor(ManagedMachine? machine) => machine is { Stays: true } && Machines.Any(old => old.Successor == machine.Name);

    public ManagedMachine? Find(string name) => Machines.FirstOrDefault(machine => machine.Name == name);

    public ManagedMachine? MachineOf(ObservedNode node) =>
        Machines.FirstOrDefault(machine => machine.Addresses.Contains(node.Address)) ?? MachineOf(node.Self);

    public ManagedMachine? MachineOf(NodeView view) => Machines.FirstOrDefault(machine => machine.Addresses.Any(view.IsAt));

    /// <summary>Adds a machine, or replaces the one with its name.</summary>
    public ClusterGoal With(ManagedMachine machine) => this with
    {
        Machines = Find(machine.Name) is { } old ? [.. Machines.Select(each => each == old ? machine : each)] : [.. Machines, machine],
    };

    /// <summary>Lets a machine join. For one that the goal has, it takes a drain back, or accepts its new nodes.</summary>
    public ClusterGoal WithJoining(ManagedMachine machine) => With(machine with
    {
        Addresses = [.. (Find(machine.Name)?.Addresses ?? []).Union(machine.Addresses)],
        State = MachineState.Joining,
    });

    public ClusterGoal WithNode(string machine, string address) =>
        With(Find(machine) is { } old ? old with { Addresses = [.. old.Addresses, address] } : new ManagedMachine(machine, [address]));

    /// <summary>Removes nodes, and the machines that have no others.</summary>
    public ClusterGoal Without(IEnumerable<string> addresses) => this with
    {
        Machines = [.. Machines.Select(machine => machine with { Addresses = [.. machine.Addresses.Except(addresses)] })
            .Where(static machine => machine.Addresses.Count > 0)],
    };

    /// <summary>Null for a line that this release does not know.</summary>
    private ClusterGoal? WithLine(string line) => line.Split(' ') switch
    {
        ["replicas", var text] when int.TryParse(text, out int count) => this with { Replicas = count },
        ["spares", ("yes" or "no") and var keeps] => this with { KeepsSpares = keeps == "yes" },
        ["delay", var text] when InfoFields.NumberIn(text) is { } ms => this with { DelayMs = ms },
        ["paused", var text] when InfoFields.NumberIn(text) is { } until => this with { PausedUntilUnixMs = until },
        ["tool-pause", var text] when InfoFields.NumberIn(text) is { } until => this with { ToolPauseUntilUnixMs = until },
        ["slots-held", .. var ends] when ends is [""] || ends.All(static end => InfoFields.NumberIn(end) is not null) =>
            this with { SlotHolds = [.. ends.Select(InfoFields.NumberIn).OfType<long>().Select(SlotLease.Until)] },
        ["former-shards", var text] when InfoFields.NumberIn(text) is { } count => this with { FormerShards = count },
        ["awaits-machines", "yes"] => this with { StartsAlone = true },
        ["machine", var name, var state, .. var addresses] => With(ParseMachine(Uri.UnescapeDataString(name), state, addresses)),
        [Division.Keyword, .. var words] when Division.Parse(words) is { } division => this with { Division = division },
        ["evict-for", var name] => Find(Uri.UnescapeDataString(name)) is { } drained ? With(drained with { AllowsEviction = true }) : this,
        ["successor", var name, var successor] =>
            Find(Uri.UnescapeDataString(name)) is { } old ? With(old with { Successor = Uri.UnescapeDataString(successor) }) : this,
        ["resize", .. var words] when Resize.Parse(words) is { } resize => this with { Resize = resize },
        _ => null,
    };

    private static ManagedMachine ParseMachine(string name, string stateName, string[] addresses)
    {
        MachineState state = Enum.GetValues<MachineState>().FirstOrDefault(known => $"{known}" == stateName, MachineState.Unknown);
        return new ManagedMachine(name, addresses) { State = state, UnknownState = state == MachineState.Unknown ? stateName : null };
    }
}
