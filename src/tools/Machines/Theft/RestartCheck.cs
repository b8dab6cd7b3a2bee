using System.Linq;

using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>After a theft, all nodes restart at once, so none can get its data back from another.</summary>
internal static class RestartCheck
{
    /// <summary>Throws until each running node would start again with its data. It undoes <c>CONFIG SET appendonly no</c>.</summary>
    public static void Prepare(MachineDirectory machine)
    {
        using var nodes = new LocalNodes(machine);
        var files = new ConfigCheck(machine);
        Endpoint[] running = [.. nodes.Running().Where(node => nodes.DamageOf(node) is null)];
        foreach ((int index, Endpoint node) in machine.Nodes.Index().Where(it => running.Contains(it.Item)))
        {
            if (files.WhyRefused(index) is { } fault) throw new MachineException($"The node {node} would not start again. {fault}");
            NodeOptions next = files.Nodes.Single(configured => configured.Index == index).Options;
            if (next.AppendOnly) RequireAppendOnlyFile(nodes, node);
            else if (next.Save.Rules.Length == 0 && !machine.Settings.IsCache)
                throw new MachineException($"The node {node} would lose its data. Strike 'appendonly no', or delete it in common.conf.");
        }
    }

    private static void RequireAppendOnlyFile(LocalNodes nodes, Endpoint node)
    {
        long Field(string name) => InfoText.Number(nodes.Call(node, "INFO", "persistence").Text, name);
        if (Field("aof_enabled") == 0) nodes.Call(node, "CONFIG", "SET", "appendonly", "yes");
        if (Field("aof_rewrite_scheduled") + Field("aof_rewrite_in_progress") > 0)
            throw new MachineException($"The node {node} is still writing its append-only file, which its restart needs.");
    }
}
