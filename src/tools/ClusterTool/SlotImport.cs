using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;
using Hexad.Wire.Bus;

namespace Hexad.ClusterTool;

/// <summary>
/// Moves many slots in one step with CLUSTER MIGRATION, which Hexad and Redis 8.4 have. The nodes finish such a move even if this program
/// is interrupted.
/// </summary>
internal sealed class SlotImport(ClusterMap map, ClusterLog log, ClusterRequest request)
{
    private const int LookEveryMs = 20;
    private const int AgreementMs = 10_000;

    private readonly Dictionary<ClusterNode, bool> _isHexad = [];
    private string _explained = "";

    // Slots of durable shards move in one step or not at all.
    private bool _isDurable;

    /// <summary>Whether no other way may be tried: an operator has cancelled the last move, or the target cannot keep the keys.</summary>
    public bool IsForbidden { get; private set; }

    /// <summary>
    /// Whether no replica of a Hexad node is known to be missing; prints the refusal otherwise. The node checks this itself for a move in
    /// one step, but keys that are moved one by one are lost in the same way.
    /// </summary>
    public bool HasItsReplicas(ClusterNode target)
    {
        if (request.AllowMissingReplicas || !IsHexad(target) || DurableShards.Has(target)) return true;
        // If it does not answer, the next command reports that.
        string[] missing = [.. (target.RequestViews() ?? [])
            .Where(view => view.MasterId == target.Id && !view.Has("nofailover") && (view.IsGone || view.Has("fail?")))
            .Select(static view => $"{view.Id} ({view.Host}:{view.Port})")];
        if (missing.Length == 0) return true;
        RefuseForReplica(target, $"a replica of the target is missing: {string.Join(", ", missing)}. It could be elected without the "
            + $"keys. Bring it back, or remove it with {ForeignText.ForgetAdvice}");
        return false;
    }

    /// <summary>Whether a target writes a snapshot of all its keys before each move: then fewer and larger moves are faster.</summary>
    public bool SavesEachTime(ClusterNode target) => target.ReplicaCount == 0
        || (IsHexad(target) && target.Option("appendonly") == "no" && target.Option("save") is { Length: > 0 });

    /// <summary>Moves slots. False if these nodes cannot do it, or not now: then the source still has them.</summary>
    public bool Run(ClusterNode source, ClusterNode target, int[] slots)
    {
        _isDurable = (IsHexad(source) && DurableShards.Has(source)) || (IsHexad(target) && DurableShards.Has(target));
        // Without an answer, the node would pass for another server, and its shard for one that is not durable.
        if (Array.Find([source, target], static node => NodeFindings.IsBusy(node.MissingAnswer)) is { } busy)
        {
            IsForbidden = true;
            log.Bad($"[ERR] {NodeFindings.Busy(busy.Address).ToLine()} Then run this command again.");
            return false;
        }

        bool isMoved = Import(source, target, slots);
        if (isMoved || !_isDurable || IsForbidden) return isMoved;
        IsForbidden = true;
        log.Bad($"[ERR] The move from {source.Address} to {target.Address} has not completed: {_explained}.\n"
            + "No key is lost. Slots of durable shards are not moved one by one: remove the cause, and run this command again.");
        return false;
    }

    private bool Import(ClusterNode source, ClusterNode target, int[] slots)
    {
        // Redis would accept the task, and try again and again.
        if (IsHexad(source) != IsHexad(target))
        {
            Explain($"only one of {source.Address} and {target.Address} is a Hexad node");
            return false;
        }

        IEnumerable<string> ranges = Layout.Ranges(Layout.SetOf(slots))
            .SelectMany(static range => (string[])[$"{range.First}", $"{range.Last}"]);
        if (request.AllowMissingReplicas && IsHexad(target)) ranges = ranges.Append("FORCE");
        if (!target.TryRequest(out Reply task, out string refusal, ["CLUSTER", "MIGRATION", "IMPORT", .. ranges]))
        {
            KnownError error = ForeignText.ErrorOf(refusal);
            if (error == KnownError.ReplicaMissing) RefuseForReplica(target, refusal);
            // Other servers do not know the command.
            else if (error != KnownError.UnknownSubcommand) Explain(refusal);
            return false;
        }

        string state, reason = "", code = "";
        do
        {
            Ambient.Sleep(LookEveryMs);
            if (!target.TryRequest(out Reply status, out string lost, "CLUSTER", "MIGRATION", "STATUS", "ID", task.Text))
            {
                _explained = lost;
                return false;
            }

            state = status.Elements is [var only] ? only.Find("state")?.Text ?? "" : "failed";
            if (state != "failed" || status.Elements is not [var failed]) continue;
            reason = failed.Find("last_error")?.Text ?? "";
            code = failed.Find("error_code")?.Text ?? "";
        }
        while (!IsOver(state));
        if (state != "completed")
        {
            // Until the source has noticed it, it refuses everything else that is done with these slots.
            while (IsRunning(source, "ID", task.Text)) Ambient.Sleep(LookEveryMs);
            // A target says this of itself: it has no memory left, for example, or no replica and no room on its disk.
            bool isUnfit = code == MigrationFault.TargetUnfit || (code == MigrationFault.ReplicasBehind && !request.AllowMissingReplicas);
            IsForbidden = isUnfit || state == "canceled";
            if (code == MigrationFault.ReplicaMissing) RefuseForReplica(target, reason);
            else if (isUnfit) log.Bad($"[ERR] Slots cannot be moved to {target.Address}: {reason}");
            else if (IsForbidden) log.Bad($"[ERR] The move from {source.Address} to {target.Address} was cancelled.");
            else Explain(reason);
            return false;
        }

        foreach (int slot in slots)
        {
            source.Slots.Remove(slot);
            target.Slots.Add(slot);
        }

        AwaitAgreement(source, target, slots);
        return true;
    }

    private bool IsHexad(ClusterNode node) => _isHexad.TryGetValue(node, out bool isHexad) ? isHexad : _isHexad[node] = node.IsHexad();

    private void RefuseForReplica(ClusterNode target, string refusal)
    {
        IsForbidden = true;
        // The node's last sentence is about FORCE, for which this program has an option.
        int end = refusal.IndexOf(ForeignText.ForgetAdvice, StringComparison.Ordinal);
        string reason = end < 0 ? refusal : refusal[..(end + ForeignText.ForgetAdvice.Length)];
        if (reason.StartsWith("ERR ", StringComparison.Ordinal)) reason = reason["ERR ".Length..];
        log.Bad($"[ERR] Slots cannot be moved to {target.Address}: {reason} To accept the risk, add "
            + $"{log.Option("allow-missing-replicas")}.");
    }

    private void Explain(string reason)
    {
        if (reason == _explained) return;
        _explained = reason;
        if (!_isDurable) log.Note($"*** Moving the slots one by one, because they could not be moved in one step: {reason}");
    }

    /// <summary>Waits for moves that others have started, or an interrupted run; returns whether there were any.</summary>
    public bool AwaitOthers()
    {
        bool HaveEnded() => !map.Masters.Any(static master => IsRunning(master, "ALL"));
        if (HaveEnded()) return false;
        log.Note("*** Waiting for slots that are on their way to another node");
        return Polling.Until(HaveEnded, int.MaxValue, LookEveryMs);
    }

    /// <summary>Whether a node takes part in a move that is not over: any, or the one with an id.</summary>
    private static bool IsRunning(ClusterNode node, params string[] which) =>
        node.TryRequest(out Reply tasks, out _, ["CLUSTER", "MIGRATION", "STATUS", .. which])
        && tasks.Elements.Any(static task => !IsOver(task.Find("state")?.Text ?? ""));

    internal static bool IsOver(string state) => state is "completed" or "failed" or "canceled";

    /// <summary>
    /// The other nodes hear of the new owner over the bus, and the source drops its keys when that is on its disk. The next command should
    /// find them in agreement, and no keys outside the owner: "fix" would take their holder for a second owner. A source without slots may
    /// be a replica of the target by now.
    /// </summary>
    private void AwaitAgreement(ClusterNode source, ClusterNode target, int[] slots)
    {
        Polling.Until(() => map.Nodes.All(Agrees) && HasDropped(), AgreementMs, LookEveryMs);

        bool Agrees(ClusterNode node) => node.RequestViews() is { } views && views.Any(v => v.Id == target.Id && v.Slots.Has(slots[0]));
        bool HasDropped() => source.Slots.Count == 0 || source.SlotsWithKeys(slots) is not { Count: > 0 };
    }
}
