using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.SharedFacts;

/// <summary>CLUSTER FACTS: the entries that tools keep in the shared document.</summary>
public static class EntryCommand
{
    [Command("CLUSTER|FACTS", arity: -3, Flags.Admin | Flags.Stale | Flags.Loading | Flags.NoScript | Flags.NoMulti, Group.Cluster,
        since: "8.4.0", syntax: "action:(GET | COPY | AMEND | FENCE | PAUSE | LOST | OPEN) [argument+]",
        Summary = "Returns the entries that tools have stored for the whole cluster, or changes them if they have the expected values.",
        Complexity = "O(N) where N is the size of all entries and shared settings.")]
    public static void Facts(
        ref CommandContext call, Session session, ServingModule serving, ClusterModule? cluster, CallsModule? calls, FactsModule? facts)
    {
        var arguments = new string[call.Count - 3];
        long bytes = 0;
        for (int i = 3; i < call.Count; i++)
        {
            serving.Dispatcher.Hide(i);
            bytes += call[i].Length;
        }

        if (!ClusterCommands.IsReady(ref call, cluster, out _)) return;
        if (bytes > 2 * SharedDocument.MaxBytes)
        {
            call.Reply.Error(DocumentShares.TooLarge);
            return;
        }

        for (int i = 3; i < call.Count; i++) arguments[i - 3] = Encoding.Latin1.GetString(call[i]);
        if (call.IsKeyword(2, "PAUSE"u8))
        {
            Pause(ref call, session, serving.State, facts!.Pauses, arguments);
            return;
        }

        if (call.IsKeyword(2, "LOST"u8))
        {
            AnnounceLosses(ref call, session, serving.State, facts!, arguments);
            return;
        }

        if (call.Count == 3 && call.IsKeyword(2, "OPEN"u8))
        {
            Open(ref call, session, serving.State, facts!);
            return;
        }

        // FENCE name line. Its read brings this node's copy up to date, which closes the connections of earlier claims.
        bool isFence = call.IsKeyword(2, "FENCE"u8) && arguments.Length == 2;
        bool isLocal = call.IsKeyword(2, "COPY"u8);
        bool isRead = isFence || ((isLocal || call.IsKeyword(2, "GET"u8)) && arguments.Length <= 1);
        string prefix = SharedDocument.ToolPrefix + arguments.FirstOrDefault();
        Amendment? amendment = isRead ? new Amendment() : call.IsKeyword(2, "AMEND"u8) ? Parse(arguments) : null;
        if (amendment is null) call.Reply.Error(ErrorReplies.Syntax);
        else if (WhyNot(session, serving.State, isRead ? [prefix] : [.. amendment.Values.Keys, .. amendment.IfValues.Keys], isRead)
            is { } refusal) call.Reply.Error(refusal);
        else if (isLocal) List(call.Reply, facts!.Document, prefix);
        else
        {
            session.Wait();
            calls!.Soon(() => facts!.Amend(amendment, amended => session.EndWait(reply =>
            {
                if (isFence) reply.Integer(facts.Fences.TrySet(session, prefix, arguments[1]) ? 1 : 0);
                else if (isRead) List(reply, amended.Document, prefix);
                else reply.Integer(amended.HasFitted ? 1 : 0);
            }), error => session.EndWait(reply => reply.Error(error))));
        }
    }

    /// <summary>Why a client may not use these entries, or null. All but the manager's may have secrets that give any right.</summary>
    public static string? WhyNot(Session session, NodeState node, IEnumerable<string> entries, bool isRead) =>
        (session.Flags & SessionFlags.Unconfirmed) != 0 ? Refusals.IsUnconfirmed
        : entries.All(static name => name.StartsWith(SharedDocument.ToolPrefix + "manager", StringComparison.Ordinal)) ? null
        : FactsCommands.WhyNoRightToUsers(session, node, isRead);

    // PAUSE [milliseconds | NONE [name] | (POPS | ALL) name pattern*]
    // It needs the same right as the record of an operation, but also works before the node admits clients.
    private static void Pause(ref CommandContext call, Session session, NodeState node, PauseOrders pauses, string[] arguments)
    {
        // Without an argument, it replies whether the last pause with a duration still holds.
        if (arguments is []) call.Reply.Integer(pauses.IsPausedLocally ? 1 : 0);
        else if (FactsCommands.WhyNoRightToUsers(session, node, false) is { } refusal) call.Reply.Error(refusal);
        else if (arguments is [var digits] && int.TryParse(digits, out int durationMs) && durationMs >= 0)
        {
            pauses.PauseLocally(durationMs);
            call.Reply.Ok();
        }
        else if (arguments.Length <= 2 && call.IsKeyword(3, "NONE"u8))
        {
            pauses.ResumeForTool(arguments.ElementAtOrDefault(1));
            call.Reply.Ok();
        }
        else if (arguments is [_, var name, .. var rest] && (call.IsKeyword(3, "ALL"u8) || call.IsKeyword(3, "POPS"u8)))
        {
            string[] patterns = [.. rest.Select(static it => LosslessUtf8.GetString(Encoding.Latin1.GetBytes(it)))];
            if (pauses.PauseForTool(name, call.IsKeyword(3, "ALL"u8) ? PauseStage.All : PauseStage.Pops, patterns) is { } former)
                call.Reply.Integer(former == PauseStage.None ? 1 : 0);
            else call.Reply.Error($"ERR A node keeps at most {PauseOrders.MaxToolPauses} pauses of unfinished restores");
        }
        else call.Reply.Error(ErrorReplies.Syntax);
    }

    // LOST losses, with the rights of PAUSE.
    private static void AnnounceLosses(ref CommandContext call, Session session, NodeState node, FactsModule facts, string[] arguments)
    {
        if (arguments is not [var entry] || KeyLoss.AllIn(entry).ToArray() is not [_, ..] losses) call.Reply.Error(ErrorReplies.Syntax);
        else if (FactsCommands.WhyNoRightToUsers(session, node, false) is { } refusal) call.Reply.Error(refusal);
        else
        {
            facts.Closings.Announce(losses);
            call.Reply.Ok();
        }
    }

    // A region that has restarted takes writes without an answer from its standby. It has the rights of PAUSE.
    private static void Open(ref CommandContext call, Session session, NodeState node, FactsModule facts)
    {
        if (FactsCommands.WhyNoRightToUsers(session, node, false) is { } refusal) call.Reply.Error(refusal);
        else
        {
            facts.OpenRegion();
            call.Reply.Ok();
        }
    }

    // (SET name value | DEL name | IF name value | IFNOT name)+
    private static Amendment? Parse(string[] arguments)
    {
        var amendment = new Amendment();
        for (int i = 0; i < arguments.Length;)
        {
            (Dictionary<string, string?>? entries, int count) = arguments[i].ToUpperInvariant() switch
            {
                "SET" => (amendment.Values, 3),
                "DEL" => (amendment.Values, 2),
                "IF" => (amendment.IfValues, 3),
                "IFNOT" => (amendment.IfValues, 2),
                _ => (null, 0),
            };
            if (entries is null || i + count > arguments.Length
                || !entries.TryAdd(SharedDocument.ToolPrefix + arguments[i + 1], count == 3 ? arguments[i + 2] : null)) return null;
            i += count;
        }

        return arguments.Length > 0 ? amendment : null;
    }

    private static void List(ReplyWriter reply, SharedDocument document, string prefix)
    {
        (string Name, string Value)[] entries = [.. document.Under(prefix)];
        reply.Map(entries.Length);
        foreach ((string rest, string value) in entries)
        {
            reply.Bulk(Encoding.Latin1.GetBytes(prefix[SharedDocument.ToolPrefix.Length..] + rest));
            reply.Bulk(Encoding.Latin1.GetBytes(value));
        }
    }
}
