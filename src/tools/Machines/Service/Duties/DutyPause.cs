// Lets a command restart the nodes, and replace the secrets before, under a service that must not end, as in a container.
//
//   command   holds the request ─────────────────────▶ writes, and lets go ──────────────────────────────▶ goes on
//   service             ends its duties, holds the answer ─┘            └─▶ restarts its nodes, and lets go ─┘
//
// Both are locks, so the death of either side ends the pause.
using System;
using System.IO;
using System.Threading;

using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Machines;

internal sealed class DutyPause(MachineDirectory machine)
{
    private const int PollEveryMs = 100, DutyPauseMs = 1000, AnswerMs = 60_000;

    public bool IsRequested => IsHeld(RequestFile);

    private string RequestFile => machine.SecretFile(".pause-request");

    private string AnswerFile => machine.SecretFile(".pause-answer");

    public Duty DutyWith(Action endDuties) => new("pause", DutyPauseMs, _ =>
    {
        if (IsRequested) endDuties();
    });

    /// <summary>The command's side. It returns when the nodes have stopped for their restart.</summary>
    public void Run(Action change)
    {
        using (Hold(RequestFile))
        {
            if (!Polling.Until(() => IsHeld(AnswerFile), AnswerMs, PollEveryMs))
                throw new MachineException("The service does not pause. Nothing was changed. Stop it, and run this command again.");
            change();
        }

        while (IsHeld(AnswerFile)) Ambient.Sleep(PollEveryMs);
    }

    /// <summary>The service's side, while no duties run.</summary>
    public void Grant(Action restartNodes, CancellationToken stopping)
    {
        using Stream answer = Hold(AnswerFile);
        while (IsRequested && !stopping.IsCancellationRequested) Ambient.SleepUnlessCanceled(PollEveryMs, stopping);
        if (!stopping.IsCancellationRequested) restartNodes();
    }

    private static bool IsHeld(string file) => LockFile.Excludes(file, FileShare.Read);

    private static Stream Hold(string file) => LockFile.Acquire(file, FileMode.OpenOrCreate, FileShare.None)
        ?? throw new MachineException("Another command is restarting this machine, or repairing its secrets.");
}
