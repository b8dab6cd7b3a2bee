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
    private const string Topic = "report";
    private const int PatienceMs = 3_000;

    private readonly CallsModule _calls;

    public ReportCalls(NodeState node, ServingModule serving, CallsModule calls)
    {
        _calls = calls;
        calls.Handle(Topic, Run, passesScripts: true);

        void Run(IncomingRpc call) => new CommandRun(node, serving, call, replies => call.RespondAtOnce(replies)).Begin(call.Body);
    }

    /// <summary>Whether a node is asked by calls. Where those need a login, the client port needs fewer rights.</summary>
    internal bool Reaches(ClusterNode peer) => peer.TakesCalls && _calls.Access.NeedsNoLogin && !_calls.IsDeniedBy(peer);

    /// <summary>This node asks for itself. A viewer logs in at the client port.</summary>
    internal PendingRpc Ask(ClusterNode peer, PeerQuestion question)
    {
        var commands = new CommandEncoder();
        Add(commands, question.Command);
        var asked = new RpcRequest(Topic, commands.Bytes.ToArray())
        {
            IsRepeatable = true,
            TimeoutMs = PatienceMs,
        };
        return _calls.RequestFromNode(peer, asked, answer => question.Done(Read(answer)));
    }

    private static void Add(CommandEncoder commands, string[] arguments)
    {
        commands.Begin(arguments.Length);
        foreach (string argument in arguments) commands.Add(LosslessUtf8.GetBytes(argument));
    }

    private static ReportAnswer Read(RpcResponse answer)
    {
        if (answer.Error is { } error) return ReportAnswer.Failure(error) with { Fault = answer.Fault };
        var replies = new RespReader(answer.Body);
        bool isReport = replies.Type == '$';
        string text = Encoding.UTF8.GetString(replies.Text());
        return isReport ? new ReportAnswer(text) : ReportAnswer.Failure(text);
    }
}
