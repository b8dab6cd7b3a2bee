// The manager of a cluster. It can run on every machine, and acts only beside the primary of slot 0:
//
//   each second      CLUSTER NODES and the key groups of one local node, and the goal
//   each round       read the goal ─▶ observe all nodes ─▶ decide ─▶ commit the decision, if nothing has changed ─▶ take the step
//
// A round follows each change and each step at once. Otherwise the rounds become rarer, down to one a minute while the goal holds.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Manager;

/// <summary>Runs the <see cref="ManagedReconciler"/> beside some nodes. It may start before they do, or have a goal.</summary>
public sealed class ManageLoop(IReadOnlyList<Endpoint> localNodes, Func<Credentials> credentials, ClusterLog log)
{
    private const int ShortestPauseMs = 50, ObserveMs = 1000, LongestPauseMs = 15_000;

    private readonly ClusterNode?[] _local = new ClusterNode?[localNodes.Count];
    private ManagerTerm? _term;
    private string _seen = "", _printed = "";
    private long _changedMs, _roundMs;
    private int _leader;

    /// <summary>Whether one of the local nodes takes itself for the primary of slot 0.</summary>
    public bool IsActive { get; private set; }

    private KeyMoveTakeover KeyMoves => field ??= new KeyMoveTakeover(credentials(), log.Commands, Print);

    /// <summary>Returns when the token is canceled.</summary>
    public void Run(CancellationToken token)
    {
        try
        {
            while (!token.IsCancellationRequested)
            {
                Observe(token);
                long pauseMs = _term is null ? ObserveMs : _roundMs - Ambient.NowMs;
                Ambient.SleepUnlessCanceled((int)Math.Clamp(pauseMs, ShortestPauseMs, ObserveMs), token);
            }
        }
        finally
        {
            IsActive = false;
            _term?.Dispose();
            _term = null;
            foreach (ClusterNode? node in _local) node?.Dispose();
            Array.Clear(_local);
        }
    }

    private void Observe(CancellationToken token)
    {
        ClusterNode? leader = FindLeader(out ClusterError? error);
        IsActive = leader is not null;
        try
        {
            if (leader is not null) Lead(leader, token);
            else StandBy(_local.All(static node => node is null) ? error!.Message : "the primary of slot 0 is not here");
        }
        catch (FactsException refusal)
        {
            // Without a quorum, it may be this machine that is cut off. So the silence of others must not count.
            StandBy(refusal.Message);
        }
    }

    private ClusterNode? FindLeader(out ClusterError? lastError)
    {
        lastError = null;
        for (int asked = 0; asked < _local.Length; asked++)
        {
            ref ClusterNode? node = ref _local[_leader];
            if (node?.LoadView() != true)
            {
                node?.Dispose();
                node = NodeLoader.Load(localNodes[_leader], credentials(), out lastError);
            }

            if (node is { IsReplica: false } && node.Slots.Has(0)) return node;
            _leader = (_leader + 1) % _local.Length;
            // The nodes take turns, so one with an outdated view delays the manager by a second.
            if (node?.Others.FirstOrDefault(static view => view.Slots.Has(0)) is { } owner
                && _local.All(other => other is not null && other.Id != owner.Id)) break;
        }

        return null;
    }

    private void Lead(ClusterNode leader, CancellationToken token)
    {
        var clock = new ClusterClock(leader);
        ClusterFacts facts = GoalStore.FactsOf(leader);
        string? text = facts.ReadCopy(ClusterGoal.Entry).GetValueOrDefault(ClusterGoal.Entry);
        if (ClusterGoal.Parse(text) is not { } goal || goal.IsPaused(clock.UnixMs))
        {
            StandBy(ClusterGoal.Parse(text) is null ? "the cluster is not managed" : "the manager is paused");
            return;
        }

        if (KeyMoves.Observe(leader, _term is { HasSeenKeyMove: true })) _roundMs = Ambient.NowMs;
        string seen = text + string.Concat(leader.Others.Select(static view =>
            $"\n{view.Id} {string.Join(',', view.Flags)} {view.MasterId} {view.Connected} {view.Slots.Count}"));
        if (seen != _seen) (_seen, _changedMs) = (seen, Ambient.NowMs);
        else if (Ambient.NowMs < _roundMs) return;
        _term ??= new ManagerTerm(credentials(), log.Commands, Print);
        Decision? decision = _term.Round(facts, clock, leader.Id, token);
        if (decision is Step or GoalChange) _changedMs = Ambient.NowMs;
        long longestMs = decision is Wait { Reason: WaitReason.NotInSync or WaitReason.Snapshot } ? ObserveMs : LongestPauseMs;
        _roundMs = Ambient.NowMs + (decision is Done ? Math.Min(goal.DelayMs, ManagerStatus.RenewalMs)
            : Math.Min((Ambient.NowMs - _changedMs) / 4, longestMs));
    }

    private void StandBy(string reason)
    {
        _term?.Dispose();
        (_term, _seen) = (null, "");
        Print($"Standing by: {reason}");
    }

    private void Print(string text)
    {
        if (text != _printed) log.Step($"{TimeText.Of(Ambient.UnixMs)} {text.ReplaceLineEndings(" ")}");
        _printed = text;
    }
}
