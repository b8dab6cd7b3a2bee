using Hexad.Control;
using Hexad.Machines;
using Xunit;
using static Hexad.Machines.TakeoverWatch;

namespace Hexad.Tools.Tests;

/// <summary>When the machine b takes the backup over from a. At first all is well, but the restorable time stands still.</summary>
public sealed class TakeoverWatchTests
{
    private const long StepMs = 1000, HourMs = 3_600_000, DelayMs = 15_000;

    private static readonly ServiceHealth Healthy = new(null, []), Silent = new("refused", []);
    private static readonly ServiceHealth Failing = new(null, [DutyFailure.Parse("backup: no upload")]);

    private readonly TakeoverWatch _watch = new("b");
    private BackupAssignment _present = new(4, "a", "s3://backups/shop");
    private ClusterGoal _goal = new([new("a", ["a:1"]), new("b", ["b:1"]), new("c", ["c:1"])]) { DelayMs = DelayMs };
    private ServiceHealth _service = Healthy;
    private long _nowMs, _idleMs, _uploadedMs = 50;
    private bool _passesProof = true, _takesWrites = true;

    [Fact]
    public void A_silent_machine_is_replaced_after_the_delay_which_each_sign_of_life_and_each_successor_gets_anew()
    {
        (_service, _idleMs) = (Silent, HourMs);
        Assert.Null(TakeoverWithin(DelayMs));
        _service = Healthy;
        Assert.Null(TakeoverWithin(StepMs));
        _service = Silent;
        Assert.Null(TakeoverWithin(DelayMs));
        _present = BackupAssignment.After(_present, "c", _present.Target);
        Assert.Equal(DelayMs, TakeoverWithin(HourMs));
    }

    [Theory]
    [InlineData("s3://backups/shop", MachineState.Active, true, true)]
    [InlineData("s3://backups/shop", MachineState.Active, false, false)]
    [InlineData("s3://backups/shop", MachineState.Draining, true, false)]
    [InlineData("/var/backups/hexad", MachineState.Active, true, false)]
    [InlineData("off", MachineState.Active, true, false)]
    public void A_drain_hands_a_bucket_over_at_once_to_a_fit_machine_that_stays(string target, MachineState own, bool isFit, bool takesOver)
    {
        (_present, _passesProof) = (_present with { Target = target }, isFit);
        _goal = _goal.With(_goal.Machines[0] with { State = MachineState.Draining }).With(_goal.Machines[1] with { State = own });
        Assert.Equal(takesOver, TakeoverWithin(StepMs) is not null);
    }

    [Fact]
    public void A_failing_writer_is_replaced_and_each_takeover_in_vain_doubles_the_wait()
    {
        _service = Failing;
        Assert.Equal(StandstillMs + GraceMs, TakeoverWithin(HourMs));
        (_present, _uploadedMs) = (_present with { Number = 6 }, 1);
        Assert.Equal((4 * StandstillMs) + GraceMs, TakeoverWithin(HourMs));
    }

    [Fact]
    public void A_writer_that_hangs_is_replaced_although_its_service_answers()
    {
        _idleMs = HourMs;
        Assert.Equal(StandstillMs + GraceMs, TakeoverWithin(HourMs));
    }

    [Fact]
    public void An_outage_for_all_machines_moves_nothing_if_the_writer_recovers_within_the_grace()
    {
        (_service, _passesProof) = (Failing, false);
        Assert.Null(TakeoverWithin(HourMs));
        _passesProof = true;
        Assert.Null(TakeoverWithin(GraceMs));
        _uploadedMs++;
        Assert.Null(TakeoverWithin(StandstillMs));
    }

    [Fact]
    public void Without_a_failure_a_first_snapshot_has_any_time_and_a_later_standstill_has_a_limit()
    {
        _uploadedMs = 1;
        Assert.Null(TakeoverWithin(HourMs));
        _uploadedMs = 50;
        Assert.Equal(UnexplainedStandstillMs + GraceMs, TakeoverWithin(HourMs));
    }

    [Fact]
    public void The_time_as_a_standby_is_no_standstill()
    {
        (_takesWrites, _idleMs) = (false, HourMs);
        Assert.Null(TakeoverWithin(HourMs));
        _takesWrites = true;
        Assert.Null(TakeoverWithin(StandstillMs));
    }

    // Lets time pass, and returns how much it has taken.
    private long? TakeoverWithin(long limitMs)
    {
        var reader = new RegisteredReader("backup", "id", "", "", _idleMs, 0, _uploadedMs, $"hexad-backup:{_present.ReaderName}");
        var observation = new BackupObservation(_present, _goal, [reader], _takesWrites);
        for (long startMs = _nowMs; _nowMs - startMs < limitMs; _nowMs += StepMs)
            if (_watch.IsProofDue(observation, () => _service, _nowMs) && _watch.NoteProof(_passesProof, _nowMs)) return _nowMs - startMs;
        return null;
    }
}
