// What the operator has ordered. How far the copy and a cut-over have come is stored by the transfer itself, as for the cluster tool.
//
//   Starting ─▶ Running ◀─▶ CuttingOver ─▶ Done        a source with a stream; a cut-over that is called off returns
//   Starting ─▶ Running ─────────────────▶ Done        a scan or a file
//                  ▲▼
//               Stopped                                that copy has failed, and waits for the operator
//   any of these ─▶ Cancelling ─▶ Cancelled
//
// Only Starting may close an open cluster. In any later stage an open cluster means that the import is over, so none begins by itself.
using System;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Transfer;

namespace Hexad.Machines;

internal enum ImportStage
{
    /// <summary>The entry is damaged, or of a later release.</summary>
    Unknown,

    Starting,
    Running,
    Stopped,
    CuttingOver,
    Cancelling,

    /// <summary>The cluster tool runs the import. The service only finishes or undoes a cut-over that the tool has abandoned.</summary>
    Watching,

    Done,
    Cancelled,

    /// <summary>The cluster is open, and not by an order of this goal. The shards do not keep whether that was a cut-over.</summary>
    Ended,
}

/// <summary>The import that the service runs. It is an entry of the shared document, and has no secret.</summary>
/// <param name="Id">Names its <see cref="SourceSecrets"/>.</param>
/// <param name="Source">For messages only. The login is sent to the address that is stored with it.</param>
/// <param name="Method">How the data is read.</param>
/// <param name="Stage">Changes by <see cref="In"/>.</param>
/// <param name="Machine">The address of the machine that runs it.</param>
internal sealed record ImportGoal(string Id, string Source, ImportMethod Method, ImportStage Stage, string Machine)
{
    public const string Entry = ClusterOperations.ImportEntry;

    private const string MachineIdField = MachineRef.Prefix + "machine", HomeIdField = MachineRef.Prefix + "home";

    /// <summary>The only machine that can read the source: a file, or a server at a loopback address. Null if any can.</summary>
    public string? Home { get; init; }

    /// <summary>Rises when the present worker has to make way for a new one.</summary>
    public long Attempt { get; init; }

    public bool AcceptsLoss { get; init; }

    /// <summary>It is cleared once the copy has begun, so that no later worker undoes the operator's changes.</summary>
    public bool CopiesSettings { get; init; }

    public bool SkipsComparison { get; init; }

    /// <summary>The keys that the comparison leaves out, each escaped as the prefix of a key group, with commas between them.</summary>
    public string Unverified { get; init; } = "";

    /// <summary>The operator's consent to one new copy from a source with another history.</summary>
    public bool DropsCopy { get; init; }

    /// <summary>The output of the work that has led to this stage.</summary>
    public string Outcome { get; init; } = "";

    /// <summary>The loss that has ended the order to cut over, for the command that waits for it.</summary>
    public Loss? RefusedLoss { get; init; }

    public bool IsActive => Stage is not (ImportStage.Done or ImportStage.Cancelled or ImportStage.Ended);

    public bool IsEnding => Stage is ImportStage.CuttingOver or ImportStage.Cancelling;

    public bool NeedsWorker => IsActive && Stage is not (ImportStage.Stopped or ImportStage.Unknown);

    /// <summary>Identifies the worker process that may act for it.</summary>
    public string Worker => $"{Id}/{Attempt}/{Machine}";

    private MachineRef? HomeRef { get => field?.At(Home); init; }

    private MachineRef? RunnerRef { get => field?.At(Machine) ?? HomeRef?.At(Machine); init; }

    /// <summary>The lines and choices of later releases.</summary>
    private EntryFields Unknown { get; init; } = EntryFields.None;

    public static ImportGoal? Parse(string? text)
    {
        if (text is null) return null;
        var fields = new EntryFields(text);
        var goal = new ImportGoal(fields["id"] ?? "", fields["source"] ?? "", fields.Choice<ImportMethod>("method"),
            fields.Choice<ImportStage>("stage"), fields["machine"] ?? "")
        {
            Home = fields["home"],
            HomeRef = MachineRef.Parse(fields[HomeIdField]),
            RunnerRef = MachineRef.Parse(fields[MachineIdField]),
            Attempt = fields.Number("attempt") ?? 0,
            AcceptsLoss = fields.Has("accept-loss"),
            SkipsComparison = fields.Has("no-compare"),
            Unverified = fields["unverified"] ?? "",
            CopiesSettings = fields.Has("with-settings"),
            DropsCopy = fields.Has("drop-copy"),
            Outcome = fields["outcome"] ?? "",
            RefusedLoss = Enum.TryParse(fields["loss"], out LossCode code)
                ? new Loss(code, fields["loss-text"] ?? "", "--accept-loss", IsAccepted: false) : null,
        };
        return goal with { Unknown = fields.Beyond(goal.Encode()) };
    }

    public string Encode() => Unknown.EncodeWith(("stage", Stage), ("id", Id), ("source", Source), ("method", Method),
        ("machine", Machine), ("home", Home), ("attempt", Attempt), ("accept-loss", AcceptsLoss), ("no-compare", SkipsComparison),
        ("with-settings", CopiesSettings), ("drop-copy", DropsCopy), ("unverified", Unverified is "" ? null : Unverified),
        ("outcome", Outcome), ("loss", RefusedLoss?.Code.ToString()), ("loss-text", RefusedLoss?.Description),
        (MachineIdField, RunnerRef), (HomeIdField, HomeRef));

    /// <summary>With the id of the machine that stores it, where it has only the address of that.</summary>
    public ImportGoal StoredBy(MachineRef caller) => this with { HomeRef = HomeRef ?? caller, RunnerRef = RunnerRef ?? caller };

    /// <summary>Whether a name is that of its <see cref="Worker"/>, also from before a change of the machine's address.</summary>
    public bool HasWorker(string name) => name.StartsWith($"{Id}/{Attempt}/", StringComparison.Ordinal);

    public ImportGoal In(ImportStage next, string outcome = "")
    {
        Invariant.That(IsActive);
        Invariant.That(next switch
        {
            ImportStage.Running or ImportStage.Cancelling or ImportStage.Done or ImportStage.Ended => true,
            ImportStage.Cancelled => Stage == ImportStage.Cancelling,
            ImportStage.Stopped => Stage == ImportStage.Running,
            ImportStage.CuttingOver => Stage != ImportStage.Starting,
            _ => false,
        });
        return this with { Stage = next, Outcome = outcome, RefusedLoss = null };
    }

    /// <summary>With a new worker on a machine.</summary>
    public ImportGoal On(string machine) => this with { Machine = machine, Attempt = Attempt + 1 };

    public bool CanBeReadOn(string machine) => Home is null || Home == machine;

    /// <summary>The operator can end an import without its source, and so on any machine.</summary>
    public bool CanRunOn(string machine) =>
        CanBeReadOn(machine) || this is { Stage: ImportStage.Cancelling } or { Stage: ImportStage.CuttingOver, AcceptsLoss: true };
}
