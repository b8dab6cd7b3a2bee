using System;

using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Takes a backup to a bucket over when the <see cref="TakeoverWatch"/> says so, by compare-and-set. It is a duty of its own, since a
/// probe of the bucket can hang for minutes.
/// </summary>
internal sealed class TakeoverDuty(MachineDirectory machine) : IDisposable
{
    private readonly NodeSession _node = new(machine, machine.Nodes);
    private readonly TakeoverWatch _watch = new(machine.Settings.Address);
    private string? _loggedFault;

    public Duty Duty => new("backup-takeover", 3000, Run) { Resources = this };

    public void Dispose() => _node.Dispose();

    private void Run(DutyContext context)
    {
        if (machine.FindSecret(BackupTarget.KeySecret) is null) return;
        string? text = _node.Known(BackupAssignment.Entry);
        if (BackupAssignment.Parse(text) is not { IsBucket: true } present || !IsDue(present)) return;

        string? fault = FaultOfProof(present.Target);
        if (fault is not null && fault != _loggedFault) context.Log($"This machine cannot take the backup over. {fault}");
        _loggedFault = fault;
        // The writer may have recovered during the proof.
        if (!IsDue(present) || !_watch.NoteProof(hasPassed: fault is null, Ambient.NowMs)) return;

        var next = BackupAssignment.After(present, machine.Settings.Address, present.Target);
        if (_node.Facts.TrySet(BackupAssignment.Entry, text, next.StoredBy(_node.Caller).Encode()))
            context.Log($"This machine takes the backup over from {present.Machine}.");
    }

    private bool IsDue(BackupAssignment present)
    {
        if (_node.KnownGoal() is not { } goal) return false;
        string facts = _node.Call("INFO", "facts").Text;
        bool takesWrites = InfoText.Field(facts, "facts_role") is "none" or "promoted";
        var observation = new BackupObservation(present, goal, [.. RegisteredReader.AllOf(new InfoFields(facts))], takesWrites);
        return _watch.IsProofDue(observation, () => ServiceHealth.Of(machine, present.Machine), Ambient.NowMs)
            && !new MachineIdentity(machine).IsMovingIn(Roster.Parse(_node.Known(Roster.Entry)));
    }

    private string? FaultOfProof(string target)
    {
        try
        {
            // A standby has no log of changes.
            if (!_node.IsStandby() && LogProbe.FaultOf(machine.SoundNode, machine.Login) is { } fault) return fault;
            using IObjectStore store = StoredBucket.Open(machine, target).Store;
            BucketProbe.Run(store);
            return null;
        }
        catch (Exception e) when (MachineException.IsExpected(e))
        {
            return e.Message;
        }
    }
}
