using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;

namespace Hexad.Up;

/// <summary>
/// Gives the running instances of an existing cluster what <c>--durable</c> gives those of a new one: an append-only file that is synced
/// with every write. An instance whose configuration names either option keeps it, with a warning.
/// </summary>
internal sealed class SyncedWrites(IReadOnlyList<LocalNode> nodes, ClusterFolder folder, ToolConsole console)
{
    /// <summary>The lines of the configuration.</summary>
    public const string Config = "appendonly yes\nappendfsync always\n";

    private const int LookEveryMs = 50;

    /// <summary>False after an error, which is printed, or when <paramref name="stop"/> is set.</summary>
    public bool SwitchOn(ManualResetEventSlim stop)
    {
        List<LocalNode> others = [.. nodes.Where(static n => Value(n, "appendonly") != "yes" || Value(n, "appendfsync") != "always")];
        foreach (LocalNode node in others.Where(IsChosenByUser))
        {
            console.WriteError($"Warning: {folder.ConfigFile(node)} does not have 'appendonly yes' and 'appendfsync always', and stays "
                + "as it is. Without them, a shard stops when all its members crash together, and may lack writes.\n");
        }

        others.RemoveAll(IsChosenByUser);
        if (others.Count > 0) console.WriteLine("Switching to appendonly yes and appendfsync always");
        console.Flush();
        return others.TrueForAll(node => SwitchOn(node, stop));
    }

    private static string? Value(LocalNode node, string option) =>
        LocalCluster.Ask(node, "CONFIG", "GET", option) is { Elements: [_, { } value] } ? value.Text : null;

    private bool IsChosenByUser(LocalNode node) => folder.HasOption(node, "appendonly") || folder.HasOption(node, "appendfsync");

    // The configuration changes last: before the first base is complete, a start with it could load an older append-only file.
    private bool SwitchOn(LocalNode node, ManualResetEventSlim stop)
    {
        Reply? reply = LocalCluster.Ask(node, "CONFIG", "SET", "appendonly", "yes", "appendfsync", "always");
        while (reply is { IsError: false })
        {
            reply = LocalCluster.Ask(node, "INFO", "persistence");
            if (reply is not { IsError: false } || InfoText.Field(reply.Text, "aof_last_bgrewrite_status") != "ok") break;
            if (InfoText.Number(reply.Text, "aof_rewrite_in_progress") + InfoText.Number(reply.Text, "aof_rewrite_scheduled") == 0)
            {
                folder.ChangeConfig(node, static text => text.TrimEnd('\n') + "\n" + Config);
                return true;
            }

            if (stop.Wait(LookEveryMs)) return false;
        }

        string why = reply is null ? "it does not respond" : reply.IsError ? reply.Text : $"see {folder.LogFile(node)}";
        console.WriteError($"The append-only file of {node} cannot be switched on: {why}\n");
        return false;
    }
}
