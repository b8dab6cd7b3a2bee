using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Threading;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>
/// Pauses managers at the worst time: a step is committed, and about to be sent. Another manager starts in the place of each. Only the
/// simulator can do that.
/// </summary>
internal sealed class LateSteps(ClusterLife life)
{
    private const int OverlapMs = 600;

    private readonly List<(VirtualTool Manager, Endpoint Node, string[] Action)> _held = [];
    private readonly HashSet<string> _seen = [];

    /// <summary>Whether the first attempt of each step is held.</summary>
    public bool IsHolding { get; set; }

    public (Endpoint Node, string[] Action)[] Steps => [.. _held.Select(static held => (held.Node, held.Action))];

    public void Hold(Server server, VirtualTool manager, Endpoint node, byte[] request)
    {
        if (!IsHolding || Encoding.Latin1.GetString(request).Split("\r\n").Where(static (_, at) => at % 2 == 0).ToArray()
            is not [_, "CLUSTER", "STEP", _, _, _, .. var action]) return;
        // These two come in long series.
        if (!_seen.Add(action[0] is "IMPORT" or "FORGET" ? action[0] : $"{node} {string.Join(' ', action)}")) return;
        life.Tell($"! The manager of {server} is paused before it sends {string.Join(' ', action)} to {node}");
        _held.Add((manager, node, action));
        server.StartManager();
        manager.Wait(() => !_held.Exists(held => held.Manager == manager), Timeout.Infinite);
    }

    /// <summary>Each paused manager wakes, and runs beside its successor for a while.</summary>
    public void WakeAll()
    {
        IsHolding = false;
        _seen.Clear();
        while (_held is [var (manager, _, _), ..])
        {
            _held.RemoveAt(0);
            Ambient.Sleep(OverlapMs);
            manager.Kill();
        }
    }

    /// <summary>Sends what an operator would send for the same purpose.</summary>
    public void TakeUnfenced((Endpoint Node, string[] Action) step)
    {
        (Endpoint node, string[] action) = step;
        Side side = life.Fleet!.Side;
        if (action is ["RELEASE", var id, _])
        {
            foreach (Machine replica in side.MachinesOf(side.Members().Where(member => member.Id == id)))
                life.Call(replica.Endpoint, "CLUSTER", "REPLICATE", "NO", "ONE");
        }
        else
        {
            life.Call(node, action[0] == "IMPORT" ? ["CLUSTER", "MIGRATION", .. action] : ["CLUSTER", .. action]);
        }

        Ambient.Sleep(OverlapMs);
    }
}
