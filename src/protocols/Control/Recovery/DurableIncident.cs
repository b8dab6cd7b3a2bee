using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>Finds what has happened to a durable shard of which members respond.</summary>
internal sealed class DurableIncident
{
    private readonly ObservedCluster _cluster;
    private readonly CommandText _commands;
    private readonly IReadOnlyList<ObservedNode> _members;
    private readonly ObservedNode _newest;
    private readonly DurabilityStatus _status;
    private readonly string[] _absent;

    public DurableIncident(ObservedCluster cluster, CommandText commands, IReadOnlyList<ObservedNode> members)
    {
        (_cluster, _commands, _members) = (cluster, commands, members);
        _newest = members.MaxBy(static member =>
            (member.Durability!.Term, member.Durability.State == "primary", member.Durability.State == "stopped"))!;
        _status = _newest.Durability!;
        _absent = cluster.AbsentOfShard(
            members.SelectMany(static member => member.Durability!.InSync.Append(member.Id).Append(member.Self.MasterId ?? member.Id)),
            _newest.ShardSlots);
    }

    /// <summary>Whether its primary serves, although most of its voters have not answered the caller.</summary>
    public bool MayStop => _status.State == "primary" && !DoesMajorityRespond;

    private string Shard => $"The shard of {_newest.Address}" + (_newest.ShardSlots.Count == 0 ? " (no slots)"
        : _commands.HidesSlots() ? "" : $" (slots {Layout.Text(_newest.ShardSlots, brackets: false)})");

    private string OnOneDisk =>
        $"New writes then rest on the disk of {_newest.Address} alone: if that is lost before a replica has caught up, so are they.";

    private bool DoesMajorityRespond => Survival.IsMajority(_status.Voters.Count(_cluster.Responds), _status.Voters.Count);

    // Otherwise an absent member and the absent voters may have decided a later record.
    private bool IsRecordCurrent => DoesMajorityRespond || _absent.Length == 0;

    // It has all data, and only its options keep it from being elected.
    private ObservedNode? Barred => _members.FirstOrDefault(member => member.Self.Has("nofailover") && member.Durability!.IsLifeInSync
        && !new DataRanking(_members, _status, IsRecordCurrent).MayLag(member));

    private ObservedNode? Damaged =>
        _members.FirstOrDefault(member => member.Place == DataPlace.Damaged && _status.InSync.Contains(member.Id));

    /// <summary>The order that makes a member the only in-sync member and voter.</summary>
    public static Order Takeover(ObservedNode member) => new(member.Address, ["CLUSTER", "FAILOVER", "TAKEOVER"]);

    /// <summary>Null if the shard has all that it needs. <paramref name="chosen"/>: the address of the operator's choice.</summary>
    public Incident? Find(string? chosen)
    {
        if (_status.HasLostAllSlots) return Returned(chosen);
        if (_status.State == "primary") return _status.Warnings.Contains("no-majority") ? LostVoters() : BelowFloor();
        if (Barred is not null && DoesMajorityRespond) return NoPrimary();
        return _members.All(static member => member.Durability!.State == "stopped" && !WillLoad(member)) ? Stopped(chosen) : NoPrimary();
    }

    // A takeover would delete the keys of slots that the shard has lost.
    private Incident Returned(string? chosen)
    {
        var ranking = new DataRanking(_members, _status, IsRecordCurrent);
        ObservedNode best = _members.FirstOrDefault(member => member.Address == chosen) ?? ranking.Best;
        string other = _cluster.Nodes.FirstOrDefault(static node => node.Self.Slots.Count > 0)?.Address ?? _cluster.Any;
        string file = $"kept-{best.Id[..8]}.rdb";
        List<Order> orders = best.Keys == 0 ? [] :
        [
            new Order(best.Address, [file]) { Kind = OrderKind.Fetch },
            new Order(other, [file, _status.TakenSlots]) { Kind = OrderKind.Restore },
        ];
        // One at a time, since they may be voters of other shards. After an interruption, the best one is still there.
        ObservedNode[] leaving = [.. _members.OrderBy(member => member == best)];
        foreach ((int index, ObservedNode member) in leaving.Index())
        {
            orders.Add(new Order(member.Address, ["SHUTDOWN", "SAVE", "NOW"]) { Kind = OrderKind.Stop });
            orders.Add(new Order(other, [.. leaving.Skip(index).Select(static node => node.Id)]) { Kind = OrderKind.Remove });
        }

        string members = string.Join(", ", _members.Select(static member => member.Address));
        // A member that has been removed from the cluster must not be started again.
        string[] awaited = [.. _status.InSync.Intersect(_cluster.Absent)];
        List<WayOut> first = awaited.Length == 0 || (ranking.IsComplete(best) && IsRecordCurrent) ? [] :
        [
            new WayOut($"Start {_cluster.Names(awaited)} first, and run this command again.",
                "That may bring newer values, which cannot be copied once older ones are in the cluster."),
        ];
        WayOut removal = best.Keys == 0
            ? new("Stop the members, and remove them.", $"{best.Address} has no keys to copy. A backup may have those of its slots:\n"
                + SlotIncidents.Restore(_commands, other, "BACKUP", _status.TakenSlots))
            : new($"Copy the missing keys from {best.Address} into the cluster. Then stop the members, and remove them.",
                "Keys that the cluster has keep their values, also older ones from a backup; those that differ are named. Keys that were "
                + "deleted since come back. The members keep their files.");
        return new Incident(IncidentKind.ReturnedShard, string.Join('\n', [
            $"The shard of {_newest.Address} is back, but its slots {_status.TakenSlots} have been given to others. It serves no keys.",
            .. _members.Select(ranking.Describe)]), [.. first, removal with { Orders = orders }])
        {
            Refusal = WhoLoads() ?? WhoIsDamaged(best, chosen),
            Afterwards =
            [
                .. best.Keys == 0 ? (string[])[] : [$"Keep {file} if keys with other values are named above: it may have the newer ones."],
                _commands.UsesVerbs
                    ? $"Run this on the machines of {members}, which then sets their files aside, and adds them as new nodes: "
                        + _commands.ForMachine("service", "start").Text
                    : $"Do not start {members} from their directories again: they may serve their old slots. With empty directories, they "
                        + "can be added as new nodes.",
            ],
        };
    }

    private string? WhoLoads() => _members.FirstOrDefault(WillLoad) is not { } loading ? null
        : $"{loading.Address} is loading its data, which may be the most recent."
            + (loading.Storage.Fault is { } fault ? $" But {fault}. To go on without it, shut its machine down." : "");

    private static bool WillLoad(ObservedNode member) => member.IsLoading && member.Place != DataPlace.Damaged;

    private string? WhoIsDamaged(ObservedNode heir, string? chosen)
    {
        string waysOn = _commands.IsOnMachine
            ? "Run 'hexad mend' on its machine, with --load-anyway or, before a restore, --start-empty. 'hexad status' prints both ways."
            : "Restore a backup, or start it once with --damaged-files load, which may load wrong values.";
        if (heir.Place == DataPlace.Damaged) return $"The files of {heir.Address} are damaged. {waysOn}";
        if (Damaged is not { } damaged || heir.Address == chosen || heir.Durability!.IsLifeInSync) return null;
        return $"{damaged.Address} may have the most data, but its files are damaged. {waysOn} To go on without its writes, add "
            + $"{_commands.Option("from")} {heir.Address}.";
    }

    private Incident LostVoters()
    {
        string silent = _cluster.Names(_status.Voters.Where(voter => !_cluster.Responds(voter)));
        string story = $"{Shard} serves, but most of its voters do not answer. It can neither elect a primary nor go on without a replica.";
        if (DoesMajorityRespond)
            return new Incident(IncidentKind.LostVoters, story, []) { Refusal = CutOff(_status.Voters.Where(id => id != _newest.Id)) };
        string risk = _absent.Length == 0 ? "" : $", unless {_cluster.Names(_absent)} had replaced it while it was cut off";
        return new Incident(IncidentKind.LostVoters, story,
        [
            new WayOut($"Start {silent}.", "Nothing is lost."),
            new WayOut($"Let {_newest.Address} choose new voters.",
                $"It keeps all its data. Nothing is lost{risk}." + (_status.IsBelowFloor ? $"\n{OnOneDisk}" : ""))
            {
                Orders = [Takeover(_newest)],
            },
        ])
        {
            Refusal = _cluster.WhoHears(_absent),
            MustBeStopped = [.. _absent.Select(_cluster.Name)],
        };
    }

    // The voters still confirm this primary, so no other can exist, and nobody has to vouch that the absent members are stopped.
    private Incident? BelowFloor()
    {
        // A primary that cannot store is an incident of its own, and would accept no write on one disk either.
        if (!_status.IsBelowFloor || _newest.Storage.CannotStore) return null;
        var wait = new FloorWait(_cluster, _newest);
        string story = $"{Shard} serves reads, but accepts no writes: each needs two copies, and it waits for a replica.";
        string newCopy = _commands.UsesVerbs || _cluster.Manager is not null ? "let another machine join."
            : "add one:\n" + _commands.Tool(
                $"add-node NEW-NODE {_cluster.Any} {_commands.Option("slave")} {_commands.Option("master-id")} {_newest.Id}");
        bool endsByItself = wait.CatchingUp.Length > 0;
        string secondCopy = endsByItself ? $"Wait for {wait.CatchingUp} to catch up." : $"Bring a replica back, or {newCopy}";
        return new Incident(IncidentKind.BelowFloor, string.Join('\n', wait.Causes.Prepend(story)),
        [
            new WayOut(secondCopy, "Nothing is lost or put at risk: writes resume by themselves when a replica has caught up."),
            new WayOut($"Let {_newest.Address} accept writes alone.", $"No acknowledged write is lost. {OnOneDisk}")
            {
                Orders = [Takeover(_newest)],
            },
        ])
        {
            // With an open move, the same command would also abandon that move, and the keys of its slots.
            Refusal = _status.OpenMoves > 0 ? SlotIncidents.MovesFirst : null,
            Warnings = endsByItself ? [$"If you answer no, writes resume without that risk once {wait.CatchingUp} has caught up."] : [],
            Afterwards = [$"{_newest.Address} now accepts writes on one disk, so give it a replica soon. It requires "
                + "two copies again as soon as three are in sync."],
        };
    }

    private Incident NoPrimary()
    {
        string story = $"{Shard} has no primary that responds.";
        string? refusal = WhoLoads() ?? (_members.FirstOrDefault(static member => member.Durability!.State == "primary") is { } replaced
            ? $"{replaced.Address} has been replaced, but still acts as the primary. Let it reach the others, or stop it."
            : _cluster.WhoHears(_absent));
        if (refusal is not null || Barred is not { } barred)
        {
            return new Incident(IncidentKind.NoPrimary, story, [])
            {
                Refusal = refusal ?? "It is electing one. If that takes more than some seconds, the logs of its members name the reason.",
            };
        }

        return new Incident(IncidentKind.NoPrimary,
            $"{story} {barred.Address} is in sync, but has cluster-replica-no-failover yes or replica-priority 0.",
        [
            new WayOut($"Let {barred.Address} stand for election.", "Nothing is lost.")
            {
                Orders = [new Order(barred.Address, ["CLUSTER", "FAILOVER", "FORCE"])],
            },
        ]);
    }

    private Incident Stopped(string? chosen)
    {
        var ranking = new DataRanking(_members, _status, IsRecordCurrent);
        ObservedNode heir = _members.FirstOrDefault(member => member.Address == chosen) ?? ranking.Best;
        string[] awaited = [.. _members.SelectMany(static member => member.Durability!.WaitsFor).Distinct()];
        string[] away = [.. awaited.Where(id => !_cluster.Responds(id))];
        List<WayOut> ways = [];
        if (away.Length > 0)
        {
            string kept = ranking.OmitsOne ? "two in-sync members have kept their data" : "an in-sync member has kept its data";
            ways.Add(new WayOut($"Start {_cluster.Names(away)}.", $"Nothing is lost if {kept}: the shard then goes on by itself."));
        }

        foreach (ObservedNode emptied in _members.Where(static member => member.Durability!.HasDataOnlyInLog))
        {
            ways.Add(new WayOut($"Restart {emptied.Address}, and run this command again.",
                "Its append-only file has data that it has dropped from memory, which may be the most recent."));
        }

        ways.Add(new WayOut($"Go on with the data of {heir.Address}.", Effect(heir, ranking)) { Orders = [Takeover(heir)] });
        string[] unheard = [.. awaited.Where(id => _cluster.Responds(id) && (DoesMajorityRespond || _members.Any(m => m.Id == id)))];
        return new Incident(IncidentKind.StoppedShard, string.Join('\n', [$"{Shard} has stopped. {Cause(ranking)}",
            .. _members.Select(ranking.Describe)]), ways)
        {
            Refusal = _cluster.WhoHears(_absent) ?? (unheard.Length > 0 ? CutOff(unheard) : null) ?? WhoIsDamaged(heir, chosen)
                ?? (heir.Address == chosen ? null : WhyUseless(heir) ?? WhyIncomplete(heir)),
            MustBeStopped = [.. _absent.Select(_cluster.Name)],
            Warnings = [.. Warnings(heir, ranking)],
            Losses = heir.Place == DataPlace.Empty ? new SlotIncidents(_cluster, _commands).LossesOf(_newest.ShardSlots) : [],
            RestoreAdvice = RestoreAfterTakeover(heir),
            Afterwards = _absent.Length == 0 ? [] :
                [$"If {_cluster.Names(_absent)} can be started later, do so, and run this command again: it names the files with "
                    + "the writes that were lost."],
        };
    }

    private string? RestoreAfterTakeover(ObservedNode heir)
    {
        if (heir.Place != DataPlace.Empty || _newest.ShardSlots.Count == 0) return null;
        string slots = Layout.Text(_newest.ShardSlots, brackets: false);
        return $"To get the keys back from a backup:\n{new SlotIncidents(_cluster, _commands).Restores(slots)}";
    }

    private string? WhyUseless(ObservedNode heir) => heir.Storage.Fault is not { } fault ? null
        : $"{heir.Address} has the most data, but cannot store: {fault}. Free its disk first, which loses nothing. To go on with another "
        + $"member, add {_commands.Option("from")} HOST:PORT.";

    // After a takeover, such commands are only in a kept file.
    private string? WhyIncomplete(ObservedNode heir) => !heir.Storage.HasFailedReplay ? null
        : $"Commands of the append-only file of {heir.Address} have failed. Fix the cause that its log names, and restart it. "
        + $"To go on without them, add {_commands.Option("from")} {heir.Address}.";

    private string Cause(DataRanking ranking)
    {
        if (_members.Any(ranking.IsComplete) && _members.Where(ranking.IsComplete).All(static member => member.Storage.CannotStore))
            return "No in-sync member that responds can store.";
        if (!_members.Any(ranking.IsComplete) && _members.Any(ranking.MayLag))
            return "It commits by majority, so it needs two in-sync members with their data, and has only one.";
        if (_members.Any(ranking.IsComplete) || _status.WaitsFor.Any(id => !_status.InSync.Contains(id)))
            return $"Too few of its voters answer: {_cluster.Names(_status.Voters)}.";
        return _status.WaitsFor.Count > 0 ? $"Only {_cluster.Names(_status.WaitsFor)} may have all acknowledged writes."
            : "Every in-sync member has restarted, and cannot prove that it has all acknowledged writes.";
    }

    private string Effect(ObservedNode heir, DataRanking ranking)
    {
        string loss = heir != ranking.Best ? $"Writes that it lacks are lost, and {ranking.Best.Address} seems to have more."
            : !IsRecordCurrent
                ? $"Writes that {_cluster.Names(_absent)} acknowledged without it are lost. Nobody who responds knows how many."
            : ranking.IsComplete(heir) ? "No acknowledged write is lost."
            : ranking.IsGuess || Damaged is not null ? "Writes that it lacks are lost."
            : "No member that responds has more. Acknowledged writes that it lacks are lost.";
        if (ranking.MayLag(heir)) loss += "\nIt may lack the last writes, since a majority could commit them without it.";
        if (ranking.MayLag(heir) && Damaged is { } damaged) loss += $" The damaged files of {damaged.Address} may have them, so keep them.";
        return $"This keeps its {heir.Keys} keys. {loss}\nThe other members copy its data, also those that return later. Each first "
            + "saves what it gives up, as kept-*.rdb in its directory, and keeps its append-only file.";
    }

    private IEnumerable<string> Warnings(ObservedNode heir, DataRanking ranking)
    {
        if (ranking.IsGuess && heir == ranking.Best)
        {
            yield return $"The data of the members cannot be compared exactly. {heir.Address} is chosen by the in-sync set, and then by "
                + $"the number of keys. To choose another, add {_commands.Option("from")} HOST:PORT.";
        }

        if (heir.Durability!.TakenSlots is { Length: > 0 } taken)
            yield return $"{heir.Address} deletes its keys of slots {taken}, which others have got. Send it SAVE, and copy its dump first.";
        if (heir.Storage.HasFailedReplay)
        {
            yield return $"{heir.Address} lacks the commands that have failed at its start; its log names them. It keeps the files that "
                + "have them in appendonlydir/kept-*.";
        }

        foreach (ObservedNode older in _members.Where(member => member != heir && member.Keys > 0 && !member.Durability!.KeepsData))
            yield return $"{older.Address} runs a release that does not save the data which it gives up. Copy its directory first.";
    }

    private string CutOff(IEnumerable<string> ids) => $"{_cluster.Names(ids.Where(_cluster.Responds))} respond to this command, but the "
        + "shard does not hear them. Unless they have just started, check the bus ports and cluster-bus-secret. Nothing is lost then.";
}
