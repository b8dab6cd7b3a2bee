using System;
using System.Linq;
using Hexad.Calls;
using Hexad.Cluster;

namespace Hexad.OneServer;

/// <summary>
/// Runs a command on every node that may have clients of the port. The client's node is first, so a wrong call or a pause concerns no
/// other. Nodes that have failed, and servers that take no calls, are left out; any other that does not answer is an error.
/// </summary>
internal sealed class NodeSurvey(BroadcastRunner runner)
{
    private const int PatienceMs = 5_000;

    /// <summary>Delivers the responses, that of this node first, unless one is an error.</summary>
    public void AskAll(BroadcastCommand command, Action<RpcResponse[]> done) => Ask(command, responses =>
    {
        if (!responses.Any(command.FailsWith)) done(responses);
    });

    /// <summary>The same, with the errors of other nodes among the responses.</summary>
    public void Ask(BroadcastCommand command, Action<RpcResponse[]> done) => AskOwn(command, own =>
    {
        if (!command.FailsWith(own)) AskOthers(RequestOf(command), others => done([own, .. others]));
    });

    public void AskOwn(BroadcastCommand command, Action<RpcResponse> done) =>
        runner.Calls.RequestFromNode(runner.Calls.Myself, RequestOf(command) with { TimeoutMs = int.MaxValue }, done);

    public void AskOthers(RpcRequest request, Action<RpcResponse[]> done) => BroadcastRunner.Gather(
        [.. runner.Members.Where(static node => node is { IsMyself: false, IsFailed: false, RefusesCalls: false })],
        (node, answered) => runner.Calls.RequestFromNode(node, request with { TimeoutMs = PatienceMs }, answered),
        responses => done(Array.FindAll(responses, static response => response.Error is null || !response.Node!.IsFailed)));

    /// <summary>For a command that changes something on each node, and has the same reply on all.</summary>
    public void Change(BroadcastCommand command) => Ask(command, responses => AllNodes.Conclude(command, responses));

    public void Sum(BroadcastCommand command) => AskAll(command, responses => command.Done(Integer(responses.Sum(NumberOf))));

    public static RpcRequest RequestOf(BroadcastCommand command) => command.For(BroadcastRunner.OnNode, isRepeatable: true);

    public static long NumberOf(RpcResponse response) => new RespReader(response.Body).Number();

    public static byte[] Integer(long number) => BroadcastCommand.Ascii($":{number}\r\n");
}
