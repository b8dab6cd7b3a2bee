using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Control;

/// <summary>
/// The decisions of one manager, from the time at which it has become active. It remembers the health of the nodes and its attempts, and no
/// plan. <see cref="ManagerRound"/> has the rules.
/// </summary>
public sealed class ManagedReconciler(IEnumerable<string> lostIds, CommandText commands)
{
    private const int FirstBackoffMs = 500, LongestBackoffMs = 60_000;

    // A step can fail because the cluster has changed since it was observed.
    private const int ReportedFailureCount = 3;

    // The readers of applications are not registered, and a shard that has given its slots away has the only copies of its last changes.
    private const int ReadersGraceMs = 5_000;

    private readonly NodeHealth _health = new(lostIds);
    private readonly Dictionary<Intent, Attempt> _attempts = [];

    // A new manager counts from its first observation, since its predecessor may just have emptied a shard.
    private (int Count, long SinceMs) _shards;

    public IReadOnlyList<string> LostIds => [.. _health.LostIds];

    /// <summary>A step that the last decision still wanted, and that keeps failing, with its error; empty if there is none.</summary>
    public string Failure { get; private set; } = "";

    /// <summary>Never <see cref="Refused"/>. The caller commits the value of the fence before it takes a step.</summary>
    public Decision Next(ClusterGoal goal, MemberSurvey membership, StepFence fence, long nowMs, Roster? roster = null)
    {
        Failure = "";
        if (goal.WhyNotUnderstood is { } reason) return new Wait(WaitReason.UnknownGoal, reason);
        Decision decision = Observe(goal, membership, fence, nowMs, roster).Decide();
        if (decision is Done) _attempts.Clear();
        return decision;
    }

    /// <summary>Observes the nodes during a long step; true if a repair could begin.</summary>
    public bool IsRepairDue(ClusterGoal goal, MemberSurvey membership, StepFence fence, long nowMs, Roster? roster = null) =>
        goal.WhyNotUnderstood is null && Observe(goal, membership, fence, nowMs, roster).IsRepairDue();

    /// <summary>Notes an attempt. One that has succeeded backs off too, in case it has had no effect.</summary>
    public void Attempted(Step step, (Order Order, string Error)? failure, long nowMs)
    {
        Wait outcome = failure is not var (order, error) ? new Wait(WaitReason.Disagreement, $"this step has no effect yet: {step.Text}")
            : order.Arguments is [_, "READERS", ..]
                ? new Wait(WaitReason.Readers, $"this step waits for a backup or a standby: {step.Text}. {error}")
                : new Wait(WaitReason.FailedStep, $"this step has failed, and will be repeated: {step.Text}. {error}");
        Attempt? last = _attempts.GetValueOrDefault(IntentOf(step));
        long backoffMs = Math.Clamp(2 * (last?.BackoffMs ?? 0), FirstBackoffMs, LongestBackoffMs);
        int failureCount = outcome.Reason == WaitReason.FailedStep ? (last?.FailureCount ?? 0) + 1 : 0;
        _attempts[IntentOf(step)] = new Attempt(nowMs, backoffMs, outcome, failureCount, failure?.Error);
    }

    private static Intent IntentOf(Step step)
    {
        Invariant.That(step.Intent is not null);
        return step.Intent!;
    }

    private static bool TakesHistoryAway(Step step) =>
        step.Intent is Intent.Remove && step.Orders.Any(static order => order.Arguments is [_, "READERS", ..]);

    private ManagerRound Observe(ClusterGoal goal, MemberSurvey membership, StepFence fence, long nowMs, Roster? roster)
    {
        var observation = new ManagedObservation(goal, membership, roster ?? new Roster([]));
        _health.Observe(observation, nowMs);
        int shardCount = observation.Cluster.Nodes.Count(static node => node.Serves);
        if (shardCount != _shards.Count) _shards = (shardCount, nowMs);
        foreach ((Intent intent, Attempt attempt) in _attempts)
            if (nowMs - attempt.EndedMs > 2 * LongestBackoffMs) _attempts.Remove(intent);
        return new ManagerRound(observation, _health, fence, step => UnlessBackingOff(step, nowMs), commands);
    }

    private Decision UnlessBackingOff(Step step, long nowMs)
    {
        if (TakesHistoryAway(step) && nowMs < _shards.SinceMs + ReadersGraceMs)
            return new Wait(WaitReason.NotInSync, "readers get some seconds for the last changes of the moved slots");
        if (!_attempts.TryGetValue(IntentOf(step), out Attempt? last)) return step;
        if (last.FailureCount >= ReportedFailureCount && Failure.Length == 0) Failure = $"{step.Text}. {last.Error}";
        return nowMs < last.EndedMs + last.BackoffMs ? last.Outcome : step;
    }

    /// <summary>The last attempt at a step. The count is that of the failures in a row.</summary>
    private sealed record Attempt(long EndedMs, long BackoffMs, Wait Outcome, int FailureCount, string? Error);
}
