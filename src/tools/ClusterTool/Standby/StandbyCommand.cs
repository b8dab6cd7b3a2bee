using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;
using Hexad.Core;

namespace Hexad.ClusterTool;

/// <summary>
/// standby host:port source — makes an empty durable cluster the standby of another, and waits for its first copy. The nodes finish that
/// copy by themselves. On a standby of that source, the command only changes the address.
/// </summary>
public sealed class StandbyCommand(ClusterRequest request, ClusterLog log)
{
    private const int PollEveryMs = 100;

    /// <summary>Raised whenever this command sees the first copy run without an obstacle.</summary>
    public event Action? Copying;

    /// <summary>
    /// The same for a program that runs at each upgrade. It leaves a cluster alone that has changed its role since, or follows that
    /// address already, since the source may be lost.
    /// </summary>
    public int Ensure(Endpoint node, Endpoint source)
    {
        using var side = new Side(node, request, log);
        if (side.Open() is not { } status) return 1;
        bool isDue = status.State switch
        {
            StandbyState.None or StandbyState.Copying => true,
            StandbyState.Mixed => status.Stamp == 0,
            StandbyState.Following => Endpoint.TryParse(status.Source, out Endpoint present) && present != source,
            _ => false,
        };
        if (isDue) return Run(node, source);
        log.Line(log.Commands.Role($"{side}", status));
        return 0;
    }

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint node, Endpoint source)
    {
        using ClusterMap? map = ClusterMap.Load(node, log, request.Credentials);
        if (map is null) return 1;
        if (map.IsUnformed || !map.Masters.Where(static master => master.Slots.Count > 0).All(DurableShards.IsOn))
        {
            return Stop("A standby must be a durable cluster: " + log.Commands.Tool(map.IsUnformed
                ? $"create HOST:PORT HOST:PORT HOST:PORT {log.Option("durable")}" : $"durability {map.Nodes[0].Address} on"));
        }

        using var side = new Side(node, request, log);
        if (side.Open() is not { } status) return 1;
        if (!side.AskStandby(out Reply described, "DESCRIBE", source.Host, $"{source.Port}"))
            return Stop("The standby cannot read its source.");
        if (side.Nodes(source) is not { } nodes) return 1;
        foreach (Finding finding in SideFindings.OfMembers(nodes))
        {
            // A new address must not have to wait for that.
            if (!status.IsStandby || request.Replace) return Stop(finding.ToLine());
            log.Warn($"[WARNING] {finding.ToLine()}");
        }

        if (Prepare(map, side, status, described, source) is not { } plan) return 1;
        bool isOpen = plan.Steps.Count == 0 && status.IsWritable;
        // Keys that clients write meanwhile are deleted too.
        string[] how = request.Replace && isOpen ? ["FORCE"] : [];
        List<Step> steps =
        [
            .. plan.Steps,
            new Step("follow", $"Let {side} refuse writes, and follow {source}", StandbySteps.Follow($"{side}", $"{source}", how))
            {
                Facts = [("node", $"{side}"), ("source", $"{source}")],
            },
            new PlanStep("copy", "Wait until it has all keys, and can be promoted", () => EndLosses(side) && AwaitCopy(side)),
        ];
        foreach (Step step in steps) log.Line(step.Text);
        int exitCode = new PlanRun(request, log) { Perform = side.Perform }.Run(plan with { Steps = steps, IsShown = true });
        if (exitCode != 0 || request.DryRun) return exitCode;
        if (side.Status() is not { } now) return 1;
        log.Report.Results.Add(now.Facts);
        log.Good($"[OK] {log.Commands.Role($"{side}", now)} {StandbyText.Lag(now)}");
        log.Line((log.Commands.UsesVerbs ? "Options are not copied. To compare them and the users: "
            : "Users and options are not copied, but later changes of users follow. To compare them: ")
            + log.Commands.Tool($"doctor {side}"));
        return 0;
    }

    // The copy brings the keys of all slots, also of those that a recovery has emptied and closed.
    private static bool EndLosses(Side side) => side.Node!.TryAskFacts(KeyLoss.Entry, out Dictionary<string, string> entries)
        && (entries.Count == 0 || side.Ask(out _, "CLUSTER", "FACTS", "AMEND", "DEL", KeyLoss.Entry));

    /// <summary>The steps before the cluster can follow; null after a refusal, which is printed.</summary>
    private Plan? Prepare(ClusterMap map, Side side, StandbyStatus status, Reply source, Endpoint address)
    {
        bool hasRead = status.SourceStream == source.Find("stream")?.Text;
        bool changesOnlyAddress = hasRead && status.State == StandbyState.Following && !request.Replace;
        if (WhyCannotFollow(map, source, side.Changes(), changesOnlyAddress) is { } obstacle) return Refuse(obstacle);
        bool isResumed = hasRead && (status.IsStandby || status.State == StandbyState.Mixed);
        // A shard that still accepts writes may have got keys, and then refuses to follow.
        bool mayBeStuck = status.NeedsNewCopy || status.State == StandbyState.Mixed;
        if (isResumed && !(mayBeStuck && request.Replace))
        {
            if (request.Replace) log.Note($"*** {side} can go on following, so its keys stay. For a new copy, promote it first.");
            return new Plan([]);
        }

        long[] counts = [.. map.Masters.Select(KeyCount)];
        if (counts.Contains(-1) || GroupState.Of(map.Nodes[0]) is not { } own) return null;
        bool mustEmpty = counts.Sum() > 0 || status.State is not (StandbyState.None or StandbyState.Promoted);
        if (mustEmpty && !request.Replace)
        {
            string loss = $"{log.Commands.Role($"{side}", status)} It has {counts.Sum()} keys, which may be the only copy.";
            string replace = log.Option("replace");
            // The command that forms a cluster has no such option.
            if (request.StandbyOf is not null)
                return Refuse($"{loss} To replace them: {log.Commands.Tool($"standby {side} {address} {replace}")}");
            log.Fail(LossCheck.Decline(log, LossCode.KeysReplaced, $"{loss} A new copy would replace them. Nothing was changed.", replace));
            return null;
        }

        if (mustEmpty && hasRead && status is { IsWritable: true, Stamp: > 0 })
            log.Warn($"[WARNING] {side} was promoted in place of this source, which lacks all that clients have written to it since.");
        if (!KeyGroups.TryParse(source.Find("key-groups")?.Text ?? "", out KeyGroups? groups, out string? error))
            return Refuse($"{error}.");
        if (!groups.Equals(own.Groups)) log.Note($"*** {side} will take the key groups of its source: '{groups}'.");
        if (!mustEmpty) return new Plan([]);
        log.Warn($"[WARNING] Until the new copy has ended, {side} cannot be promoted, and the source has the only copy of the data.");
        var empty = new Step("empty", $"Delete the {counts.Sum()} keys of {side}",
            StandbySteps.Follow($"{side}", $"{address}", status.IsStandby ? "REPLACE" : "FORCE"));
        // A standby that has only fallen behind has no write that its source lacks.
        bool keeps = counts.Sum() > 0 && !request.NoKeep && !(hasRead && status.IsStandby);
        var keep = new PlanStep("keep", $"Save the keys of {side} as kept-* files", () => new KeptKeys(map, side, log).Save(status));
        return new Plan(keeps ? [keep, empty] : [empty]) { Question = $"Delete all data of {side}? (type 'yes' to accept): " };
    }

    // FOLLOW refuses these too, but only after the keys are gone.
    private string? WhyCannotFollow(ClusterMap map, Reply source, string? changes, bool changesOnlyAddress)
    {
        ClusterNode node = map.Nodes[0];
        if (map.Missing.FirstOrDefault(static view => view.Slots.Count > 0) is { } silent) return map.WhyMissing(silent, log.Commands);
        // A sealed source calls itself a standby too, but still has the log with its last changes.
        if (source.Find("standby")?.Integer == 1 && !(changesOnlyAddress && source.Find("era")?.Integer > 0))
            return "The source is a standby itself. Name the standby first, and then the cluster that accepts writes.";
        if (source.Find("era")?.Integer is null or 0)
        {
            return $"The source needs its change log{(log.Commands.UsesVerbs ? ". Run this on one of its machines" : "")}: "
                + log.Commands.Tool("changes SOURCE-NODE on");
        }

        if (changes is null) return "The standby does not respond.";
        if (source.Find("stream")?.Text == InfoText.Field(changes, "changes_stream")) return "Both addresses lead to the same cluster.";
        if (source.Find("sharded")?.Integer == 1 ? node.IsSingleShard : map.Masters.Count(static it => it.Slots.Count > 0) > 1)
            return "Either both sides are single shards (cluster-single-shard yes), or neither is.";
        long databases = source.Find("databases")?.Integer ?? 1;
        return node.Databases() is { } count && count != databases ? $"The source has {databases} databases, and this cluster has {count}."
            : null;
    }

    private static long KeyCount(ClusterNode master) => master.Ask(out Reply info, "INFO", "keyspace")
        ? InfoText.Databases(info.Text).Sum(database => InfoText.KeyCount(info.Text, database, "keys")) : -1;

    private bool AwaitCopy(Side side)
    {
        var progress = new Progress(log, "slots", Layout.SlotCount);
        (long slots, long bytes, long leastLagMs, long since) = (0, 0, long.MaxValue, Ambient.Timestamp);
        for (; side.Status() is { } status; Ambient.Sleep(PollEveryMs))
        {
            // A copy that begins anew, after a failover, counts slots and bytes again.
            if (status.CopiedSlots != slots || status.CopiedBytes != bytes || status.LagMs < leastLagMs) since = Ambient.Timestamp;
            if (status.Cause is "copying" or "catching-up") Copying?.Invoke();
            progress.Advance(status.CopiedSlots - slots);
            (slots, bytes, leastLagMs) = (status.CopiedSlots, status.CopiedBytes, Math.Min(leastLagMs, status.LagMs ?? leastLagMs));
            if (status is { State: StandbyState.Following, Stamp: > 0, LagMs: not null, NeedsOperator: false }) return true;
            if (!status.NeedsOperator && Ambient.Elapsed(since).TotalSeconds < request.PatienceSeconds) continue;
            log.Bad($"[ERR] {log.Commands.Role($"{side}", status)} {StandbyText.Trouble($"{side}", status, log.Commands)?.ToLine()}\n"
                + "To go on waiting, run this command again.");
            break;
        }

        return false;
    }

    private Plan? Refuse(string text)
    {
        Stop(text);
        return null;
    }

    private int Stop(string text)
    {
        log.Bad($"[ERR] {text}\nNothing was changed.");
        return 1;
    }
}
