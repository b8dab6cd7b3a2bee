using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>The lines of INFO durability from which a tool decides how a shard in trouble goes on.</summary>
internal static class RecoveryFacts
{
    /// <summary>No other record of any shard has this name.</summary>
    public static string NameOf(ShardRecord record) => $"{record.Shard}/{record.Stamp}".Replace(':', '/');

    public static IEnumerable<(string Name, string Value)> Of(RecordFile file, Witness witness, Membership? member, ShardPorts ports)
    {
        NodeId[] heard = [.. file.Shards
            .Where(state => witness.IsAlive(state) && state.Leader != file.Node && !witness.IsLeaderLost(state))
            .Select(static state => state.Leader).Distinct()];
        if (heard.Length > 0 || member is not null) yield return ("durability_hears", string.Join(',', heard));
        // A release before 0.8.0 does not start with such a record in its file.
        int majorities = file.Shards.Count(static state => !state.IsLastSaved
            && (state.Record?.Quorum == CommitQuorum.Majority || state.Voter.Disk.Record?.Quorum == CommitQuorum.Majority));
        if (majorities > 0) yield return ("durability_majority_records", majorities.ToString(CultureInfo.InvariantCulture));
        if (member is null) yield break;
        ShardRecord record = member.Record;
        Term data = ports.Data.Position.Term;
        SlotRanges slots = ports.Routing.WithoutOutdated(record.Slots);
        yield return ("durability_record", NameOf(record));
        yield return ("durability_slots", slots.ToSet().Describe(','));
        yield return ("durability_slots_taken", record.Slots.Without(slots).ToSet().Describe(','));
        yield return ("durability_data_takeover_time", data.TakeoverTime.ToString(CultureInfo.InvariantCulture));
        yield return ("durability_data_primary", data.IsNone ? "" : data.Node.ToString());
        bool isInSync = ports.Data.IsLoaded && record.IsInSync(new Member(file.Node, ports.Data.Life));
        yield return ("durability_life_in_sync", isInSync ? "1" : "0");
        yield return ("durability_move_shards",
            string.Join(',', record.Moves.Select(move => move.Source == record.Shard ? move.Target : move.Source).Distinct()));
    }
}
