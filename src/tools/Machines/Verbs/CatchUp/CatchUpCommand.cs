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
internal sealed class CatchUpCommand(CommandLine line, OperationKind kind)
{
    public static readonly Flag Skip = new("--no-catch-up", "", "Goes on with the surviving copy, even if another source has newer data");

    private static readonly Flag
        Take = new("--catch-up", "", "Takes newer keys and users from the backup or a standby, while clients wait (default)"),
        Partial = new("--partial-catch-up", "", "Catches up from the sources that it can use, even if another may have newer data"),
        KeyFile = new("--key-file", "FILE", "The key for the backup's bucket (default: the stored one)");

    public static readonly Flag[] Flags = [Take, Skip, Partial, KeyFile];

    private readonly ClusterLog _log = line.Log(line.Commands);
    private readonly HashSet<string> _shown = [];
    private CatchUpOrder? _passedOver;

    /// <summary>The losses of the verb that are still to be accepted. A comparison asks for them together with its own.</summary>
    public List<Loss> OtherLosses { get; } = [];

    public bool IsSkipped { get; } = line.Has(Skip.Name);

    private bool IsDryRun => line.Has(ToolCall.DryRun.Name);

    private bool GivesSourcesUp => IsSkipped || line.Has(Partial.Name);

    private bool UsesSourceBucket => kind == OperationKind.Promotion && !line.Has(KeyFile.Name) && SourceBucket.IsStoredOn(line.Machine);

    public DataSourceObserver NewObserver() => new(line, Access) { IsPatient = !GivesSourcesUp };

    /// <summary>Prints what is new in a comparison. Returns the order of the catch-up, or null if there is to be none.</summary>
    /// <param name="copies">Those with which the command goes on.</param>
    /// <param name="sources">The other places with data.</param>
    /// <param name="doubt">Why yet another may have newer data; null if none may.</param>
    /// <exception cref="MachineException">Newer data may be left behind, and nobody has accepted that.</exception>
    public CatchUpOrder? Compare(IReadOnlyList<CopyPosition> copies, IReadOnlyList<SourceReach> sources, string? doubt)
    {
        var comparison = new DataComparison(copies, sources, line.Commands);
        if (_shown.Count == 0) line.Report.Results.AddRange(comparison.Results);
        foreach (string text in comparison.Lines()) ShowOnce(text, _log.Line);
        foreach (string text in comparison.Warnings()) ShowOnce($"*** {text}", _log.Warn);
        CatchUpOrder? order = comparison.OrderFor(kind);
        string option = (order is null || IsSkipped ? Skip : Partial).Name;
        Consent.Require(line, [.. OtherLosses, .. comparison.Doubts().Append(doubt).OfType<string>().Where(_shown.Add)
            .Select(text => new Loss(LossCode.NewerDataUnreachable, text, option, GivesSourcesUp))]);
        OtherLosses.Clear();
        _passedOver = IsSkipped ? order : null;
        if (order is null) return null;
        if (IsSkipped) ShowOnce($"*** With {Skip.Name}, the cluster goes on with the older keys and users.", _log.Warn);
        else ShowOnce($"Clients will wait until the cluster has caught up with {order.Newest.Title}.", _log.Line);
        return IsSkipped ? null : order;
    }

    /// <summary>Follows the takeover or promotion, and takes its exit code. It also resumes the catch-up of an earlier command.</summary>
    public int Finish(int exitCode)
    {
        if (IsDryRun) return exitCode;
        CatchUpOrder? pending = PendingCatchUp.On(line.Machine) is { } stored && stored.Kind == kind ? stored : null;
        if (exitCode != 0)
        {
            if (pending is not null) _log.Warn($"*** Clients wait for the catch-up. To go on: {line.Typed(line.Verb)}");
            return exitCode;
        }

        if (!IsSkipped) return Submit(pending);
        if (pending is not null) PendingCatchUp.End(line.Machine, NodeSession.AllNodesOf(line.Machine));
        if ((pending ?? _passedOver) is not { } order) return 0;
        _log.Warn($"*** The cluster lacks the newer data in {order.Newest.Title}. {order.LateAdvice(line.Commands)}");
        return 0;
    }

    private void ShowOnce(string text, Action<string> print)
    {
        if (_shown.Add(text)) print(text);
    }

    private BucketOptions Access() => UsesSourceBucket ? SourceBucket.StoredOptions(line.Machine)!
        : BackupTarget.ForRestore(line.Directory, line.Value(KeyFile.Name), usesInstanceRole: false);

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
        Operation fresh = run.New(kind, key);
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
        _ when UsesSourceBucket => OperationPlace.AnyMachine,
        _ when BackupTarget.IsStoredAccess(line.Machine, line.Value(KeyFile.Name), usesInstanceRole: false) => OperationPlace.AnyMachine,
        _ => OperationPlace.Terminal,
    };
}
