using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// recover host:port — says what has happened to a cluster and what each way out keeps and loses, and takes the best one after a
/// confirmation. <see cref="RecoveryPlan"/> decides; this class asks the nodes and the operator, and sends the orders.
/// </summary>
public sealed class RecoverCommand(ClusterRequest request, ClusterLog log, Endpoint endpoint, SlotRestore restore)
{
    // An election, or the news that a node has ended, takes some seconds.
    private const int SettleMs = 10_000;
    private const int MaxRounds = 10;

    private readonly HashSet<string> _shown = [];
    private readonly List<Order> _sent = [];
    private readonly List<string> _afterwards = [];
    private readonly List<KeyLoss> _unrecorded = [];
    private readonly RecoveryPause _pause = new(request.Credentials, log);
    private Endpoint _first = endpoint;
    private string? _chosen = request.From, _spare = request.To;
    private ClusterPoll _poll = null!;
    private RecoveryPlan _plan = null!;

    /// <summary>Gets each plan that has orders, with the nodes' replies, before its question and also in a dry run.</summary>
    public Action<RecoveryPlan, IReadOnlyList<ObservedNode>>? Review { get; init; }

    /// <summary>Gets the same just before the orders are sent.</summary>
    public Action<RecoveryPlan, IReadOnlyList<ObservedNode>>? BeforeOrders { get; init; }

    /// <summary>Whether slots that lose their keys stay closed to applications, until a restore or the operator opens them.</summary>
    public bool ClosesLostSlots { get; init; } = true;

    /// <summary>Whether a catch-up will bring the lost keys back. A restore after that would also return those deleted since.</summary>
    public Func<bool>? CatchesUp { get; init; }

    /// <summary>Whether all shards have served at its end. It can fail nevertheless, as for a damaged replica.</summary>
    public bool DoAllServe { get; private set; }

    private int PatienceMs => (int)Math.Min(request.PatienceSeconds * 1000L, int.MaxValue);

    private bool AdvisesRestore => CatchesUp?.Invoke() != true;

    private bool MayChange => _plan.IsUnsettled || _plan.MayStop;

    // The record of a loss is in the shared document, which only a durable shard keeps.
    private bool CanRecordLosses => IsManaged
        || (_poll.Nodes.Exists(static node => node.IsMember) && _poll.Nodes.TrueForAll(static node => node.IsMember || !node.Serves));

    private bool IsManaged => _poll.Nodes.Exists(static node => ManagerStatus.In(node.Info) is not null);

    private ObservedNode? OlderNode =>
        _poll.Nodes.Find(static node => !node.IsDamaged && node.Info[KeyLoss.ClosingField] is null);

    // Beside an older node, the option accepts only that the slots are open. Machines still report the loss until a restore.
    private bool GivesKeysUp => request.AcceptLoss && (!IsManaged || OlderNode is null || (_sent.Count == 0 && !PlannedLosses.Any()));

    private Endpoint? RecordOwner => _poll.Nodes.Find(static node => node.Durability is { State: "primary" } && node.Self.Slots.Has(0))
        is { } owner ? _poll.EndpointOf(owner.Address) : null;

    private IEnumerable<KeyLoss> PlannedLosses =>
        _plan.Incidents.Where(static incident => incident.Orders.Count > 0).SelectMany(static incident => incident.Losses);

    /// <summary>Runs the command; returns the exit code, which is 1 while something needs the operator.</summary>
    public int Run()
    {
        int exitCode = Recover();
        RecordLosses(_first);
        foreach (KeyLoss loss in _unrecorded)
            log.Warn($"[WARNING] The cluster has not stored that slots {loss.Slots.Describe(',')} lack their keys, so they may be open.");
        return exitCode;
    }

    private int Recover()
    {
        if (request.PatienceSeconds < 0) return log.Fail($"{log.Option("patience")} needs a number of seconds.");
        if (_spare is not null && !Endpoint.TryParse(_spare, out _))
            return log.Fail($"{log.Option("to")} needs host:port of an empty node.");
        if (!Observe()) return Unreachable();
        if ((WhyAmbiguous(_chosen) ?? WhyAmbiguous(_spare)) is { } refusal) return log.Fail(refusal);
        if (_chosen is { } chosen && !_poll.Nodes.Exists(node => node.Address == chosen))
            return log.Fail($"{chosen} is none of the nodes that respond: {string.Join(", ", _poll.Nodes.Select(static n => n.Address))}.");
        if (_poll.Nodes.Exists(node => node.Address == _spare && node.Self.Slots.Count > 0))
            return log.Fail($"{_spare} has slots, and {log.Option("to")} needs an empty node. Nothing was changed.");
        for (int round = 0; round < MaxRounds; round++)
        {
            if (_sent.Count == 0 && _plan.Orders.Count == 0 && MayChange)
            {
                log.Step(">>> Waiting some seconds for what the nodes do by themselves...");
                Polling.Until(() => !Observe() || _plan.Orders.Count > 0 || (!MayChange && _plan.Down.Count == 0),
                    Math.Min(SettleMs, PatienceMs));
            }

            if (_poll.Fault is not null) return Unreachable();
            Show();
            if (_plan.Orders.Count == 0) return End();
            if (Obstacle() is { } obstacle) return log.Fail(obstacle);
            if (round == 0 && !CatchUpGuard.Passes(MachineVerbs.Recover, request, log)) return 1;
            if (!LossCheck.Passes(request, log, UnclosedLosses())) return 1;
            Review?.Invoke(_plan, _poll.Nodes);
            if (TakeWay() is { } exitCode) return exitCode;
        }

        return log.Fail("The cluster keeps changing. Run the command again when it is at rest.");
    }

    private bool Observe()
    {
        _poll = ClusterPoll.Take(_first, request.Credentials);
        (_chosen, _spare) = (AsPolled(_chosen), AsPolled(_spare));
        _plan = RecoveryPlan.Of(_poll.Nodes, log.Commands, _chosen, _spare, _poll.Busy, earlier: _plan);
        return _poll.Fault is null;
    }

    /// <summary>The address under which the poll has a node that the operator has named. That of any other node stays.</summary>
    private string? AsPolled(string? address)
    {
        if (address is null || _poll.Nodes.Exists(node => node.Address == address)) return address;
        string? id = ClusterNode.IdAt(address, request.Credentials, out _);
        return _poll.Nodes.Find(node => node.Id == id)?.Address ?? address;
    }

    private string? WhyAmbiguous(string? address)
    {
        if (address is null || _poll.Nodes.Exists(node => node.Address == address)) return null;
        return ClusterNode.IdAt(address, request.Credentials, out string? refusal) is null ? refusal : null;
    }

    private void Show()
    {
        foreach (NodeView lost in _poll.Replaced.Where(lost => _shown.Add(lost.Id)))
        {
            log.Note($"A node with another id answers at {lost.Host}:{lost.Port}, as one does that has lost its files. It may keep "
                + $"running: below, this address stands for the former node {lost.Id}.");
        }

        foreach (string note in _plan.Notes.Where(_shown.Add)) log.Note(note);
        foreach (Incident incident in _plan.Incidents)
        {
            // The way that has been taken says what becomes of its absent nodes.
            if (incident.Kind == IncidentKind.AbsentNode && _afterwards.Count > 0) continue;
            string ways = Describe(incident);
            if (!_shown.Add(incident.Story + ways)) continue;
            log.Note(incident.Story.Replace("\n", "\n   ", StringComparison.Ordinal));
            log.Line(ways);
            log.Report.Results.Add([("incident", incident.Kind.ToString()), ("story", incident.Story), ("refusal", incident.Refusal),
                ("ways", string.Join('\n', incident.Ways.Select(static way => $"{way.Action} {way.Effect}")))]);
        }
    }

    private static string Describe(Incident incident)
    {
        var text = new StringBuilder();
        foreach ((int index, WayOut way) in incident.Ways.Index())
        {
            string mark = way.Orders.Count > 0 && incident.Refusal is null ? " (this command)" : "";
            string lines = $"{way.Action}\n{way.Effect}".Replace("\n", "\n      ", StringComparison.Ordinal);
            text.Append($"   Way {index + 1}{mark}: {lines}\n");
        }

        if (incident.Refusal is { } refusal) return text.Append($"   This command does nothing about it now: {refusal}\n").ToString();
        foreach (string warning in incident.Warnings) text.Append($"   Note: {warning}\n");
        return text.ToString();
    }

    private string? Obstacle()
    {
        foreach (string address in _plan.MustBeStopped)
            if (_poll.ErrorOf(address) is { } error) return $"{address} runs, and may serve its slots. It replies: {error}";
        if (_chosen is { } chosen && _sent.Count == 0 && !_plan.Orders.Any(order => order.Address == chosen))
            return $"No way out goes on with {chosen}. Nothing was changed.";
        return _plan.Repeated(_sent) is { } repeated
            ? $"This has not helped: {repeated}. The log of {repeated.Address} names the reason."
            : null;
    }

    // Under the verbs, only a lone machine that starts anew keeps no record.
    private string? WhyNoClosing() => !CanRecordLosses ? log.Commands.UsesVerbs ? null : "Only a durable cluster can keep slots closed."
        : OlderNode is { } older ? $"{older.Address} runs the previous release, which cannot keep slots closed." : null;

    private Loss[] UnclosedLosses() => !ClosesLostSlots || !PlannedLosses.Any() || WhyNoClosing() is not { } reason ? [] :
    [
        new(LossCode.CopyIncomplete, $"{reason} Applications would take the lost keys for deleted, "
            + "and a key that they write anew, such as a counter, is not restored. If you will restore the keys, stop the clients first.",
            log.Option("accept-loss"), request.AcceptLoss),
    ];

    /// <summary>Asks, and sends the orders. Returns the exit code, or null if the cluster is to be looked at again.</summary>
    private int? TakeWay()
    {
        RecoveryPlan confirmed = _plan;
        int confirmedLosses = UnclosedLosses().Length;
        var orders = new OrderRun(request, log, PatienceMs, restore);
        var run = new PlanRun(request, log) { Perform = order => orders.Run(order, _poll.EndpointOf(order.Address)) };
        if (request.DryRun) return run.Run(new Plan(_plan.Steps(PatienceMs)));
        string stopped = confirmed.MustBeStopped.Count == 0 ? ""
            : $"Make sure that these nodes do not run, or a shard gets two primaries: {string.Join(", ", confirmed.MustBeStopped)}.\n";
        if (request.Yes) log.Part(stopped);
        else if (!Question.IsAccepted(log, $"{stopped}{(stopped.Length > 0 ? "Are they stopped, and shall" : "Shall")} this command go on? "
            + "(type 'yes' to accept): ")) return log.Fail("Nothing was changed.");

        _pause.Begin(_poll.Nodes);
        // While the operator was thinking, a node may have come back with more data, or the empty one may have joined.
        if (!Observe() || !_plan.IsCoveredBy(confirmed) || Obstacle() is not null || UnclosedLosses().Length > confirmedLosses)
        {
            log.Step(">>> The cluster has changed meanwhile, so nothing was sent.");
            return null;
        }

        RecoveryPlan taken = _plan;
        BeforeOrders?.Invoke(taken, _poll.Nodes);
        if (CanRecordLosses && !GivesKeysUp)
            _unrecorded.AddRange(PlannedLosses.Select(loss => loss with { IsClosed = ClosesLostSlots && OlderNode is null }));
        CloseLostSlots();
        RecordLosses(RecordOwner);
        if (run.Run(new Plan(taken.Steps(PatienceMs)) { IsShown = true }) != 0)
            return log.Fail("What has been done stays so. To go on, run the command again.");
        _sent.AddRange(taken.Orders);
        // The node that the operator has named may be one that has left.
        foreach (Order order in taken.Orders.Where(static order => order.Kind == OrderKind.Remove))
            _first = _poll.EndpointOf(order.Address);
        if (_plan.Incidents.Any(static incident => incident is { Kind: IncidentKind.Replacement, Orders.Count: > 0 })) _spare = null;
        foreach (Incident incident in _plan.Incidents.Where(static incident => incident.Orders.Count > 0))
        {
            if (incident.RestoreAdvice is { } restore && AdvisesRestore) _afterwards.Add(restore);
            _afterwards.AddRange(incident.Afterwards);
        }

        log.Step(">>> Waiting for the nodes...");
        Polling.Until(() => !Observe() || _plan.ShowsEffectOf(taken, _sent), PatienceMs);
        RecordLosses(RecordOwner);
        return null;
    }

    // The nodes learn of the record too late, or only when they have the slots.
    private void CloseLostSlots()
    {
        if (!_unrecorded.Exists(static loss => loss.IsClosed)) return;
        string slots = UnrecordedSlots();
        TellNodes("LOST", KeyLoss.With(null, _unrecorded)!);
        if (!AdvisesRestore) return;
        _afterwards.Add($"Applications get an error for slots {slots}, until their keys are back. To go on without those: "
            + new LostKeyAdvice(log.Commands, $"{_first}").Acceptance(slots).Text);
    }

    // False after an error, which is printed.
    private bool OpenLostSlots()
    {
        if (!GivesKeysUp || RecordOwner is not { } owner) return true;
        using ClusterNode? node = ClusterNode.Load(owner, log, request.Credentials);
        if (node is not { HasClosedSlots: true }) return node is not null;
        log.Step(request.DryRun ? ">>> Without a dry run, the closed slots open without their keys."
            : ">>> Opening the closed slots without their keys.");
        ClusterError? error = request.DryRun ? null : new GoalStore(owner, request.Credentials, log.Commands).AmendLosses(static _ => null);
        error?.PrintTo(log);
        if (error is null && !request.DryRun) TellNodes("GET", KeyLoss.Entry);
        return error is null;
    }

    private void TellNodes(params string[] words)
    {
        foreach (ObservedNode node in _poll.Nodes.Where(static node => !node.IsDamaged))
        {
            using var client = new NodeClient([_poll.EndpointOf(node.Address)], request.Credentials, new CallTimeouts(SettleMs));
            if (client.Call(["CLUSTER", "FACTS", .. words]).Error is { } error)
                log.Warn($"[WARNING] {node.Address} may not know which slots are closed: {error.Message}");
        }
    }

    private string UnrecordedSlots() => string.Join(',', _unrecorded.Select(static loss => loss.Slots.Describe(',')));

    // As early as possible, since the command may be interrupted. That is before the orders, unless the shard of slot 0 has stopped.
    private void RecordLosses(Endpoint? member)
    {
        if (_unrecorded.Count == 0 || member is null) return;
        var cluster = new GoalStore(member, request.Credentials, log.Commands) { PatienceMs = 0 };
        if (cluster.AmendLosses(entry => KeyLoss.With(entry, _unrecorded)) is not null) return;
        // A node that has never seen the record would not notice its end. A read brings its copy up to date.
        if (ClosesLostSlots) TellNodes("GET", KeyLoss.Entry);
        _unrecorded.Clear();
    }

    private int End()
    {
        DoAllServe = _poll.Nodes.Where(static node => node is { Serves: true, IsDown: false, HasStopped: false })
            .Sum(static node => node.Self.Slots.Count) == Layout.SlotCount;
        foreach (string line in _afterwards) log.Line(line);
        if (!OpenLostSlots()) return 1;
        if (_plan.Incidents.Any(static incident => incident.IsFault))
            return log.Fail("The cluster needs what is described above. Run this command again afterwards.");
        // Spares need a majority of the cluster's voters. Lost spares may be among those, and older nodes do not give them up.
        if (_sent.Count > 0 && _plan.Down.Count > 0 && _poll.Nodes.TrueForAll(static node => !node.IsDown || IsSpare(node)))
        {
            log.Warn($"[WARNING] These spares accept no commands: {string.Join(", ", _plan.Down)}. "
                + "Start the lost nodes, or take them out of the cluster.");
        }
        else if (_plan.Down.Count > 0)
        {
            return log.Fail($"Every slot has a primary, but these nodes accept no commands: {string.Join(", ", _plan.Down)}. To see why: "
                + log.Commands.Tool($"doctor {_poll.Nodes[0].Address}"));
        }

        // The members of a durable shard compare their users with each other. Other primaries can wait for ever.
        if (_poll.Nodes.FirstOrDefault(static node => node is { Serves: true, IsMember: false, AdmitsClients: false }) is { } closed)
        {
            return log.Fail($"{closed.Address} admits no clients until it has compared its users with those of the cluster. Start the "
                + "other nodes. If they are lost, log in on its Unix socket, and send CLUSTER SETTINGS ADMIT.");
        }

        if (_plan.MayStop) log.Warn("[WARNING] Most voters of a shard do not answer here. If it stops, run this command again.");
        if (_plan.WithStaleRoutes.Count > 0)
            log.Warn($"[WARNING] These nodes still send clients to a former owner: {string.Join(", ", _plan.WithStaleRoutes)}.");
        _pause.End(_poll.Nodes);
        bool hasKept = _plan.Incidents.Any(static incident => incident.Kind is IncidentKind.KeptFile or IncidentKind.OpenTransaction);
        log.Good(_sent.Count > 0 ? "[OK] All shards serve again."
            : "[OK] All shards serve." + (hasKept ? "" : " There is nothing to recover."));
        return 0;
    }

    private static bool IsSpare(ObservedNode node) => node is { Serves: false, IsMember: false, Self.IsSlave: false };

    private int Unreachable() => log.Fail(NodeFindings.IsBusy(_poll.Fault) ? NodeFindings.Busy($"{_first}").ToLine()
        : _poll.IsFirstRunning ? $"Node {_first}: {_poll.Fault}"
        : $"Node {_first}: {_poll.Fault}\nName a node that runs. If none starts, their logs say why, and docs/emergencies/recovery.md how "
        + "their files serve again. If no files are left, create a new cluster and restore a backup into it.");
}
