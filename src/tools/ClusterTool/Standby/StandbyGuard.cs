using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>What the other commands refuse on a standby, before they change anything.</summary>
public static class StandbyGuard
{
    /// <summary>The state of a node's shard. Other servers have none.</summary>
    public static StandbyState StateOf(ClusterNode node) => node.TryRequest(out Reply info, out _, "INFO", "standby")
        && Enum.TryParse(InfoText.Field(info.Text, "standby_state"), ignoreCase: true, out StandbyState state) ? state : default;

    public static bool RefusesWrites(ClusterNode node) => StateOf(node) is not (StandbyState.None or StandbyState.Promoted);

    /// <summary>Whether <c>INFO standby facts</c> comes from a standby. A spare reports that only among the facts.</summary>
    public static bool IsStandby(string info) =>
        (InfoText.Field(info, "facts_role") ?? InfoText.Field(info, "standby_state")) is "copying" or "following" or "stopped";

    /// <summary>The node to ask about a cluster. A primary without slots has no state.</summary>
    public static ClusterNode Witness(ClusterMap map) => map.Masters.FirstOrDefault(static node => node.Slots.Count > 0) ?? map.Nodes[0];

    /// <summary>Whether a cluster accepts writes; prints the refusal otherwise.</summary>
    public static bool IsWritable(ClusterMap map, ClusterLog log)
    {
        StandbyState state = StateOf(Witness(map));
        if (state is StandbyState.None or StandbyState.Promoted) return true;
        log.Bad(state is StandbyState.Sealing or StandbyState.Sealed
            ? "[ERR] This cluster is in the middle of a switch. Finish that first. Nothing was changed."
            : state == StandbyState.Importing ? "[ERR] This cluster imports from a server. Finish or cancel that. Nothing was changed."
            : "[ERR] This cluster is a standby. It stays durable, and gets its keys, key groups and changes only from its source. "
                + "Nothing was changed.");
        return false;
    }

    /// <summary>Whether the keys of a cluster are worth a backup; prints the refusal otherwise.</summary>
    public static bool MayBackUp(ClusterMap map, ClusterLog log)
    {
        if (!map.Masters.Select(StateOf).Contains(StandbyState.Copying)) return true;
        log.Bad("[ERR] This standby has not finished its first copy, so a backup would lack keys.");
        return false;
    }
}
