using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Messaging;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>PUBSUB on the port.</summary>
internal sealed class AllSubscribers
{
    private const string PatternsTopic = "port.patterns";
    private const long MaxNameBytes = 1L << 30;

    private readonly NodeSurvey _survey;
    private readonly PubSubModule _pubSub;

    public AllSubscribers(NodeSurvey survey, CallsModule calls, PubSubModule pubSub)
    {
        (_survey, _pubSub) = (survey, pubSub);
        calls.Handle(PatternsTopic, call => call.RespondAtOnce(OwnPatterns()), passesScripts: true);
    }

    public void ListChannels(BroadcastCommand command) => _survey.AskAll(command, responses =>
    {
        if (responses.Sum(static response => (long)response.Body.Length) > MaxNameBytes)
            command.Fail("ERR The names of these channels take more than 1 GB");
        else command.Done(BroadcastCommand.Encode([.. Union(responses.Select(static one => one.Body)).Select(BroadcastCommand.Ascii)]));
    });

    public void CountSubscribers(BroadcastCommand command) => _survey.AskAll(command, responses =>
    {
        byte[][] channels = command.Words[2..];
        long[] counts = new long[channels.Length];
        foreach (RpcResponse response in responses)
        {
            var reader = new RespReader(response.Body);
            reader.Number();
            for (int i = 0; i < counts.Length; i++)
            {
                reader.Skip();
                counts[i] += reader.Number();
            }
        }

        var reply = new CommandEncoder();
        reply.Begin(2 * counts.Length);
        for (int i = 0; i < counts.Length; i++)
        {
            reply.Add(channels[i]);
            reply.AddEncoded(NodeSurvey.Integer(counts[i]));
        }

        command.Done(reply.Bytes.ToArray());
    });

    /// <summary>A pattern with subscribers on several nodes counts once.</summary>
    public void CountPatterns(BroadcastCommand command) => _survey.AskOwn(command, own =>
    {
        if (command.FailsWith(own)) return;
        _survey.AskOthers(new RpcRequest(PatternsTopic, []), others =>
        {
            if (others.Any(command.FailsWith)) return;
            command.Done(NodeSurvey.Integer(Union(others.Select(static other => other.Body).Append(OwnPatterns())).Count));
        });
    });

    private static HashSet<string> Union(IEnumerable<byte[]> arrays)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (byte[] array in arrays)
        {
            var reader = new RespReader(array);
            for (reader.Number(); !reader.IsAtEnd;) names.Add(Encoding.Latin1.GetString(reader.Text()));
        }

        return names;
    }

    private byte[] OwnPatterns() =>
        BroadcastCommand.Encode([.. _pubSub.All(ChannelKind.Pattern).Select(static pattern => NameQueues.TextOf(pattern).ToArray())]);
}
