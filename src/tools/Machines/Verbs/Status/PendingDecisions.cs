using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Findings that only a person can end. They make <c>hexad status</c> fail, and are notes for <c>status --wait</c> without
/// <c>--strict</c>, which would otherwise stop an upgrade halfway. Only that verb may make them: no probe, hook or check of the service
/// must depend on one.
/// </summary>
internal static class PendingDecisions
{
    public static Finding WhileWaiting(Finding found) =>
        found.Code is FindingCode.BackupKeyUnsaved or FindingCode.BackupNotContinued or FindingCode.KeysLost or FindingCode.KeptData
            or FindingCode.SourceStaysOpen or FindingCode.Conflicts ? found with { Severity = Severity.Note } : found;
}
