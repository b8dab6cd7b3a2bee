using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Simulator.Virtual;

namespace Hexad.Simulator.Checks;

/// <summary>
/// Three copies never acknowledge on one: whenever a primary with a floor may acknowledge more, two members have had the last of those
/// writes on their disks. Memory counts only for a member whose life would end with its process.
/// </summary>
public sealed class FloorCheck(World world, Verdict verdict, Lineage lineage)
{
    // How far each node has ever come in each history. It may lose that before its confirmation arrives.
    private readonly Dictionary<NodeId, Dictionary<ReplicationId, ReplicationOffset>> _reached = [];
    private readonly Dictionary<NodeId, DataState> _checked = [];
    private readonly Dictionary<(Disk Disk, string Folder), NodeId> _folders = [];

    public void Stepped(Process process)
    {
        if (process.Occupant is not ClusterOccupant { Shards: { Shard.IsNone: false } machine, Cluster: { } cluster } occupant) return;
        NodeId node = cluster.Myself.Id;
        _folders[(process.Machine.Disk, process.Folder)] = node;
        Note(node, occupant.Log.Synced);
        // A replica logs no write that changes nothing there, so a file with nothing outstanding has all its data.
        bool isAtRest = occupant.Member.Log is { Error.Length: 0 } log && log.Asked == log.Done
            && occupant.Log.Written == occupant.Log.Synced;
        if (isAtRest || !occupant.Member.IsLifeStored) Note(node, occupant.State);
        if (machine.Leading is not { HasFloor: true } record || occupant.RefusesWrites || occupant.Committed is not { } offset) return;
        ReplicationOffset last = occupant.LastWrite <= offset ? occupant.LastWrite : occupant.Member.CommittedWrite;
        DataState write = lineage.InFirstHistory(occupant.State with { Offset = last });
        // While the primary is alone, it may know a later write than it releases. After a restart, it may know none.
        if (last > offset || last.Value == 0 || _checked.GetValueOrDefault(node) == write) return;
        _checked[node] = write;
        world.Counters.Count(Counter.CommitsAtTheFloor);
        if (HasEnoughCopies(write)) return;
        // LogWatch follows no append that precedes the first base, or a cut of the file.
        foreach (((Disk disk, string folder), NodeId holder) in _folders) Note(holder, SyncedLog.Read(disk, folder));
        if (!HasEnoughCopies(write)) verdict.Violated($"{process.Name} acknowledges {write} on one copy, with the record {record}");
    }

    private bool HasEnoughCopies(DataState write) => _reached.Keys.Count(holder => Had(holder, write)) >= ShardRecord.FloorCopies;

    private void Note(NodeId node, DataState state)
    {
        if (!_reached.TryGetValue(node, out Dictionary<ReplicationId, ReplicationOffset>? reached)) _reached.Add(node, reached = []);
        if (state.Offset >= reached.GetValueOrDefault(state.History)) reached[state.History] = state.Offset;
    }

    // A replica learns a new history at its own offset, which may be before the beginning of that history.
    private bool Had(NodeId node, DataState write) =>
        (_reached[node].TryGetValue(write.History, out ReplicationOffset offset) && offset >= write.Offset)
        || _reached[node].Any(known => lineage.Holds(lineage.InFirstHistory(new DataState(known.Key, known.Value)), write));
}
