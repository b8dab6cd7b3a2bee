// Each Around method prepares the cluster, passes the command to a caller that runs and completes it, and then checks the goal.
using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Life;

internal sealed class LongDrain(ManagedLife life, Server server) : LongCommand(life)
{
    private int? _stepsBefore;

    protected override Server Terminal => server.Region.Any;

    protected override string Text => $"drain {server}";

    public static void Around(ManagedLife life, Action<LongCommand> play)
    {
        Server server = life.Dice.Of(MachineChanges.WithSpareServer(life, life.Source).Members);
        MachineChanges.BeginLeaving(life, server);
        play(new LongDrain(life, server));
    }

    public override void CheckAbandoned() => ManagedLife.AwaitRepair(() =>
        server.Region.Goal.Find(server.Address)?.State == MachineState.Draining ? $"the drain of {server} stops with its command" : null);

    public override void Complete(Result result)
    {
        ClusterLife.Require(!result.IsOk || !server.Region.IsInGoal(server), Rule.NoFalseOk, $"{server} is drained, and still in the goal");
        MachineChanges.Drain(Life, server);
    }

    protected override bool IsUnderWay(string request) => Life.Steps.SentCount > (_stepsBefore ??= Life.Steps.SentCount);
}

internal sealed class LongRotation(ManagedLife life) : LongCommand(life)
{
    private readonly string? _oldKey = Rotations.SecretOf(life.Members[0], MachineSecrets.ServiceKey);

    protected override Server Terminal => Life.Source.Any;

    protected override string Text => "rotate secrets";

    public static void Around(ManagedLife life, Action<LongCommand> play) =>
        Rotations.ReplacingSecrets(life, () => play(new LongRotation(life)));

    public override void CheckAbandoned()
    {
        if (NeedsOperatorAfterFault()) return;
        Life.Mend();
        PrintedFinding? open = Array.Find(PrintedFinding.AllIn(Life.Operator.Type(Terminal, "status --json").Output),
            static found => found.Commands.Any(static command => command is { Verb: "rotate", Arguments: ["secrets", ..] }));
        ClusterLife.Require(open is null, Rule.NoFalseOk, $"status says OK in half a rotation: {open?.Problem}");
    }

    protected override bool IsUnderWay(string request) =>
        Life.Members.Any(server => Rotations.SecretOf(server, MachineSecrets.ServiceKey) != _oldKey);
}

internal sealed class LongSwitch(ManagedLife life, Region from, Region to) : LongCommand(life)
{
    protected override Server Terminal => from.Any;

    protected override string Text => $"switch {to.Any} --yes";

    public static void Around(ManagedLife life, Action<LongCommand> play)
    {
        (Region from, Region to) = (life.Source, life.Standby!);
        using IDisposable allowance = life.Outages.Allow(Impact.Outage);
        life.Writers.Targets = [from, to];
        play(new LongSwitch(life, from, to));
        DataChecks.RefusesWrites(life, life.Standby!);
    }

    public override void CheckAbandoned()
    {
        // SHUTDOWN of a machine's only node ends its service, and that node may have the only copy that is in sync.
        foreach (Server server in Life.Episode.HasFaults ? from.Members : [])
            if (server is { IsUp: true, Ordinal: null, Service: null }) Life.Operator.Type(server, "service start");
        if (NeedsOperatorAfterFault()) return;
        string state = Life.Insist(from.Balancer, "CLUSTER", "STANDBY", "STATUS").Find("state")!.Text;
        bool isUndone = state is "none" or "promoted" && Life.Episode.HasFaults;
        ClusterLife.Require(state == "following" || isUndone, Rule.NoOutage, $"{from} stays {state}");
    }

    public override void Complete(Result result)
    {
        base.Complete(result);
        Life.ExchangeRoles();
    }

    protected override bool IsUnderWay(string request) => request.Contains("\nSEAL\r");
}

internal sealed class LongRestore(ManagedLife life, Contents before, long beforeMs) : LongCommand(life)
{
    private readonly Region _region = life.Source;

    protected override Server Terminal => ManagedRestores.ServerFor(Life);

    protected override string Text => $"restore --until {beforeMs} --merge --yes";

    public static void Around(ManagedLife life, Action<LongCommand> play) => ManagedRestores.Undoing(life, (before, beforeMs) =>
    {
        life.Insist(life.Source.Balancer, "FLUSHALL");
        life.Writers.Resume();
        play(new LongRestore(life, before, beforeMs));
    });

    // The verb only watches, so it is the worker that has to wait.
    public override VirtualTool BeginAndPause()
    {
        int batchCount = 0;
        return ManagedRestores.BeginSlowly(Life, Text, request => IsUnderWay(request) && ++batchCount == 2);
    }

    public override void CheckAbandoned()
    {
        Life.Mend();
        Life.Writers.Stop();
        int count = Contents.Of(Life, Life.Source.Balancer).Cells.Keys.Count(before.Cells.ContainsKey);
        ClusterLife.Require(count == 0 || count >= before.Cells.Count, Rule.NoFalseOk,
            $"status says OK after a restore of {count} of {before.Cells.Count} keys");
    }

    public override void Complete(Result result)
    {
        // The backup of the other region lacks the time in which that was the standby.
        if (!result.IsOk && Life.Source != _region)
        {
            ManagedOperations.SwitchRegions(Life);
            // Each switch begins a stream. A reader that has made no call between the two is told so by its old source.
            Life.Episode.Note(Events.ReadersLeftBehind);
        }

        base.Complete(result);
    }

    protected override bool IsUnderWay(string request) => request.Contains("\nRESTORE\r") && !request.Contains("\nFUNCTION\r");
}
