// key-groups with move-keys. All writes are ordinary ones, so each cut of the log has each key under its own name, a parked one, or both.
//
//   close ─▶ copy each key to a parked name in its new slot ─▶ delete the originals ─▶ change the groups ─▶ rename ─▶ open
//
// Each step looks at what is left to do, so a repetition takes the same steps. Only one connection of each node may use the closed keys,
// which keeps a second run out. Until the groups have changed, a run that cannot go on undoes the move:
//
//   create the missing originals again ─▶ delete the parked keys ─▶ open
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

internal sealed class KeyMove(ClusterMap map, GroupMove move, KeyGroupsCommand groups, ClusterRequest request, ClusterLog log)
{
    public const string CalledOff = "The move has been called off. The keys and the key groups are as before.";

    // Cautious rates for the estimate. Each key is scanned three times, and rewritten by a primary and then by its replicas.
    private const double MovedKeysPerSecond = 25_000, MovedBytesPerSecond = 30 << 20, KeysPerSecond = 300_000, BytesPerSecond = 100 << 20;

    private readonly ParkedKeys _keys = new(map, move, log);

    // Null unless this run has closed the keys.
    private long? _closedAt;
    private bool _hasTarget, _isResumed;

    /// <summary>The version of the groups for which this run was planned.</summary>
    public required long Version { get; init; }

    /// <summary>Whether this run has tried to close the keys, and has not opened them.</summary>
    public bool IsInterrupted { get; private set; }

    /// <summary>Returns the exit code.</summary>
    public int Begin(Regrouping observation)
    {
        double seconds = 1 + (observation.KeyCount / MovedKeysPerSecond) + (observation.Bytes / MovedBytesPerSecond)
            + (map.Masters.Sum(static it => it.CountKeys()) / KeysPerSecond) + (map.Masters.Max(SlotLoads.DatasetBytes) / BytesPerSecond);
        log.Line($"{observation.KeyCount} keys with {observation.Bytes} bytes get another slot. Their calls pause for about "
            + $"{Math.Ceiling(seconds)} s, and calls on other keys go on.");
        return Run("Move them now? (type 'yes' to accept): ");
    }

    /// <summary>The same for a move that is open.</summary>
    public int Resume(string? question)
    {
        log.Note($"*** The move of keys to the key groups '{move.Target}' has not ended. This run finishes or undoes it.");
        _isResumed = true;
        return new ClusterCheck(map, log, request).CanTakeKeys(quiet: true) ? Run(question) : 1;
    }

    /// <summary>Whether each successor of a primary has all writes that it has replied to.</summary>
    public static bool IsDurable(ClusterNode primary) => primary.TryAskDurability(out DurabilityStatus? status) && status is { IsOn: true };

    private int Run(string? question)
    {
        foreach (ClusterNode node in map.Nodes)
        {
            node.SetTimeout(2 * request.TimeoutMs);
            node.Connection.IsServerGone = () => CountsAsFailed(node);
        }

        return new PlanRun(request, log).Run(new Plan(
        [
            Step("close-keys", "Close the keys that get another slot", Close),
            Step("park-keys", "Copy them to other names in their new slots", () => _hasTarget || map.Nodes[0].IsSingleShard || Park()),
            Step("delete-keys", "Delete the originals", () => Sync() && _keys.DeleteOriginals()),
            new PlanStep("key-groups", $"Change the key groups to '{move.Target}'", Change),
            Step("rename-keys", "Give the keys their names back", _keys.PutBack),
            Step("open-keys", "Open them", Open),
        ])
        { Question = question });
    }

    // A machine without power closes no connection. Other machines are asked first.
    private bool CountsAsFailed(ClusterNode silent)
    {
        using ClusterNode? witness = map.Nodes.Where(node => node != silent).OrderBy(node => node.Endpoint.Host == silent.Endpoint.Host)
            .Select(node => NodeLoader.Load(node.Endpoint, request.Credentials, out _))
            .FirstOrDefault(static loaded => loaded is not null);
        return witness?.Others.Any(view => view.Id == silent.Id && view.IsGone) == true;
    }

    private PlanStep Step(string action, string text, Func<bool> run) => new(action, text, () =>
    {
        log.Step($">>> {text}");
        return run();
    });

    private bool Close()
    {
        IsInterrupted = true;
        foreach (ClusterNode node in OpenKeyMove.InClosingOrder(map))
        {
            GroupMove? known = GroupState.Of(node)?.Move;
            // Another run may have been interrupted while this one was waiting for its answer.
            if (known is not null && !known.Target.Equals(move.Target)) return log.Fail("Another move of keys has begun.") == 0;
            // A replica that is loading its data would refuse.
            if (known == move && node.IsReplica) continue;
            if (!groups.Send(node, "close", $"{move}")) return false;
            _closedAt ??= Ambient.Timestamp;
        }

        if (_isResumed && !_keys.DeleteDiscarded()) return false;
        if (GroupState.Of(map.Nodes[0]) is not { } state) return false;
        _hasTarget = state.Groups.Equals(move.Target);
        if (_hasTarget || (state.Groups.Equals(move.Former) && state.Version == Version)) return true;
        log.Bad("[ERR] The key groups have been changed meanwhile. Run this command again.");
        CallOff();
        return false;
    }

    private bool Park()
    {
        bool mayChange = groups.HasAllNodes(map) && map.Nodes.All(node => groups.Send(node, "check"));
        if (mayChange && OpenKeyMove.Store(map, move) && Sync() && _keys.Copy()) return true;
        CallOff();
        return false;
    }

    // A transaction that was prepared before the keys were closed can create one behind the scan. The nodes have waited for it by now.
    private bool Change()
    {
        if (groups.Set(map, move.Target)) return true;
        if (groups.HasFoundKeys && _keys.Copy() && Sync() && _keys.DeleteOriginals() && groups.Set(map, move.Target)) return true;
        CallOff();
        return false;
    }

    // Surplus copies go first, which frees memory.
    private void CallOff()
    {
        if (map.Nodes.Any(static node => node.IsLost) || GroupState.Of(map.Nodes[0]) is not { IsChanging: false } state) return;
        if (state.Groups.Equals(move.Target)) return;
        log.Step(">>> Undo the move");
        if (Sync() && _keys.DeleteCopies() && _keys.CopyBack(state.Groups) && Sync() && _keys.DeleteParked() && Open())
            log.Bad($"[ERR] {CalledOff}");
    }

    private bool Open()
    {
        if (!HasMissedNoKey() || !Sync() || !OpenKeyMove.Delete(map) || !Sync() || !OpenKeyMove.OpenKeys(map)) return false;
        log.Line($"This run has kept the keys closed for {(long)Ambient.Elapsed(_closedAt!.Value).TotalMilliseconds} ms.");
        (_closedAt, IsInterrupted) = (null, false);
        return true;
    }

    // Slots stand still only while the groups change. At other times, one can take parked keys to a node where no scan finds them.
    private bool HasMissedNoKey()
    {
        static IEnumerable<string?> OwnersIn(ClusterMap cluster) => cluster.Owners().Select(static owner => owner?.Id);
        using ClusterMap? now = ClusterMap.LoadLiving(map.Nodes[0].Endpoint, log, request.Credentials);
        if (now is null) return false;
        bool isAsBefore = OwnersIn(now).SequenceEqual(OwnersIn(map)) && now.Masters.All(static it => it.View.Importing.Count == 0);
        return isAsBefore || (!now.Owners().Contains(null) && new ParkedKeys(now, move, log).AreAllGone())
            || log.Fail("Hash slots have changed their nodes meanwhile, so some keys may not have their names back.") == 0;
    }

    // No failover, restore or promotion may have a later write of the move without an earlier one, whatever the clocks say.
    private bool Sync() => map.Masters.All(IsReplicated) && SyncStamps(StandbyGuard.Witness(map));

    // The nodes of a cluster without the log may have no login for calls to each other.
    private static bool SyncStamps(ClusterNode primary) => primary.Ask(out Reply info, "INFO", "changes")
        && (InfoText.Field(info.Text, "changes_stream") is null || primary.Do("CLUSTER", "KEY-GROUPS", "SYNC"));

    private bool IsReplicated(ClusterNode primary) => primary.Slots.Count == 0 || primary.ReplicaCount == 0 || IsDurable(primary)
        || (primary.Ask(out Reply count, "WAIT", $"{primary.ReplicaCount}", $"{request.TimeoutMs}")
            && (count.Integer >= primary.ReplicaCount || log.Fail($"A replica of {primary.Address} does not follow it.") == 0));
}
