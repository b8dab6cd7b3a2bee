// Atomic migrations of Redis 8.4 and Valkey 9, as a replica of their target sees them. The keys arrive in the replication stream like any
// others, between these commands:
//
//   Redis    CLUSTER SYNCSLOTS CONF ASM-TASK id:source:target:import:STATE:0-99 200-299       until STATE is completed or failed
//   Valkey   CLUSTER SYNCSLOTS ESTABLISH SOURCE id NAME name SLOTSRANGE 0 99 200 299
//            CLUSTER SYNCSLOTS FINISH STATE state NAME name MESSAGE text
//
// After a failure, the primary deletes what has arrived. If this replica replaces the primary in between, it has to do that itself: else
// keys that the source has deleted since would be back when the slots move again.
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>The unfinished imports of a primary that is not Hexad.</summary>
public sealed class ForeignImports(ClusterModule? cluster)
{
    private readonly Dictionary<string, SlotSet> _slotsByName = [];

    /// <summary>Takes a CLUSTER SYNCSLOTS of the primary. Most of them do not concern a replica.</summary>
    public void Note(in Arguments call)
    {
        var words = new string[call.Count - 2];
        for (int i = 0; i < words.Length; i++) words[i] = Encoding.Latin1.GetString(call[i + 2]);
        switch (words)
        {
            case ["CONF", "ASM-TASK", string task] when task.Split(':') is [string name, _, _, "import", string state, string ranges]:
                if (state is "completed" or "failed" or "canceled") _slotsByName.Remove(name);
                else Begin(name, ranges);
                break;
            case ["ESTABLISH", "SOURCE", _, "NAME", string name, "SLOTSRANGE", .. string[] ends]:
                Begin(name, string.Join(' ', ends.Chunk(2).Select(static range => string.Join('-', range))));
                break;
            case ["FINISH", "STATE", _, "NAME", string name, ..]:
                _slotsByName.Remove(name);
                break;
        }
    }

    /// <summary>This node has become a primary: the imports will not end. The keys of slots that it does not own go.</summary>
    public void Abandon()
    {
        ClusterMachine machine = cluster!.Machine;
        var foreign = new List<SlotIndex>();
        foreach (SlotSet slots in _slotsByName.Values)
        {
            for (int slot = slots.Next(0, present: true); slot < SlotIndex.Count; slot = slots.Next(slot + 1, present: true))
            {
                bool isWanted = machine.Slots.Owner(slot) == machine.Myself || machine.Slots.ImportingFrom(slot) is not null;
                if (!isWanted) foreign.Add(new SlotIndex((ushort)slot));
            }
        }

        _slotsByName.Clear();
        if (foreign.Count > 0) cluster.DropSlots(foreign);
    }

    private void Begin(string name, string ranges)
    {
        if (SlotSet.Parse(ranges, ' ') is { } slots) _slotsByName[name] = slots;
    }
}
