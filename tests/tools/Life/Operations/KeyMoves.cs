using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Changes of the key groups that move keys. The checks of the episode find a gap in the backup or in the stream.</summary>
internal static partial class KeyMoves
{
    private const string Deadline = "4102444800000", Flag = "--cluster-move-keys";
    private const int OthersPerKey = 10, KeysPerCall = 1000;

    private static readonly string[] Steps = ["Close", "Copy", "Delete", "Changing", "Give", "Open"];

    /// <summary>Keys that the application is writing join a group, and leave it again.</summary>
    public static void MoveUsedKeys(HandRunLife life)
    {
        Side side = life.Source;

        // The keys stay closed while the tool is interrupted.
        life.Outages.Allow(Impact.Outage);
        foreach (string prefixes in (string[])["text:,doc:,events:,scripted:", "unused:"])
            life.Operator.Achieve(side, () => $"key-groups {side.Any} add used={prefixes} {Flag}");
    }

    /// <summary>Tells for how long a group among ten times as many other keys is closed.</summary>
    public static void MoveManyKeys(HandRunLife life)
    {
        if (Prepare(life) is not { } name) return;
        Send(life, life.Source.Balancer, Enumerable.Range(0, OthersPerKey * life.Plan.GroupKeys).Chunk(KeysPerCall)
            .Select(static some => "MSET " + string.Join(' ', some.Select(i => $"other{{{some[0]}}}{i} {i}"))));
        Compare(life, life.Standby.Balancer, name);
        string copied = CopiedSlots(life);
        Result result = life.Operator.Type($"key-groups {life.Source.Any} add {name}={name}: {Flag}");
        ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"the move fails: {result.Error}");
        life.Tell($"The move of {life.Plan.GroupKeys} keys: {Pause().Match(result.Output).Value}");
        CompareSides(life, name);
        ClusterLife.Require(CopiedSlots(life) == copied, Rule.NoDestruction, "the standby has made a new copy");
    }

    /// <summary>At each step, the tool is killed, and sometimes a node. A restore to that time has all keys, too.</summary>
    public static void KillKeyMove(HandRunLife life)
    {
        if (Prepare(life) is not { } name) return;
        foreach ((int index, string step) in Steps.Index())
        {
            string change = $"add {name}={name}{(index % 2 == 0 ? ":" : "-unused:")}";
            KillAt(life, change, step);
            long killedMs = Ambient.UnixMs;
            using (life.Outages.Allow(Impact.Failover))
            {
                if (life.Dice.OneIn(2)) life.Dice.Of(life.Machines).Send(NodeSignal.Kill);
                life.Operator.Mend();
            }

            life.Operator.Achieve(life.Source, () => $"key-groups {life.Source.Any} {change} {Flag}");
            CompareSides(life, name);
            if (life.Has(Features.Backup) && !life.Episode.HasFaults) Restore(life, name, killedMs);
        }
    }

    public static void PromoteInKeyMove(HandRunLife life)
    {
        if (Prepare(life) is not { } name) return;
        (Side old, Side heir) = (life.Source, life.Standby);
        life.Writers.Stop();
        life.Insist(old.Balancer, "SET", "last", name);
        DataChecks.Eventually(life, () => life.Call(heir.Balancer, "GET", "last").Text == name ? null : "the standby does not follow");
        KillAt(life, $"add {name}={name}:", life.Dice.Of(Steps));
        Ambient.Sleep(life.Dice.Between(1, 1000));
        // The source runs, but takes no seal in the middle of a move.
        Finish(life, life.Operator.Achieve(heir, () => $"promote {heir} --cluster-no-catch-up"));
        Compare(life, heir.Balancer, name);
        life.ExchangeRoles();
        life.Episode.Note(Events.HistoryEnded);
        life.Operator.Achieve(old, () => $"standby {old} {heir} --cluster-replace");
        CompareSides(life, name);
    }

    // Returns the name of the group, whose keys exist now; null for a single shard, which moves none.
    private static string? Prepare(HandRunLife life)
    {
        if (life.Settings.IsSingleShard) return null;
        life.Operator.Mend();
        foreach (string prefix in (string[])["moved", "tagged", "other", "last"]) life.Ledger.Admit(prefix);
        string name = $"moved{life.Episode.Number}";
        Send(life, life.Source.Balancer, Enumerable.Range(0, life.Plan.GroupKeys).Chunk(KeysPerCall)
            .Select(some => "MSET " + string.Join(' ', some.Select(i => $"{name}:{i} {i}"))));
        Send(life, life.Source.Balancer, ["SELECT 1", $"SET tagged{{{name}:x}} v PXAT {Deadline}"]);
        Ambient.Sleep(1000);
        return name;
    }

    private static void KillAt(HandRunLife life, string change, string step)
    {
        ITool tool = life.World.StartTool(
            [.. life.Operator.Login("operator"), "--cluster", .. Advice.Split($"key-groups {life.Source.Any} {change} {Flag}")], "yes\n");
        bool HasBegun() => tool.Output.Contains($">>> {step}", StringComparison.Ordinal);
        while (tool.ExitCode is null && !HasBegun()) tool.WaitForExit(1);
        tool.WaitForExit(life.Dice.Between(1, 30));
        tool.Kill();
        life.Tell($"key-groups {change} is killed\n{tool.Output}");
        ClusterLife.Require(HasBegun(), Rule.NoDeadEnd, $"the move ends before the step {step}\n{tool.Output}");
    }

    private static void Restore(HandRunLife life, string name, long untilMs)
    {
        Machine machine = BackupChecks.EmptyNode(life);
        Finish(life, life.Operator.Achieve(life.Rehearsal, () => $"restore {machine} {life.Backup.Folder} --cluster-until {untilMs}"));
        Compare(life, new Endpoint(machine.Host, Machine.PrimaryPort), name);
    }

    /// <summary>Runs the command for an open move, if another command has printed one.</summary>
    public static void Finish(HandRunLife life, Result result)
    {
        if (Finishing().Match(result.Output) is not { Success: true, Value: var command }) return;
        Result finished = life.Operator.Type(command);
        ClusterLife.Require(finished.IsOk, Rule.NoDeadEnd, $"{command} fails: {finished.Error}");
    }

    private static string CopiedSlots(HandRunLife life) => string.Join(' ', life.Standby.Machines
        .Select(machine => InfoText.Field(life.Insist(machine.Endpoint, "INFO", "standby").Text, "standby_total_copied_slots")));

    private static void CompareSides(HandRunLife life, string name)
    {
        string SlotAt(Side side) => life.Insist(side.Machines[0].Endpoint, "CLUSTER", "KEYSLOT", $"{name}:0").Text;
        Compare(life, life.Source.Balancer, name);
        if (!life.Has(Features.Standby)) return;
        DataChecks.Eventually(life, () => SlotAt(life.Source) == SlotAt(life.Standby) ? null : "the standby has other key groups");
        Compare(life, life.Standby.Balancer, name);
    }

    private static void Compare(HandRunLife life, Endpoint endpoint, string name) => DataChecks.Eventually(life, () =>
    {
        IEnumerable<int> all = Enumerable.Range(0, life.Plan.GroupKeys);
        List<string> found =
        [
            .. Send(life, endpoint, all.Chunk(KeysPerCall).Select(some => "MGET " + string.Join(' ', some.Select(i => $"{name}:{i}")))),
            .. Send(life, endpoint, ["KEYS {{*", "SELECT 1", "KEYS {{*", $"PEXPIRETIME tagged{{{name}:x}}"]),
        ];
        return found.SequenceEqual([.. all.Select(static i => $"{i}"), "OK", Deadline]) ? null
            : $"{endpoint} lacks moved keys, or has parked ones: {string.Join(' ', found.TakeLast(20))}";
    });

    private static List<string> Send(HandRunLife life, Endpoint endpoint, IEnumerable<string> commands)
    {
        using var caller = new Caller(life, Role.Operator);
        List<string> words = [];
        foreach (string[][] batch in commands.Select(static command => command.Split(' ')).Chunk(5))
        {
            Reply replies = Reply.Null();
            DataChecks.Eventually(life, () => (replies = caller.Pipeline(endpoint, batch)).IsError ? replies.Text : null);
            words.AddRange(Caller.Words(replies));
        }

        return words;
    }

    [GeneratedRegex(@"closed for \d+ ms")]
    private static partial Regex Pause();

    [GeneratedRegex(@"key-groups \S+ --cluster-move-keys")]
    private static partial Regex Finishing();
}
