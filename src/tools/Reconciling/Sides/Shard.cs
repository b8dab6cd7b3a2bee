using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Wire.Bus;

namespace Hexad.Reconciling;

/// <summary>The connection to a primary. Its owner uses it too, and finds database 0 selected.</summary>
public sealed class Shard(Connection connection, string address, SlotSet slots)
{
    // This limits the replies that a server has to buffer.
    private const int CommandsAtOnce = 2000;

    public SlotSet Slots => slots;

    /// <summary>False after it has refused MSET or MSETNX, as for a user who lacks them.</summary>
    internal bool TakesBundles { get; set; } = true;

    internal static byte[] Word(object text) => Encoding.ASCII.GetBytes($"{text}");

    internal Reply Ask(params string[] command) => Require(Call([Array.ConvertAll(command, Word)])[0]);

    /// <summary>The replies may be errors, except those of a shard that does not serve.</summary>
    internal List<Reply> Call(int database, IEnumerable<byte[][]> commands)
    {
        Select(0, database);
        List<Reply> replies = Call(commands);
        Select(database, 0);
        if (replies.Find(CallError.IsTransient) is { } error) Require(error);
        return replies;
    }

    internal List<Reply> Call(IEnumerable<byte[][]> commands)
    {
        List<Reply> replies = [];
        foreach (byte[][][] some in commands.Chunk(CommandsAtOnce))
        {
            Talk(() => Array.ForEach(some, connection.Write));
            Receive(some.Length, replies.Add);
        }

        return replies;
    }

    internal void Select(int selected, int wanted)
    {
        if (selected != wanted) Ask("SELECT", $"{wanted}");
    }

    internal void Send(ReadOnlyMemory<byte> encoded) => Talk(() =>
    {
        connection.Raw(encoded.Span);
        connection.Flush();
    });

    internal void Receive(int count, Action<Reply> take) => Talk(() =>
    {
        for (int i = 0; i < count; i++) take(connection.Read());
    });

    internal Reply Require(Reply reply) => reply.IsError ? throw new FailureException(FailureOf(reply)) : reply;

    internal Failure FailureOf(Reply error) => new(
        CallError.IsTransient(error) ? FailureKind.Interrupted
            : error.StartsWith("OOM "u8) ? FailureKind.OutOfMemory : FailureKind.Rejected,
        $"Node {address} replied with error:\n{error.Text}", CallError.CodeOf(error.Text));

    private void Talk(Action exchange)
    {
        try
        {
            exchange();
        }
        catch (ConnectionException e)
        {
            // After a timeout the reply may still come, and would be taken for that of the next command.
            connection.Abort();
            throw new FailureException(
                new(FailureKind.Interrupted, $"Lost the connection to node {address}: {e.Message}", FailureCode.ReplyLost));
        }
    }
}
