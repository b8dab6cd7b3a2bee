using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Reconciling;

namespace Hexad.Machines;

/// <summary>The terminal's part of a restore: it resolves the time, shows the plan, asks, and then submits and watches.</summary>
internal sealed class RestoreSubmission(CommandLine line, NodeSession node, string place, RestoreOptions options)
{
    public static readonly Flag InTerminal = new("--in-terminal", "", "Copies the data in this process, and not in the service");

    private readonly ClusterLog _log = line.Log(line.Commands);
    private string[] _flushWarnings = [];
    private StateFile? _marker;
    private bool? _canAllRunIt;
    private PlannedChanges _planned = PlannedChanges.None;

    /// <summary>What <c>--until</c> meant when the command began; null if it is not a time.</summary>
    public long? UntilUnixMs { get; init; }

    private bool MeansLatest => "now".Equals(options.Until?.Trim(), StringComparison.OrdinalIgnoreCase);

    private RestoreOrder Typed => field ??= new RestoreOrder(
        S3Store.IsAddress(place) ? place : Path.TrimEndingDirectorySeparator(Path.GetFullPath(place)), options);

    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        if ((place == "" ? "The path of the backup is empty." : ProcessArguments.FaultOfPath(place)) is { } fault) return _log.Fail(fault);
        ClusterRequest request = Typed.RequestOn(line.Machine) with
        {
            Until = UntilUnixMs is { } untilMs && !MeansLatest ? TimeText.Of(untilMs) : options.Until,
            Yes = line.Has("--yes"),
            DryRun = line.Has("--dry-run"),
            StateFolder = StateFile.FolderOf(ProcessArguments.Variable),
            Bucket = RestoreVerb.AccessTo(place, line),
        };
        if (!request.DryRun && RestoreOrder.Unfinished(node).FindLast(IsRunningAsTyped) is { } running)
            return Conclude(Submit(running, RestoreWork.Run));

        Operation? forService = null;
        int exitCode = Read(request, (path, files) =>
        {
            using var source = new RestoreSource(request, _log, path, files);
            if (!source.Open(node.Node)) return 1;
            RestoreOrder order = Typed with
            {
                Options = options with { Databases = source.Request.DatabaseOption, OnlySlots = source.Request.OnlySlots },
                Position = source.Position,
                Version = source.Version,
                Chain = request.Bucket.Chain,
            };
            List<Operation> continued = RestoreOrder.Unfinished(node).FindAll(stored => Continues(order, stored));
            if (continued is [] && RepeatedRestore.IsNeedless(line, node, order, source)) return 0;
            Operation? wanted = null;
            int planCode =
                ManagerGuard.HoldSlots(node.Node, request, _log, () => (wanted = Propose(order, continued, source)) is null ? 1 : 0);
            _flushWarnings = source.FlushWarnings(node.Node);
            if (wanted is null || request.DryRun) return source.HasFailedReplay ? 1 : planCode;
            if (wanted.Place == OperationPlace.Terminal)
                return Submit(wanted, context => new RestoreWork(context).Run(request, source, _planned));
            forService = wanted;
            return 0;
        });
        // The temporary files are gone by now, so the service has their space.
        if (exitCode == 0 && forService is not null) exitCode = SubmitToService(forService, request);
        return Conclude(exitCode);
    }

    private int Conclude(int exitCode)
    {
        if (exitCode == 0) RecoveryCheck.Run(line);
        Array.ForEach(_flushWarnings, _log.Warn);
        return exitCode;
    }

    // "15m" and "latest" mean another time by now. The last flush is looked up again, since there may be a new one.
    private bool IsRunningAsTyped(Operation operation) =>
        operation is { State: OperationState.Running, Place: not OperationPlace.Terminal }
        && !operation.NeedsOperator(Ambient.UnixMs) && !options.BeforeFlush
        && RestoreOrder.In(operation) is var order && order.Place == Typed.Place && order.Options.IsSameAs(options);

    private int Read(ClusterRequest request, Func<string, BackupFiles, int> command) =>
        new SpoolFolder(line.Machine, place) is { Destination: var (bucket, _) } spool
            ? spool.Read(RestoreVerb.AccessTo(bucket, line), _log, command)
            : new TransferCommands(request, _log).Read(place, command);

    // Null after an error or a refusal, which is printed.
    private Operation? Propose(RestoreOrder order, List<Operation> continued, RestoreSource source)
    {
        ClusterRequest request = source.Request;
        Operation fresh = new OperationRun(line, node, _log).New(OperationKind.Restore, ArgumentsFor(order));
        // One that was to do more keeps its own record, and so its finding.
        Operation? former = continued.FindLast(stored => stored.IsRepeatedBy(fresh))
            ?? continued.FindLast(stored => !order.LeavesWorkOf(RestoreOrder.In(stored), hadKeys: true));
        using var attempt = new RestoreAttempt(source, _log, _log)
        {
            Phases = RestorePhases.Proposal,
            Earlier = new RestoreProgress { HasBegun = continued.Exists(static stored => RestoreOrder.ProgressIn(stored).HasBegun) },
        };
        if (!attempt.Plan(node.Node) || !AgreeOn(attempt, order with { Planned = attempt.Planned ?? PlannedChanges.None }))
        {
            attempt.Conclude(areStepsDone: false);
            return null;
        }

        _marker = attempt.Marker;
        _planned = attempt.Planned ?? PlannedChanges.None;
        order = order with
        {
            // Without a step, there is nothing to wait for.
            Options = order.Options with { NoPause = options.NoPause || !attempt.HasSteps },
            FollowsFlush = source.FollowsFlush,
            AcceptsPlan = request.Yes || attempt.HasQuestion,
            AcceptsFailedReplay = request.Yes || source.HasFailedReplay,
            Planned = _planned,
            // The end of the former order must not cover this one, whichever clock is ahead.
            OrderedUnixMs = Math.Max(Ambient.UnixMs, RestoreOrder.In(former ?? fresh).OrderedUnixMs + 1),
        };
        RestoreProgress progress = attempt.Earlier with { HasBegun = attempt.Earlier.HasBegun || _marker is { Exists: true } };
        string[] command = [line.Verb, .. ArgumentsFor(order)];
        Operation wanted = (former ?? fresh) with { Command = command, Owner = fresh.Owner, Place = ChoosePlace(order) };
        wanted = order.StoreIn(wanted).With(RestoreOrder.ArgumentsOf(progress));
        // A signature would let a client pass the terminal's source on to a service.
        return wanted.Place == OperationPlace.Terminal ? wanted : wanted.SignedBy(line.Machine);
    }

    // Shows the plan; false after an error or a refusal.
    private bool AgreeOn(RestoreAttempt attempt, RestoreOrder order)
    {
        if (!order.FitsInRecord) _log.Note("*** This plan has too many keys for the service, so keep this terminal open until the end.");
        if (options.OnlyDefinitions || !attempt.HasSteps) return attempt.Propose();
        if (options.NoPause) _log.Warn(PauseChoice.Risk);
        else if (!PauseChoice.AddTo(attempt, options)) return false;
        else if (ChoosePlace(order) == OperationPlace.Terminal) _log.Note(PauseChoice.RiskOfTerminal);
        return attempt.Propose();
    }

    // A restore that has stopped can go on with other options, such as the --merge that it has advised.
    private static bool Continues(RestoreOrder order, Operation stored)
    {
        RestoreOrder former = RestoreOrder.In(stored);
        RestoreOptions sameTime = former.Options with { Until = order.Options.Until, BeforeFlush = order.Options.BeforeFlush };
        return order.Includes(former) && former.Includes(order)
            && (stored.NeedsOperator(Ambient.UnixMs) || sameTime.IsSameAs(order.Options));
    }

    private OperationPlace ChoosePlace(RestoreOrder order)
    {
        if (!order.FitsInRecord || line.Has(InTerminal.Name)) return OperationPlace.Terminal;
        // Only the terminal reads a spool together with its bucket.
        if (!S3Store.IsAddress(place))
            return new SpoolFolder(line.Machine, place).Destination is null ? OperationPlace.OneMachine : OperationPlace.Terminal;
        BackupAssignment? own = BackupAssignment.Parse(node.Known(BackupAssignment.Entry));
        bool hasAccess = own is { IsOn: true } && own.Target == Typed.Backup && HttpVariables.AreInService(line.Machine)
            && BackupTarget.IsStoredAccess(line.Machine, line.Value("--key-file"), line.Has(BucketSetup.InstanceRole.Name));
        if (!hasAccess) return OperationPlace.Terminal;
        return (_canAllRunIt ??= CanAllRunIt()) ? OperationPlace.AnyMachine : OperationPlace.OneMachine;
    }

    // A machine that is silent may return with the previous release.
    private bool CanAllRunIt() => node.KnownGoal() is { } goal
        && RunnerRequests.DoAllSupport(line.Machine, goal.Machines.Select(static it => it.Name), RestoreOrder.Edition);

    // The command that means the same data at any time, and in any directory.
    private string[] ArgumentsFor(RestoreOrder order)
    {
        // That form also names the loss which the restore undoes.
        bool namesLoss = options.Until?.StartsWith(KeyLoss.EndOf, StringComparison.Ordinal) == true;
        RestoreOptions resolved = namesLoss ? order.Options : order.Options with { Until = order.Position, BeforeFlush = false };
        List<string> words = line.Argument is null ? [] : [order.Place];
        foreach ((string name, string? value) in resolved.Given)
        {
            words.Add($"--{name}");
            if (value is not null) words.Add(value);
        }

        if (line.Value("--key-file") is { } file) words.AddRange("--key-file", Path.GetFullPath(file));
        words.AddRange(new[] { BucketSetup.InstanceRole.Name, InTerminal.Name }.Where(line.Has));
        return [.. words];
    }

    // The service has its own user, mounts, environment and limits, and only a try shows whether those suffice.
    private int SubmitToService(Operation wanted, ClusterRequest request)
    {
        int exitCode = Submit(wanted, RunHere);
        if (exitCode != 1) return exitCode;
        Operation? tried = Operation.AllIn(node.KnownEntries(wanted.Entry)).Find(stored => stored.Id == wanted.Id);
        if (tried is not { IsActive: false, Place: not OperationPlace.Terminal } || tried[RestoreOrder.CouldNotBegin] is null) return 1;

        _log.Report.Errors.Clear();
        _log.Warn("*** The service cannot carry out this restore, so it runs in this terminal.");
        if (RestoreOrder.In(wanted).PausesClients) _log.Note(PauseChoice.RiskOfTerminal);
        string id = tried.HasEnded ? new OperationRun(line, node, _log).New(OperationKind.Restore).Id : tried.Id;
        Operation again = tried with { Id = id, Place = OperationPlace.Terminal, Arguments = wanted.Arguments };
        return Submit(again.With(RestoreOrder.ArgumentsOf(RestoreOrder.ProgressIn(tried))), RunHere);

        int RunHere(OperationContext context) => new RestoreWork(context, RestoreOrder.In(wanted)).Run(request);
    }

    private int Submit(Operation wanted, OperationWork work)
    {
        int exitCode;
        try
        {
            exitCode = new OperationRun(line, node, _log) { OnInterrupt = OnInterrupt.Cancel, WorkHere = RunHere }.Run(wanted);
        }
        finally
        {
            PauseChoice.WarnIfStillPaused(line, node, RestoreOrder.In(wanted).PausesClients ? wanted : null);
        }

        // A run without a record may have left it.
        if (exitCode == 0) _marker?.Delete();
        // A later attempt has fewer steps than the plan that was shown.
        if (exitCode == 0) _log.Report.DoneSteps = _log.Report.Steps.Count;
        return exitCode;

        int RunHere(OperationContext context)
        {
            using IDisposable? interrupt = context.IsRecorded ? null : Ambient.BeforeSignal(PosixSignal.SIGINT, _log.Interrupted);
            return work(context);
        }
    }
}
