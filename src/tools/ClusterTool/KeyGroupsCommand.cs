using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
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

    /// <summary>How long the first node is asked again while it refuses: replicas may have yet to connect.</summary>
    public int PatienceMs { get; init; } = 5000;

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint endpoint, IReadOnlyList<string> words)
    {
        if (words is not ([] or ["add", _, ..] or ["remove", _]))
            return Fail($"Usage: {log.Commands.Tool("key-groups HOST:PORT [add known|NAME=PREFIX,PREFIX... | remove NAME]")}");
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null) return 1;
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

    private int Change(ClusterMap map, string verb, string argument)
    {
        if (AwaitEnd(map, leastVersion: 0) is not [var state, ..]) return 1;
        KeyGroups? target = state.Groups.Without(argument);
        if (verb == "add" && !state.Groups.TryAdd(argument, out target, out string? error)) return Fail($"{error}.");
        if (target.Equals(state.Groups)) return 0;
        if (map.Missing.FirstOrDefault() is { } silent)
            return Fail($"{silent.Host}:{silent.Port} does not respond. Key groups change only while all nodes are up.");
        if (map.Nodes.FirstOrDefault(static node => !node.Knows("CLUSTER|KEY-GROUPS")) is { } older)
            return Fail($"{older.Address} knows no key groups. All nodes need Hexad 0.5.0 or later.");
        PlanStep change = Step(map, verb, argument, target);
        if (!request.DeleteKeys || map.Nodes[0].IsSingleShard) return new PlanRun(request, log).Run(new Plan([change]));
        IEnumerable<PlanStep> deletions = map.Masters.Select(master => new PlanStep("delete-keys",
            $"Delete the keys on {master.Address} that would get another slot",
            () => master.InEachDatabase(_ => DeleteKeys(master, key => state.Groups.SlotOf(key) != target.SlotOf(key)))));
        return new PlanRun(request, log).Run(new Plan([.. deletions, change])
        {
            Question = "Delete all keys that would get another slot? Only a backup brings them back (type 'yes' to accept): ",
        });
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
        (bool hasBegun, string fault) = (false, "");
        Polling.Until(() => (hasBegun = first.TryRequest(out _, out fault, "CLUSTER", "KEY-GROUPS", verb, argument))
            || FaultCode.Of(fault) is not FaultCode.NotNow, PatienceMs);
        if (!hasBegun) return Fail($"Node {first.Address}: {fault}") == 0;
        if (AwaitEnd(map, before.Version + 1) is not { } states) return false;
        if (states.TrueForAll(state => state.Groups.Equals(target))) return true;
        string[] reasons = [.. map.Nodes.Zip(states).Where(static each => each.Second.CalledOff is not null)
            .Select(static each => $"\n{each.First.Address}: {each.Second.CalledOff}")];
        log.Bad($"[ERR] The key groups stay as they are.{string.Concat(reasons)}");
        if (states.Exists(static state => FaultCode.Of(state.CalledOff) is FaultCode.KeysExist))
            ShowRecipe(first.Address, $"{verb} {Invocation.Word(argument)}");
        return false;
    }

    private void ShowRecipe(string address, string change) => log.Line(
        "A stored key never changes its slot. Stop the programs that use these keys, and carry the keys over by a backup:\n"
        + $"  {log.Commands.Tool($"backup {address} before-key-groups")}\n"
        + $"  {log.Commands.Tool($"key-groups {address} {change} {log.Option("delete-keys")}")}\n"
        + $"  {log.Commands.Tool($"restore {address} before-key-groups {log.Option("only-regrouped")}")}");

    /// <summary>The states of all nodes when no change is open; null after an error, which is printed.</summary>
    private List<GroupState>? AwaitEnd(ClusterMap map, long leastVersion)
    {
        List<GroupState?> states = [];
        bool hasEnded = Polling.Until(() => (states = [.. map.Nodes.Select(GroupState.Of)]).Contains(null)
            || states.TrueForAll(state => !state!.IsChanging && state.Version >= leastVersion), ChangeTimeoutMs);
        if (hasEnded && !states.Contains(null)) return [.. states.OfType<GroupState>()];
        log.Bad("[ERR] The change of the key groups has not ended. The nodes finish it when all are up; then run this command again.");
        return null;
    }

    private static bool DeleteKeys(ClusterNode master, Func<byte[], bool> wouldMove)
    {
        string cursor = "0";
        do
        {
            if (!master.Ask(out Reply page, "SCAN", cursor, "COUNT", "1000") || page.Elements is not [var next, var keys]) return false;
            cursor = next.Text;
            IEnumerable<byte[]> found = keys.Elements.Select(static key => key.Bytes).Where(wouldMove);
            if (master.CallAll([.. found.Select(static key => (byte[][])["UNLINK"u8.ToArray(), key])]) is null) return false;
        }
        while (cursor != "0");

        return true;
    }

    private int Fail(string text)
    {
        log.Bad($"[ERR] {text}");
        return 1;
    }
}
