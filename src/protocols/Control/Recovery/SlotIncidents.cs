using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire.Bus;

namespace Hexad.Control;

/// <summary>Finds what has happened to the slots that neither a primary nor a member of a durable shard answers for.</summary>
internal sealed class SlotIncidents(ObservedCluster cluster, CommandText commands)
{
    /// <summary>The refusal of a way out that needs the rest of the cluster.</summary>
    public const string OthersFirst = "The other shards have to serve first.";

    /// <summary>The refusal of a way out that must not meet an open move.</summary>
    public const string MovesFirst = "Slots are moving. That has to end first.";

    /// <summary>The command that brings back the keys of some slots, and overwrites none.</summary>
    public static string Restore(CommandText commands, string address, string source, string slots) =>
        commands.ForMissingKeys(address, source, slots).Text;

    /// <summary>The commands that bring back the keys which these slots had before their shard stopped.</summary>
    public string Restores(string slots)
    {
        string restore = Restore(commands, cluster.Any, "BACKUP", slots);
        if (BackupPosition() is not { } position) return restore;
        string continuous = commands.IsOnMachine ? commands.ForMachine("restore", "--only-slots", slots, "--merge").Text
            : Restore(commands, cluster.Any, "FOLDER", slots);
        return $"{restore}\nFrom the continuous backup:\n{continuous} {commands.RestoreOption("until")} {KeyLoss.EndOf}{position}";
    }

    /// <summary>One for each former owner, since each has its own files. A standby gets the keys from its source again.</summary>
    public KeyLoss[] LossesOf(SlotSet emptied)
    {
        if (StandbyStatus.Of(cluster) is { IsStandby: true }) return [];
        long unixMs = cluster.Nodes.Max(static node => node.Info.Number("server_time_usec") ?? 0) / 1000;
        return [.. Enumerable.Range(0, Layout.SlotCount).Where(emptied.Has)
            .GroupBy(slot => cluster.Nodes[0].Views.FirstOrDefault(view => view.Slots.Has(slot))?.Id)
            .Select(shard => new KeyLoss(Layout.SetOf(shard), unixMs, BackupPosition()))];
    }

    /// <summary>Asynchronous shards whose primary is absent, and of which a replica responds.</summary>
    public IEnumerable<Incident> Orphans(string? chosen)
    {
        foreach (IGrouping<string, ObservedNode> replicas in cluster.Nodes.Where(IsOrphan).GroupBy(static node => node.Self.MasterId!))
        {
            bool areOffsetsKnown = replicas.All(static node => node.Keys == 0 || node.ReplicationOffset > 0);
            ObservedNode heir = replicas.FirstOrDefault(node => node.Address == chosen)
                ?? replicas.MaxBy(node => (areOffsetsKnown ? node.ReplicationOffset : 0, node.Keys))!;
            string[] absent = cluster.AbsentOfShard([replicas.Key], heir.ShardSlots);
            string primary = cluster.Name(replicas.Key);
            yield return new Incident(IncidentKind.NoPrimary, string.Join('\n', [
                $"{primary}, the primary of slots {Layout.Text(heir.ShardSlots, brackets: false)}, does not respond, and no replica has "
                + "replaced it. The shard is not durable.",
                .. replicas.Select(static node => $"{node.Address} has {node.Keys} keys, up to offset {node.ReplicationOffset}.")]),
            [
                new WayOut($"Start {primary}.", "This keeps what its files have."),
                new WayOut($"Go on with the data of {heir.Address}.", $"This keeps its {heir.Keys} keys. Writes that it lacks are lost.")
                {
                    Orders = [DurableIncident.Takeover(heir)],
                },
            ])
            {
                Refusal = replicas.FirstOrDefault(static node => node.IsLoading) is { } loading
                    ? $"{loading.Address} is loading its data, which may be the most recent." : cluster.WhoHears(absent),
                MustBeStopped = [.. absent.Select(cluster.Name)],
                Warnings = ["The other nodes of the shard do not save the data which they give up. Copy their directories first."],
            };
        }
    }

    /// <summary>Moves whose other shard has no member that responds. They keep their slots closed on this side, too.</summary>
    public IEnumerable<Incident> OpenMoves()
    {
        HashSet<string> living = [.. cluster.Nodes.Where(static node => node.IsMember).Select(static node => node.Durability!.Shard)];
        SlotSet lost = Lost();
        string[] absent = lost.Count > 0 ? cluster.AbsentOfShard([], lost) : [.. cluster.Absent];
        foreach (ObservedNode node in cluster.Nodes
            .Where(node => absent.Length > 0 && node.Durability is { State: "primary", OpenMoves: > 0 }))
        {
            if (node.Durability!.MoveShards is { } others ? others.All(living.Contains) : lost.Count == 0) continue;
            yield return new Incident(IncidentKind.OpenMove, $"Slots were moving between the shard of {node.Address} and one that is lost.",
            [
                new WayOut($"Start {cluster.Names(absent)}.", "The move ends by itself, and nothing is lost."),
                new WayOut($"Let {node.Address} abandon the move.", "It keeps the keys of its slots. Those of the moving slots are lost.")
                {
                    Orders = [DurableIncident.Takeover(node)],
                },
            ])
            {
                Refusal = cluster.WhoHears(absent) ?? (node.Durability.MoveShards?.Any(living.Contains) == true
                    ? "It has a move with a shard that responds, too. That has to end first." : null),
                MustBeStopped = [.. absent.Select(cluster.Name)],
            };
        }
    }

    /// <summary>Null if no slot is lost. <paramref name="isLast"/>: no other shard is in trouble, which might hold some of them.</summary>
    public Incident? LostShard(bool isLast)
    {
        SlotSet lost = Lost();
        if (lost.Count == 0) return null;
        string[] absent = cluster.AbsentOfShard([], lost);
        bool hasMember = cluster.Nodes.Any(static node => node.IsMember);
        if (absent.Length == 0 && !hasMember) return Unassigned(lost);
        // Several members are gone, so this is no lone machine that starts anew.
        bool lacksSpares = commands.UsesVerbs && !hasMember && absent.Length > 1 && cluster.Nodes.Count < ClusterGoal.FewestMachines;
        Incident incident = Abandoned(lost, absent, isLast);
        return lacksSpares ? WithTooFewSpares(incident) : incident with { Afterwards = [.. incident.Afterwards, .. Removals(absent)] };
    }

    // With the slots, they would take writes without durability. The first way is to start the lost members.
    private static Incident WithTooFewSpares(Incident incident) => incident with
    {
        Story = $"{incident.Story} Only spares are left, too few for a durable shard.",
        Ways =
        [
            incident.Ways[0],
            new WayOut("If another region is a standby, run 'hexad promote' there.", "Writes that it cannot find are lost."),
            new WayOut("Set up a new cluster, as after the loss of all machines: hexad create --from-backup BACKUP",
                "First stop the spares with 'hexad service stop', and then use a new machine or an empty directory. A bucket also needs "
                + "--key-file. In containers, empty the volumes of the spares too, and use --existing-backup restore --restore-from BACKUP "
                + "instead. Writes since the backup are lost."),
        ],
        Warnings = [],
        Losses = [],
    };

    private Incident Unassigned(SlotSet lost)
    {
        string command = lost.Count == Layout.SlotCount ? "create HOST:PORT HOST:PORT HOST:PORT" : $"fix {cluster.Any}";
        string action = commands.UsesVerbs ? $"Let the set-up finish: {commands.ForMachine("status", "--wait")}"
            : $"Assign them: {commands.Tool(command)}";
        return new Incident(IncidentKind.LostShard, $"Slots {Layout.Text(lost, brackets: false)} have no owner.",
            [new WayOut(action, "No key is deleted.")]);
    }

    private Incident Abandoned(SlotSet lost, string[] absent, bool isLast)
    {
        string slots = Layout.Text(lost, brackets: false), restore = Restores(slots);
        List<ObservedNode> heirs = Heirs();
        List<WayOut> ways = absent.Length == 0 ? [] : [new WayOut($"Start {cluster.Names(absent)}.", "This keeps what their files have.")];
        ways.Add(heirs.Count == 0
            ? new WayOut("Create a new cluster, and restore a backup into it.", "Writes since the backup are lost.")
            : new WayOut($"Give the slots to {string.Join(", ", heirs.Select(static heir => heir.Address))}, without their keys.",
                $"The other shards keep all their data. The keys of these slots are lost, unless a backup has them:\n{restore}")
            {
                Orders = [.. Assignments(lost, heirs)],
            });
        return new Incident(IncidentKind.LostShard, $"No member of the shard of slots {slots} responds.", ways)
        {
            Refusal = cluster.WhoHears(absent) ?? (!isLast ? OthersFirst
                : cluster.Nodes.Any(static node => node.Durability is { OpenMoves: > 0 }) ? MovesFirst : null),
            MustBeStopped = [.. absent.Select(cluster.Name)],
            Warnings = [.. cluster.Nodes.Where(node => node.Keys > 0 && node.Self.MasterId is { } id && absent.Contains(id)).Select(
                static node => $"{node.Address} never joined the shard, but has {node.Keys} older keys. Send it SAVE, and copy its dump.")],
            Losses = LossesOf(lost),
            RestoreAdvice = $"To get the keys back from a backup, or from one RDB file:\n{restore}",
            Afterwards = RestoreOfSetAside(slots),
        };
    }

    private string[] RestoreOfSetAside(string slots) => !commands.IsOnMachine ? [] :
    [
        "If only the records of its nodes are damaged, the service now sets their data aside, and 'hexad status' names the directories. "
        + "Before you discard them, run this on such a machine. It also brings back keys that clients have deleted since:"
        + $"\n{Restore(commands, cluster.Any, "DIRECTORY", slots)}",
    ];

    private string[] Removals(string[] absent) => absent.Length == 0 ? [] : cluster.Manager is not null || commands.UsesVerbs ?
    [
        "The manager makes a new shard when it has enough spares. If a machine is gone for good, " + commands.ReplaceMachine(cluster.Any),
    ] :
    [
        "When the lost nodes are gone for good, remove them:",
        .. absent.Select(id => commands.Tool($"del-node {cluster.Any} {cluster.Name(id)}")),
    ];

    // No backup reads beyond the loss of a shard. A restore until STAMP-0 has the stamps below it. Before a backup's first report,
    // only its last read is known.
    private string? BackupPosition() =>
        cluster.Nodes.Max(static node => node.Info.Number("facts_backup_restorable_until_ms")) is > 0 and var stamp ? $"{stamp + 1}-0"
        : cluster.Nodes.Select(static node => node.Info["changes_backup_position"]).OfType<string>()
            .MaxBy(static position => InfoFields.NumberIn(position.Split('-')[0]));

    private static IEnumerable<Order> Assignments(SlotSet lost, List<ObservedNode> heirs) =>
        Enumerable.Range(0, Layout.SlotCount).Where(lost.Has).Index()
            .GroupBy(slot => heirs[slot.Index * heirs.Count / lost.Count], static slot => slot.Item)
            .Select(static share => new Order(share.Key.Address, ["CLUSTER", "ADDSLOTSRANGE",
                .. Layout.Ranges(Layout.SetOf(share)).SelectMany(static range => (string[])[$"{range.First}", $"{range.Last}"]),
                "TAKEOVER"]));

    // Replicas that have not joined their durable shard cannot take it over.
    private bool IsOrphan(ObservedNode node) => !node.IsMember && node.Self.MasterId is { } primary && !cluster.Responds(primary)
        && node.ShardSlots.Count > 0 && node.Durability is not { FollowsDurable: true }
        && !cluster.Nodes.Any(other => (other.IsMember ? other.ShardSlots : other.Self.Slots).Overlaps(node.ShardSlots.Bits));

    private SlotSet Lost()
    {
        List<SlotSet> held = [.. cluster.Nodes.Select(node => node.IsMember || IsOrphan(node) ? node.ShardSlots : node.Self.Slots)
            .Concat(cluster.Nodes.Select(static node => node.Self.Slots))];
        return Layout.SetOf(Enumerable.Range(0, Layout.SlotCount).Where(slot => !held.Exists(slots => slots.Has(slot))));
    }

    // Durable shards keep the promise for the slots, and a primary without slots has been added to get some.
    private List<ObservedNode> Heirs()
    {
        List<ObservedNode> able = [.. cluster.Nodes
            .Where(static node => !node.Self.IsSlave && node.Durability is { State: "off" or "primary", TakenSlots: "" })
            .OrderBy(static node => node.Address, StringComparer.Ordinal)];
        if (able.Exists(static node => node.IsMember)) able.RemoveAll(static node => !node.IsMember);
        if (able.Exists(static node => node.Self.Slots.Count == 0)) able.RemoveAll(static node => node.Self.Slots.Count > 0);
        return able;
    }
}
