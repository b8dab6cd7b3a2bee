using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Web;

/// <summary>Runs CLUSTER REPORT on the nodes that take calls. Others are asked on their client ports.</summary>
public sealed class ReportCalls
{
    private const string AsNode = "report", AsViewer = "report.viewer";
    private const int PatienceMs = 3_000;

    private readonly CallsModule _calls;

    public ReportCalls(NodeState node, ServingModule serving, CallsModule calls)
    {
        _calls = calls;
        calls.Handle(AsNode, call => Run(call, needsLogin: false), passesScripts: true);
        calls.Handle(AsViewer, call => Run(call, needsLogin: true), passesScripts: true);

        void Run(IncomingCall call, bool needsLogin) =>
            new CommandRun(node, serving, call, replies => call.AnswerAtOnce(replies)) { NeedsLogin = needsLogin }.Begin(call.Body);
    }

    /// <summary>Whether a node is asked by calls. Where those need a login, the client port needs fewer rights.</summary>
    internal bool Reaches(ClusterNode peer) => peer.TakesCalls && _calls.Access.NeedsNoLogin && !_calls.IsDeniedBy(peer);

    /// <summary>Without a login, this node asks for itself.</summary>
    internal OpenQuestion Ask(ClusterNode peer, PeerQuestion question)
    {
        var commands = new CommandEncoder();
        if (question.Login is { } login) Add(commands, login);
        Add(commands, question.Command);
        var asked = new Question(question.Login is null ? AsNode : AsViewer, commands.Bytes.ToArray())
        {
            IsRepeatable = true,
            TimeoutMs = PatienceMs,
        };
        return _calls.AskNode(peer, asked, answer => question.Done(Read(answer)));
    }

    private static void Add(CommandEncoder commands, string[] arguments)
    {
        commands.Begin(arguments.Length);
        foreach (string argument in arguments) commands.Add(LosslessUtf8.GetBytes(argument));
    }

    private static ReportAnswer Read(Answer answer)
    {
        if (answer.Error is { } error) return ReportAnswer.Failure(error);
        var replies = new RespReader(answer.Body);
        if (replies.Type == '+') replies.Skip();
        bool isReport = replies.Type == '$';
        string text = Encoding.UTF8.GetString(replies.Text());
        return isReport ? new ReportAnswer(text) : ReportAnswer.Failure(text);
    }
}
