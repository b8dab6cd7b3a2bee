using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>
/// changes host:port on | off | purge TIME — switches the log of changes for every shard, or deletes its history before a time. After an
/// interruption or an error it can be repeated.
/// </summary>
public sealed class ChangesCommand(ClusterRequest request, ClusterLog log)
{
    private const long DefaultAgeMs = 24 * 3_600_000L, DefaultBytes = 1L << 30;

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint endpoint, string[] arguments)
    {
        string action = arguments[0].ToLowerInvariant();
        if ((action, arguments.Length) is not (("on" or "off", 1) or ("purge", 2)))
            return log.FailUsage(
                $"The log of changes is switched on or off, or purged before a time, not '{string.Join(' ', arguments)}'.");
        long? before = action == "purge" ? TimeText.UnixMsOf(arguments[1]) : 0;
        if (before is null) return log.FailUsage($"'{arguments[1]}' is no time. It can be {TimeText.Forms}.");
        if (FaultOfLimits() is { } fault) return log.FailUsage(fault);

        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null || !StandbyGuard.IsWritable(map, log)) return 1;
        string[] silent = [.. map.Missing.Where(view => action == "on" || !view.IsSlave).Select(static view => $"{view.Host}:{view.Port}")];
        if (silent.Length > 0) return Stop($"These nodes do not respond: {string.Join(", ", silent)}. Start them first.");
        Dictionary<ClusterNode, string> states = [];
        foreach (ClusterNode node in map.Nodes)
        {
            if (!node.Ask(out Reply info, "INFO", "changes", "persistence", "durability")) return 1;
            states[node] = info.Text;
        }

        ClusterNode[] logging = [.. map.Masters.Where(node => InfoText.Number(states[node], "changes_enabled") == 1)];
        if (action != "on" && logging is [var first, ..]
            && !LossCheck.Passes(request, log, [.. GapsOf(states[first], action == "off" ? long.MaxValue : before.Value)])) return 1;
        return action == "on" ? SwitchOn(map, states, logging)
            : action == "off" ? SwitchOff(logging)
            : Purge(logging, before.Value);
    }

    /// <summary>Runs a command that forms a cluster of the listed nodes, and then switches the log on if the request asks for it.</summary>
    public int After(Func<int> command)
    {
        if (!request.LogsChanges) return command();
        if (FaultOfLimits() is { } fault) return log.FailUsage(fault);
        int exitCode = command();
        if (exitCode != 0 || request.DryRun) return exitCode;
        if (!Endpoint.TryParse(request.Arguments[0], out Endpoint first)) return 1;
        using ClusterMap? map = ClusterMap.Load(first, log, request.Credentials);
        if (map is null) return 1;
        // Both regions have the same values in the chart, and either can be the standby.
        if (!StandbyGuard.RefusesWrites(StandbyGuard.Witness(map))) return Run(first, ["on"]);
        log.Note("*** The log of changes stays as it is, since this cluster is a standby or in the middle of a switch.");
        return 0;
    }

    /// <summary>The step that gives the stream a new name and keeps its limits; none while the log is off.</summary>
    public PlanStep[] NewEra(ClusterMap map)
    {
        (ClusterNode Node, string State)[] logging = [.. map.Masters
            .Select(static node => (Node: node, State: node.TryRequest(out Reply info, out _, "INFO", "changes") ? info.Text : ""))
            .Where(static it => InfoText.Number(it.State, "changes_enabled") == 1)];
        return logging.Length == 0 ? [] : [new PlanStep("changes", "Give the stream of changes a new name", Begin)];

        bool Begin()
        {
            // An era can be read only as far as all shards have closed their stamps, which an idle one does only for a reader.
            string stream = InfoText.Field(logging[0].State, "changes_stream")!;
            if (!logging[0].Node.TryRequest(out _, out string fault, "XREAD", "STREAMS", stream, "$"))
                log.Warn($"*** A backup that is behind may be unable to read the last changes of {stream}: {fault}");
            long era = Math.Max(logging.Max(static it => EraOf(it.State)) + 1, Ambient.UnixMs);
            if (!logging.All(it => it.Node.Do("CLUSTER", "CHANGES", "ON", $"{era}", InfoText.Field(it.State, "changes_max_age_ms")!,
                InfoText.Field(it.State, "changes_max_bytes")!))) return false;
            log.Note($"*** The stream of changes is __changes__:{era} now. Its readers get an error, and have to start anew.");
            if (logging.Any(static it => LagCommand.HasStandby(it.State)))
                log.Warn($"*** The standby stops, and needs a new copy. This says how{(log.Commands.UsesVerbs ? ", on the standby" : "")}: "
                + log.Commands.Tool("lag STANDBY-NODE"));
            return true;
        }
    }

    private string? FaultOfLimits() =>
        request.MaxAge is { } age && TimeText.DurationMsOf(age) is null ? $"'{age}' is no age such as 90m, 24h or 7d."
        : request.MaxSize is { } size && BytesOf(size) is null ? $"'{size}' is no size such as 500mb or 10gb."
        : null;

    private static long? BytesOf(string text)
    {
        int shift = text.Length < 3 ? 0 : text[^2..].ToLowerInvariant() switch { "kb" => 10, "mb" => 20, "gb" => 30, "tb" => 40, _ => 0 };
        return long.TryParse(shift == 0 ? text : text[..^2], NumberStyles.None, CultureInfo.InvariantCulture, out long count)
            && count > 0 && count <= 1L << (50 - shift) ? count << shift : null;
    }

    private static long EraOf(string state) =>
        long.Parse(InfoText.Field(state, "changes_stream")!.Split(':')[1], CultureInfo.InvariantCulture);

    private int SwitchOn(ClusterMap map, Dictionary<ClusterNode, string> states, ClusterNode[] logging)
    {
        string Where(Func<ClusterNode, bool> holds) => string.Join(", ", map.Nodes.Where(holds).Select(static node => node.Address));
        bool IsShard(ClusterNode node) => !node.IsReplica && (node.Slots.Count > 0 || logging.Contains(node));
        if (Where(node => InfoText.Field(states[node], "changes_enabled") is null) is [_, ..] others)
            return Stop($"These nodes are other servers, without the log of changes: {others}. Upgrade them to Hexad first.");
        if (Where(node => InfoText.Number(states[node], "aof_enabled") == 0) is [_, ..] unlogged)
            return Stop($"The log of changes is the append-only file, so these nodes need appendonly yes: {unlogged}.");
        if (Where(node => IsShard(node) && node.TryAskDurability(out DurabilityStatus? it) && it is not { IsOn: true }) is [_, ..])
            return Stop($"The log of changes needs durable shards: {log.Commands.Tool($"durability {map.Nodes[0].Address} on")}.");

        string? present = logging.Select(node => states[node]).MaxBy(EraOf);
        // A shard without the log may have lost it with its data, and readers must learn of that.
        long era = present is null ? 0 : EraOf(present);
        if (map.Nodes.Where(IsShard).Except(logging).Any()) era = Math.Max(era + 1, Ambient.UnixMs);
        long ageMs = TimeText.DurationMsOf(request.MaxAge ?? "")
            ?? (present is null ? DefaultAgeMs : InfoText.Number(present, "changes_max_age_ms"));
        long bytes = BytesOf(request.MaxSize ?? "") ?? (present is null ? DefaultBytes : InfoText.Number(present, "changes_max_bytes"));
        log.Line($"Each node keeps files that a rewrite has replaced for {TimeSpan.FromMilliseconds(ageMs).TotalHours:0.##} hours, "
            + $"and up to {bytes / (double)(1 << 20):0.##} MB.");
        log.Note("While the log is on, these are refused: " + (map.Nodes[0].IsSingleShard ? "" : "SWAPDB, ")
            + "appendonly no, switching durability off, and other servers as replicas.");
        return Apply(Steps(map.Nodes.Where(IsShard), "Switch the log of changes on", "ON", $"{era}", $"{ageMs}", $"{bytes}"),
            $"The log of changes is on. Its stream is __changes__:{era}");
    }

    private int SwitchOff(ClusterNode[] logging) => Apply(
        Steps(logging, "Switch the log of changes off", "OFF") with { Question = logging.Length == 0 ? null : "Delete the whole history?" },
        "The log of changes is off.");

    // What the readers lose with the history before a time.
    private IEnumerable<Loss> GapsOf(string changes, long beforeMs)
    {
        if (LagCommand.HasStandby(changes) && InfoText.Number(changes, "changes_standby_position") < beforeMs)
            yield return Gap("A standby still needs this history. It will stop, and follow again only after a new copy of all keys.");
        if (InfoText.Field(changes, "changes_backup_position") is { } position && CNumber.Integer(position.Split('-')[0]) + 1 < beforeMs)
            yield return Gap("The continuous backup has not read up to that time. It will have a gap until its next snapshot.");

        Loss Gap(string description) => new(LossCode.HistoryNotRead, description, log.Option("accept-gap"), request.AcceptGap);
    }

    private int Purge(ClusterNode[] logging, long before)
    {
        if (logging.Length == 0) return Stop("The log of changes is off.");
        Plan plan = Steps(logging, "Purge the log of changes", "PURGE", $"{before}");
        return Apply(plan with { Question = $"Delete the history before {TimeText.Of(before)}, and the rest of the files that have it?" },
            $"No change before {TimeText.Of(before)} is served. Each node deletes its files half a minute after it has rewritten them.");
    }

    private Plan Steps(IEnumerable<ClusterNode> primaries, string text, params string[] words) => new(
    [
        .. primaries.Select(primary => new PlanStep("changes", $"{text} for the shard of {primary.Address}", () => Send(primary, words))
        {
            Facts = [("node", primary.Address), ("id", primary.Id), ("mode", words[0].ToLowerInvariant())],
        }),
    ]);

    private bool Send(ClusterNode primary, string[] words)
    {
        if (primary.TryRequest(out _, out string fault, ["CLUSTER", "CHANGES", .. words])) return true;
        log.Bad($"[ERR] Node {primary.Address}: {fault}\nShards that have been changed stay so. To go on, run the command again.");
        return false;
    }

    private int Apply(Plan plan, string result)
    {
        int exitCode = new PlanRun(request, log).Run(plan);
        if (exitCode == 0 && !request.DryRun) log.Good($"[OK] {result}");
        return exitCode;
    }

    private int Stop(string text)
    {
        log.Bad($"[ERR] {text} Nothing was changed.");
        return 1;
    }
}
