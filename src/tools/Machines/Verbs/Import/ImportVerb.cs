using System;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary><c>hexad import</c> changes the <see cref="ImportGoal"/>, and shows what the service makes of it.</summary>
internal sealed class ImportVerb(CommandLine line, NodeSession node, ClusterLog log)
{
    private const string AcceptUnverified = "--accept-unverified";

    private static readonly Flag[] OfSource =
    [
        new("--user", "NAME", "The user at the source, if the URL has none"),
        new("--password-file", "FILE", "Reads the source's password from this file"),
        new("--askpass", "", "Asks for that password"),
        new("--sentinel-user", "NAME", "The user at the sentinel that the URL names"),
        new("--sentinel-password-file", "FILE", "Reads that sentinel's password, if it differs from that of its servers"),
        new("--server-name", "NAME", "The name that the source's certificate must have (default: the host of the URL)"),
        new("--cacert", "FILE", "The CA that verifies a source at rediss://"),
        new("--cert", "FILE", "A client certificate for the source"),
        new("--key", "FILE", "Its private key"),
        new("--with-settings", "", "Also copies the eviction policy, the encoding options and the users"),
        new("--scan", "", "Copies once by SCAN, which a source that cannot be followed needs; stop the writers first"),
        new("--force", "", "Starts even if the report has found a problem"),
    ];

    private static readonly Flag[] Orders =
    [
        new("--cut-over", "", "Compares the data, makes the source reject writes, and enables writes here"),
        new("--call-off", "", "Cancels a pending cut-over; the import continues"),
        new("--cancel", "", "Ends the import, deletes the copied data, and enables writes"),
        new("--drop-copy", "", "Copies anew from a source that has lost the history of the present copy"),
    ];

    public static readonly MachineCommand Command = new("import", "[URL|FILE.rdb]", """
        Migrates from Redis or Valkey into this empty cluster. It checks a server, a sentinel, a cluster or an RDB file, copies the data,
        and follows later writes. The service does the work, so this command can be ended at any time.
        Without arguments it shows the progress, and repeats a copy that has failed.
        """,
        [
            .. OfSource, .. Orders,
            new("--no-compare", "", "Cuts over without comparing the data"),
            new(AcceptUnverified, "KEY", "Leaves this key out of the cut-over's comparison; can be repeated") { IsRepeatable = true },
            new("--accept-loss", "", "Goes on although the source is lost or keeps taking writes; lets --cancel delete the only copy"),
            new("--dry-run", "", "Shows the report, or rehearses the cut-over with its comparison, and changes nothing"),
            Consent.Yes,
            VerbRun.Json,
        ], Run)
    { Example = "redis://10.0.0.9:6379 --password-file old-password\n--cut-over" };

    private bool _acceptsLoss = line.Has("--accept-loss");

    private string Address => line.Machine.Settings.Address;

    private static int Run(CommandLine line)
    {
        CheckFlags(line);
        line.ShowProgress(line.Has("--dry-run") ? "Examining" : "Importing");
        ClusterLog log = line.Log(line.Commands);
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        node.RequireCluster();
        return line.Argument is null ? new ImportVerb(line, node, log).Continue() : new ImportStart(line, node, log).Run();
    }

    private static void CheckFlags(CommandLine line)
    {
        string[] Given(Flag[] flags) => [.. flags.Select(static flag => flag.Name).Where(line.Has)];
        if (Given(Orders) is [var first, var second, ..]) throw MachineException.Usage($"{first} and {second} are separate commands.");
        if (line.Argument is not null && Given(Orders) is [var order])
            throw MachineException.Usage($"{order} takes no source, since the cluster knows it. Run: {line.Typed($"import {order}")}");
        if (line.Argument is null && Given(OfSource) is [var ofSource, ..]) throw MachineException.Usage($"{ofSource} needs a URL.");
        if (Array.Find(["--no-compare", AcceptUnverified], line.Has) is { } ofCutOver && !line.Has("--cut-over"))
            throw MachineException.Usage($"{ofCutOver} belongs to --cut-over.");
    }

    private int Continue()
    {
        ImportObservation observation = ImportObservation.Read(node).Measured(node);
        if (line.Has("--cancel")) return Cancel(observation);
        if (observation.Goal is not { IsActive: true } goal)
        {
            if (observation.HasOpenCutOver || Shards() is not { IsImporting: false } shards)
                throw new MachineException($"A command in a terminal has begun this import. First run: {line.Typed("import URL")}");
            if (line.Has("--call-off")) throw new MachineException("The cluster is open, so no cut-over can be called off.");
            if (observation.OpenServers is { } open) return AcceptOpenServers(open);
            // A cluster that has been emptied awaits another import, for whose success the former one must not be taken.
            if (observation.Goal is { Stage: ImportStage.Done } done && shards.KeyCount > 0 && !line.Has("--drop-copy"))
            {
                return done.Method == ImportMethod.Stream || !line.Has("--cut-over") ? Recall(done)
                    : throw new MachineException($"The import from {done.Source} is over. It had no cut-over, and has closed no source.");
            }

            throw new MachineException($"This cluster imports nothing. To begin: {line.Typed("import redis://HOST:PORT")}");
        }

        if (line.Has("--call-off")) return CallOff(observation, goal);
        return line.Has("--cut-over") ? CutOver(observation, goal)
            : line.Has("--drop-copy") ? DropCopy(observation, goal)
            : Retry(observation, goal);
    }

    private int Recall(ImportGoal over)
    {
        log.Line($"The import from {over.Source} is over, and this command changes nothing. It ended with:\n{over.Outcome}");
        log.Report.Results.Add(ImportStatus.ResultOf(over, null));
        return 0;
    }

    private int AcceptOpenServers(string text)
    {
        string description = $"The import is over and the cluster is open, but {text}";
        if (!_acceptsLoss) return log.Fail(LossCheck.Decline(log, LossCode.SourceStaysOpen, description, "--accept-loss"));
        if (line.Has("--dry-run")) return ShowPlan($"Stop reporting this: {text}");
        node.Facts.Update(CutOverRecord.OpenServersEntry, present => present == text ? null : present);
        log.Good($"[OK] This is no longer reported: {text}");
        return 0;
    }

    private int Retry(ImportObservation observation, ImportGoal goal)
    {
        if (line.Has("--dry-run") || goal.Stage == ImportStage.Watching)
        {
            var status = new ImportStatus(observation, line.Commands, Ambient.UnixMs);
            log.Line($"Import {status.Summary}");
            log.Report.Results.AddRange(status.Results);
            return 0;
        }

        if (goal.Stage == ImportStage.Stopped)
        {
            ImportGoal again = goal.In(ImportStage.Running).On(goal.Home ?? Address);
            return Await(observation.Store(node, again with { AcceptsLoss = line.Has("--accept-loss") }));
        }

        return Await(observation.Report is { HasFailed: true } && !goal.IsEnding ? observation.Store(node, goal.On(goal.Machine)) : goal);
    }

    private int CutOver(ImportObservation observation, ImportGoal goal)
    {
        string see = $"See: {line.Typed("import")}";
        if (goal.Method != ImportMethod.Stream)
            throw new MachineException($"This import has no cut-over: its end opens the cluster. {see}");
        if (goal.Stage is not (ImportStage.Running or ImportStage.CuttingOver or ImportStage.Watching))
            throw new MachineException($"The import has not begun to copy, or is being cancelled. {see}");
        if (line.Has("--dry-run")) return PlanCutOver(observation, goal);

        ImportGoal next = WithOptions(goal.In(ImportStage.CuttingOver));
        // A worker that is busy with another order has to begin again.
        if (next != goal) next = observation.Store(node, goal.Stage == ImportStage.Running ? next : next.On(goal.Machine));
        log.Step(">>> Cutting over. The service finishes or undoes that, also if this command is ended.");
        log.Line($"To withdraw the order: {line.Typed("import --call-off")}");
        return new ImportWait(line, node, log) { WhenRefused = _acceptsLoss ? null : CutOverWith }.Run(next);
    }

    // The worker cannot ask, so it ends the order before any change, and a terminal gives it again.
    private int CutOverWith(Loss loss)
    {
        Consent.Require(line, loss);
        _acceptsLoss = true;
        return Continue();
    }

    private int PlanCutOver(ImportObservation observation, ImportGoal goal)
    {
        var status = new ImportStatus(observation, line.Commands, Ambient.UnixMs);
        Finding? obstacle = status.Obstacle(goal);
        if (obstacle is not null) log.Report.Findings = [obstacle];
        if ((obstacle is null ? status.CutOverDelay : Problem.TextOf(obstacle)) is { } reason)
        {
            log.Warn(reason);
            if (!line.Has("--accept-loss")) return log.Fail("The cut-over would be held up.");
            if (!Shards().HasWholeCopy) return log.Fail("The cut-over would be held up, since the cluster has no whole copy.");
        }

        if (goal.CanBeReadOn(Address) && SourceSecrets.RequestFor(line.Machine, goal) is { } request)
        {
            request = ImportWork.ForCutOver(request, WithOptions(goal)) with { DryRun = true, Yes = line.Has("--yes") };
            return new ClusterImport(request, log).Run(node.Node);
        }

        log.Note($"*** This machine cannot reach the source, so nothing is rehearsed. Run the dry run on {goal.Home ?? goal.Machine}.");
        return ShowPlan($"Make {goal.Source} refuse writes, open the cluster, and disconnect the source's clients");
    }

    private ImportGoal WithOptions(ImportGoal goal) => goal with
    {
        AcceptsLoss = _acceptsLoss,
        DropsCopy = false,
        SkipsComparison = line.Has("--no-compare"),
        Unverified = string.Join(',', line.Values(AcceptUnverified).Select(static name => KeyGroup.Escape(KeyNamed(name)))),
    };

    // Messages print other bytes as in a quoted argument of the client.
    private static byte[] KeyNamed(string name) =>
        QuotedText.Unquote(LosslessUtf8.GetBytes($"\"{name}\"")) ?? LosslessUtf8.GetBytes(name);

    private int CallOff(ImportObservation observation, ImportGoal goal)
    {
        if (goal.Stage != ImportStage.CuttingOver)
            throw new MachineException($"The service has no order to cut over. See: {line.Typed("status")}");
        RequireNotOpening(observation);
        if (line.Has("--dry-run")) return ShowPlan($"Withdraw the order to cut over, and go on following {goal.Source}");

        // The present worker may still open the cluster. The next one reports only when that has ended, and reopens the source.
        ImportGoal next = goal.In(ImportStage.Running, "Another command has called the cut-over off.") with { AcceptsLoss = false };
        next = observation.Store(node, next.On(goal.Home ?? goal.Machine));
        log.Step(">>> The order is withdrawn. Waiting until the import goes on.");
        return Await(next);
    }

    private void RequireNotOpening(ImportObservation observation)
    {
        if (observation.IsOpening)
            throw new MachineException($"The cluster may have taken writes already. To finish: {line.Typed("import --cut-over")}");
    }

    private int DropCopy(ImportObservation observation, ImportGoal goal)
    {
        if (goal.DropsCopy) return Await(goal);
        if (goal.IsEnding || observation.Report?.Reading.Phase != ImportPhase.NeedsConsent)
            throw new MachineException($"The import does not wait for that consent. See: {line.Typed("status")}");
        return line.Has("--dry-run") ? ShowPlan($"Drop the imported keys whose history {goal.Source} has lost, and copy what it has now")
            : Await(observation.Store(node, goal.On(goal.Machine) with { DropsCopy = true }));
    }

    private int Cancel(ImportObservation observation)
    {
        ImportShards shards = Shards();
        if (observation.Goal is not { IsActive: true } goal)
        {
            if (!shards.IsImporting && !observation.HasOpenCutOver && observation.Goal is { Stage: ImportStage.Cancelled } over)
                return Recall(over);
            ClusterRequest request = SourceSecrets.RequestWithoutSource(line.Machine);
            request = request with { Yes = line.Has("--yes"), DryRun = line.Has("--dry-run"), AcceptLoss = _acceptsLoss };
            return new ClusterImport(request with { Import = request.Import with { Cancels = true } }, log).Run(node.Node);
        }

        RequireNotOpening(observation);
        string plan = shards.IsImporting ? $"Delete the {shards.KeyCount} imported keys from the cluster, and open it" : "End the import";
        if (goal.Stage != ImportStage.Cancelling && (shards.MayBeOnlyCopy || observation.Report?.Reading.Phase == ImportPhase.NeedsConsent))
            Consent.Require(line, ClusterImport.LossOfOnlyCopy(log, _acceptsLoss));
        if (line.Has("--dry-run")) return ShowPlan(plan);
        if (goal.Stage == ImportStage.Cancelling) return Await(goal);
        if (!line.Has("--yes") && !Question.IsAccepted(log, $"{plan}? (type 'yes' to accept): ")) return 1;
        // On the same machine, the worker that copies has ended before the next begins.
        return Await(observation.Store(node, goal.In(ImportStage.Cancelling).On(goal.NeedsWorker ? goal.Machine : Address)));
    }

    private ImportShards Shards() => ImportShards.Of(node.Node, line.Machine.Login);

    private int Await(ImportGoal ordered) => new ImportWait(line, node, log).Run(ordered);

    private int ShowPlan(string text) => new PlanRun(SourceSecrets.RequestWithoutSource(line.Machine) with { DryRun = true }, log)
        .Run(new Plan([new PlanStep("import", text, static () => true)]));
}
