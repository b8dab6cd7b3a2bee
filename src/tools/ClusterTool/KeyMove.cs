// key-groups with move-keys. All writes are ordinary ones, so each cut of the log has each key under its own name, a parked one, or both.
//
//   close ─▶ copy each key to a parked name in its new slot ─▶ delete the originals ─▶ change the groups ─▶ rename ─▶ open
//
// Each step looks at what is left to do, so a repetition takes the same steps. Only one connection of each node may use the closed keys,
// which keeps a second run out.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.ClusterTool;

internal sealed class KeyMove(ClusterMap map, GroupMove move, KeyGroupsCommand groups, ClusterRequest request, ClusterLog log)
{
    // Cautious rates for the estimate. Each key is scanned three times, and rewritten by a primary and then by its replicas.
    private const double MovedKeysPerSecond = 25_000, MovedBytesPerSecond = 30 << 20, KeysPerSecond = 300_000, BytesPerSecond = 100 << 20;

    private readonly ParkedKeys _keys = new(map, move, log);

    // Null unless this run has closed the keys.
    private long? _closedAt;
    private bool _hasTarget;

    /// <summary>Returns the exit code.</summary>
    public int Begin(Regrouping survey)
    {
        if (map.Nodes.FirstOrDefault(static node => !node.Knows("CLUSTER|READERS")) is { } older)
            return log.Fail($"{log.Option("move-keys")} needs Hexad 0.6.0, so upgrade {older.Address} first. Nothing was changed.");
        double seconds = 1 + (survey.KeyCount / MovedKeysPerSecond) + (survey.Bytes / MovedBytesPerSecond)
            + (map.Masters.Sum(static it => it.CountKeys()) / KeysPerSecond) + (map.Masters.Max(SlotLoads.DatasetBytes) / BytesPerSecond);
        log.Line($"{survey.KeyCount} keys with {survey.Bytes} bytes get another slot. Their calls pause for about "
            + $"{Math.Ceiling(seconds)} s, and calls on other keys go on.");
        return Run("Move them now? (type 'yes' to accept): ");
    }

    /// <summary>The same for a move that is open.</summary>
    public int Resume(string? question)
    {
        log.Note($"*** The move of keys to the key groups '{move.Target}' has not ended. This run finishes it.");
        return new ClusterCheck(map, log, request).CanTakeKeys(quiet: true) ? Run(question) : 1;
    }

    private int Run(string? question)
    {
        foreach (ClusterNode node in map.Nodes) node.SetTimeout(2 * request.TimeoutMs);
        int exitCode = new PlanRun(request, log).Run(new Plan(
        [
            Step("close-keys", "Close the keys that get another slot", Close),
            Step("park-keys", "Copy them to other names in their new slots", () => _hasTarget || map.Nodes[0].IsSingleShard || Park()),
            Step("delete-keys", "Delete the originals", () => Sync() && _keys.DeleteOriginals()),
            new PlanStep("key-groups", $"Change the key groups to '{move.Target}'", Change),
            Step("rename-keys", "Give the keys their names back", _keys.PutBack),
            Step("open-keys", "Open them", Open),
        ])
        { Question = question });
        if (exitCode != 0 && _closedAt is not null) log.Bad($"[ERR] {OpenKeyMove.Advice(map, log)}");
        return exitCode;
    }

    private PlanStep Step(string action, string text, Func<bool> run) => new(action, text, () =>
    {
        log.Step($">>> {text}");
        return run();
    });

    private bool Close()
    {
        // Two runs meet at the first node.
        foreach (ClusterNode node in map.Nodes.OrderBy(static node => node.Id, StringComparer.Ordinal))
        {
            // Another run may have been interrupted while this one was waiting for its answer.
            if (GroupState.Of(node)?.Move is { } other && !other.Target.Equals(move.Target))
                return log.Fail(OpenKeyMove.Advice(map, log)) == 0;
            if (!groups.Send(node, "close", $"{move}")) return false;
            _closedAt ??= Ambient.Timestamp;
        }

        if (GroupState.Of(map.Nodes[0]) is not { } state) return false;
        _hasTarget = state.Groups.Equals(move.Target);
        if (_hasTarget || state.Groups.Equals(move.Former)) return true;
        log.Bad("[ERR] The key groups have been changed meanwhile. Run this command again.");
        CallOff();
        return false;
    }

    private bool Park()
    {
        if (map.Nodes.All(node => groups.Send(node, "check")) && OpenKeyMove.Store(map, move) && Sync() && _keys.Copy()) return true;
        CallOff();
        return false;
    }

    // A transaction that was prepared before the keys were closed can create one behind the scan. The nodes have waited for it by now.
    private bool Change() => groups.Set(map, move.Target)
        || (groups.HasFoundKeys && _keys.Copy() && Sync() && _keys.DeleteOriginals() && groups.Set(map, move.Target));

    // Possible as long as no run has deleted an original.
    private void CallOff()
    {
        if (!map.Nodes.Any(static node => node.IsLost) && _keys.DeleteCopies() && Open())
            log.Bad("[ERR] The move has been called off. The keys and the key groups are as before.");
    }

    private bool Open()
    {
        if (!HasMissedNoKey() || !Sync() || !OpenKeyMove.Delete(map) || !Sync() || !OpenKeyMove.OpenKeys(map)) return false;
        log.Line($"This run has kept the keys closed for {(long)Ambient.Elapsed(_closedAt!.Value).TotalMilliseconds} ms.");
        _closedAt = null;
        return true;
    }

    // Slots stand still only while the groups change. At other times, one can take parked keys to a node where no scan finds them.
    private bool HasMissedNoKey()
    {
        static IEnumerable<string?> OwnersIn(ClusterMap cluster) => cluster.Owners().Select(static owner => owner?.Id);
        using ClusterMap? now = ClusterMap.Load(map.Nodes[0].Endpoint, log, request.Credentials);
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

    private bool IsReplicated(ClusterNode primary) => primary.Slots.Count == 0 || primary.ReplicaCount == 0
        || (primary.Ask(out Reply count, "WAIT", $"{primary.ReplicaCount}", $"{request.TimeoutMs}")
            && (count.Integer >= primary.ReplicaCount || log.Fail($"A replica of {primary.Address} does not follow it.") == 0));
}
