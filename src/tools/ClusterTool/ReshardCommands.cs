using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>The commands reshard and rebalance, which move slots between primaries.</summary>
public sealed class ReshardCommands(ClusterRequest request, ClusterLog log)
{
    private const int SlotsAtOnce = 512;
    private const int MaxWeight = 1_000_000;

    /// <summary>reshard host:port — moves a number of slots to one primary; returns the exit code.</summary>
    public int Reshard(Endpoint endpoint)
    {
        using ClusterMap? map = Load(endpoint);
        if (map is null) return 1;
        var record = new MoveRecord(request, map, log);
        if (record.Load() is { } rest) return Continue(map, record, rest);
        if (!IsHealthy(map, "*** Please fix your cluster problems before resharding", quiet: false)) return 1;
        if (AskCount() is not { } count || AskTarget(map) is not { } target) return 1;
        if (AskSources(map, target) is not { } sources) return 1;
        if (sources.Count == 0)
        {
            log.Refuse("*** No source nodes given, operation aborted.");
            return 1;
        }

        List<(int Slot, string SourceId)> moves = ReshardPlan.Make(sources.ConvertAll(s => new SlotHolder(s.Id, s.Slots)), count);
        int available = sources.Sum(static source => source.Slots.Count);
        if (available < count) log.Warn($"*** The source nodes have only {available} slots, not {count}. All of them are moved.");
        log.Line($"\nReady to move {moves.Count} slots.\n  Source nodes:");
        foreach (ClusterNode source in sources) log.Line(NodePrinter.Text(source, log.Form, 4));
        log.Line("  Destination node:");
        log.Line(NodePrinter.Text(target, log.Form, 4));
        log.Line("  Resharding plan:");
        foreach ((int slot, string source) in moves) log.Line($"    Moving slot {slot} from {source}");
        List<SlotMove> steps = moves.ConvertAll(m => new SlotMove(m.Slot, map.Find(m.SourceId)!, target));
        return Execute(map, record, steps, "Do you want to proceed with the proposed reshard plan (yes/no)? ");
    }

    /// <summary>rebalance host:port — moves slots until every primary has its share; returns the exit code.</summary>
    public int Rebalance(Endpoint endpoint)
    {
        using ClusterMap? map = Load(endpoint);
        if (map is null) return 1;
        var record = new MoveRecord(request, map, log);
        if (record.Load() is { } rest)
        {
            int exitCode = Continue(map, record, rest);
            // The cluster may have changed since that plan was made.
            return exitCode != 0 || request.DryRun || request.Simulate ? exitCode : Rebalance(endpoint);
        }

        if (!IsHealthy(map, "*** Please fix your cluster problems before rebalancing", quiet: true)) return 1;
        if (!TryWeights(map, out Dictionary<string, double> weights)) return 1;
        List<SlotHolder> masters = map.Masters
            .Where(m => request.UseEmptyMasters || m.Slots.Count > 0)
            .Select(m => new SlotHolder(m.Id, m.Slots, weights.GetValueOrDefault(m.Id, 1)))
            .ToList();
        if (masters.TrueForAll(static master => master.Weight == 0))
        {
            log.Bad("*** At least one master needs a weight above 0, since the slots must be somewhere");
            return 1;
        }

        if (PlanFor(map, masters) is not { } plan) return 1;
        if (plan.NeedsNothing)
        {
            log.Note($"*** No rebalancing needed! All nodes are within the {request.ThresholdPercent:F2}% threshold.");
            if (map.Masters.Count() > masters.Count && !log.Commands.UsesVerbs)
                log.Line($"Masters without slots get some only with {log.Option("use-empty-masters")}.");
            return 0;
        }

        log.Step($">>> Rebalancing across {masters.Count} nodes. Total weight = {plan.TotalWeight:F2}");
        if (request.Verbose)
        {
            foreach ((string id, long balance) in plan.Balances) log.Line($"{map.Find(id)!.Address} balance is {balance} {request.By}");
        }

        IEnumerable<SlotMove> steps =
            plan.Moves.SelectMany(m => m.Slots.Select(s => new SlotMove(s, map.Find(m.SourceId)!, map.Find(m.TargetId)!)));
        return Execute(map, record, [.. steps], question: null);
    }

    /// <summary>The plan for what <c>--by</c> names; null after an error.</summary>
    private RebalancePlan? PlanFor(ClusterMap map, List<SlotHolder> masters)
    {
        if (request.By == "slots")
        {
            if ((request.CountsSlotsAlike ? [] : GroupState.Figures(map)) is not { } groups) return null;
            return SlotLoads.WithGroups(groups, groups.Count == 0 ? 0 : map.Masters.Sum(SlotLoads.DatasetBytes)) is { } weights
                ? LoadPlan.Make(masters, weights, request.ThresholdPercent) : RebalancePlan.Make(masters, request.ThresholdPercent);
        }

        if (request.By is not ("keys" or "memory"))
        {
            log.Refuse($"[ERR] {log.Option("by")} must be slots, keys or memory, not '{request.By}'.");
            return null;
        }

        long[] loads = new long[Layout.SlotCount];
        return masters.TrueForAll(m => SlotLoads.TryRead(map.Find(m.Id)!, request.By == "memory", loads))
            ? LoadPlan.Make(masters, loads, request.ThresholdPercent)
            : null;
    }

    /// <summary>Loads the cluster when the slots that are on their way have arrived; null after an error, which is printed.</summary>
    private ClusterMap? Load(Endpoint endpoint)
    {
        ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is not null && map.Nodes.Any(static node => node.IsSingleShard))
        {
            log.Bad($"[ERR] {NodeFit.OneShard} To move slots, make it an ordinary cluster first: see docs/by-hand/operations.md.");
            map.Dispose();
            return null;
        }

        if (map is null || !new SlotImport(map, log, request).AwaitOthers()) return map;
        map.Dispose();
        return ClusterMap.Load(endpoint, log, request.Credentials);
    }

    private int Continue(ClusterMap map, MoveRecord record, List<SlotMove> rest)
    {
        log.Note($"*** An earlier run of this command was interrupted. It left {rest.Count} slots to move"
            + (request.DryRun || request.Simulate ? "." : ", which are moved now."));
        log.Line($"To drop that plan instead, delete {record.FilePath}");
        return Execute(map, record, rest, question: null);
    }

    private int Execute(ClusterMap map, MoveRecord record, List<SlotMove> moves, string? question)
    {
        var import = new SlotImport(map, log, request);
        if (!KeyTransfer.Allows(moves, log) || !moves.Select(static move => move.Target).Distinct().All(import.HasItsReplicas)) return 1;
        IEnumerable<SlotMove> lessSafe = moves.Where(static move => move.Source.ReplicaCount > 0 && move.Target.ReplicaCount == 0);
        foreach (ClusterNode alone in lessSafe.Select(static move => move.Target).Distinct())
            log.Warn($"[WARNING] {alone.Address} gets slots, and has no replica. If it is lost, nobody takes its place.");
        foreach (ClusterNode node in map.Nodes) node.SetTimeout(2 * request.TimeoutMs);
        var mover = new SlotMover(map, log, request);
        PlanRun? run = null;
        run = new PlanRun(request, log) { Perform = Import };
        Step[] steps = [.. moves.GroupBy(static move => (move.Source, move.Target), static move => move.Slot)
            .Select(static route => StepOf(route.Key.Source, route.Key.Target, [.. route]))];
        int exitCode = run.Run(new Plan(steps) { Question = question, IsShown = question is not null, Unit = "slots" });
        if (exitCode == 0 && !request.DryRun && !request.Simulate) record.Delete();
        return exitCode;

        bool Import(Order order)
        {
            if (!request.Simulate) record.Save(moves);
            int[] slots = [.. order.Arguments.Skip(1).Select(static slot => CNumber.Int32(slot))];
            return Move(import, mover, run!, map.Find(order.Arguments[0])!, map.Find(order.Address)!, slots);
        }
    }

    private static Step StepOf(ClusterNode source, ClusterNode target, int[] slots) =>
        new("move-slots", $"Move {slots.Length} slots from {source.Address} to {target.Address}",
            new Order(target.Address, [source.Id, .. slots.Select(static slot => $"{slot}")]) { Kind = OrderKind.Import })
        {
            Facts = [("from", source.Id), ("to", target.Id), ("slots", Layout.Text(Layout.SetOf(slots), brackets: false))],
            Size = slots.Length,
        };

    /// <summary>
    /// Moves slots in parts, each in one step if the nodes can do that. As redis-cli, <c>reshard</c> prints a line for each slot, and
    /// <c>rebalance</c> a sign. A terminal shows the progress instead.
    /// </summary>
    private bool Move(SlotImport import, SlotMover mover, PlanRun run, ClusterNode source, ClusterNode target, int[] slots)
    {
        bool isRebalancing = request.Command == "rebalance", isTerminal = log.Console.OutputIsTerminal;
        if (isRebalancing) log.Line($"Moving {slots.Length} slots from {source.Address} to {target.Address}");
        foreach (int[] part in slots.Chunk(import.SavesEachTime(target) ? slots.Length : SlotsAtOnce))
        {
            bool isMoved = request.Simulate || import.Run(source, target, part);
            if (import.IsForbidden) return false;
            foreach (int slot in part)
            {
                if (!isMoved && !import.HasItsReplicas(target)) return false;
                if (!isMoved && !mover.Move(source, target, slot, announce: !isRebalancing && !isTerminal)) return false;
                if (isRebalancing && !isTerminal) log.Part("#");
                else if (isMoved && !isTerminal) log.Line(SlotMover.Announcement(source, target, slot));
                if (!isMoved) run.Advance();
            }

            if (isMoved) run.Advance(part.Length);
        }

        if (isRebalancing && !isTerminal) log.Line("");
        return true;
    }

    /// <summary>Whether a cluster has no problems; prints them.</summary>
    private bool IsHealthy(ClusterMap map, string refusal, bool quiet)
    {
        if (new ClusterCheck(map, log, request).Run(quiet)) return true;
        log.Refuse(refusal);
        log.Refuse(map.Absences.ContainsValue(Absence.LongScript) ? "Run this command again when the long scripts have ended."
            : map.UnreachableMasters > 0 ? "Start the nodes again that cannot be reached: they have the keys of their slots."
            : $"To fix them: {log.Commands.Tool($"fix {map.Nodes[0].Address}")}");
        return false;
    }

    private int? AskCount()
    {
        int count = request.Slots;
        while (count is <= 0 or > Layout.SlotCount)
        {
            if (Question.Ask(log, $"How many slots do you want to move (from 1 to {Layout.SlotCount})? ") is not { } answer) return null;
            count = CNumber.Int32(answer);
        }

        return count;
    }

    private ClusterNode? AskTarget(ClusterMap map)
    {
        string? id = request.To;
        while (string.IsNullOrEmpty(id))
        {
            id = Question.Ask(log, "What is the receiving node ID? ");
            if (id is null) return null;
        }

        return Master(map, id);
    }

    /// <summary>The sources of the slots; null if one of them is not a primary.</summary>
    private List<ClusterNode>? AskSources(ClusterMap map, ClusterNode target)
    {
        var sources = new List<ClusterNode>();
        if (request.From is { } given)
        {
            foreach (string id in given.Split(',', StringSplitOptions.RemoveEmptyEntries))
            {
                if (id == "all") return All(map, target);
                if (!TryAddSource(map, target, id, sources)) return null;
            }

            return sources;
        }

        log.Line("Please enter all the source node IDs.\n  Type 'all' to use all the nodes as source nodes for the hash slots.\n"
            + "  Type 'done' once you entered all the source nodes IDs.");
        while (true)
        {
            string answer = Question.Ask(log, $"Source node #{sources.Count + 1}: ") ?? "done";
            if (answer == "done") return sources;
            if (answer == "all") return All(map, target);
            if (answer.Length > 0 && !TryAddSource(map, target, answer, sources)) return null;
        }
    }

    private static List<ClusterNode> All(ClusterMap map, ClusterNode target) => map.Masters.Where(m => m != target).ToList();

    private bool TryAddSource(ClusterMap map, ClusterNode target, string id, List<ClusterNode> sources)
    {
        if (Master(map, id) is not { } source) return false;
        if (source == target) log.Bad("*** It is not possible to use the target node as source node.");
        else if (!sources.Contains(source)) sources.Add(source);
        return true;
    }

    private ClusterNode? Master(ClusterMap map, string id)
    {
        ClusterNode? node = map.Resolve(id);
        if (node is { IsReplica: false }) return node;
        log.Bad($"*** The specified node ({id}) is not known or not a master, please retry.");
        return null;
    }

    private bool TryWeights(ClusterMap map, out Dictionary<string, double> weights)
    {
        weights = [];
        foreach (string text in request.Weights)
        {
            int equals = text.IndexOf('=');
            if (equals < 0)
            {
                log.Bad($"*** invalid input {text}");
                return false;
            }

            if ((map.Resolve(text[..equals]) ?? map.FindAbbreviated(text[..equals])) is not { } node)
            {
                log.Bad($"*** No such master node {text[..equals]}");
                return false;
            }

            if (!double.TryParse(text[(equals + 1)..], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double weight)
                || weight is not (>= 0 and <= MaxWeight))
            {
                log.Bad($"[ERR] The weight in {text} is not a number from 0 to {MaxWeight}, such as 0, 1 or 2.5.");
                return false;
            }

            if (node.IsReplica) log.Warn($"*** {node.Address} is a replica: its weight has no effect.");
            weights[node.Id] = weight;
        }

        return true;
    }
}
