using System.Text;
using Hexad.Clustering;
using Hexad.Commands;
using Hexad.Migration;
using Hexad.Serving;
using Hexad.Wire.Http;

namespace Hexad.Web;

/// <summary>CLUSTER REPORT, with which the dashboard of one node asks the others.</summary>
public static class ReportCommand
{
    [Command("CLUSTER|REPORT", arity: -2, Flags.Admin | Flags.Loading | Flags.Stale, Group.Cluster, since: "8.4.0",
        syntax: "[part:(HISTORY | KEYS keys-query | VALUE value-query)] [REMOTE]",
        Tips = "nondeterministic_output",
        Summary = "Returns what the dashboard shows about this node, in JSON.", Complexity = "O(1)")]
    public static void Report(
        ref CommandContext call, Session session, NodeState node, ServingModule serving, ClusterModule? cluster,
        SlotMigrations? slotMigrations, WebModule web)
    {
        ReportAnswer answer = call.Count != 2 ? Part(call, session, web)
            : new ReportAnswer(RedactedReport.For(session.User, NodeReport.Of(node, serving, cluster, slotMigrations, web)));
        if (answer.Json is { } json) call.Reply.Bulk(Encoding.UTF8.GetBytes(json));
        else call.Reply.Error(Encoding.UTF8.GetBytes(answer.Error));
    }

    // REMOTE: the node that asks has a viewer on another machine, who must not get what protected mode grants to this connection.
    private static ReportAnswer Part(in CommandContext call, Session session, WebModule web)
    {
        if (call.Count == 3 && call.IsKeyword(2, "HISTORY"u8)) return web.History.Answer();
        KeyQuestion? question = call.IsKeyword(2, "KEYS"u8) ? KeyQuestion.Keys : call.IsKeyword(2, "VALUE"u8) ? KeyQuestion.Value : null;
        bool isRemote = call.Count == 5 && call.IsKeyword(4, "REMOTE"u8);
        if (question is null || (call.Count != 4 && !isRemote)) return ReportAnswer.Failure("ERR syntax error");
        if (call[3].Length > HttpRequest.MaxBytes) return ReportAnswer.Failure("ERR The query is too long.");
        return web.Keys.Answer(question.Value, new QueryString(Encoding.Latin1.GetString(call[3])), session.User, isLocal: !isRemote);
    }
}
