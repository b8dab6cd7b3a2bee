using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// key-groups host:port [add GROUPS | remove NAME] — lists or changes the key groups of a running cluster. The nodes finish a change by
/// themselves, so this command can be killed and repeated at any time.
/// </summary>
public sealed class KeyGroupsCommand(ClusterRequest request, ClusterLog log)
{
    // Each node rewrites its files, the replicas after their primaries.
    private const int ChangeTimeoutMs = 3_600_000;

    private bool _hasResumed;

    // The move that this command has left open, or null.
    private GroupMove? _interrupted;

    /// <summary>How long a node is asked again while it refuses: replicas may have yet to connect.</summary>
    public int PatienceMs { get; init; } = 5000;

    /// <summary>Whether the nodes have called the change off because of stored keys.</summary>
    internal bool HasFoundKeys { get; private set; }

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint endpoint, IReadOnlyList<string> words)
    {
        if (words is not ([] or ["add", _, ..] or ["remove", _]))
            return log.Fail($"Usage: {log.Commands.Tool("key-groups HOST:PORT [add known|NAME=PREFIX,PREFIX... | remove NAME]")}");
        if (request is { MoveKeys: true, DeleteKeys: true })
            return log.Fail($"Choose {log.Option("move-keys")} or {log.Option("delete-keys")}.");
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null) return 1;
        int exitCode = Run(map, words);
        return _interrupted is { } move ? LeaveToManager(map, move, words) : exitCode;
    }

    private int LeaveToManager(ClusterMap map, GroupMove move, IReadOnlyList<string> words)
    {
        // The nodes let another client move the keys once these connections are closed.
        map.Dispose();
        using ClusterMap? after = ManagedKeyMove.Await(map, request.Credentials, log);
        if (after is null) return log.Fail(OpenKeyMove.Advice(map, log));
        if (GroupState.Of(after.Nodes[0]) is not { } state) return 1;
        if (!state.Groups.Equals(move.Target)) return log.Fail($"{KeyMove.CalledOff} Repeat this command when all nodes are up.");
        log.Report.Errors.Clear();
        (_hasResumed, _interrupted) = (true, null);
        int exitCode = Run(after, words);
        return _interrupted is null ? exitCode : log.Fail(OpenKeyMove.Advice(after, log));
    }

    private int Run(ClusterMap map, IReadOnlyList<string> words)
    {
        if (words.Count > 0 || request.MoveKeys)
        {
            if (FinishMove(map) is { } finished && (finished != 0 || request.DryRun)) return finished;
        }
        else
        {
            OpenKeyMove.Warn(map, log);
        }

        if (words.Count > 0 && Change(map, words[0], string.Join(';', words.Skip(1))) is var exitCode && (exitCode != 0 || request.DryRun))
            return exitCode;
        if (GroupState.Of(map.Nodes[0]) is not { } state || !GroupState.Show(map, log)) return 1;
        foreach (KeyGroup group in state.Groups.All)
            log.Report.Results.Add([("name", group.Name), ("prefixes", group.PrefixText), ("slot", (int)group.Slot.Value)]);
        log.Good($"[OK] The cluster has {state.Groups.All.Count} key groups.");
        return 0;
    }

    /// <summary>The step of a plan that gives a cluster without keys these groups.</summary>
    public PlanStep Adding(ClusterMap map, KeyGroups groups) => Step(map, "add", groups.ToString(), groups);

    /// <summary>The same in place of those that it has.</summary>
    public PlanStep Replacing(ClusterMap map, KeyGroups groups) => Step(map, "set", groups.ToString(), groups);

    /// <summary>Gives a cluster exactly these groups; false after an error, which is printed.</summary>
    internal bool Set(ClusterMap map, KeyGroups target) => Agree(map, "set", $"{target}", target);

    /// <summary>Finishes or undoes an open move, and returns the exit code; null if none is open.</summary>
    internal int? FinishMove(ClusterMap map)
    {
        if (OpenKeyMove.Find(map) is null) return null;
        // A promotion has closed the keys, and has been given up. The source finishes the move.
        if (request is { MoveKeys: true, DryRun: false } && StandbyGuard.StateOf(StandbyGuard.Witness(map)) == StandbyState.Following)
            return OpenKeyMove.OpenKeys(map) ? 0 : 1;
        // The missing replica of an asynchronous shard could take over without the last steps.
        bool areDurable = map.Masters.Where(static node => node.Slots.Count > 0).All(KeyMove.IsDurable);
        if (!StandbyGuard.IsWritable(map, log) || !(areDurable || HasAllNodes(map))) return 1;
        if (!request.MoveKeys) return log.Fail(OpenKeyMove.Advice(map, log));
        if (!(request.DryRun || OpenKeyMove.Settle(map)) || AwaitEnd(map, leastVersion: 0) is not [var state, ..]) return 1;
        _hasResumed = true;
        // Another run may have ended it during the wait.
        if (OpenKeyMove.Find(map) is not { } open) return null;
        if (!request.DryRun && OpenKeyMove.IsLeftOver(map, open, log)) return OpenKeyMove.OpenKeys(map) ? 0 : 1;
        if (state.Groups.Equals(open.Target) || state.Groups.Equals(open.Former))
            return Move(map, open, state, static run => run.Resume(question: null));
        // The move has come from the backup of another cluster or time.
        return Move(map, open with { Former = state.Groups }, state,
            run => run.Resume($"These replace the present key groups '{state.Groups}'. Go on? (type 'yes' to accept): "));
    }

    private int Move(ClusterMap map, GroupMove move, GroupState state, Func<KeyMove, int> start)
    {
        var run = new KeyMove(map, move, this, request, log) { Version = state.Version };
        int exitCode = start(run);
        if (run.IsInterrupted) _interrupted = move;
        return exitCode;
    }

    internal bool HasAllNodes(ClusterMap map) => map.Missing.FirstOrDefault() is not { } silent
        || log.Fail($"Key groups change only while all nodes are up. {map.WhyMissing(silent, log.Commands)}") == 0;

    private int Change(ClusterMap map, string verb, string argument)
    {
        bool wasChanging = _hasResumed || GroupState.Of(map.Nodes[0]) is { IsChanging: true };
        if (AwaitEnd(map, leastVersion: 0) is not [var state, ..]) return 1;
        KeyGroups? target = state.Groups.Without(argument);
        KeyGroups kept = verb == "add" ? WithoutMerged(state.Groups, argument) : state.Groups;
        if (verb == "add" && !kept.TryAdd(argument, out target, out string? error))
        {
            bool overlapsPresent = error.Contains(" overlaps ", StringComparison.Ordinal) && KeyGroups.TryParse(argument, out _, out _);
            return log.Fail($"{error}." + (overlapsPresent ? " To merge groups, add one of them again with the prefixes of all." : ""));
        }

        if (target.Equals(state.Groups))
        {
            string names = state.Groups.IsEmpty ? "none" : string.Join(", ", state.Groups.All.Select(static group => group.Name));
            return verb == "add" || wasChanging ? 0
                : log.Fail($"The cluster has no key group {Invocation.Word(argument)}. It has: {names}.");
        }

        if (!StandbyGuard.IsWritable(map, log) || !HasAllNodes(map)) return 1;
        if (map.Nodes.FirstOrDefault(static node => !node.Knows("CLUSTER|KEY-GROUPS")) is { } other)
            return log.Fail($"{other.Address} knows no key groups. All nodes have to run Hexad.");
        PlanStep change = kept.Equals(state.Groups) ? Step(map, verb, argument, target) : Step(map, "set", $"{target}", target);
        var run = new PlanRun(request, log);
        if ((request.DeleteKeys || request.MoveKeys || request.DryRun) && !map.Nodes.All(node => Send(node, "check"))) return 1;
        if (map.Nodes[0].IsSingleShard || map.IsUnformed) return run.Run(new Plan([change]));
        var keys = new Regrouping(map, state.Groups, target, log);
        if (request.MoveKeys)
        {
            if (!keys.CanCarryOver(request)) return 1;
            if (keys.KeyCount == 0 && run.Run(new Plan([change])) is var unused && !HasFoundKeys) return unused;
            if (GroupState.Of(map.Nodes[0]) is not { } present) return 1;
            return Move(map, new GroupMove(state.Groups, target), present, move => move.Begin(keys));
        }

        if (!request.DeleteKeys && !request.DryRun && run.Run(new Plan([change])) is var exitCode && !HasFoundKeys) return exitCode;
        if (!keys.CanCarryOver(request)) return 1;
        if (request.DeleteKeys) return DeleteAndChange(map, keys, change, target);
        if (request.DryRun && keys.KeyCount == 0) return run.Run(new Plan([change]));
        if (request.DryRun) log.Fail($"{keys.KeyCount} keys would get another slot.");
        AdviseMove($"key-groups {map.Nodes[0].Address} {verb} {Invocation.Word(argument)}");
        return 1;
    }

    // A present group that gets all prefixes of another takes its place.
    private static KeyGroups WithoutMerged(KeyGroups present, string addedText)
    {
        if (!KeyGroups.TryParse(addedText, out KeyGroups? added, out _)) return present;
        IEnumerable<KeyGroup> merged = added.All.Where(group => present.Find(group.Name) is not null)
            .SelectMany(group => GroupProposal.PartsOf(group, present)).Where(part => added.Find(part.Name) is null);
        return merged.Aggregate(present, static (groups, part) => groups.Without(part.Name));
    }

    private int DeleteAndChange(ClusterMap map, Regrouping keys, PlanStep change, KeyGroups target)
    {
        IEnumerable<PlanStep> deletions = map.Masters.Select(master => new PlanStep("delete-keys",
            $"Delete the keys on {master.Address} that would get another slot", () => keys.DeleteOn(master)));
        int exitCode = new PlanRun(request, log).Run(new Plan([.. deletions, change])
        {
            Question = $"Delete {keys.KeyCount} keys? Only a backup brings them back (type 'yes' to accept): ",
        });
        if (exitCode != 0 && keys.HasDeleted)
        {
            log.Bad("[ERR] Keys have been deleted already, so keep the backup that has them. Fix the cause and repeat this command, or "
                + $"bring them back now:\n{WayBack(map.Nodes[0].Address, "BACKUP", target)}");
        }

        return exitCode;
    }

    private PlanStep Step(ClusterMap map, string verb, string argument, KeyGroups target) =>
        new("key-groups", $"Change the key groups to '{target}'", () => Agree(map, verb, argument, target))
        {
            Facts = [("groups", target.ToString())],
        };

    private bool Agree(ClusterMap map, string verb, string argument, KeyGroups target)
    {
        log.Step(">>> Changing the key groups: each node looks at its keys, and rewrites its files");
        ClusterNode first = map.Nodes[0];
        if (GroupState.Of(first) is not { } before) return false;
        // Another run has made this change in the meantime, so the version would not grow again.
        if (!before.IsChanging && before.Groups.Equals(target)) return AwaitEnd(map, before.Version) is not null;
        if (!Send(first, verb, argument) || AwaitEnd(map, before.Version + 1) is not { } states) return false;
        if (states.TrueForAll(state => state.Groups.Equals(target))) return true;
        string[] reasons = [.. map.Nodes.Zip(states).Where(static each => each.Second.CalledOff is not null)
            .Select(static each => $"\n{each.First.Address}: {each.Second.CalledOff}")];
        log.Bad($"[ERR] The key groups stay as they are.{string.Concat(reasons)}");
        HasFoundKeys = states.Exists(static state => FaultCode.Of(state.CalledOff) is FaultCode.KeysExist);
        return false;
    }

    internal bool Send(ClusterNode node, params string[] arguments)
    {
        (bool isAccepted, string fault) = (false, "");
        Polling.Until(() => (isAccepted = node.TryRequest(out _, out fault, ["CLUSTER", "KEY-GROUPS", .. arguments]))
            || FaultCode.Of(fault) is not FaultCode.NotNow, PatienceMs);
        return isAccepted || log.Fail($"Node {node.Address}: {fault}") == 0;
    }

    private void AdviseMove(string command)
    {
        string eviction = request.AllowEviction ? $" {log.Option("allow-eviction")}" : "";
        log.Line("This moves these keys, while only their calls pause:\n"
            + $"  {log.Commands.Tool($"{command} {log.Option("move-keys")}{eviction}")}\n"
            + $"If they are not needed, {log.Option("delete-keys")} in its place deletes them for good.");
    }

    private string WayBack(string address, string folder, KeyGroups target) =>
        log.Commands.Tool($"restore {address} {folder} {log.Option("regrouped-by")} {Invocation.Word(target.ToString())}");

    /// <summary>The states of all nodes when no change is open; null after an error, which is printed.</summary>
    private List<GroupState>? AwaitEnd(ClusterMap map, long leastVersion)
    {
        List<GroupState?> states = [];
        bool HasEnded() => states.TrueForAll(state => state is { IsChanging: false } && state.Version >= leastVersion);
        // Closed keys must not wait for a node that only this tool reaches.
        bool HasLostNode() => states.Contains(null)
            || (request.MoveKeys && map.Nodes[0].RequestViews()?.Any(view => view.IsGone && map.Find(view.Id) is not null) == true);
        Polling.Until(() =>
        {
            states = [.. map.Nodes.Select(GroupState.Of)];
            return HasEnded() || HasLostNode();
        }, ChangeTimeoutMs);
        if (HasEnded()) return [.. states.OfType<GroupState>()];
        log.Bad("[ERR] The change of the key groups has not ended. The nodes finish it when all are up; then run this command again.");
        return null;
    }
}
