using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>What the standbys of a source allow, and the source does not.</summary>
internal static class RevocationFindings
{
    public static IEnumerable<Finding> Of(ClusterNode source, CommandText commands)
    {
        if (!source.TryRequest(out Reply rows, out _, "CLUSTER", "READERS", "USERS")) return [];
        return from row in rows.Elements
               where row.Elements.Count >= 3
               group row.Elements[2].Text by (Id: row.Elements[0].Text, Kind: row.Elements[1].Text) into users
               select FindingFor(users.Key.Id, users.Key.Kind, string.Join(", ", users));

        Finding FindingFor(string id, string kind, string names) => kind switch
        {
            "revoked" => Finding.Risk(FindingCode.RevocationPending, id,
                $"These users were deleted or changed here, and still have their former access on the standby {id}: {names}.",
                "A standby serves reads, also of later writes.",
                "repeat the change on the standby" + (commands.IsOnMachine ? ", unless it arrives within seconds. " + Following() : "")),
            "own" => Finding.Note(FindingCode.StandbyOwnUsers, id,
                $"These users have passwords or rights on the standby {id} that they lack here: {names}.",
                "A standby serves reads.", "unless that is on purpose, revoke them there"),
            _ => Finding.Note(FindingCode.StandbyOwnUsers, id, $"The standby {id} has not reported its users.",
                "It is new, or has over a thousand.", $"to compare them, run {commands.Doctor} on the standby"),
        };

        Remedy Following() =>
            "To let later changes reach it: " + commands.ForMachine("regions", "--users", "follow").If(Precondition.Chosen);
    }
}
