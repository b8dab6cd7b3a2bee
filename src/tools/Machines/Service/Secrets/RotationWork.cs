// The work of "hexad rotate". The ledger decides about each round, after the worker has claimed it on a majority:
//
//   a later command has changed the secret     the rotation ends
//   this rotation has done round 3             the round is skipped, since it would begin another rotation
//   otherwise                                  the round is done, or repeated
//
// So a worker that takes over, and a former one that wakes up, simply go through all rounds. None has to wait for the record.
using System;
using System.Collections.Generic;

using Hexad.Client;

namespace Hexad.Machines;

internal sealed class RotationWork(OperationContext context, RotationRequest request, Regions regions)
{
    // A machine that fails or leaves in a round counts as absent in the next attempt, once its shards have failed over.
    private const int PatienceMs = 60_000, RetryMs = 1000;

    private readonly MachineDirectory _machine = context.Machine;

    private SecretChange Change { get => field ??= NewChange(); set; }

    public static int Run(OperationContext context)
    {
        context.Operation.RequireSignature(context.Machine);
        DamagedSecrets.RequireNone(context.Machine);
        using var regions = new Regions(context.Machine);
        return SupersededException.Handle(context, new RotationWork(context, RotationRequest.In(context.Operation), regions).ReplaceAll);
    }

    private int ReplaceAll()
    {
        if (request.Rounds == RotationRounds.Unknown) throw new MachineException("This rotation needs a later release of Hexad.");
        foreach (string name in request.Names)
        {
            context.ReportProgress($"replacing the {name}");
            ReplaceWithRetries(name);
        }

        AuditLog.Write(_machine, $"finished '{string.Join(' ', context.Operation.Command)}'", user: request.Operator);
        foreach (string warning in Change.AbsenceWarnings(context.Log.Commands))
        {
            context.Log.Report.Warnings.Add(warning);
            context.Log.Console.WriteError($"Warning: {warning}\n");
        }

        return 0;
    }

    private void ReplaceWithRetries(string name)
    {
        for (long? endMs = null; ; Ambient.Sleep(RetryMs))
        {
            try
            {
                Replace(name);
                return;
            }
            catch (Exception e) when (MachineException.IsExpected(e))
            {
                endMs ??= Ambient.NowMs + PatienceMs;
                if (Ambient.NowMs >= endMs || context.Cancellation.IsCancellationRequested) throw;
                context.ReportProgress($"replacing the {name}, after an error: {e.Message.ReplaceLineEndings(" ")}");
            }

            Change = NewChange();
        }
    }

    private void Replace(string name)
    {
        var rotation = new Rotation(_machine, Share)
        {
            GivenPassword = name == MachineSecrets.Password ? ContainerSettings.Of(_machine)?.Secrets.Password : null,
        };
        if (request.Rounds is RotationRounds.SwitchAnew or RotationRounds.Finish) Change.Begin();
        if (request.Rounds == RotationRounds.SwitchAnew && request.OwnEntry(Change.Ledger, name) is null) rotation.OfferFresh(name);
        if (request.Rounds is RotationRounds.Switch or RotationRounds.SwitchAnew) rotation.Switch(name);
        if (request.Rounds is RotationRounds.Offer or RotationRounds.All) rotation.Offer(name);
        if (request.Rounds is RotationRounds.Finish or RotationRounds.All) rotation.Finish(name);
    }

    private void Share(string name, Func<OrderedDictionary<string, string>> round)
    {
        if (context.Cancellation.IsCancellationRequested) throw new MachineException("The rotation was cancelled.");
        // The stage only informs the operator. Secrets must also be replaceable while the cluster cannot store it.
        if (context.Operation.Stage != name) context.TryStore(stage: name);
        Change.Begin();
        if (request.OwnEntry(Change.Ledger, name) is not { IsRotating: false }) Change.CommitRound(name, round());
    }

    private SecretChange NewChange() => new(_machine, regions.AllServices) { Request = request };
}
