using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>The defaults of <c>hexad create</c>.</summary>
internal static class Preset
{
    /// <summary>For each of several shards, unless a flag, a standby's source or a backup decides it.</summary>
    public const int ReplicaCount = 2;

    public const string ClientLimit = "maxmemory-clients";

    // A cluster's capacity is 95 % of maxmemory, so the least share takes no room from the data. On a small node, it would close ordinary
    // clients. The largest share still stops a client that does not read before it fills a node with much data.
    private const int LeastClientPercent = 5, MostClientPercent = 25;
    private const double OrdinaryClientBytes = 256 << 20;

    /// <summary>Shared options. They are set once, when the cluster is formed, and belong to the operator from then on.</summary>
    public static readonly IReadOnlyList<PresetOption> Options =
    [
        new("cluster-durable-commit", "majority", "With three copies, a write is acknowledged once two have it on disk."),
        new("aof-preallocate", "yes", "Appends overwrite zeros, which makes syncs cheaper."),
        new(ClientLimit, $"{LeastClientPercent}%", "The largest clients are closed when buffers exceed this share of maxmemory."),
        new(JobLists.Option, JobLists.Known, "After a crash, jobs that were just taken return to these lists."),
    ];

    /// <summary>The options for the cluster that this machine is forming. A standby and a rebuilt cluster inherit theirs instead.</summary>
    public static IReadOnlyList<PresetOption> PendingOptionsOf(MachineDirectory machine) =>
        machine.Settings.StandbyOf.Length > 0 || RebuildPlan.Of(machine)?.Settings is not null ? [] : OptionsFor(machine);

    /// <summary>Gives a new cluster its options. A value that the operator has set, or put into this machine's files, wins.</summary>
    public static void Apply(MachineDirectory machine, LocalNodes nodes)
    {
        // A standby is marked when it gets the settings of its source.
        if (machine.Settings.StandbyOf.Length == 0) TakenDefaults.Mark(nodes.Facts, RebuildPlan.Of(machine)?.Settings);
        PresetOption[] unset = [.. PendingOptionsOf(machine).Where(option => HasDefault(option.Name))];
        if (unset.Length == 0) return;
        IReadOnlyDictionary<string, string> edits = new NodeConfiguration(machine, 0, new ConfigLayout(machine, onlyNode: 0)).Values;
        nodes.Call(machine.Nodes[0],
            ["CONFIG", "SET", .. unset.SelectMany(option => new[] { option.Name, edits.GetValueOrDefault(option.Name, option.Value) })]);

        bool HasDefault(string name) =>
            nodes.Call(machine.Nodes[0], "CONFIG", "GET", name).Find(name)?.Text == NodeOptions.Find(name)!.DefaultText;
    }

    /// <summary>The value of <see cref="ClientLimit"/> for the nodes of a machine.</summary>
    public static string ClientLimitFor(MachineDirectory machine)
    {
        double neededPercent = Math.Ceiling(100 * OrdinaryClientBytes / machine.Settings.NodeMemoryBytes);
        return $"{(int)Math.Clamp(neededPercent, LeastClientPercent, MostClientPercent)}%";
    }

    private static PresetOption[] OptionsFor(MachineDirectory machine) =>
        [.. Options.Select(option => option.Name == ClientLimit ? option with { Value = ClientLimitFor(machine) } : option)];
}

/// <summary>An option with its value, and a sentence that explains it to the operator.</summary>
internal sealed record PresetOption(string Name, string Value, string Effect)
{
    /// <summary>The value as it is typed in a shell.</summary>
    public string Quoted => Value.Contains('*') ? $"'{Value}'" : Value;
}
