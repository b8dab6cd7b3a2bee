using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>An operator's changes of the record. Each is tried until it is decided, the term ends, or its time is up.</summary>
internal sealed class OperatorRequests(LocalNode local, IShardHost host)
{
    private readonly List<Request> _open = [];

    public bool IsEmpty => _open.Count == 0;

    public void SwitchOn(Action<string?> done) => Add(done, static record => record?.Mode == ShardMode.On, static _ => { });

    public void SwitchOff(Action<string?> done) => Add(done, static record => record is null, static tenure => tenure.TrySwitchOff());

    public void AddSlots(SlotRanges slots, Action<string?> done) => Add(done,
        record => record is not null && slots.Without(record.Slots).IsEmpty,
        tenure => tenure.TrySetSlots(tenure.Proposed.Slots.With(slots), tenure.Proposed.Moves));

    /// <summary>The caller has judged the present record, so the release is its next change or does not happen.</summary>
    public void Release(Leadership serving, NodeId replica, int copies, Action<string?> done)
    {
        Stamp judged = serving.Tenure.Proposed.Stamp;
        bool isProposed = serving.TryRelease(replica, copies);
        Add(error => done(error ?? (isProposed ? null : "The shard is changing its primary or its record")),
            record => record?.Term == judged.Term && record.Stamp > judged,
            tenure => isProposed |= tenure.Proposed.Stamp == judged && serving.TryRelease(replica, copies));
    }

    public void Step(Membership? member)
    {
        foreach (Request request in _open.ToArray())
        {
            Leadership? leadership = member?.Leadership;
            string? error = null;
            if (member is { Leadership.Tenure.Decided: null } or { Leadership: null } || !request.IsDone(leadership?.Tenure.Decided))
            {
                error = member is null ? "Durability is off again: a node has not answered in time, or slots have changed"
                    : leadership is null && member.State.Last is null ? "This node is not the primary any more, and the outcome is unknown"
                    : host.Now >= request.Deadline ? WhyLate(leadership) : null;
                if (error is null && leadership is not null) request.Propose(leadership.Tenure);
                if (error is null) continue;
            }

            _open.Remove(request);
            request.Done(error);
        }
    }

    private void Add(Action<string?> done, Func<ShardRecord?, bool> isDone, Action<Tenure> propose) =>
        _open.Add(new Request(done, isDone, propose, host.Now + host.Waits.OperatorRequestMs));

    private string WhyLate(Leadership? leadership)
    {
        NodeId[] late = leadership is null ? [local.Myself]
            : !leadership.Tenure.IsSettled ? [.. leadership.Tenure.Proposed.Voters.Except(leadership.Tenure.StoredBy)]
            : [.. leadership.Lagging];
        return "The change has not taken effect yet, but may later: waiting for " + (late.Length > 0 ? local.Names(late)
            : leadership!.Tenure.Proposed.Mode == ShardMode.Starting ? "the disk, or a majority of the cluster" : "the disk");
    }

    /// <param name="Done">Gets null, or an error.</param>
    /// <param name="IsDone">Gets the decided record, or null if the node is no member.</param>
    /// <param name="Propose">Tries the change.</param>
    /// <param name="Deadline">When the operator gets an error.</param>
    private sealed record Request(Action<string?> Done, Func<ShardRecord?, bool> IsDone, Action<Tenure> Propose, MonotonicMs Deadline);
}
