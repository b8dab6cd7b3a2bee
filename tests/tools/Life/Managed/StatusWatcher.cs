using System;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

/// <summary>
/// A second operator, who runs <c>status</c> while an operation is under way and types what it prints. This one accepts no loss: no
/// question gets a yes, and the ledger forgives nothing for these commands.
/// </summary>
internal sealed class StatusWatcher
{
    // The pauses grow, so that a long operation gets few looks.
    private const int FirstPauseMs = 2000, PauseGrowth = 3, PatienceMs = 30_000, RequestsOfALook = 130;

    private readonly ManagedLife _life;
    private readonly Dice _dice;
    private readonly TaskCompletionSource _end = new();
    private readonly Task _watch;

    public StatusWatcher(ManagedLife life, Dice dice)
    {
        (_life, _dice) = (life, dice);
        _watch = Ambient.Spawn(Watch);
    }

    public void Stop()
    {
        _end.SetResult();
        Ambient.Wait(_watch);
    }

    private void Watch()
    {
        int pauseMs = _dice.Between(1, FirstPauseMs);
        Ambient.Wait(_end.Task, pauseMs);
        do
        {
            _life.Check(Look);
            pauseMs = Math.Max(FirstPauseMs, pauseMs * PauseGrowth);
        }
        while (!Ambient.Wait(_end.Task, pauseMs));
    }

    private void Look()
    {
        if (Array.FindAll(_life.Members, static server => server.IsUp) is not [_, ..] servers) return;
        Server server = _dice.Of(servers);
        VirtualTool status = _life.Simulator.StartHexad(server.Hardware, ["status", "--json"], Stream.Null);
        if (_dice.OneIn(3)) DelayOneRequest(status);
        Finish(status);
        PrintedFinding[] findings = PrintedFinding.AllIn(status.Output);
        string codes = string.Join(' ', findings.Select(static found => found.Code));
        _life.Tell($"Meanwhile, status on {server} exits with {status.ExitCode}: {codes}");
        _life.Count(ManagedEvent.OperationWatched);
        // Durable shards move slots in one step, and leave no keys behind.
        PrintedFinding? stray = Array.Find(findings, static found => found.Code == FindingCode.StrayKeys);
        ClusterLife.Require(stray is null, Rule.NoDestruction, $"status calls live keys stray: {stray?.Problem}");
        if (status.ExitCode == 0) OkChecks.WriteDuringOperation(_life, server.Region, status.Output);
        foreach (PrintedCommand command in findings.Where(static found => found.Severity > Severity.Note)
            .SelectMany(static found => found.Commands).DistinctBy(static it => (it.Machine, it.Text)))
        {
            Follow(server.Region.Find(command.Machine) ?? server, command);
        }
    }

    // The cluster then changes between two of its questions.
    private void DelayOneRequest(VirtualTool status)
    {
        (int left, int delayMs) = (_dice.Below(RequestsOfALook), _dice.Between(100, 2000));
        status.BeforeSend = (_, _) =>
        {
            if (left-- == 0) Ambient.Sleep(delayMs);
        };
    }

    private void Follow(Server server, PrintedCommand command)
    {
        // Only the first operator knows whether the other conditions hold, and when a service that it has stopped shall run again.
        if (command.Condition is not (Precondition.None or Precondition.DataUnneeded) || command.Verb == "status" || !server.IsUp) return;
        if (command.Verb == "service" && _life.Operator.HandlesServiceOf(server)) return;
        if (command.Fill(static _ => null) is not { } arguments) return;
        _life.Tell($"Meanwhile, {server}$ hexad {string.Join(' ', arguments)}");
        server.Region.IsDisturbed = true;
        Finish(_life.Simulator.StartHexad(server.Hardware, arguments, Stream.Null));
    }

    private static void Finish(VirtualTool tool)
    {
        tool.WaitForExit(PatienceMs);
        tool.Kill();
    }
}
