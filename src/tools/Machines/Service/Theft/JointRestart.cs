using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>After a theft, all nodes restart at once, so none can get its data back from another.</summary>
internal static class JointRestart
{
    private const string NewList = "After an edit of a node.conf, run the command without --confirm, or the edit is undone.";

    /// <summary>
    /// Makes each running node write the file that its next start loads, whatever CONFIG SET has changed. Returns the nodes that are still
    /// writing it, and throws if one would not start with its data.
    /// </summary>
    public static List<Endpoint> Prepare(MachineDirectory machine)
    {
        using var nodes = new LocalNodes(machine);
        var files = new ConfigCheck(machine);
        List<Endpoint> running = [.. nodes.Running().Where(node => nodes.DamageOf(node) is null)], writing = [];
        foreach ((int index, Endpoint node) in machine.Nodes.Index().Where(it => running.Contains(it.Item)))
        {
            if (files.WhyRefused(index) is { } fault) throw new MachineException($"The node {node} would not start. {fault} {NewList}");
            NodeConfiguration next = files.Nodes.Single(configured => configured.Index == index);
            if (next.Options.AppendOnly)
            {
                if (!EnsureAppendOnlyFile(nodes, node)) writing.Add(node);
            }
            else if (next.Options.Save.Rules.Length > 0)
            {
                nodes.Call(node, "CONFIG", "SET", "shutdown-on-sigterm", "save");
            }
            else if (!machine.Settings.IsCache)
            {
                throw new MachineException($"The node {node} would lose its data: its files have 'appendonly no'. Delete that. {NewList}");
            }
        }

        return writing;
    }

    private static bool EnsureAppendOnlyFile(LocalNodes nodes, Endpoint node)
    {
        string Info() => nodes.Call(node, "INFO", "persistence").Text;
        if (InfoText.Number(Info(), "aof_enabled") == 0) nodes.Call(node, "CONFIG", "SET", "appendonly", "yes");
        string info = Info();
        if (InfoText.Number(info, "aof_rewrite_scheduled") + InfoText.Number(info, "aof_rewrite_in_progress") == 0) return true;
        if (InfoText.Field(info, "aof_last_bgrewrite_status") == "ok") return false;
        throw new MachineException($"The node {node} cannot write its append-only file, which its restart needs. See its log.");
    }
}
