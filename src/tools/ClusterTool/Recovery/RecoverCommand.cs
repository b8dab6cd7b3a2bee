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
    private readonly HashSet<string> _sent = [];
    private readonly List<string> _removedIds = [];
    private readonly List<string> _afterwards = [];
    private Endpoint _first = endpoint;
    private string? _spare = request.To;
    private ClusterPoll _poll = null!;
    private RecoveryPlan _plan = null!;

    private int PatienceMs => (int)Math.Min(request.PatienceSeconds * 1000L, int.MaxValue);

    private bool IsUnsettled => _plan.Incidents.Any(static incident => incident.Refusal is not null);

    /// <summary>Runs the command; returns the exit code, which is 1 while something needs the operator.</summary>
    public int Run()
    {
        if (request.PatienceSeconds < 0) return Fail($"{log.Option("patience")} needs a number of seconds.");
        if (_spare is not null && !Endpoint.TryParse(_spare, out _)) return Fail($"{log.Option("to")} needs host:port of an empty node.");
        if (!Look()) return Unreachable();
        if (request.From is { } chosen && !_poll.Nodes.Exists(node => node.Address == chosen))
            return Fail($"{chosen} is none of the nodes that respond: {string.Join(", ", _poll.Nodes.Select(static n => n.Address))}.");
        if (_poll.Nodes.Exists(node => node.Address == _spare && node.Self.Slots.Count > 0))
            return Fail($"{_spare} has slots, and {log.Option("to")} needs an empty node. Nothing was changed.");
        for (int round = 0; round < MaxRounds; round++)
        {
            if (_sent.Count == 0 && _plan.Orders.Count == 0 && IsUnsettled)
            {
                log.Step(">>> Waiting some seconds for what the nodes do by themselves...");
                Polling.Until(() => !Look() || _plan.Orders.Count > 0 || (!IsUnsettled && _poll.Down.Count == 0),
                    Math.Min(SettleMs, PatienceMs));
            }

            if (_poll.Fault is not null) return Unreachable();
            Show();
            if (_plan.Orders.Count == 0) return End();
            if (Obstacle() is { } obstacle) return Fail(obstacle);
            if (TakeWay() is { } exitCode) return exitCode;
        }

        return Fail("The cluster keeps changing. Run the command again when it is at rest.");
    }

    private bool Look()
    {
        _poll = ClusterPoll.Take(_first, request.Credentials);
        _plan = RecoveryPlan.Of(_poll.Nodes, log.Commands, request.From, _spare, _poll.Busy, earlier: _plan);
        return _poll.Fault is null;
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
        if (request.From is { } chosen && _sent.Count == 0 && !_plan.Orders.Any(order => order.Address == chosen))
            return $"No way out goes on with {chosen}. Nothing was changed.";
        return _plan.Orders.FirstOrDefault(order => _sent.Contains(order.ToString())) is { } repeated
            ? $"This has not helped: {repeated}. The log of {repeated.Address} names the reason."
            : null;
    }

    /// <summary>Asks, and sends the orders. Returns the exit code, or null if the cluster is to be looked at again.</summary>
    private int? TakeWay()
    {
        RecoveryPlan confirmed = _plan;
        if (request.DryRun) return new PlanRun(request, log).Run(Steps());
        string stopped = confirmed.MustBeStopped.Count == 0 ? ""
            : $"Make sure that these nodes do not run, or a shard gets two primaries: {string.Join(", ", confirmed.MustBeStopped)}.\n";
        if (request.Yes) log.Part(stopped);
        else if (!Question.IsAccepted(log, $"{stopped}{(stopped.Length > 0 ? "Are they stopped, and shall" : "Shall")} this command go on? "
            + "(type 'yes' to accept): ")) return Fail("Nothing was changed.");

        // While the operator was thinking, a node may have come back with more data, or the empty one may have joined.
        if (!Look() || !_plan.IsCoveredBy(confirmed) || Obstacle() is not null)
        {
            log.Step(">>> The cluster has changed meanwhile, so nothing was sent.");
            return null;
        }

        if (new PlanRun(request, log).Run(Steps() with { IsShown = true }) != 0) return 1;
        if (_plan.Incidents.Any(static incident => incident is { Kind: IncidentKind.Replacement, Orders.Count: > 0 })) _spare = null;
        _afterwards.AddRange(_plan.Incidents.Where(static incident => incident.Orders.Count > 0).SelectMany(static i => i.Afterwards));
        log.Step(">>> Waiting for the nodes...");
        int refused = _plan.Incidents.Count(static incident => incident is { Refusal: not null, Kind: not IncidentKind.LostShard });
        Polling.Until(() => !Look() || HasTakenEffect(refused), PatienceMs);
        return null;
    }

    private Plan Steps() => new([.. _plan.Orders.Select(order => new PlanStep("send", order.ToString(), () => Send(order))
    {
        Facts = [("node", order.Address), ("command", string.Join(' ', order.Arguments))],
    })]);

    private bool HasTakenEffect(int refusedBefore)
    {
        if (_plan.Orders.Any(order => _sent.Contains(order.ToString())) || _removedIds.Exists(_plan.Knows)) return false;
        if (refusedBefore > 0)
            return _plan.Incidents.Count(static i => i is { Refusal: not null, Kind: not IncidentKind.LostShard }) <= refusedBefore;
        bool allServe = _poll.Down.Count == 0 && _plan.WithStaleRoutes.Count == 0;
        return !IsUnsettled && (allServe || _plan.Incidents.Any(static incident => incident.IsFault));
    }

    private bool Send(Order order)
    {
        log.Step($">>> {order}");
        Endpoint node = _poll.EndpointOf(order.Address);
        _sent.Add(order.ToString());
        // The node that the operator has named may be one that leaves.
        if (order.Kind == OrderKind.Remove)
        {
            _first = node;
            _removedIds.Add(order.Arguments[0]);
        }

        if (new OrderRun(request, log, PatienceMs, restore).Run(order, node)) return true;
        log.Bad("What has been done stays so. To go on, run the command again.");
        return false;
    }

    private int End()
    {
        foreach (string line in _afterwards) log.Line(line);
        if (_plan.Incidents.Any(static incident => incident.IsFault))
            return Fail("The cluster needs what is described above. Run this command again afterwards.");
        if (_poll.Down.Count > 0)
        {
            return Fail($"Every slot has a primary, but these nodes accept no commands: {string.Join(", ", _poll.Down)}. To see why: "
                + log.Commands.Tool($"doctor {_poll.Nodes[0].Address}"));
        }

        if (_plan.WithStaleRoutes.Count > 0)
            log.Warn($"[WARNING] These nodes still send clients to a former owner: {string.Join(", ", _plan.WithStaleRoutes)}.");
        bool hasKept = _plan.Incidents.Any(static incident => incident.Kind is IncidentKind.KeptFile or IncidentKind.OpenTransaction);
        log.Good(_sent.Count > 0 ? "[OK] All shards serve again."
            : "[OK] All shards serve." + (hasKept ? "" : " There is nothing to recover."));
        return 0;
    }

    private int Unreachable() => Fail(NodeFindings.IsBusy(_poll.Fault) ? NodeFindings.Busy($"{_first}").ToLine()
        : _poll.IsFirstRunning ? $"Node {_first}: {_poll.Fault}"
        : $"Node {_first}: {_poll.Fault}\nName a node that runs. If none starts, their logs say why, and docs/operations/recovery.md how "
        + "their files serve again. If no files are left, create a new cluster and restore a backup into it.");

    private int Fail(string text)
    {
        log.Bad($"[ERR] {text}");
        return 1;
    }
}
