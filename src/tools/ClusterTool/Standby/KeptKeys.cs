using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>Lets each primary of a side save its keys as a <c>kept-*</c> file, before a new copy replaces them.</summary>
internal sealed class KeptKeys(ClusterMap map, Side side, ClusterLog log)
{
    private const int PollEveryMs = 200;

    private readonly string _id = $"{Ambient.UnixMs}";

    /// <summary>False after an error, which is printed. A side that has accepted writes does so again then.</summary>
    public bool Save(StandbyStatus status)
    {
        // A write after the snapshot would be in no file. Only a cluster with a change log has the seal.
        bool seals = status.State is StandbyState.None or StandbyState.Promoted
            && side.Changes() is { } changes && InfoText.Field(changes, "changes_stream") is not null;
        if (seals && !side.AskStandby(out _, "SEAL")) return false;
        if (SaveAll([.. map.Masters.Where(static master => master.Slots.Count > 0)])) return true;
        if (seals) side.AskStandby(out _, "UNSEAL");
        log.Fail($"No key was deleted. Remove that cause, or add {log.Option("no-keep")} to delete the keys without a copy.");
        return false;
    }

    private bool SaveAll(List<ClusterNode> saving)
    {
        for (; saving.Count > 0; Ambient.Sleep(PollEveryMs))
        {
            foreach (ClusterNode primary in saving.ToArray())
            {
                if (!primary.Ask(out Reply path, "CLUSTER", "STANDBY", "KEEP", _id)) return false;
                if (path.IsNull) continue;
                log.Line($"{primary.Address} keeps its former keys in {path.Text}.");
                log.Report.Add("kept", ("node", primary.Address), ("path", path.Text));
                saving.Remove(primary);
            }
        }

        return true;
    }
}
