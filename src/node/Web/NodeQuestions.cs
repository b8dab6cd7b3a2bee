using System;
using System.Linq;
using System.Text;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Http;

namespace Hexad.Web;

/// <summary>
/// The pages that are about one node, which their parameter <c>node</c> names by its ID: /history.json, /keys.json and /value.json. This
/// node answers for itself, and asks any other with CLUSTER REPORT.
/// </summary>
internal sealed class NodeQuestions(NodeState node, ClusterModule? cluster, WebModule web)
{
    private string[]? NodeLogin => node.Options.MasterAuth is not { Length: > 0 } password ? null
        : node.Options.MasterUser is { Length: > 0 } user ? ["AUTH", user, password] : ["AUTH", password];

    /// <summary>The figures of the last hour. As for all figures, nodes that take no calls are asked as <c>masteruser</c>.</summary>
    public void History(HttpRequest request, Action<WebResponse> respond) => Ask(request, null, ["HISTORY"], web.History.Answer, respond);

    /// <summary>Keys or a value. Other nodes are asked as the viewer.</summary>
    public void Keys(HttpRequest request, Viewer viewer, KeyQuestion question, Action<WebResponse> respond)
    {
        string name = LosslessUtf8.GetString(Encoding.Latin1.GetBytes(viewer.User.Name));
        string[] login = ["AUTH", name, LosslessUtf8.GetString(viewer.Password)];
        string[] arguments = [question.ToString(), LosslessUtf8.GetString(Encoding.Latin1.GetBytes(request.Query))];
        Ask(request, login, viewer.IsLocal ? arguments : [.. arguments, "REMOTE"],
            () => web.Keys.Answer(question, new QueryString(request.Query), viewer.User, viewer.IsLocal), respond);
    }

    private void Ask(HttpRequest request, string[]? login, string[] arguments, Func<ReportAnswer> answerHere, Action<WebResponse> respond)
    {
        string id = new QueryString(request.Query)["node"];
        ClusterNode? member = cluster is { IsStarted: true }
            ? cluster.Machine.Nodes.All.FirstOrDefault(other => !other.InHandshake && other.Id.ToString() == id) : null;
        if (id.Length == 0 || member is { IsMyself: true }) respond(answerHere().ToResponse());
        else if (member is null) respond(ReportAnswer.Failure("NOTFOUND The node is not in the cluster.").ToResponse());
        else if (!member.IsReachable) respond(ReportAnswer.Failure("UNAVAILABLE The address of the node is not known.").ToResponse());
        else
        {
            var question = new PeerQuestion(login, ["CLUSTER", "REPORT", .. arguments], answer => respond(answer.ToResponse()));
            if (login is null && web.Reports!.Reaches(member)) web.Reports.Ask(member, question);
            else web.Calls.Ask(PeerReport.AddressOf(node, member), question with { Login = login ?? NodeLogin });
        }
    }
}
