// A standby follows a change of its source's key groups without a record of its own:
//
//   the shard of slot 0 stores nothing from the barrier on ─▶ all shards apply up to there ─▶ it changes the groups ─▶ it goes on
//
// No shard applies beyond the least stored stamp. Another shard only has to stop storing at the first key that has a new slot.
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Standby;

internal sealed class BarrierWait(NodeState node, KeyGroupsModule groups, ShardStore store, SourceWrites writes, Survey survey)
{
    private const int PullAgainMs = 250, ChangeAgainMs = 2_000;

    private MonotonicMs _pullAt, _changeAt;
    private string? _obstacle;

    /// <summary>The greatest stamp of the last page that may be stored.</summary>
    public ChangeStamp Ceiling { get; private set; } = ChangeStamp.End;

    public bool MayPull => node.Now.Monotonic >= _pullAt;

    /// <summary>What the shard waits for, or null.</summary>
    public string? Detail => Ceiling == ChangeStamp.End ? null
        : $"The standby takes the new key groups of its source, which needs all its nodes{(_obstacle is null ? "" : $": {_obstacle}")}";

    /// <summary>Returns the writes of a page up to the first change that has to wait for other groups.</summary>
    public List<StoredChange> Admit(IEnumerable<StoredChange> page)
    {
        List<StoredChange> admitted = [];
        Ceiling = ChangeStamp.End;
        foreach (StoredChange change in page)
        {
            KeyGroups? target = GroupBarrier.GroupsIn(change.Command.Span);
            if (target is null ? MayFollowBarrier(change) && writes.IsMisplaced(change) : !TryPass(change.Stamp, target))
            {
                (Ceiling, _pullAt) = (change.Stamp.Previous, node.Now.Monotonic + PullAgainMs);
                break;
            }

            if (target is null) admitted.Add(change);
        }

        return admitted;
    }

    private bool MayFollowBarrier(StoredChange change) => !store.Owned.Has(0) && !(survey.View?.Reports[0].Stored >= change.Stamp);

    private bool TryPass(ChangeStamp stamp, KeyGroups target)
    {
        if (store.State.Stored[0] >= stamp || (!groups.IsChanging && target.Equals(node.KeySlots.Groups))) return true;
        if (node.Now.Monotonic >= _changeAt && survey.View?.Reports.All(report => report.Applied >= stamp.Previous) == true)
            (_obstacle, _changeAt) = (groups.FollowSource(target), node.Now.Monotonic + ChangeAgainMs);
        return false;
    }
}
