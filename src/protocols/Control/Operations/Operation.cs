// Long work of a cluster, such as a restore. A verb submits it, a machine's service claims and runs it, and any machine can show it.
//
//   Running ──────────┬─▶ Done         the work has returned 0
//    ▲ └▶ Cancelling ─┼─▶ Cancelled    another exit code, and no stage: nothing has changed, or all is undone
//    │                └─▶ Failed       another exit code in a stage
//    └─────────────────────┘ └─▶ Cancelled      the operator repeats the command, or dismisses the operation
//
// Each claim raises the attempt, and a worker stores only while the record has its attempt. So a former owner is fenced.
using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

using Hexad.Core;

namespace Hexad.Control;

/// <summary>An entry of the shared document. It has no secret, since users of the database can read it.</summary>
public sealed record Operation(string Id, OperationKind Kind)
{
    /// <summary>The id follows it. Unlike the manager's entries, these need the right to change users, since a restore can.</summary>
    public const string EntryPrefix = "operation:";

    /// <summary>A worker renews its record at least this often, and is given up after a silence of this length.</summary>
    public const int HeartbeatMs = 2000, SilenceMs = 15_000;

    /// <summary>The limit of an encoded record.</summary>
    public const int MaxBytes = 96 << 10;

    /// <summary>The error of a work that has stopped on request.</summary>
    public const string Interrupted = "It was interrupted.";

    /// <summary>The <see cref="Stage"/> of work that has changed nothing, but whose failure the operator must learn of.</summary>
    public const string LoadingStage = "loading";

    private const string ArgumentPrefix = "argument.", OwnerIdField = MachineRef.Prefix + "owner";

    public OperationState State { get; init; } = OperationState.Running;

    /// <summary>How far the work has come, in the terms of its kind. It is empty while there is nothing to finish or undo.</summary>
    public string Stage { get; init; } = "";

    /// <summary>The nodes follow it. It stays after a failure halfway, and goes with any other end and with a cancellation.</summary>
    public PauseStage Pause { get; init; }

    /// <summary>What the work needs in order to begin or resume. Names have no white space.</summary>
    public ImmutableSortedDictionary<string, string> Arguments { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>The arguments after <c>hexad</c> that attach to it or resume it.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    public OperationPlace Place { get; init; } = OperationPlace.AnyMachine;

    /// <summary>The address of the machine whose service or terminal runs it.</summary>
    public string Owner { get; init; } = "";

    public long Attempt { get; init; }

    /// <summary>The number of workers since the operator's last command.</summary>
    public long Claims { get; init; }

    public long StartedUnixMs { get; init; }

    /// <summary>When it was last submitted, claimed or renewed, by the clock of that machine.</summary>
    public long RenewedUnixMs { get; init; }

    /// <summary>The age of that heartbeat when it was read, from <see cref="Silences"/>; null if unknown. It is not stored.</summary>
    public long? MeasuredSilenceMs { get; init; }

    /// <summary>The longest time without a worker since the operator's last command.</summary>
    public long PausedMs { get; init; }

    /// <summary>One line for people.</summary>
    public string Progress { get; init; } = "";

    public OperationOutput Output { get; init; } = OperationOutput.Empty;

    /// <summary>Null until the work has ended.</summary>
    public int? ExitCode { get; init; }

    /// <summary>Why it has failed, in one line.</summary>
    public string Error { get; init; } = "";

    /// <summary>What the work adds to the verb's JSON document.</summary>
    public string Result { get; init; } = "";

    public string Entry => EntryPrefix + Id;

    /// <summary>The line of the encoded record that changes with each claim. <c>CLUSTER FACTS FENCE</c> takes it.</summary>
    public string AttemptLine => EntryFields.Encode(("attempt", Attempt));

    public bool IsActive => State is OperationState.Running or OperationState.Cancelling;

    public bool HasEnded => State is OperationState.Done or OperationState.Cancelled;

    /// <summary>Such as <c>restore 5f3a9c01 on 10.0.0.1</c>.</summary>
    public string Title => Kind switch
    {
        OperationKind.Unknown => "operation",
        OperationKind.Theft => "rotation after a theft",
        OperationKind.CutOver => "cut-over",
        _ => Codes.Of(Kind).Replace('-', ' '),
    } + (Id == "" ? "" : $" {Id}") + (Owner == "" ? "" : $" on {Owner}");

    /// <summary>The silence after which neither a takeover nor a restart of its service is expected any more.</summary>
    public int AbandonedAfterMs => Place == OperationPlace.Terminal ? SilenceMs : 4 * SilenceMs;

    private MachineRef? OwnerRef { get => field?.At(Owner); init; }

    private EntryFields Stored { get; init; } = EntryFields.None;

    /// <summary>An argument, or null.</summary>
    public string? this[string name] => Arguments.GetValueOrDefault(name);

    /// <summary>The operations among some entries, with the oldest first.</summary>
    public static List<Operation> AllIn(IReadOnlyDictionary<string, string> entries) =>
    [
        .. entries.Where(static entry => entry.Key.StartsWith(EntryPrefix, StringComparison.Ordinal))
            .Select(static entry => Parse(entry.Key[EntryPrefix.Length..], entry.Value))
            .OrderBy(static operation => operation.StartedUnixMs)
            .ThenBy(static operation => operation.Id, StringComparer.Ordinal),
    ];

    public static Operation Parse(string id, string text)
    {
        var fields = new EntryFields(text);
        return new Operation(id, fields.Choice<OperationKind>("kind"))
        {
            State = fields.Choice<OperationState>("state"),
            Stage = fields["stage"] ?? "",
            Pause = PauseIn(text),
            Arguments = fields.Under(ArgumentPrefix).ToImmutableSortedDictionary(StringComparer.Ordinal),
            Command = fields["command"] is { Length: > 0 } command ? command.Split('\0') : [],
            Place = fields.Choice<OperationPlace>("place"),
            Owner = fields["owner"] ?? "",
            OwnerRef = MachineRef.Parse(fields[OwnerIdField]),
            Attempt = fields.Number("attempt") ?? 0,
            Claims = fields.Number("claims") ?? 0,
            StartedUnixMs = fields.Number("started") ?? 0,
            RenewedUnixMs = fields.Number("renewed") ?? 0,
            PausedMs = fields.Number("paused-ms") ?? 0,
            Progress = fields["progress"] ?? "",
            Output = OperationOutput.Parse(fields.Number("output-start") ?? 0, fields["output"] ?? ""),
            ExitCode = (int?)fields.Number("exit-code"),
            Error = fields["error"] ?? "",
            Result = fields["result"] ?? "",
            Stored = fields.Without(ArgumentPrefix),
        };
    }

    /// <summary>The <see cref="Pause"/> of an encoded record.</summary>
    public static PauseStage PauseIn(string text) => new EntryFields(text).Choice<PauseStage>("clients-paused");

    public string Encode() => Stored.EncodeWith(
    [
        ("kind", Kind), ("state", State), ("stage", Stage), ("command", string.Join('\0', Command)),
        ("place", Place), ("owner", Owner), (OwnerIdField, OwnerRef), ("attempt", Attempt), ("claims", Claims),
        ("started", StartedUnixMs), ("renewed", RenewedUnixMs), ("paused-ms", PausedMs),
        ("progress", Progress), ("output-start", Output.Start), ("output", Output.Encode()),
        ("exit-code", ExitCode), ("error", Error), ("result", Result), ("clients-paused", Pause == PauseStage.None ? null : Pause),
        .. Arguments.Select(static argument => (ArgumentPrefix + argument.Key, (object?)argument.Value)),
    ]);

    /// <summary>With these arguments. Null removes one.</summary>
    public Operation With(params (string Name, string? Value)[] arguments)
    {
        Invariant.That(arguments.All(static argument => !argument.Name.Any(char.IsWhiteSpace)));
        return this with
        {
            Arguments = arguments.Aggregate(Arguments,
                static (all, next) => next.Value is null ? all.Remove(next.Name) : all.SetItem(next.Name, next.Value)),
        };
    }

    /// <summary>With the id of the machine that stores it, if that is its owner.</summary>
    public Operation StoredBy(MachineRef caller) => this with { OwnerRef = caller.At(Owner) ?? OwnerRef };

    /// <summary>For a new worker in the service of a machine.</summary>
    public Operation ClaimedBy(string machine, long unixMs)
    {
        Invariant.That(IsActive);
        return Renewed(unixMs) with { Owner = machine, Attempt = Attempt + 1, Claims = Claims + 1 };
    }

    /// <summary>With a heartbeat. A worker that was suspended counts as absent for that time.</summary>
    public Operation Renewed(long unixMs) => this with
    {
        RenewedUnixMs = unixMs,
        MeasuredSilenceMs = null,
        // Only the clocks know of a time in which all nodes were off.
        PausedMs = Math.Max(PausedMs, Math.Max(MeasuredSilenceMs ?? 0, unixMs - RenewedUnixMs)),
    };

    /// <summary>As the operator's command submits it, for the first time or again.</summary>
    public Operation Submitted(long unixMs) => this with
    {
        State = OperationState.Running,
        Attempt = Attempt + 1,
        RenewedUnixMs = unixMs,
        MeasuredSilenceMs = null,
        Claims = 0,
        PausedMs = 0,
        Output = Output.Cleared(),
        ExitCode = null,
        Error = "",
        Result = "",
    };

    public Operation EndedWith(int exitCode)
    {
        Invariant.That(IsActive);
        OperationState end = exitCode == 0 ? OperationState.Done : Stage == "" ? OperationState.Cancelled : OperationState.Failed;
        bool isHalfway = end == OperationState.Failed && Stage != LoadingStage;
        return this with { State = end, ExitCode = exitCode, Pause = isHalfway ? Pause : PauseStage.None };
    }

    /// <summary>Whether it needs a worker, and has not heard of one for long. The time counts only without a measured silence.</summary>
    public bool IsAbandoned(long unixMs) => IsSilentFor(AbandonedAfterMs, unixMs);

    public bool NeedsOperator(long unixMs) => State is OperationState.Failed or OperationState.Unknown || IsAbandoned(unixMs);

    /// <summary>A cancellation may have come first, and then applications stay unpaused.</summary>
    public Operation Pausing(PauseStage stage) => State == OperationState.Running ? this with { Pause = stage } : this;

    /// <summary>Applications go on at once, since there may be no worker.</summary>
    public Operation AskedToCancel() =>
        this with { State = State == OperationState.Running ? OperationState.Cancelling : State, Pause = PauseStage.None };

    /// <summary>Fences a worker that does not stop when it is asked to. Unfinished work stays a finding, and can be resumed.</summary>
    public Operation Aborted() =>
        IsActive ? AskedToCancel().EndedWith(1) with { Attempt = Attempt + 1, Error = Interrupted } : AskedToCancel();

    /// <summary>Ends it as it is, and fences its worker.</summary>
    public Operation Dismissed(long unixMs) =>
        HasEnded ? this : AskedToCancel() with { State = OperationState.Cancelled, Attempt = Attempt + 1, RenewedUnixMs = unixMs };

    public bool IsRepeatedBy(Operation other) => !HasEnded && Kind == other.Kind && Command.SequenceEqual(other.Command);

    internal bool IsSilentFor(int limitMs, long unixMs) =>
        IsActive && RenewedUnixMs > 0 && (MeasuredSilenceMs ?? unixMs - RenewedUnixMs) > limitMs;
}
