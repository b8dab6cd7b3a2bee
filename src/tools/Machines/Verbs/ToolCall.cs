using System.Collections.Generic;
using System.Linq;

using Hexad.Cli;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Runs commands of the cluster tool for a verb, with the machine's login. <see cref="MachineVerbs"/> is the way back.</summary>
/// <param name="Request">Has the options, and no command yet.</param>
/// <param name="Log">The output of the verb.</param>
internal sealed record ToolCall(ClusterRequest Request, ClusterLog Log)
{
    public static readonly Flag DryRun = new("--dry-run", "", "Shows the plan, and changes nothing");
    public static readonly Flag Patience = new("--patience", "SECONDS", "How long to wait without progress (default: 60)");

    /// <summary>Those of every verb that has a plan and a question.</summary>
    public static readonly Flag[] Flags = [DryRun, Consent.Yes, VerbRun.Json];

    /// <summary>Passes <see cref="Flags"/> on, and these options, which the tool has under the same names.</summary>
    public static ToolCall Of(CommandLine line, Flag[] passed, CommandText? commands = null)
    {
        var request = new ClusterRequest
        {
            Command = "",
            Credentials = line.Machine.Login,
            StateFolder = StateFile.FolderOf(ProcessArguments.Variable),
        };
        if (line.Number(Patience.Name, 0, int.MaxValue) is { } seconds) request = request with { PatienceSeconds = seconds };
        foreach (string flag in passed.Concat(Flags).Select(static flag => flag.Name))
        {
            foreach (string value in line.Values(flag).Distinct())
                request = ClusterOptions.Flag(request, flag[2..]) ?? ClusterOptions.Valued(request, flag[2..], value)!;
        }

        return new ToolCall(request, line.Log(commands ?? line.Commands));
    }

    /// <summary>A node that answers and is in a cluster, on this machine if possible. It needs neither a quorum nor a goal.</summary>
    public static Endpoint AnyMember(CommandLine line)
    {
        for (List<Endpoint> nodes = NodeSession.AllNodesOf(line.Machine); nodes.Count > 0;)
        {
            using var session = new NodeSession(line.Machine, nodes);
            session.Connect();
            using ClusterNode? node = NodeLoader.Load(session.Node, line.Machine.Login, out _);
            if (node is { Others.Count: > 0 } or { Slots.Count: Layout.SlotCount }) return session.Node;
            nodes.Remove(session.Node);
        }

        throw new MachineException($"No node of this machine reports a cluster. See '{line.Typed("status")}'.");
    }

    /// <summary>Refuses options that the chosen action would ignore.</summary>
    public static void Forbid(CommandLine line, string rightUse, params Flag[] flags)
    {
        if (flags.FirstOrDefault(flag => line.Has(flag.Name)) is { } stray)
            throw MachineException.Usage($"{stray.Name} belongs to '{line.Typed(rightUse)}'.");
    }

    /// <summary>Returns the exit code.</summary>
    public int Run(string command, Endpoint node, params IEnumerable<string> arguments) =>
        ClusterCommands.Run(Request with { Command = command, Arguments = [$"{node}", .. arguments] }, Log);
}
