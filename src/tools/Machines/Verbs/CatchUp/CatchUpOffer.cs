// Compare ─▶ Pause ─▶ (the takeover or promotion) ─▶ Finish
//
// Only the last step needs a cluster that can store a record.

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The terminal's part of a catch-up, for <c>recover</c> and <c>promote</c>.</summary>
internal sealed class CatchUpOffer(CommandLine line, OperationKind kind)
{
    public static readonly Flag Flag =
        new(MachineVerbs.CatchUp, "", "Takes newer keys and users from the backup or a standby, while clients wait");

    public static readonly Flag KeyFile = new("--key-file", "FILE", "The key for the backup's bucket (default: this cluster's)");

    private readonly ClusterLog _log = line.Log(line.Commands);
    private readonly HashSet<string> _shown = [];

    // Null until there is something to ask.
    private bool? _isAccepted = line.Has(Flag.Name) ? true : null;
    private CatchUpOrder? _passedOver;
    private CommandText _commands = line.Commands;

    private bool IsDryRun => line.Has(ToolCall.DryRun.Name);

    public DataSourceObserver NewObserver() => new(line, Access);

    /// <summary>Prints what is new in a comparison, and asks at most once. Returns the accepted order, or null.</summary>
    /// <exception cref="MachineException">A catch-up is wanted, and there is an <paramref name="obstacle"/>.</exception>
    public CatchUpOrder? Compare(IReadOnlyList<CopyPosition> copies, IReadOnlyList<SourceReach> sources, string? obstacle = null)
    {
        if (copies is [] || sources is []) return null;
        var comparison = new DataComparison(copies, sources, line.Commands);
        if (_shown.Count == 0) line.Report.Results.AddRange(comparison.Results);
        foreach (string text in comparison.Lines()) ShowOnce(text, _log.Line);
        foreach (string text in comparison.Warnings()) ShowOnce($"*** {text}", _log.Warn);
        if (comparison.OrderFor(kind) is not { } order) return null;
        // What keeps a cluster from catching up also keeps it from pausing applications.
        _commands = _commands with { CanPause = obstacle is null };
        if (obstacle is not null)
        {
            if (_isAccepted == true) throw new MachineException($"{obstacle}\nNothing was changed.");
            ShowOnce($"*** {obstacle}", _log.Warn);
            _passedOver = order;
            return null;
        }

        _isAccepted ??= true;
        _passedOver = _isAccepted.Value ? null : order;
        if (_isAccepted.Value) ShowOnce($"Clients will wait until the cluster has caught up with {order.Newest.Title}.", _log.Line);
        else ShowOnce($"*** Without {Flag.Name}, the cluster goes on with the older keys and users.", _log.Warn);
        return _isAccepted.Value ? order : null;
    }

    /// <summary>Follows the takeover or promotion, and takes its exit code. It also resumes the catch-up of an earlier command.</summary>
    public int Finish(int exitCode)
    {
        if (IsDryRun) return exitCode;
        CatchUpOrder? pending = PendingCatchUp.On(line.Machine) is { } stored && stored.Kind == kind ? stored : null;
        if (exitCode != 0)
        {
            if (pending is not null) _log.Warn($"*** Clients wait for the catch-up. To go on: {line.Typed($"{line.Verb} {Flag.Name}")}");
            return exitCode;
        }

        if (_isAccepted ?? pending is not null)
            return Submit(pending);
        if (pending is not null) PendingCatchUp.End(line.Machine, NodeSession.AllNodesOf(line.Machine));
        if ((pending ?? _passedOver) is not { } order) return 0;
        _log.Warn($"*** The cluster lacks the newer data in {order.Newest.Title}. {order.LateAdvice(_commands)}");
        return 0;
    }

    private void ShowOnce(string text, Action<string> print)
    {
        if (_shown.Add(text)) print(text);
    }

    private BucketOptions Access() => BackupTarget.ForRestore(line.Directory, line.Value(KeyFile.Name), usesInstanceRole: false);

    private int Submit(CatchUpOrder? pending)
    {
        using NodeSession node = NodeSession.ToCluster(line.Machine);
        AwaitFacts(node);
        Operation? former = node.KnownOperations().FindLast(it => it.Kind == kind && !it.HasEnded);
        if (former is not null && pending is not null && CatchUpOrder.In(former).Encode() != pending.Encode())
        {
            _log.Warn($"*** The unfinished {former.Title} ends with this command.");
            OperationObservation.Amend(node, former.Id, static it => it.Aborted().Dismissed(Ambient.UnixMs));
            former = null;
        }

        if (pending is null && former is null) return 0;
        // A client may have written the record.
        if (pending is null) former!.RequireSignature(line.Machine);
        CatchUpOrder order = pending ?? CatchUpOrder.In(former!);
        line.ShowProgress("Catching up");
        var run = new OperationRun(line, node, _log) { WorkHere = context => new CatchUpWork(context, Access).Run() };
        string[] key = line.Value(KeyFile.Name) is { } file ? [KeyFile.Name, Path.GetFullPath(file)] : [];
        Operation fresh = run.New(kind, [Flag.Name, .. key]);
        Operation wanted = (former ?? fresh) with { Command = fresh.Command, Owner = fresh.Owner, Place = PlaceOf(order) };
        if (wanted.Place == OperationPlace.Terminal) _log.Note(PauseChoice.RiskOfTerminal);
        try
        {
            if (run.Run(order.StoreIn(wanted).SignedBy(line.Machine)) == 0) return 0;
            // A limit that refuses the writes of clients also refuses those of a catch-up.
            RecoveryCheck.Run(line);
            line.Print(former is { Stage: not "", Pause: PauseStage.None }
                ? $"Afterwards, to forget this catch-up: {line.Typed($"{OperationStatus.Verb} {former.Id} --dismiss")}"
                : $"To finish the catch-up: {line.Typed(string.Join(' ', wanted.Command.Select(Invocation.Word)))}");
            return 1;
        }
        finally
        {
            PauseChoice.WarnIfStillPaused(line, node);
        }
    }

    // A node that has restarted alone shows the facts only when it has compared them with the recovered shard.
    private void AwaitFacts(NodeSession node)
    {
        const int AnswerMs = 3000, PatienceMs = 30_000;
        node.Connect();
        string[] read = ["CLUSTER", "FACTS", "GET", Operation.EntryPrefix];
        Polling.Until(() => QuickCalls.Ask(line.Machine, [node.Node], AnswerMs, read).Count > 0, PatienceMs);
    }

    private OperationPlace PlaceOf(CatchUpOrder order) => order.Sources.FirstOrDefault(static it => it.Kind == SourceKind.Backup) switch
    {
        null => OperationPlace.AnyMachine,
        { IsBucket: false } => OperationPlace.OneMachine,
        _ when BackupTarget.IsStoredAccess(line.Machine, line.Value(KeyFile.Name), usesInstanceRole: false) => OperationPlace.AnyMachine,
        _ => OperationPlace.Terminal,
    };
}
