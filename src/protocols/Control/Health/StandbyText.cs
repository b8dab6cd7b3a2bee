using System.Globalization;

namespace Hexad.Control;

/// <summary>What all commands say about the state and the lag of a standby, in the same words.</summary>
public static class StandbyText
{
    /// <summary>The lag from which <c>doctor</c> reports it.</summary>
    public const long LagToleranceMs = 10_000;

    public static string Seconds(long ms) => string.Create(CultureInfo.InvariantCulture, $"{ms / 1000.0:0.000} s");

    /// <summary>What a cluster is now.</summary>
    public static string Role(this CommandText commands, string address, StandbyStatus status) => status.State switch
    {
        StandbyState.None => $"{address} accepts writes.",
        StandbyState.Promoted => $"{address} accepts writes. It was a standby until {commands.Time(status.Stamp)}.",
        StandbyState.Copying =>
            $"{address} is a standby of {status.Source}, and has copied {status.CopiedSlots} of {Layout.SlotCount} slots.",
        StandbyState.Following or StandbyState.Stopped => $"{address} is a standby of {status.Source}, and refuses writes.",
        StandbyState.Importing => $"{address} imports from {status.Source}, and refuses writes.",
        _ when status is { IsSealed: true, IsSuperseded: true } => $"{address} refuses writes, because {status.Successor} has its role.",
        StandbyState.Sealing or StandbyState.Sealed => $"{address} refuses writes, because a switch has begun."
            + (status.Successor.Length > 0 ? $" Its successor is {status.Successor}." : ""),
        _ => $"The shards of {address} differ, because a command was interrupted. {(status.IsWritable ? "Some" : "None")} accept writes.",
    };

    public static string Lag(StandbyStatus status) => status.LagMs is not { } lagMs ? "Lag: unknown"
        : $"Lag: {Seconds(lagMs)}, {(status.LagBytes is { } bytes ? $"{bytes}" : "an unknown number of")} bytes";

    public static string Loss(this CommandText commands, StandbyStatus status) =>
        status is { Stamp: 0, State: StandbyState.Following or StandbyState.Stopped }
            ? "Its shards have the data of different times, so a promotion could leave parts of transactions."
        : status.Stamp == 0 ? "It cannot be promoted before its first copy has caught up, unless you accept that it lacks keys."
        : $"This standby lacks what the source has written after {commands.Time(status.Stamp)}.";

    /// <summary>The command that promotes a standby whose source is lost.</summary>
    public static AdvisedCommand Takeover(this CommandText commands, string address, StandbyStatus status) =>
        commands.ForCluster("promote", address).If(Precondition.GoneForGood, status.Source);

    /// <summary>The command that opens a sealed source whose successor is lost.</summary>
    public static string Reopening(this CommandText commands, string source, string successor) => commands.Tool($"promote {source}"
        + (!commands.UsesVerbs ? $" {commands.Option("no-fence")}"
            : commands.RegionAt(successor) is { } region ? $" {MachineVerbs.Beside} {commands.Word(region.Name)}" : ""));

    /// <summary>Why a cluster neither accepts writes nor keeps up with a source; null if it does one of these.</summary>
    public static Finding? Trouble(string address, StandbyStatus status, CommandText commands)
    {
        if (status.State == StandbyState.Importing && commands.UsesVerbs)
        {
            return Finding.Risk(FindingCode.Importing, "", commands.Role(address, status), "It opens with the cut-over.",
                "To see how far it is: " + commands.ForMachine("status"));
        }

        if (status.State == StandbyState.Importing)
        {
            return Finding.Risk(FindingCode.Importing, "", commands.Role(address, status),
                $"It stays current only while import runs with {commands.Option("follow")}.",
                $"cut over by the same command with {commands.Option("cut-over")} instead. To give the import up, and delete its keys: "
                + commands.ForCluster("import", address, commands.Option("cancel")).If(Precondition.Chosen));
        }

        if (status.IsSealed || status.State == StandbyState.Mixed)
        {
            return Finding.Fault(FindingCode.SwitchUnfinished, "",
                commands.Role(address, status), "It neither takes all writes nor follows a source.",
                Ending(address, status, commands));
        }

        bool isInStep = status is { State: StandbyState.Following, LagMs: < LagToleranceMs, NeedsOperator: false };
        if (!status.IsStandby || isInStep) return null;
        (string why, Remedy remedy) = Cause(address, status, commands);
        // After its first sentence, the node's text has the same advice in other words.
        string detail = status.NeedsNewCopy ? status.Detail.Split(". ")[0] : status.Detail;
        bool hasStopped = status.NeedsOperator || status.State == StandbyState.Stopped;
        return new Finding(hasStopped ? Severity.Fault : Severity.Risk,
            hasStopped ? FindingCode.StandbyStopped : FindingCode.StandbyBehind, "",
            $"The standby {(status.NeedsOperator ? "has stopped" : "is behind")}: {why}"
            + (detail.Length > 0 ? $" ({detail.TrimEnd('.')})." : "."), commands.Loss(status), remedy);
    }

    /// <summary>The words for a <c>standby_cause</c>.</summary>
    public static string Why(string cause) => Cause("", new(StandbyState.Following, false) { Cause = cause }, CommandText.Plain).Why;

    private static Remedy Ending(string address, StandbyStatus status, CommandText commands)
    {
        if (status.Successor.Length == 0) return "run the interrupted command again: standby, switch or promote";
        Argument successor = commands.Quoted(status.Successor);
        if (!status.IsSuperseded) return "finish the switch: " + commands.ForCluster("switch", address, successor);
        return "list the writes that only this side has: " + commands.ForCluster("lost", successor, address)
            + ". Then delete its keys and make it the standby: " + NewCopy(address, successor, commands);
    }

    private static AdvisedCommand NewCopy(string address, Argument source, CommandText commands) =>
        commands.ForCluster("standby", address, source, commands.Option("replace")).If(Precondition.DataUnneeded, address);

    private static (string Why, Remedy Remedy) Cause(string address, StandbyStatus status, CommandText commands)
    {
        AdvisedCommand follow = commands.ForCluster("standby", address, commands.Quoted(status.Source));
        Remedy ifLost = ". If the source is lost for good: " + commands.Takeover(address, status);
        Remedy anew = "it may have the only copy of some writes, so make a backup of it first. Then delete its keys and copy again: "
            + NewCopy(address, commands.Quoted(status.Source), commands);
        return status.Cause switch
        {
            "copying" => ("its first copy has not ended", "wait"),
            "source-unreachable" => ("it cannot read from its source",
                "fix the network or the credentials. If the source has another address, name that: "
                + commands.ForCluster("standby", address, Placeholder.SourceAddress).If(Precondition.AddressChanged, status.Source)
                + ifLost),
            "source-stalled" => ("a shard of the source has stopped, or has an open transaction", $"run {commands.Doctor} on the source"),
            "other-shard" => ("one of its shards does not advance", "bring the nodes of that shard back"),
            "paused" => ("it moves slots", "wait"),
            "stopped" => ("a promotion was begun, and not finished", "run promote again, or let it follow again: " + follow),
            "out-of-memory" => ("it has no memory left", "raise its maxmemory, or add a shard if it is sharded. It goes on by itself"),
            "disk" => ("it cannot store what it receives", "free or enlarge its disks. It goes on by itself"),
            "unsupported" => ("its source has a later release", "upgrade the standby. It goes on by itself"),
            "changes-lost" => ("the source no longer has the changes that it needs", anew),
            "new-era" => ("the source has begun a new stream, as after a takeover", anew),
            "other-source" => ("another cluster answers at the address of its source", "name the right address. If that is it, " + anew),
            "diverged" => ("a change does not fit its data", anew),
            _ => ("it gets or applies changes more slowly than the source makes them",
                "wait. If the lag keeps growing, give it more bandwidth, or more shards if it is sharded"),
        };
    }
}
