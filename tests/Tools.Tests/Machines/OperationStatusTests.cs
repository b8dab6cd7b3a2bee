using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class OperationStatusTests
{
    private static readonly Operation Restore = new("1", OperationKind.Restore)
    {
        Owner = "a",
        Place = OperationPlace.OneMachine,
        Command = ["restore"],
        Stage = "keys",
        RenewedUnixMs = 1,
        Progress = "95%, 19 of 20 keys, 1 s left",
    };

    [Theory]
    [InlineData(OperationPlace.OneMachine, 3000, "is under way", "To wait for it")]
    [InlineData(OperationPlace.AnyMachine, 20_000, "is under way", "To wait for it")]
    [InlineData(OperationPlace.OneMachine, 20_000, "waits for that machine", "bring a back")]
    public void Work_that_only_a_silent_machine_can_run_needs_that_machine(OperationPlace place, int silenceMs, string text, string advice)
    {
        var status = new OperationStatus(Restore with { Place = place, MeasuredSilenceMs = silenceMs }, 1);
        Assert.Contains(text, status.Warning);
        Assert.Contains(advice, status.ToFinding(CommandText.Verbs)!.Remedy.Text);
    }

    [Theory]
    [InlineData("a", "hexad restore --dir here\n")]
    [InlineData("b", "hexad restore\n")]
    public void Only_commands_for_this_machine_name_its_directory(string machine, string command)
    {
        CommandText commands = CommandText.Verbs with { MachineFrame = new("hexad", " --dir here") };
        string advice = new OperationStatus(Restore.EndedWith(1), 1) { PrintedOn = machine }.ToFinding(commands)!.Remedy.Text;
        Assert.Contains(command, advice);
        Assert.EndsWith("--dismiss --dir here", advice);
    }

    [Theory]
    [InlineData(OperationState.Running, "running, 95%, 19 of 20 keys, 1 s left")]
    [InlineData(OperationState.Failed, "failed, 95%, 19 of 20 keys")]
    [InlineData(OperationState.Done, "done")]
    public void Only_running_work_has_time_left(OperationState state, string text) =>
        Assert.Equal($"restore 1 on a: {text}", new OperationStatus(Restore with { State = state }, 1).Summary);

    [Fact]
    public void Completed_work_shows_no_stage() =>
        Assert.Equal("restore 1 on a: done", new OperationStatus(Restore.EndedWith(0) with { Progress = "" }, 1).Summary);
}
