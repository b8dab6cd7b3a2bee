using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>Everyday operations.</summary>
internal static class Upkeep
{
    public static void Failover(HandRunLife life)
    {
        Side side = life.AnySide;
        Machine replica = life.Dice.Of(side.MachinesOf(side.Members().Where(static member => !member.HasSlots)));
        life.Outages.Allow(Impact.Failover, side);
        life.Tell($"CLUSTER FAILOVER at {replica}: {life.Call(replica.Endpoint, "CLUSTER", "FAILOVER").Text}");
    }

    public static void RollingRestart(HandRunLife life)
    {
        Side side = life.AnySide;
        life.Outages.Allow(Impact.Failover, side);
        foreach (Machine machine in side.Machines)
        {
            life.Tell($"Restart of {machine}");
            int starts = machine.Starts;
            ClusterLife.Eventually(Rule.NoDeadEnd, 120_000, () =>
            {
                machine.Start();
                if (machine.Starts == starts) machine.Send(NodeSignal.Terminate);
                return machine.Starts > starts ? null : $"a node does not end at SIGTERM\n{machine.Log}";
            });
            Ambient.Sleep(500);
            life.Operator.Achieve(side, () => $"check {machine}");
        }
    }

    /// <summary>One machine is down or hangs for long. The application and the backup go on without it.</summary>
    public static void RepairMachine(HandRunLife life)
    {
        life.Episode.AwaitFaults();
        life.Operator.Mend();
        (Machine machine, NodeSignal signal) = (life.Dice.Of(life.Source.Machines), life.Dice.Of(NodeSignal.Pause, NodeSignal.Kill));
        life.Tell($"{signal} of {machine}, for long");
        life.Outages.Allow(Impact.Failover);
        machine.Send(signal);
        if (life.Dice.OneIn(2)) life.Backup.Stop(isKill: true);
        life.Backup.Start();
        Ambient.Sleep(life.FailoverMs + 1000);
        ClusterLife.Eventually(Rule.NoFalseOk, DataChecks.GraceMs,
            () => life.Writers.WriteLast(5) is { } error ? $"without one node, the source refuses writes: {error}" : null);
        if (life.Has(Features.Backup))
        {
            life.Check(() => ClusterLife.Eventually(Rule.NoDeadEnd, DataChecks.GraceMs,
                () => BackupChecks.FaultOfLatest(life) is { } fault ? $"after the {signal} of one node, {fault}" : null));
        }

        machine.Send(NodeSignal.Resume);
    }

    public static void ChangeLimits(HandRunLife life)
    {
        int days = 2 + life.Dice.Below(30);
        string Command() => $"changes {life.Source.Any} on --cluster-max-age {days}d --cluster-max-size {days}gb";
        life.Operator.Achieve(life.Source, Command);
        life.Operator.Mend();

        // The limits are a write, which a confirmed loss can take.
        if (life.Episode.Has(Events.CopiesLost) && life.Episode.Has(Events.HistoryEnded)) life.Operator.Achieve(life.Source, Command);
        DataChecks.Eventually(life,
            () => life.Source.Info("changes", "changes_max_age_ms") == $"{days * 86_400_000L}" ? null : "the log has its old limits");
    }

    /// <summary>After the faults, the operator runs <c>doctor</c> with the address that the applications have.</summary>
    public static void ExamineAtBalancer(HandRunLife life)
    {
        life.Episode.AwaitFaults();
        Ambient.Sleep(Outages.RecoveryMs);
        life.Operator.Doctor(life.Source, life.Source.Balancer);
    }

    /// <summary>While the log is off.</summary>
    public static void AddKeyGroup(HandRunLife life)
    {
        (Side side, string name) = (life.Source, $"group{life.Episode.Number}");
        life.Episode.Note(Events.HistoryEnded);
        life.Operator.Achieve(side, () => $"changes {side.Any} off --cluster-accept-gap");
        if (!life.Settings.IsSingleShard) life.Operator.Achieve(side, () => $"key-groups {side.Any} add {name}={name}:");
        Ambient.Sleep(life.Dice.Between(10, 3000));
        life.Operator.Achieve(side, () => $"changes {side.Any} on");
    }

    /// <summary>With shared settings, a user is deleted while a node is down.</summary>
    public static void RevokeUser(HandRunLife life)
    {
        Side side = life.AnySide;
        life.Operator.Achieve(side, () => $"shared-settings {side.AnyOrdinaryPort} on");
        life.Operator.Insist(side, "ACL", "SETUSER", "guest", "on", ">guest", "+ping");
        Machine absent = life.Dice.Of(side.Machines);
        life.Tell($"{absent} is stopped");
        life.Outages.Allow(Impact.Failover, side);
        absent.Send(NodeSignal.Terminate);
        Ambient.Sleep(1000);
        life.Operator.Insist(side, "ACL", "DELUSER", "guest");
        life.Operator.Mend();
        foreach (Machine machine in side.Machines)
            ClusterLife.Require(life.Call(machine.Endpoint, "AUTH", "guest", "guest").IsError, Rule.NoFalseOk, "a deleted user logs in");
    }

    /// <summary>The backup is asked for settings that it may not read, and that are not shared. This expects no faults.</summary>
    public static void BackUpSettings(HandRunLife life)
    {
        Side side = life.Source;
        bool IsReported() => life.Operator.Type($"doctor {side.Any}").Output.Contains("cannot save the users");
        life.Operator.Achieve(side, () => $"shared-settings {side.AnyOrdinaryPort} off");
        life.Backup.BeginAnew(" --cluster-with-settings");
        ClusterLife.Eventually(Rule.NoFalseOk, 30_000, () => IsReported() ? null : "doctor overlooks a backup without its settings");
        foreach (Side each in life.Sides)
            life.Operator.Insist(each, "ACL", "SETUSER", "backup", "+cluster|settings", "+acl|list");
        ClusterLife.Eventually(Rule.NoDeadEnd, 30_000, () =>
            life.Backup.Output.Contains("--user ADMIN --pass PASSWORD --cluster shared-settings") ? null : life.Backup.Output);
        life.Operator.Achieve(side, () => $"shared-settings {side.AnyOrdinaryPort} on");
        ClusterLife.Eventually(Rule.NoDeadEnd, 120_000, () => IsReported() ? "the backup still lacks its settings" : null);
    }

    /// <summary>For all shards, or for one.</summary>
    public static void LoadLibrary(HandRunLife life)
    {
        life.Operator.Mend();
        if (life.Dice.OneIn(2)) life.Insist(life.Source.Balancer, Contents.LibraryLoad(Contents.Library, life.Episode.Number));
        else life.Insist(() => life.Dice.Of(life.Source.Machines).Endpoint, Contents.LibraryLoad($"local{life.Episode.Number}", 0));
    }

    /// <summary>Wrong commands, dry runs, and questions that get a no. The checks of the episode find whatever they destroy.</summary>
    public static void Mistype(HandRunLife life)
    {
        (Side source, Side standby, string folder) = (life.Source, life.Standby, life.Backup.Folder);
        (Features Needs, string Command, string Answer)[] mistakes =
        [
            (Features.Standby, $"standby {source} {standby}", "yes"),
            (Features.Standby, $"standby {source} {standby} --cluster-replace", "yes"),
            (Features.None, $"standby {source} {source} --cluster-replace", "yes"),
            (Features.Standby, $"standby {standby} {source.Machines[0].Host}:1 --cluster-replace --cluster-patience 3", "yes"),
            (Features.Standby, $"create {Membership.Shape(life, life.Machines)}", "yes"),
            (Features.Standby, $"add-node {life.Dice.Of(life.Sides[^1].Machines)} {source.Any}", "yes"),
            (Features.Backup, $"restore {source.Any} {folder} --cluster-until 1000000000 --cluster-replace", "yes"),
            (Features.All, $"restore {standby.Any} {folder} --cluster-until latest --cluster-replace", "yes"),
            (Features.Backup, $"restore {source.Any} {folder} --cluster-until latest", "yes"),
            (Features.Backup, $"backup {source.Any} {folder}", "yes"),
            (Features.None, $"changes {source.Any} off", "no"),
            (Features.Standby, $"promote {standby}", "no"),
            (Features.Standby, $"switch {source} {standby}", "no"),
            (Features.None, $"recover {source.Any}", "no"),
            (Features.Backup, $"restore {source.Any} {folder} --cluster-until latest --cluster-replace --cluster-dry-run", "yes"),
            (Features.None, $"shrink {Membership.Shape(life, [.. source.Machines.Take(4)])} --cluster-dry-run", "yes"),
        ];
        for (int left = 3; left > 0; left--)
        {
            (_, string command, string answer) = life.Dice.Of(Array.FindAll(mistakes, mistake => life.Has(mistake.Needs)));
            Result result = life.Operator.Type(command, answer);
            ClusterLife.Require(!result.IsOk || answer == "no" || command.EndsWith("dry-run"), Rule.NoFalseOk, $"{command} succeeds");
        }
    }
}
