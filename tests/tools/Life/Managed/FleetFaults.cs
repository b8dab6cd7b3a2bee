namespace Hexad.Life;

/// <summary>Faults of a whole server with its manager. Half of them strike the active one.</summary>
internal static class FleetFaults
{
    public static readonly Fault[] All =
    [
        new(8, ServerCrash, Harm.Crash),
        new(8, ServerHang, Harm.Absence),
        new(8, ServerIsolation, Harm.Absence),
        new(4, ManagerKill),
        new(8, ManagerPause),
    ];

    private static void ServerCrash(Strike at)
    {
        Server server = Draw(at);
        server.Send(at.Dice.Of(NodeSignal.Kill, NodeSignal.PowerFailure));
        at.Until(server.Start);
    }

    private static void ServerHang(Strike at)
    {
        Server server = Draw(at);
        server.Send(NodeSignal.Pause);
        at.Until(() => server.Send(NodeSignal.Resume));
    }

    private static void ServerIsolation(Strike at) => at.Until(at.Life.Fleet!.Isolate(Draw(at)));

    private static void ManagerKill(Strike at)
    {
        Server server = at.Life.Fleet!.Leader;
        server.KillManager();
        at.Until(server.Start);
    }

    private static void ManagerPause(Strike at)
    {
        at.Life.Fleet!.LateSteps.IsHolding = true;
        at.Until(at.Life.Fleet.LateSteps.WakeAll);
    }

    private static Server Draw(Strike at)
    {
        Server server = at.Dice.OneIn(2) ? at.Life.Fleet!.Leader : at.Dice.Of(at.Life.Fleet!.Servers);
        at.Life.Tell($"! It strikes {server}");
        return server;
    }
}
