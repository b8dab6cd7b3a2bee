// What the writer of the backup does about a FailedCheck:
//
//   a new snapshot ─▶ a check ─ it passes ─▶ the entry is deleted
//                       ▲  └─ it fails ─▶ a pause that doubles ─┐
//                       └───────────────────────────────────────┘
//
// It takes only one snapshot. If that has not helped, more of them would only fill the disk or the bucket.
using System;
using Hexad.Client;

namespace Hexad.Machines;

internal sealed class RecheckDuty(MachineDirectory machine, BackupDuty backup, BackupRequests requests) : IDisposable
{
    private const int PollEveryMs = 250, MaxDoublings = 10;
    private const long FirstPauseMs = 60_000;

    private readonly NodeSession _node = new(machine, machine.Nodes);

    public Duty Duty => new("backup-check", 3000, Run) { Resources = this };

    public void Dispose() => _node.Dispose();

    private static bool IsDue(FailedCheck failure) => failure.RetryCount == 0
        || Math.Abs(Ambient.UnixMs - failure.UnixMs) >= FirstPauseMs << (int)Math.Min(failure.RetryCount - 1, MaxDoublings);

    private void Run(DutyContext context)
    {
        if (backup.Running is null || _node.Known(FailedCheck.Entry) is not { } text) return;
        var own = BackupAssignment.Parse(_node.Known(BackupAssignment.Entry));
        if (own?.Machine != machine.Settings.Address || FailedCheck.Of(own, text) is not { } failure) return;
        if (!IsDue(failure) || _node.IsStandby()) return;

        string name = $"recheck-{failure.UnixMs}";
        if (failure.RetryCount == 0 && requests.AnswerSnapshot(name) is []) return;
        string[] result;
        while ((result = requests.AnswerCheck(name)) is [])
        {
            if (context.Stopping.IsCancellationRequested) return;
            Ambient.SleepUnlessCanceled(PollEveryMs, context.Stopping);
        }

        FailedCheck? next = result is ["1", var error, ..] ? FailedCheck.Now(own, failure.RetryCount + 1, error) : null;
        // A check that has ended meanwhile has the newer result.
        _node.Facts.TrySet(FailedCheck.Entry, text, next?.Encode());
        // Further retries read the same snapshot.
        if (next is { RetryCount: 1 }) PastFailures.Add(_node, next);
        context.Log(next is null ? "The backup passes its check again." : $"The backup still fails its check: {next.Reason}");
    }
}
