using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>A client's command that needs several nodes. <paramref name="Ended"/> takes its reply and its outcome.</summary>
internal sealed record BroadcastCommand(Session? Client, byte[][] Words, CallEnded Ended)
{
    /// <summary>An argument in lower case; empty if there is none.</summary>
    public string Word(int index) => index < Words.Length ? Encoding.Latin1.GetString(Words[index]).ToLowerInvariant() : "";

    /// <summary>The body of its RPC requests: whether the client is on this machine, and the command.</summary>
    public RpcRequest For(string topic, bool isRepeatable) =>
        new(topic, [Convert.ToByte(Client?.Link?.IsLocal == true), .. Encode(Words)]) { Client = Client, IsRepeatable = isRepeatable };

    public void Done(byte[] reply) => Ended(reply, CallFault.None);

    /// <summary>Replies with lines of text, which have one character for each byte.</summary>
    public void DoneWithText(string text) =>
        Done(Ascii(Client!.Resp3 ? $"={text.Length + 4}\r\ntxt:{text}\r\n" : $"${text.Length}\r\n{text}\r\n"));

    public void Fail(string error, CallFault fault = CallFault.Error) =>
        Ended(LosslessUtf8.GetBytes($"-{error.ReplaceLineEndings(" ")}\r\n"), fault);

    /// <summary>Replies with the fault or the error in a response; false if it has neither.</summary>
    public bool FailsWith(RpcResponse response)
    {
        if (response.Error is { } error) Fail(error, response.Fault);
        else if (IsError(response.Body)) Done(response.Body);
        return response.Error is not null || IsError(response.Body);
    }

    public bool FailsWith(RpcResponses responses)
    {
        if (responses.Error is { } error) Fail(error, responses.Fault);
        return responses.Error is not null || responses.Parts.Any(FailsWith);
    }

    public void Relay(RpcResponse response)
    {
        if (!FailsWith(response)) Done(response.Body);
    }

    public static bool IsError(ReadOnlySpan<byte> reply) => reply.StartsWith((byte)'-');

    public static byte[] Encode(params byte[][] words)
    {
        var command = new CommandEncoder();
        command.Begin(words.Length);
        foreach (byte[] word in words) command.Add(word);
        return command.Bytes.ToArray();
    }

    public static byte[] Ascii(string text) => Encoding.Latin1.GetBytes(text);
}

/// <summary>Runs the command of a broadcast on single nodes.</summary>
internal sealed class BroadcastRunner
{
    /// <summary>Its reply shows no data.</summary>
    public const string OnNode = "port.node";

    /// <summary>The same, and a node that is busy with a script runs it too.</summary>
    public const string OnBusyNode = "port.busy";

    /// <summary>Its reply passes the commit point.</summary>
    public const string OnData = "port.data";

    private readonly NodeState _node;
    private readonly ServingModule _serving;

    public BroadcastRunner(NodeState node, ServingModule serving, CallsModule calls)
    {
        (_node, _serving, Calls) = (node, serving, calls);
        calls.Handle(OnNode, call => Run(call, reply => call.RespondAtOnce(reply)));
        calls.Handle(OnBusyNode, call => Run(call, reply => call.RespondAtOnce(reply)), passesScripts: true);
        calls.Handle(OnData, call => Run(call, reply => call.Respond(reply)));
    }

    public CallsModule Calls { get; }

    public IEnumerable<ClusterNode> Members => Calls.Nodes.Where(static node => !node.InHandshake);

    public static ReadOnlySpan<byte> CommandOf(IncomingRpc call) => call.Body.AsSpan(Math.Min(1, call.Body.Length));

    public void Run(IncomingRpc call, Action<byte[]> done) => Run(call, CommandOf(call), done);

    public void Run(IncomingRpc call, ReadOnlySpan<byte> command, Action<byte[]> done) =>
        new CommandRun(_node, _serving, call, done) { IsLocal = call is { IsFromThisMachine: true, Body: [1, ..] } }.Begin(command);

    /// <summary>Asks nodes at the same time. The responses are in their order.</summary>
    public void AskEach(IEnumerable<ClusterNode> nodes, RpcRequest request, Action<RpcResponse[]> done) =>
        Gather([.. nodes], (node, answered) => Calls.RequestFromNode(node, request, answered), done);

    public static void Gather<T>(T[] items, Action<T, Action<RpcResponse>> ask, Action<RpcResponse[]> done)
    {
        var responses = new RpcResponse[items.Length];
        int left = items.Length;
        if (left == 0) done(responses);
        foreach ((int index, T item) in items.Index())
        {
            ask(item, response =>
            {
                responses[index] = response;
                if (--left == 0) done(responses);
            });
        }
    }
}
