using System;
using System.IO;
using System.Linq;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary><c>hexad backup</c> changes the <see cref="BackupAssignment"/>. Its other actions are flags: a word is a directory.</summary>
internal static class BackupCommands
{
    private const int PollEveryMs = 250, FailureMs = 30_000, LastUploadMs = 5000;
    private const int SpreadMs = 5000, SpreadPollMs = 500, AnswerMs = 2000;

    public static readonly Flag Replace = new(AdvisedFlags.Replace, "", "Ends the running backup, and begins one at the new target");
    public static readonly Flag MaxAge = new("--max-age", "DURATION", "The retention period, such as 30d (default: as before, or 7d)");
    public static readonly Flag PruneNow = new("--prune-now", "", "Applies a shorter retention at once, instead of after a day");
    private static readonly Flag PruneUntil = new(MachineVerbs.PruneUntil, "TIME", "Deletes a directory's history before that time");
    private static readonly Flag DryRun = new(ToolCall.DryRun.Name, "", $"With {PruneUntil.Name}: shows what would be deleted");
    private static readonly Flag Now = new("--now", "", "Adds a snapshot to the running backup, and waits until it can be restored");
    private static readonly Flag List = new("--list", "", "Shows the times that can be restored, with gaps and flushes");
    private static readonly Flag Check = new("--check", "", "Tests a restore of the latest point; status reports a failure");
    private static readonly Flag All = new("--all", "", "With --check: reads all history, and replays it from each snapshot to the next");

    public static readonly MachineCommand Backup = new("backup", "[DIRECTORY|s3://BUCKET/PREFIX|off]", """
        Starts, lists or verifies the continuous backup. A cluster has one backup, so another target needs --replace.
        A directory is one on this machine.
        For a bucket, all machines get AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION, AWS_ENDPOINT_URL and AWS_CA_BUNDLE
        from this command, so that another can take over. To change the credentials or the key, run it again.
        """,
        [Now, List, Check, All, Replace, MaxAge, PruneNow, PruneUntil, DryRun, .. BucketSetup.Flags, Consent.Yes, VerbRun.Json],
        Run)
    { Example = "s3://backups/shop\n--list" };

    private static int Run(CommandLine line)
    {
        if (!line.Has(Check.Name)) ToolCall.Forbid(line, $"backup {Check.Name}", All);
        if (!line.Has(PruneUntil.Name)) ToolCall.Forbid(line, $"backup {PruneUntil.Name}", DryRun);
        if (Array.Find([Now, List, Check, PruneUntil], flag => line.Has(flag.Name)) is not { } action) return Assign(line);
        Flag[] fitting =
            [action, All, DryRun, Consent.Yes, VerbRun.Json, .. action == Now || action == PruneUntil ? [] : BucketSetup.Flags];
        if (Backup.Flags.Except(fitting).FirstOrDefault(flag => line.Has(flag.Name)) is { } other)
            throw MachineException.Usage($"{action.Name} cannot be combined with {other.Name}.");
        if (action == PruneUntil) return BackupActions.Prune(line, line.Value(PruneUntil.Name)!);
        line.ShowProgress(action == Now ? "Taking a snapshot" : "Reading the backup");
        if (action == List) return BackupListing.Run(line);
        if (action == Check) return BackupChecks.Run(line, readsAll: line.Has(All.Name));
        return line.Argument is null ? BackupActions.TakeSnapshot(line)
            : throw MachineException.Usage($"{Now.Name} takes no name or target. It adds a snapshot to the running backup.");
    }

    private static int Assign(CommandLine line)
    {
        RefuseMistypedTarget(line);
        MachineDirectory machine = line.Machine;
        bool setsOnlyAge = line.Argument is null && (line.Has(MaxAge.Name) || line.Has(PruneNow.Name))
            && !BucketSetup.Flags.Any(flag => line.Has(flag.Name));
        string? target = setsOnlyAge ? null : BackupTarget.Normalize(line.Argument ?? throw MissingTarget(line));
        var change = new BackupChange(machine.Settings.Address, target, Ambient.UnixMs)
        {
            MaxAge = line.DurationMs(MaxAge.Name) is null ? null : line.Value(MaxAge.Name),
            PrunesNow = line.Has(PruneNow.Name),
        };
        using var node = NodeSession.ForVerb(machine, machine.Nodes);
        node.RequireCluster();
        BackupAssignment? present = BackupAssignment.Parse(node.Facts.Get(BackupAssignment.Entry));
        if (target is not (null or BackupAssignment.Off)) change = Examine(line, node, change, present);
        if (present is null && Origin.Of(machine) is { MaxAge: [_, ..] age }) change = change with { FoundAge = change.FoundAge ?? age };
        bool hasLostItsPlace = present is { IsBucket: false } && node.KnownGoal() is { } goal
            && goal.Find(present.Machine) is null or { State: MachineState.Lost };
        Consent.Require(line, [.. hasLostItsPlace ? [] : change.EndOf(present, line), .. change.ShorteningOf(present, line)]);

        bool namesBucket = target is not null && S3Store.IsAddress(target);
        bool keepsBucket = namesBucket && target == present?.Target;
        if (namesBucket) BucketSetup.Run(line, node, target!);
        BackupAssignment assignment = BackupAssignment.Parse(node.Facts.Update(BackupAssignment.Entry,
            text => change.ApplyTo(BackupAssignment.Parse(text)).StoredBy(node.Caller).Encode()))!;
        if (namesBucket) BucketSetup.PrintNotice(line, node, assignment);
        if (keepsBucket && present!.Machine != assignment.Machine)
            line.Print($"This machine now writes the backup, in place of {present.Machine}.");
        if (assignment.IsOn && (setsOnlyAge || assignment.NextAge is not null)) PrintAge(line, assignment);
        if (assignment.IsOn && node.IsStandby())
        {
            line.Print("This cluster is a standby. Its backup begins when it is promoted.");
            return 0;
        }

        if (assignment.IsOn && !setsOnlyAge) AwaitSnapshot(line, node, assignment);
        if (present is { IsOn: true } && (present.Place != assignment.Place || change.Break is not null)) AwaitEnd(line, node, present);
        if (!assignment.IsOn) line.Print("The backup is off. What it has written stays.");
        return 0;
    }

    private static void AwaitEnd(CommandLine line, NodeSession node, BackupAssignment ended)
    {
        line.ShowProgress("Waiting until the old backup has stopped");
        // Until a machine has taken a bucket over, its predecessor writes too.
        string[] members = node.KnownGoal() is { } goal
            ? [.. goal.Machines.Where(static it => it.State != MachineState.Lost).Select(static it => it.Name)] : [ended.Machine];
        foreach (string address in members.Where(it => ended.IsBucket || it == ended.Machine))
        {
            Endpoint service = line.Machine.Settings.ServiceAt(address);
            string warning = $"The backup to {ended.Place} may get writes until {address} has learned of this.";
            bool HasStopped() =>
                Peers.Call(line.Machine, service, BackupRequests.Followed) is [var digits] && InfoFields.NumberIn(digits) > ended.Number;
            try
            {
                if (!Polling.Until(HasStopped, FailureMs, PollEveryMs)) line.Warn(warning);
                else if (ended.IsBucket) AwaitUpload(line, service, ended);
            }
            catch (MachineException e)
            {
                line.Warn($"{warning} {e.Message}");
            }
        }
    }

    private static void AwaitUpload(CommandLine line, Endpoint service, BackupAssignment ended)
    {
        string[]? rest = null;
        Polling.Until(() =>
        {
            rest = Peers.Call(line.Machine, service, BackupRequests.Backlog, "0").Chunk(2)
                .LastOrDefault(spool => InfoFields.NumberIn(Path.GetFileName(spool[0])) <= ended.Number);
            return rest is not [_, ""];
        }, LastUploadMs, PollEveryMs);
        if (rest is not [var folder, var failure]) return;
        line.Warn($"{service.Host} has not uploaded the end of a former backup yet. It keeps that in {folder}, and goes on trying, "
            + $"so keep the bucket and its credentials. {failure}".TrimEnd());
    }

    private static MachineException MissingTarget(CommandLine line)
    {
        string state;
        try
        {
            using var node = NodeSession.ForVerb(line.Machine, line.Machine.Nodes);
            BackupAssignment own = OwnBackup.Require(node);
            state = $"The present one goes to {own.Place}, and keeps {BackupChange.InWords(own.MaxAge)} of history. "
                + $"For its times: {line.Typed($"backup {List.Name}")}";
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            state = e.Message;
        }

        return MachineException.Usage($"{BackupTarget.Kinds}\n{state}");
    }

    private static void RefuseMistypedTarget(CommandLine line)
    {
        if (ProbablyMeant(line.Argument) is not { } meant) return;
        throw MachineException.Usage($"Did you mean '{line.Typed($"backup {meant}")}'? "
            + $"For a directory of that name, write {Invocation.Word($"./{line.Argument}")}. Nothing was changed.");
    }

    // The flag, word or address that the name of a directory resembles; null if there is none.
    private static string? ProbablyMeant(string? typed) => typed?.ToLowerInvariant() switch
    {
        null => null,
        _ when typed == BackupAssignment.Off => null,
        "list" or "ls" or "show" or "status" => List.Name,
        "check" or "verify" => Check.Name,
        "now" => Now.Name,
        "help" => "--help",
        "of" or "off" or "stop" => BackupAssignment.Off,
        _ => BackupTarget.ResembledBucket(typed) is { } address ? Invocation.Word(address) : null,
    };

    // Changes nothing. It adds what it finds at the target.
    private static BackupChange Examine(CommandLine line, NodeSession node, BackupChange change, BackupAssignment? present)
    {
        MachineDirectory machine = line.Machine;
        BackupAssignment next = change.ApplyTo(present);
        if (!node.IsStandby() && InfoText.Field(node.KnownInfo("changes"), "changes_stream") is null)
            throw new MachineException($"A backup needs the change log: {line.Commands.Tool($"changes {node.Node} on")}");
        if (next.IsBucket)
        {
            if (next.Target == present?.Target) change = change with { Break = BucketSetup.ServerChange(line) };
            bool isOther = next.Target != present?.Target || change.Break is not null;
            return isOther && BucketSetup.FindAgeMs(line, next.Target) is { } ms ? change with { FoundAge = $"{ms / 1000}s" } : change;
        }

        if (BucketSetup.Flags.Any(flag => line.Has(flag.Name))) throw MachineException.Usage("Only a bucket has a key and credentials.");
        if (node.KnownGoal()?.Find(machine.Settings.Address) is { Stays: false })
            throw new MachineException("This machine is leaving the cluster, and its backup would end with it. Choose another machine.");
        // The service may have other rights than this command.
        Peers.CallOwn(machine, "CHECK-FOLDER", next.Target);
        var folder = new HistoryFolder(next.Target);
        try
        {
            string? lack = folder.LackOf(next.RequiredId(node.Readers()));
            if (lack is not null) change = change with { Break = $"{lack} Is its disk mounted?" };
            bool isNew = lack is not null || next.Number != present?.Number;
            return isNew && folder.Exists && folder.ReadIndex().MaxAgeMs is { } ms ? change with { FoundAge = $"{ms / 1000}s" } : change;
        }
        catch (Exception e) when (e is InvalidDataException or UnauthorizedAccessException)
        {
            line.Print($"*** This command cannot tell which backup is in {next.Target}: {e.Message}");
            return change;
        }
    }

    private static void PrintAge(CommandLine line, BackupAssignment assignment)
    {
        string age = $"The backup keeps {BackupChange.InWords(assignment.MaxAge)} of history";
        line.Print(assignment.NextAge is not { } next ? $"{age}."
            : $"{age} until {TimeText.Of(next.FromUnixMs)}, and then {BackupChange.InWords(next.Age)}. "
                + $"To cancel that: {line.Typed($"backup {MaxAge.Name} {Invocation.Word(assignment.MaxAge)}")}");
    }

    // A snapshot takes as long as it takes, so only a lasting failure ends the wait.
    private static void AwaitSnapshot(CommandLine line, NodeSession node, BackupAssignment assignment)
    {
        line.Print("Waiting until the backup can be restored. It goes on if you interrupt this command.");
        line.ShowProgress("Taking a snapshot");
        long startMs = Ambient.UnixMs - (assignment.IsBucket ? ChangeFindings.UploadToleranceMs : 0);
        for (long healthyAtMs = Ambient.NowMs; !(assignment.RestorableUntilMs(node.Readers()) >= startMs); Ambient.Sleep(PollEveryMs))
        {
            BackupAssignment? known = BackupAssignment.Parse(node.Known(BackupAssignment.Entry));
            // Another machine may take a bucket over meanwhile.
            if (known?.Place == assignment.Place && known.Number > assignment.Number) assignment = known;
            var health = ServiceHealth.Of(line.Machine, assignment.Machine);
            string? failure = known?.Number != assignment.Number ? "Another machine or command has changed it."
                : health.Silence ?? (health.Failures is [var first, ..] ? $"{first}" : null);
            if (failure is null) healthyAtMs = Ambient.NowMs;
            if (Ambient.NowMs - healthyAtMs > FailureMs) throw new MachineException($"The backup cannot be restored yet: {failure}");
        }

        BackupChecks.RequirePass(line, node, assignment);
        AwaitSpread(line.Machine, assignment, startMs);
        line.Print($"The cluster is backed up to {assignment.Target}.");
    }

    // Progress is not committed with each report, and takes up to two seconds to reach all nodes. Until then, status on another machine
    // would miss the snapshot. A node that is down or cut off is no reason to fail: it catches up when it returns.
    private static void AwaitSpread(MachineDirectory machine, BackupAssignment assignment, long startMs)
    {
        Endpoint[] behind = [.. NodeSession.AllNodesOf(machine)];
        _ = Polling.Until(() =>
        {
            var answers = QuickCalls.Ask(machine, behind, AnswerMs, ["INFO", "facts"]);
            behind = [.. answers.Keys.Where(node => !HasHeard(answers[node][0]))];
            return behind.Length == 0;
        }, SpreadMs, SpreadPollMs);

        bool HasHeard(Reply info) => assignment.RestorableUntilMs(RegisteredReader.AllOf(new InfoFields(info.Text))) >= startMs;
    }
}
