using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>lost promoted old — lists the changes that the old side has beyond a promotion. It changes nothing.</summary>
public sealed class LostCommand(ClusterRequest request, ClusterLog log)
{
    /// <summary>The fact with the former source's era, and the stamp up to which a promoted cluster has caught up in it.</summary>
    public const string CaughtUpEntry = "manager-caught-up";

    /// <summary>Runs the command; returns the exit code.</summary>
    public int Run(Endpoint promoted, Endpoint former)
    {
        using Side side = new(promoted, request, log), old = new(former, request, log);
        if (side.Open() is not { } status) return 1;
        if (status.State != StandbyState.Promoted)
            return log.Fail($"{side} is no promoted standby. {log.Commands.Role($"{side}", status)}");
        if (old.Open() is not { } oldStatus || old.Changes() is not { } changes || side.Changes() is not { } own) return 1;
        // The old side may have come back by a takeover, which has ended the era.
        string? present = InfoText.Field(changes, "changes_stream");
        bool hasEnded = present != status.SourceStream;
        ChangeStream stream = old.Stream($"{status.SourceStream}:arguments{(hasEnded ? ":ended" : "")}");
        long stamp = Math.Max(status.Stamp, CaughtUpStampOf(side, status));
        string start = $"{stamp + 1}";
        if (hasEnded && (present is null || stream.Between(start, "+", pageCount: 1).FirstOrDefault() is { IsError: true }))
        {
            return log.Fail(
                $"{old} does not have the stream {status.SourceStream}, which {side} has followed. It is another cluster, or its "
                + $"history has been deleted. {log.Commands.Role($"{old}", oldStatus)}");
        }

        log.Step($">>> The changes of {old} after {TimeText.Of(stamp)}: time, database and command");
        long count = 0;
        IEnumerable<Reply> pages = !hasEnded ? stream.UntilNow(start)
            : stream.Between(start, "+").Concat(old.Stream($"{present}:arguments").UntilNow("-"));
        foreach (Reply page in pages)
        {
            if (page.IsError) return log.Fail($"The list is not complete, so {old} may have the only copy of further writes.");
            foreach (Reply entry in page.Elements) Print(entry);
            count += page.Elements.Count;
        }

        CompareSettings(side, old);
        if (oldStatus.IsWritable) log.Warn($"[WARNING] {old} still accepts writes, so the list can grow.");
        string backUp = $"Make a backup of {old} before you delete its data.";
        if (hasEnded) log.Line($"Its stream has a new name, as after a takeover. Writes from before that may be missing here. {backUp}");
        StreamOrigin origin = status.OriginOf(InfoText.Field(own, "changes_stream"));
        if (origin == StreamOrigin.LaterEvent)
            log.Warn($"[WARNING] {side} has begun a new stream since, as after a takeover, and may lack earlier writes too. {backUp}");
        if (origin == StreamOrigin.ForcedPromotion)
            log.Warn($"[WARNING] {side} was promoted by force. It may have some of these {count} changes, and lack older keys. {backUp}");
        else log.Good($"[OK] {old} has {count} changes that {side} lacks.");
        log.Line($"To make it the standby, which deletes all its data: "
            + log.Commands.Tool($"standby {old} {side} {log.Option("replace")}"));
        return 0;
    }

    // Releases without that command cannot catch up either.
    private static long CaughtUpStampOf(Side side, StandbyStatus status) =>
        side.Node!.TryRequest(out Reply facts, out _, "CLUSTER", "FACTS", "COPY", CaughtUpEntry)
        && facts.Find(CaughtUpEntry)?.Text.Split(' ') is [var era, var stamp] && era == $"{StandbyStatus.EraOf(status.SourceStream)}"
            ? CNumber.Integer(stamp) : 0;

    // The log has no changes of users and options.
    private void CompareSettings(Side side, Side old)
    {
        if (SideComparison.Of(side.Node!, old.Node!, out string fault) is not { } difference)
        {
            log.Note($"*** The users and options of the two sides cannot be compared: {fault}");
            return;
        }

        if (difference.UserNames.Length > 0) log.Warn($"[WARNING] {difference.UsersFinding.ToLine()}");
        if (difference.OptionNames.Length > 0) log.Warn($"[WARNING] {difference.OptionsFinding.ToLine()}");
    }

    private void Print(Reply entry)
    {
        (string id, Reply fields) = (entry.Elements[0].Text, entry.Elements[1]);
        string time = TimeText.Of(CNumber.Integer(id));
        long database = CNumber.Integer(fields.Find("db")!.Text);
        string command = string.Join(' ', fields.Elements.Chunk(2)
            .Where(static pair => pair[0].Text == "command" || pair[0].Text.StartsWith("arg", StringComparison.Ordinal))
            .Select(static pair => pair[0].Text == "command" ? pair[1].Text.Split('|')[0] : QuotedText.Quote(pair[1].Bytes)));
        (string kind, string? slot) = (fields.Find("event")!.Text, fields.Find("slot")?.Text);
        if (request.Json)
            log.Report.Results.Add([("id", id), ("time", time), ("event", kind), ("db", database), ("slot", slot), ("command", command)]);
        else log.Line($"{time} {database} {command}{(slot is not null ? $" # in slot {slot}" : kind != "write" ? $" # {kind}" : "")}");
    }
}
