using System.Linq;

using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad manager</c></summary>
internal static class ManagerVerb
{
    private const string Replicas = ScaleVerb.Replicas;

    private static readonly Flag[] Settings =
    [
        new(MachineVerbs.LostAfter, "DURATION", "How long a machine may be down before its copies are rebuilt"),
        new(MachineVerbs.Spares, "yes|no", "Whether nodes are left spare when a machine joins or leaves"),
        new(Replicas, "COUNT", "Replicas of each shard, if they have come to differ while the manager was off"),
    ];

    public static readonly MachineCommand Command = new(MachineVerbs.Manager, "[pause DURATION|resume|on]", """
        Pauses or configures the automatic replacement of lost copies.
        Without an argument, it shows what the manager does, and fails unless that is idle.
          pause     Begins no repair or move for this time, as during a planned outage.
          resume    Ends a pause.
          on        Changes its settings. It also switches on the manager, durable shards and shared settings, if these are off.
        """, [.. Settings, Consent.Yes, VerbRun.Json], Run)
    { Example = "pause 1h\non --lost-after 30m", MaxArguments = 2 };

    private static int Run(CommandLine line)
    {
        if (line.Arguments is ["on"]) return SwitchOn(line);
        if (line.Arguments is not ([] or ["pause", _] or ["resume"]))
            throw MachineException.Usage("Name what to do: pause DURATION, resume or on.");
        ToolCall.Forbid(line, "manager on", Settings);
        return ToolCall.Of(line, []).Run("manage", ToolCall.AnyMember(line), line.Arguments.DefaultIfEmpty("status"));
    }

    private static int SwitchOn(CommandLine line)
    {
        long? delayMs = line.DurationMs(MachineVerbs.LostAfter);
        bool? keepsSpares = line.Value(MachineVerbs.Spares) switch
        {
            null => null,
            "yes" => true,
            "no" => false,
            _ => throw MachineException.Usage($"{MachineVerbs.Spares} needs yes or no."),
        };
        using var member = NodeSession.ForVerb(line.Machine, [ToolCall.AnyMember(line)]);
        if (member.KnownGoal() is null)
            (delayMs, keepsSpares) = (delayMs ?? line.Machine.Settings.LostAfterMs, keepsSpares ?? line.Machine.Settings.HasSpares);
        else if (line.Value(Replicas) is { } wanted)
            throw MachineException.Usage($"The manager is on. Run: {line.Typed($"scale {Replicas} {wanted}")}");

        if (member.KnownGoal()?.IsPaused(Ambient.UnixMs) == true)
            line.Warn($"The manager stays paused. To end that: {line.Typed("manager resume")}");
        var tool = ToolCall.Of(line, []);
        ClusterRequest request = tool.Request with { Delay = delayMs is { } ms ? $"{ms / 1000}s" : null, KeepsSpares = keepsSpares };
        if (line.Number(Replicas, 1, ClusterGoal.MaxNodes) is { } count) request = ClusterOptions.Valued(request, "replicas", $"{count}")!;
        return SwitchOnWhatItNeeds(tool, member.Node) ? (tool with { Request = request }).Run("manage", member.Node, "on") : 1;
    }

    // These commands need all nodes, so they run only if they have something to do.
    private static bool SwitchOnWhatItNeeds(ToolCall tool, Endpoint member)
    {
        using ClusterMap? map = ClusterMap.Load(member, tool.Log, tool.Request.Credentials);
        if (map is null) return false;
        bool isDurable = map.Masters.Where(static node => node.Slots.Count > 0).All(DurableShards.IsOn);
        return (isDurable || tool.Run("durability", member, "on") == 0)
            && (FactsCommands.SharesSettings(map.Nodes[0]) || tool.Run("shared-settings", member, "on") == 0);
    }
}
