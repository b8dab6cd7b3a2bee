using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>The defaults of a verb that sets up a cluster. A released verb keeps its own, so new ones go to <see cref="Create"/>.</summary>
/// <param name="Verb">The argument after <c>hexad</c>.</param>
/// <param name="IsSingleShard">The shape, unless a flag, a standby's source or a backup decides it.</param>
/// <param name="ReplicaCount">For each of several shards, unless one of those decides it.</param>
/// <param name="Options">Shared options. They are set once, when the cluster is formed, and belong to the operator from then on.</param>
internal sealed record Preset(string Verb, bool IsSingleShard, int ReplicaCount, IReadOnlyList<PresetOption> Options)
{
    // Only the first machine of "hexad create" has it.
    private const string CreatedMark = "created";

    // A cluster's capacity is 95 % of maxmemory, so the least share takes no room from the data. On a small node, it would close ordinary
    // clients. The largest share still stops a client that does not read before it fills a node with much data.
    private const string ClientLimit = "maxmemory-clients";
    private const int LeastClientPercent = 5, MostClientPercent = 25;
    private const double OrdinaryClientBytes = 256 << 20;
    private const long ServiceBytes = 192 << 20;

    public static readonly Preset Init = new("init", IsSingleShard: false, ReplicaCount: 1, []);

    public static readonly Preset Create = new("create", IsSingleShard: true, ReplicaCount: 2,
    [
        new("cluster-durable-commit", "majority", "With three copies, a write is acknowledged once two have it on disk."),
        new("aof-preallocate", "yes", "Appends overwrite zeros, which makes syncs cheaper."),
        new("standby-names-source", "yes", "The sentinels of a standby send clients to the region that takes writes."),
        new(ClientLimit, $"{LeastClientPercent}%", "The largest clients are closed when buffers exceed this share of maxmemory."),
        new(RedeliveredLists.Option, RedeliveredLists.OfJobQueues, "After a crash, jobs that were just taken return to these lists."),
    ]);

    /// <summary>Whether a single shard serves on its first machine already.</summary>
    public bool StartsAlone => this == Create;

    /// <summary>
    /// The memory of which the nodes get three quarters. For <c>init</c> it is the limit of .NET's heap, which is three quarters of a
    /// control group's limit itself. On a small machine, the last quarter would be too little for the service and its backup.
    /// </summary>
    public long UsableMemoryBytes => this == Init ? MachineSystem.Current.MemoryBytes
        : Math.Min(MachineSystem.Current.MemoryLimitBytes, Math.Max(0, MachineSystem.Current.MemoryLimitBytes - ServiceBytes) / 3 * 4);

    public static Preset Of(MachineDirectory machine) => Files.Exists(machine.PathOf(CreatedMark)) ? Create : Init;

    /// <summary>The options for the cluster that this machine is forming. A standby and a rebuilt cluster inherit theirs instead.</summary>
    public static IReadOnlyList<PresetOption> PendingOptionsOf(MachineDirectory machine) =>
        machine.Settings.StandbyOf.Length > 0 || RebuildPlan.Of(machine)?.Settings is not null ? [] : Of(machine).OptionsFor(machine);

    /// <summary>Gives a new cluster its options. A value that the operator has set, or put into this machine's files, wins.</summary>
    public static void Apply(MachineDirectory machine, LocalNodes nodes)
    {
        PresetOption[] unset = [.. PendingOptionsOf(machine).Where(option => HasDefault(option.Name))];
        if (unset.Length == 0) return;
        IReadOnlyDictionary<string, string> edits = new NodeConfiguration(machine, 0, new ConfigLayout(machine, onlyNode: 0)).Values;
        nodes.Call(machine.Nodes[0],
            ["CONFIG", "SET", .. unset.SelectMany(option => new[] { option.Name, edits.GetValueOrDefault(option.Name, option.Value) })]);

        bool HasDefault(string name) =>
            nodes.Call(machine.Nodes[0], "CONFIG", "GET", name).Find(name)?.Text == NodeOptions.Find(name)!.DefaultText;
    }

    public void Mark(MachineDirectory machine)
    {
        if (this == Create) MachineDirectory.Write(machine.PathOf(CreatedMark), "");
    }

    /// <summary>The other verb must not succeed, since its caller would rely on defaults that the cluster may lack.</summary>
    public void RequireSame(MachineDirectory machine, CommandText commands)
    {
        if (Of(machine) == this) return;
        IEnumerable<string> values = Create.OptionsFor(machine)
            .Select(option => $"{option.Name} {(this == Create ? option.Quoted : NodeOptions.Find(option.Name)!.DefaultText)}");
        throw new MachineException($"This machine is set up already, and not by 'hexad {Verb}'. To give its cluster the options of that "
            + $"command, run: {commands.Program("cli")} config set {string.Join(' ', values)}");
    }

    private PresetOption[] OptionsFor(MachineDirectory machine)
    {
        double neededPercent = Math.Ceiling(100 * OrdinaryClientBytes / machine.Settings.NodeMemoryBytes);
        int percent = (int)Math.Clamp(neededPercent, LeastClientPercent, MostClientPercent);
        return [.. Options.Select(option => option.Name == ClientLimit ? option with { Value = $"{percent}%" } : option)];
    }
}

/// <summary>An option with its value, and a sentence that explains it to the operator.</summary>
internal sealed record PresetOption(string Name, string Value, string Effect)
{
    /// <summary>The value as it is typed in a shell.</summary>
    public string Quoted => Value.Contains('*') ? $"'{Value}'" : Value;
}
