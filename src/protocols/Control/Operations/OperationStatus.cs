using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What <c>hexad status</c>, INFO and the dashboard report about an operation at one time.</summary>
public sealed record OperationStatus(Operation Operation, long UnixMs)
{
    /// <summary>The verb that lists, cancels and dismisses operations.</summary>
    public const string Verb = "operations";

    /// <summary>The field of INFO that is 1 while a node pauses applications.</summary>
    public const string PauseField = "facts_clients_paused";

    /// <summary>The address of the machine that prints the advice, if known. Its directory means nothing on another one.</summary>
    public string? PrintedOn { get; init; }

    public string State => Operation.IsAbandoned(UnixMs) ? "abandoned" : Codes.Of(Operation.State);

    public bool IsAdvancing => Operation.IsActive && !IsSilent;

    /// <summary>Such as <c>restore 5f3a9c01 on 10.0.0.1: running, 1200 keys</c>.</summary>
    public string Summary => $"{Operation.Title}: {State}{(Detail == "" ? "" : $", {Detail}")}"
        + (Operation.Pause == PauseStage.None ? "" : $"; applications are paused{PauseScope.Of(Operation).Suffix}");

    /// <summary>For a command that conflicts with it.</summary>
    public string Warning => Operation.NeedsOperator(UnixMs)
        ? $"The {Operation.Title} is unfinished, and does not go on by itself."
        : AwaitsOwner ? $"The {Operation.Title} waits for that machine."
        : $"The {Operation.Title} is under way.";

    public (string, object?)[] Result =>
    [
        ("kind", "operation"), ("operation", Codes.Of(Operation.Kind)), ("id", OrNull(Operation.Id)), ("state", State),
        ("stage", OrNull(Operation.Stage)), ("machine", OrNull(Operation.Owner)), ("progress", OrNull(Progress)),
        ("error", OrNull(Operation.Error)), ("holds_up", HeldUp.Select(Codes.Of)),
    ];

    private string Detail => Operation.State == OperationState.Done ? "" : Operation.Progress == "" ? Operation.Stage : Progress;

    // The record keeps the figures of the last heartbeat, such as "95%, 19 of 20 keys, 1 s left".
    private string Progress => Operation.Progress.Split(", ") switch
    {
        [[.., '%'], ..] when Operation.State == OperationState.Done => "",
        [.. var reached, var time] when !IsAdvancing && time.EndsWith(" left", StringComparison.Ordinal) => string.Join(", ", reached),
        _ => Operation.Progress,
    };

    private bool IsSilent => Operation.IsSilentFor(Operation.SilenceMs, UnixMs);

    private bool AwaitsOwner => Operation.Place == OperationPlace.OneMachine && IsSilent;

    private string ResumingVerb => Operation.Kind switch
    {
        OperationKind.Rotation => "rotate",
        OperationKind.Recovery => MachineVerbs.Recover,
        OperationKind.Promotion => MachineVerbs.Promote,
        var kind => Codes.Of(kind),
    };

    private IEnumerable<OperationKind> HeldUp =>
        Enum.GetValues<OperationKind>().Where(kind => Conflicts.With(Operation, kind, UnixMs) >= Conflict.Wait);

    /// <summary>Leaves out holds on the slots, which are a part of other work.</summary>
    public static List<OperationStatus> Of(IEnumerable<Operation> operations, long unixMs) =>
        [.. operations.Where(static it => it.Kind != OperationKind.SlotHold).Select(it => new OperationStatus(it, unixMs))];

    /// <summary>Null for the older kinds, which have findings of their own.</summary>
    public Finding? ToFinding(CommandText commands)
    {
        if (Operation.Id == "" || Operation.HasEnded) return null;
        if (!Operation.NeedsOperator(UnixMs))
        {
            // Until a restore ends, keys are missing.
            Severity severity = Operation.Kind == OperationKind.Restore ? Severity.Risk : Severity.Note;
            return new Finding(severity, FindingCode.OperationRunning, Operation.Id, Warning, AwaitsOwner ? Cause() : "",
                AwaitsOwner ? WayWithoutOwner(commands)
                : "To wait for it: " + commands.ForMachine(Verb, Operation.Id).If(Precondition.Chosen));
        }

        Remedy dismiss = "To leave things as they are: " + commands.ForMachine(Verb, Operation.Id, "--dismiss").If(Precondition.Chosen);
        return Finding.Risk(FindingCode.OperationFailed, Operation.Id, Warning, Cause(), WayOn(commands) + dismiss);
    }

    /// <summary>Null unless it pauses applications.</summary>
    public Finding? ToPauseFinding(CommandText commands)
    {
        if (Operation.Pause == PauseStage.None) return null;
        var scope = PauseScope.Of(Operation);
        return Finding.Fault(FindingCode.ClientsPaused, Operation.Id,
            $"Applications are paused{scope.Suffix} until the {Operation.Title} is complete.",
            scope.HasAllKeys ? "Their reads and writes wait." : "Calls on those keys wait, and so do scripts, searches and scans.",
            "To call it off, and resume them with the data as it is: " + CancelOf(Operation, commands).If(Precondition.Chosen));
    }

    /// <summary>The command that resumes it, and a line break; empty if there is none.</summary>
    public Remedy WayOn(CommandText commands)
    {
        // A client may have written the record, and an operator will paste this.
        if (Operation.Command.Count == 0 || Operation.Command[0] != ResumingVerb) return "";
        AdvisedCommand again = commands.ForMachine(Operation.Command[0], [.. Operation.Command.Skip(1).Select(commands.Quoted)])
            .If(Precondition.Chosen);
        return Operation.Place == OperationPlace.AnyMachine
            ? "To go on: " + again + "\n    "
            : $"To go on, on {Operation.Owner}: " + OnOwner(again) + "\n    ";
    }

    /// <summary>The command that stops an operation, and ends its pause in any state.</summary>
    public static AdvisedCommand CancelOf(Operation operation, CommandText commands) => commands.ForMachine(Verb, operation.Id, "--cancel");

    private static string? OrNull(string text) => text == "" ? null : text;

    private string Cause() => Operation switch
    {
        { State: OperationState.Unknown } => "Its record is damaged, or of a later release.",
        { State: OperationState.Failed } => Operation.Error,
        { Place: OperationPlace.Terminal } => "Its command has ended, and no service can continue it.",
        { Place: OperationPlace.OneMachine } => $"Only {Operation.Owner} can run it, and its service does not report.",
        _ => "No machine has taken it over. That needs the shard of slot 0.",
    };

    private Remedy WayWithoutOwner(CommandText commands) =>
        $"To go on, bring {Operation.Owner} back, and run there: "
        + OnOwner(commands.ForMachine("service", "start").If(Precondition.Chosen))
        + "\n    To end it halfway: " + commands.ForMachine(Verb, Operation.Id, "--cancel", "--force").If(Precondition.Chosen);

    private AdvisedCommand OnOwner(AdvisedCommand command) =>
        command with { Machine = Operation.Owner, Frame = PrintedOn == Operation.Owner ? command.Frame : CommandText.Verbs.MachineFrame };
}
