using System;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;
using Hexad.Tls;

namespace Hexad.Life;

/// <summary>
/// <c>hexad import</c> into a new cluster beside the living one. A fault strikes in the copy, and another at the end, each just as the
/// importing process sends a request of a drawn kind. The service must go on without a command, and leave one side that takes writes.
/// </summary>
internal sealed class Imports(ManagedLife life) : IDisposable
{
    private const int FirstNetwork = 100, Rounds = 3, FillMs = 1000, MaxCutOvers = 3;

    // A part of the requests of each step, and about how many of them it sends for each server.
    private static readonly (string Text, int Count)[] StepsOfCopy = [("PSYNC", 1), ("RESTORE", 1), ("IMPORT", 12), ("Running", 1)];
    private static readonly (string Text, int Count)[] StepsOfScan = [("Running", 1), ("DUMP", 1), ("RESTORE", 1), ("Done", 1)];
    private static readonly (string Text, int Count)[] StepsOfCancel = [("IMPORT", 6), ("Cancelled", 1)];
    private static readonly (string Text, int Count)[] StepsOfCutOver =
        [("SCAN", 1), ("closing", 1), ("min-replicas-to-write", 2), ("EVAL", 1), ("opening", 1), ("KILL", 2), ("REWRITE", 1), ("Done", 1)];

    private readonly Region _region = new(life, FirstNetwork + life.Simulator.World.Balancers.Count);
    private Credentials _login = Credentials.None;
    private Action<VirtualTool, byte[]>? _beforeSend;
    private IDisposable? _fault;

    public static void ImportFromServer(ManagedLife life) => Play(life, serverCount: 1);

    public static void ImportFromCluster(ManagedLife life) => Play(life, serverCount: 3);

    public void Dispose()
    {
        life.Simulator.HexadStarted -= Observe;
        foreach (Server server in _region.All.Where(static it => it.Hardware.IsOn)) server.Hardware.PowerFailure();
    }

    private static void Play(ManagedLife life, int serverCount)
    {
        life.ComeToRest();
        using var imports = new Imports(life);
        imports.Form();
        for (int round = 0; round < Rounds; round++) imports.Move(serverCount);
    }

    private void Form()
    {
        life.Simulator.HexadStarted += Observe;
        Server[] servers = [.. Enumerable.Range(0, ClusterGoal.FewestMachines).Select(_ => _region.Add())];
        Require(servers[0], life.SetupCommand);
        foreach (Server server in servers[1..]) Require(server, $"join {Require(servers[0], "token").Trim()}");
        Array.ForEach(servers, static server => server.Standing = Standing.Member);
        Require(servers[0], "status --wait");
        _login = new Credentials(null, servers[0].Read($"secrets/{MachineSecrets.Password}")!.TrimEnd())
        {
            Tls = new ClientTls(new TlsContextOptions { VerifiesServer = false }, null),
        };
    }

    private void Move(int serverCount)
    {
        var source = new OldServers(life.Simulator, [.. Enumerable.Range(0, serverCount).Select(_ => _region.NewAddress())]);
        var clients = new MovingClients(source, CallCluster);
        Ambient.Sleep(FillMs);
        if (life.Dice.OneIn(6)) Scan(source, clients);
        else Follow(source, clients);

        Require(_region.Any, "status --wait 120");
        ManagedLife.AwaitRepair(() => _region.All.Where(static it => it.Read("secrets/.ledger")!.Contains(OldServers.Password))
            .Select(static server => $"{server} keeps the password of the source").FirstOrDefault());
        Require(_region.Any, "cli -e flushall");
        foreach (Machine machine in source.Machines) machine.Disable();
    }

    private void Scan(OldServers source, MovingClients clients)
    {
        clients.Stop();
        Interrupt($"import {source.Url} --scan", StepsOfScan, source);
        // A scan whose source has not answered waits for this command, and the first may just see it fail.
        if (!life.Operator.Type(_region.Any, "import").IsOk) Require(_region.Any, "import");
        EndFault();
        ManagedLife.AwaitRepair(() => ClusterRefusal() ?? source.Refusal());
        clients.RequireSameData();
    }

    private void Follow(OldServers source, MovingClients clients)
    {
        Interrupt($"import {source.Url}", StepsOfCopy, source);
        Require(_region.Any, "import");
        ClusterLife.Require(!life.Operator.Type(_region.Any, "status").IsOk, Rule.NoFalseOk, "status says OK during an import");
        EndFault();
        if (life.Dice.OneIn(2)) Disturb(source);
        if (life.Dice.OneIn(6)) Cancel(source, clients);
        else CutOver(source, clients);
    }

    // The follower may or may not have noticed it when the next command comes.
    private void Disturb(OldServers source)
    {
        (Machine machine, string tag) = (life.Dice.Of(source.Machines), life.Dice.Of(OldServers.Tags));
        bool movesSlot = source.Machines.Length > 1 && !life.Dice.OneIn(4);
        life.Tell(movesSlot ? $"! the source moves the slot of {tag} to {machine}" : $"! the source restarts {machine} with its data");
        if (movesSlot) OldServers.MoveSlot(tag, machine);
        else source.Restart(machine);
        Ambient.Sleep(life.Dice.Below(4000));
    }

    private void Cancel(OldServers source, MovingClients clients)
    {
        Interrupt("import --cancel", StepsOfCancel, source);
        ManagedLife.AwaitRepair(() => ClusterRefusal() ?? source.Refusal());
        ClusterLife.Require(Require(_region.Any, "cli -e dbsize").Trim() == "0", Rule.NoFalseOk, "a cancelled import has left keys");
        EndFault();
        clients.Stop();
    }

    private void CutOver(OldServers source, MovingClients clients)
    {
        clients.TryCluster();
        string byTool = $"cli --cluster import {_region.Any.Nodes[0]} --cluster-from {source.Url} --cluster-cut-over --cluster-compare";
        Interrupt(life.Dice.OneIn(4) ? byTool : "import --cut-over", StepsOfCutOver, source);
        ManagedLife.AwaitRepair(() => ClusterRefusal() is { } refusal && source.Refusal() is { } other ? $"{refusal}, and {other}" : null);
        EndFault();
        for (int attempt = 0; ClusterRefusal() is not null && !life.Operator.Type(_region.Any, "import --cut-over").IsOk; attempt++)
            ClusterLife.Require(attempt < MaxCutOvers, Rule.NoDeadEnd, "the cut-over keeps failing");
        clients.RequireMoved();
    }

    // Returns when the fault has begun, or the command has ended before its step.
    private void Interrupt(string command, (string Text, int Count)[] steps, OldServers source)
    {
        (string text, int count) = life.Dice.Of(steps);
        int skipped = count == 1 ? 0 : life.Dice.Below(count * source.Machines.Length);
        int later = life.Dice.OneIn(2) ? 0 : life.Dice.Below(6);
        VirtualTool? sender = null;
        _beforeSend = (tool, bytes) =>
        {
            if (bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(text)) >= 0) skipped--;
            if (skipped >= 0 || later-- > 0) return;
            (sender, _beforeSend) = (tool, null);
            Ambient.Sleep(1);
        };
        VirtualTool terminal = life.Operator.Begin(_region.Any, command.Split(' '));
        Ambient.Host!.Wait(() => sender is not null || terminal.ExitCode is not null, 120_000);
        _beforeSend = null;
        if (sender is null)
        {
            ClusterLife.Require(life.Operator.Await(terminal).IsOk, Rule.NoDeadEnd, $"import fails without a fault: {terminal.Output}");
            return;
        }

        life.Tell($"The import is interrupted near {text}");
        terminal.Abort();
        Strike(sender, source);
    }

    private void Strike(VirtualTool sender, OldServers source)
    {
        Server server = _region.Find(sender.Machine.Address)!;
        (string Name, Action Begin)[] faults =
        [
            ("a kill of the process", sender.Abort),
            ("a power cut", () => _fault = server.CutPower()),
            ("a hang", () => _fault = server.Hang()),
            ("an isolation", () => _fault = server.Isolate()),
            ("a power cut of another server", () => _fault = life.Dice.Of(Array.FindAll(_region.All, it => it != server)).CutPower()),
            ("a power cut of all", () => Undo.All(_region.All.Select(static it => it.CutPower())).Dispose()),
            ("a hang of the source", () => Pause(life.Dice.Of(source.Machines))),
        ];
        (string name, Action begin) = life.Dice.Of(faults);
        life.Tell($"! {name} strikes the import on {server}");
        begin();
        AwaitReads();
    }

    private void Pause(Machine machine)
    {
        machine.Send(NodeSignal.Pause);
        Ambient.Sleep(life.Dice.Between(500, 8000));
        machine.Send(NodeSignal.Resume);
    }

    private void EndFault()
    {
        _fault?.Dispose();
        _fault = null;
        ManagedLife.AwaitRepair(() => PrintedFinding.AllIn(life.Operator.Type(_region.Any, "status --json").Output)
            .Where(static found => found.Severity > Severity.Note && found.Code != FindingCode.Importing)
            .Select(static found => found.Problem).FirstOrDefault());
    }

    private void AwaitReads() => ManagedLife.AwaitRepair(() => CallCluster("DBSIZE") is { IsError: true } reply ? reply.Text : null);

    private string? ClusterRefusal() => OldServers.Tags.Select(tag => CallCluster("DEL", $"{tag}none")).Where(static reply => reply.IsError)
        .Select(static reply => $"the cluster replies: {reply.Text}").FirstOrDefault();

    private void Observe(VirtualTool tool)
    {
        if (tool.Arguments is ["service", "import", ..] or ["cli", "--cluster", "import", ..])
            tool.BeforeSend = (_, bytes) => _beforeSend?.Invoke(tool, bytes);
    }

    private Reply CallCluster(params string[] command) => MovingClients.Call(_region.Balancer, _login, command);

    private string Require(Server server, string command)
    {
        Result result = life.Operator.Type(server, command);
        ClusterLife.Require(result.IsOk, Rule.NoDeadEnd, $"{result.Arguments[0]} fails for the importing cluster: {result.Output}");
        return result.Output;
    }
}
