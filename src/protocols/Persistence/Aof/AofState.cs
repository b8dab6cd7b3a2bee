// The states of an append-only file and of its rewrite.
//
//   mode      Off ── CONFIG SET ─▶ SwitchingOn ── a base is complete ─▶ On          a start with appendonly goes from Off to On
//   rewrite   Idle ◀─▶ TakingDirectory
//             Idle ─▶ CreatingIncrement ─▶ WritingBase ─▶ SavingManifest ─▶ Idle    in the mode Off, there is no increment
//
// A failure or a cancellation leads from any stage to Idle. The result of file work counts only for the attempt that has submitted it.
using Hexad.Core;

namespace Hexad.Persistence.Aof;

/// <summary>Whether writes go to the append-only file.</summary>
public enum AofMode
{
    Off,

    /// <summary>CONFIG SET has enabled it, and its first base is not complete.</summary>
    SwitchingOn,

    On,
}

/// <summary>How far a rewrite has got.</summary>
public enum RewriteStage
{
    Idle,
    TakingDirectory,
    CreatingIncrement,
    WritingBase,
    SavingManifest,
}

/// <summary>Whether another rewrite has to begin.</summary>
public enum RewriteRequest
{
    None,
    Scheduled,

    /// <summary>The last attempt has met a value that is too large for a command.</summary>
    ScheduledAsRdb,
}

/// <summary>How the last rewrite has ended.</summary>
public enum RewriteOutcome
{
    None,

    /// <summary>No files had the present data before it.</summary>
    FirstBase,

    Replaced,
    Failed,
}

/// <summary>The state of an append-only file. Each transition asserts where it starts.</summary>
public sealed class AofState
{
    public AofMode Mode { get; private set; }

    public RewriteStage Stage { get; private set; }

    public RewriteRequest Request { get; private set; }

    public RewriteOutcome Outcome { get; private set; }

    /// <summary>The number of the present or the next attempt to rewrite.</summary>
    public long Attempt { get; private set; }

    public bool IsOn => Mode != AofMode.Off;

    public bool IsScheduled => Request != RewriteRequest.None;

    public void Start()
    {
        Invariant.That(Mode != AofMode.On);
        Mode = AofMode.On;
    }

    public void SwitchOn()
    {
        Invariant.That(Mode == AofMode.Off);
        Mode = AofMode.SwitchingOn;
        Schedule();
    }

    public void SwitchOff()
    {
        Invariant.That(IsOn && Stage == RewriteStage.Idle);
        (Mode, Request) = (AofMode.Off, RewriteRequest.None);
    }

    public void Schedule()
    {
        if (!IsScheduled) Request = RewriteRequest.Scheduled;
    }

    /// <summary>Goes to the next stage, and returns the number of the attempt.</summary>
    public long Enter(RewriteStage next)
    {
        Invariant.That((Stage, next, IsOn) is (RewriteStage.Idle, RewriteStage.TakingDirectory, _)
            or (RewriteStage.Idle, RewriteStage.CreatingIncrement, true) or (RewriteStage.Idle, RewriteStage.WritingBase, false)
            or (RewriteStage.CreatingIncrement, RewriteStage.WritingBase, true)
            or (RewriteStage.WritingBase, RewriteStage.SavingManifest, _));
        Stage = next;
        if (next == RewriteStage.WritingBase) Request = RewriteRequest.None;
        return Attempt;
    }

    /// <summary>Ends the attempt, if there is one, without an outcome.</summary>
    public void Cancel() => (Stage, Attempt) = (RewriteStage.Idle, Attempt + 1);

    /// <summary>Ends the attempt, and schedules another.</summary>
    public void Repeat(bool asRdb = false)
    {
        Invariant.That(asRdb ? Stage == RewriteStage.WritingBase : Stage is RewriteStage.TakingDirectory or RewriteStage.CreatingIncrement);
        Cancel();
        if (asRdb) Request = RewriteRequest.ScheduledAsRdb;
        else Schedule();
    }

    public void Fail()
    {
        Invariant.That(Stage != RewriteStage.Idle);
        Cancel();
        (Outcome, Request) = (RewriteOutcome.Failed, IsOn ? RewriteRequest.Scheduled : RewriteRequest.None);
    }

    /// <summary>The manifest names the new base. Without an increment, that was begun in the mode Off, and lacks later writes.</summary>
    public void Complete(bool isFirstBase, bool hasIncrement)
    {
        Invariant.That(Stage == RewriteStage.SavingManifest);
        Invariant.That(hasIncrement ? IsOn : !IsOn || IsScheduled);
        Cancel();
        Outcome = isFirstBase ? RewriteOutcome.FirstBase : RewriteOutcome.Replaced;
        if (hasIncrement) Mode = AofMode.On;
    }
}
