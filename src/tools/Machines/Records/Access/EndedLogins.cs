using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The users whose old connections a verb has closed, for the machines and standbys that it could not reach. Each entry gets a new value
/// after the user has changed, and both are in one document. So a node that has the value also knows which passwords are gone.
/// </summary>
internal static class EndedLogins
{
    public const string Prefix = "ended-logins:";

    private const int TimeoutMs = 3000;

    /// <summary>False if it cannot be stored. A rotation must also work without a quorum.</summary>
    public static bool TryAdd(MachineDirectory machine, NodeSession node, string user) =>
        QuickCalls.Ask(machine, [node.Node], TimeoutMs, ["CLUSTER", "FACTS", "AMEND", "SET", Prefix + user, $"{Ambient.UnixMs}"]).Values
            .Any(static replies => !replies[0].IsError);

    /// <summary>Stores the later entries of a source in its standby, once that has the users which the source had with them.</summary>
    public static void Copy(Dictionary<string, string> ofSource, ClusterFacts standby)
    {
        if (ofSource.Count == 0) return;
        Dictionary<string, string> own = standby.Read(Prefix);
        foreach ((string entry, string value) in ofSource)
        {
            string? present = own.GetValueOrDefault(entry);
            if (InfoFields.NumberIn(value) > (InfoFields.NumberIn(present ?? "") ?? 0)) standby.TrySet(entry, present, value);
        }
    }
}
