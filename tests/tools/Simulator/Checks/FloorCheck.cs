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
    // How far the node of each folder has ever come in each history. It may lose that before its confirmation arrives.
    private readonly Dictionary<Copy, Dictionary<ReplicationId, ReplicationOffset>> _reached = [];
    private readonly Dictionary<NodeId, DataState> _checked = [];

    public void Stepped(Process process)
    {
        if (process.Occupant is not ClusterOccupant { Shards: { Shard.IsNone: false } machine, Cluster: { } cluster } occupant) return;
        NodeId node = cluster.Myself.Id;
        var copy = new Copy(process.Machine.Disk, process.Folder);
        Note(copy, occupant.Log.Synced);
        // A replica logs no write that changes nothing there, so a file with nothing outstanding has all its data.
        bool isAtRest = occupant.Member.Log is { Error.Length: 0 } log && log.Asked == log.Done
            && occupant.Log.Written == occupant.Log.Synced;
        if (isAtRest || !occupant.Member.IsLifeStored) Note(copy, occupant.State);
        if (machine.Leading is not { HasFloor: true } record || occupant.RefusesWrites || occupant.Committed is not { } offset) return;
        ReplicationOffset last = occupant.LastWrite <= offset ? occupant.LastWrite : occupant.Member.CommittedWrite;
        DataState write = lineage.InFirstHistory(occupant.State with { Offset = last });
        // While the primary is alone, it may know a later write than it releases. After a restart, it may know none.
        if (last > offset || last.Value == 0 || _checked.GetValueOrDefault(node) == write) return;
        _checked[node] = write;
        world.Counters.Count(Counter.CommitsAtTheFloor);
        if (HasEnoughCopies(write)) return;
        // LogWatch follows no append that precedes the first base, or a cut of the file.
        foreach (Copy holder in _reached.Keys) Note(holder, SyncedLog.Read(holder.Disk, holder.Folder));
        if (!HasEnoughCopies(write)) verdict.Violated($"{process.Name} acknowledges {write} on one copy, with the record {record}");
    }

    private bool HasEnoughCopies(DataState write) => _reached.Keys.Count(holder => Had(holder, write)) >= ShardRecord.FloorCopies;

    private void Note(Copy copy, DataState state)
    {
        if (!_reached.TryGetValue(copy, out Dictionary<ReplicationId, ReplicationOffset>? reached)) _reached.Add(copy, reached = []);
        if (state.Offset >= reached.GetValueOrDefault(state.History)) reached[state.History] = state.Offset;
    }

    // A replica learns a new history at its own offset, which may be before the beginning of that history.
    private bool Had(Copy copy, DataState write) =>
        (_reached[copy].TryGetValue(write.History, out ReplicationOffset offset) && offset >= write.Offset)
        || _reached[copy].Any(known => lineage.Holds(lineage.InFirstHistory(new DataState(known.Key, known.Value)), write));

    private readonly record struct Copy(Disk Disk, string Folder);
}
