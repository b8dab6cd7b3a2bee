using System;
using System.Collections.Generic;

namespace Hexad.Control;

/// <summary>
/// The decisions of one manager, from the time at which it has become active. It remembers the health of the nodes and its attempts, and no
/// plan. <see cref="ManagerRound"/> has the rules.
/// </summary>
public sealed class ManagedReconciler(IEnumerable<string> lostIds, CommandText commands)
{
    private const int FirstBackoffMs = 500, LongestBackoffMs = 60_000;

    private readonly NodeHealth _health = new(lostIds);

    // By the text of the step.
    private readonly Dictionary<string, (long EndedMs, long BackoffMs, Wait Outcome)> _attempts = [];

    public IReadOnlyList<string> LostIds => [.. _health.LostIds];

    /// <summary>Never <see cref="Refused"/>. The caller commits the value of the fence before it takes a step.</summary>
    public Decision Next(ClusterGoal goal, Membership membership, Fence fence, long nowMs)
    {
        Decision decision = Observe(goal, membership, fence, nowMs).Decide();
        if (decision is Done) _attempts.Clear();
        return decision;
    }

    /// <summary>Observes the nodes during a long step; true if a repair could begin.</summary>
    public bool IsRepairDue(ClusterGoal goal, Membership membership, Fence fence, long nowMs) =>
        Observe(goal, membership, fence, nowMs).IsRepairDue();

    /// <summary>Notes an attempt. One that has succeeded backs off too, in case it has had no effect.</summary>
    public void Attempted(Step step, (Order Order, string Error)? failure, long nowMs)
    {
        Wait outcome = failure is not var (order, error) ? new Wait(WaitReason.Disagreement, $"this step has no effect yet: {step.Text}")
            : order.Arguments is [_, "READERS", ..]
                ? new Wait(WaitReason.Readers, $"this step waits for a backup or a standby: {step.Text}. {error}")
                : new Wait(WaitReason.FailedStep, $"this step has failed, and will be repeated: {step.Text}. {error}");
        long backoffMs = Math.Clamp(2 * _attempts.GetValueOrDefault(step.Text).BackoffMs, FirstBackoffMs, LongestBackoffMs);
        _attempts[step.Text] = (nowMs, backoffMs, outcome);
    }

    private ManagerRound Observe(ClusterGoal goal, Membership membership, Fence fence, long nowMs)
    {
        var survey = new ManagedSurvey(goal, membership);
        _health.Observe(survey, nowMs);
        foreach ((string text, (long endedMs, _, _)) in _attempts)
            if (nowMs - endedMs > 2 * LongestBackoffMs) _attempts.Remove(text);
        return new ManagerRound(survey, _health, fence, UnlessBackingOff, commands);

        Decision UnlessBackingOff(Step step) =>
            _attempts.TryGetValue(step.Text, out var last) && nowMs < last.EndedMs + last.BackoffMs ? last.Outcome : step;
    }
}
