using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>
/// Keys that the application is writing, also indexed ones, join or leave a group. A fault strikes at any step, and the cluster must
/// serve them again without a command. The checks of the episode compare the data, the index, the standby and the backup.
/// </summary>
internal static class InterruptedKeyMoves
{
    private const string Prefixes = "text:,doc:,events:,scripted:";

    private static readonly string[] Steps = ["Close", "Copy", "Delete", "Changing", "Changing", "Changing", "Give", "Open"];

    public static void KillTerminalInKeyMove(ManagedLife life) => Interrupt(life, command =>
    {
        command.Kill();
        AwaitKeys(life);
    });

    public static void LoseServerInKeyMove(ManagedLife life) => Interrupt(life, _ =>
    {
        Server server = life.Dice.Of(life.Source.Members);
        life.Tell($"It strikes {server}");
        using (life.Dice.OneIn(3) ? server.Isolate() : server.CutPower()) AwaitKeys(life);
    });

    public static void CutPowerInKeyMove(ManagedLife life) => Interrupt(life, _ =>
    {
        using (Undo.All(life.Source.Members.Select(static server => server.CutPower()))) Ambient.Sleep(1000);
        AwaitKeys(life);
    });

    private static void Interrupt(ManagedLife life, Action<VirtualTool> strike)
    {
        life.ComeToRest();
        life.Outages.Allow(Impact.Outage, life.Source);
        (Server server, string step) = (life.Source.Any, life.Dice.Of(Steps));
        bool areGrouped = life.Insist(server.Nodes[0], "INFO", "cluster").Text.Contains(Prefixes, StringComparison.Ordinal);
        VirtualTool command = life.Operator.Begin(server, Advice.Split(
            $"cli --cluster key-groups {server.Nodes[0]} add used={(areGrouped ? "unused:" : Prefixes)} --cluster-move-keys"));
        while (command.ExitCode is null && !command.Output.Contains($">>> {step}", StringComparison.Ordinal)) command.WaitForExit(1);
        command.WaitForExit(life.Dice.Between(1, step == "Changing" ? 400 : 20));
        life.Tell($"The move is interrupted after the start of the step {step}");
        life.Source.IsDisturbed = true;
        strike(command);
        // On a machine that is cut off, it can wait two minutes for a reply.
        life.Operator.Await(command, killAfterMs: 15_000);
    }

    private static void AwaitKeys(ManagedLife life) => ManagedLife.AwaitRepair(() =>
        life.Call(life.Source.Balancer, "EXISTS", "doc:none") is { IsError: true } refusal ? $"a moved key gets: {refusal.Text}" : null);
}
