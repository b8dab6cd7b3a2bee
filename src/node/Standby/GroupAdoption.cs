// A copy has the slots of the source, so the standby needs the same key groups first:
//
//   all shards are empty, and refuse writes ─▶ each asks the source ─▶ that of slot 0 changes the groups ─▶ each begins its copy
//
// Nothing of this is stored: the next primary of a shard that has copied nothing asks again.
using System.Linq;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.Standby;

internal sealed class GroupAdoption(NodeState node, KeyGroupsModule groups, ShardStore store, Survey survey)
{
    private const int AskAgainMs = 250, ChangeAgainMs = 2_000;

    // The order for a new copy reaches the shards at different times.
    private const int OrderSpreadMs = 5_000;

    private KeyGroups? _wanted;
    private MonotonicMs _askAt, _changeAt;
    private MonotonicMs? _blockedSince;
    private string? _obstacle;

    public bool MayCopy => !store.State.Stored.Slots.IsEmpty || (!groups.IsChanging && node.KeySlots.Groups.Equals(_wanted));

    /// <summary>Whether other shards have data from before a change of the groups, which they cannot reach without this one.</summary>
    public bool NeedsNewCopy => !MayCopy && _blockedSince is { } since && node.Now.Monotonic - since > OrderSpreadMs;

    /// <summary>What the shard waits for; empty if not for other groups.</summary>
    public string Detail => MayCopy || _wanted is null ? ""
        : $"The standby takes the key groups of its source, which needs all its nodes{(_obstacle is null ? "" : $": {_obstacle}")}";

    public void Restart() => (_wanted, _askAt, _blockedSince, _obstacle) = (null, default, null, null);

    public void Advance(SourceLink link)
    {
        if (node.Now.Monotonic >= _askAt) link.DescribePinned(SlotRanges.Empty, Take);
    }

    private void Take(SourceDescription source)
    {
        (_wanted, _askAt) = (source.IsRegrouping ? null : source.KeyGroups, node.Now.Monotonic + AskAgainMs);
        bool mustChange = _wanted is not null && !MayCopy && !groups.IsChanging;
        bool isFirstCopy = survey.View?.Role == StandbyRole.Copying && survey.View.Reports.All(static it => it.Stored.IsNone);
        _blockedSince = mustChange && !isFirstCopy ? _blockedSince ?? node.Now.Monotonic : null;
        if (mustChange && isFirstCopy && store.Owned.Has(0) && store.MayWrite && node.Now.Monotonic >= _changeAt)
            (_obstacle, _changeAt) = (groups.FollowSource(source.KeyGroups), node.Now.Monotonic + ChangeAgainMs);
    }
}
