using System;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Wire.Bus;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>
/// KEYS, DBSIZE and RANDOMKEY. Each owner runs the command, with all its checks, and cuts the reply down to the slots that it was asked
/// about: it may have keys of others, which are arriving or have left. A response is a count, and then keys.
/// </summary>
internal sealed class AllKeys
{
    private const string ListTopic = "port.keys", CountTopic = "port.count";

    private readonly NodeState _node;
    private readonly CallsModule _calls;

    public AllKeys(NodeState node, BroadcastRunner runner)
    {
        (_node, _calls) = (node, runner.Calls);
        _calls.Handle(ListTopic, call =>
            runner.Run(call, reply => call.Respond(BroadcastCommand.IsError(reply) ? reply : Only(reply, call.Slots))));
        _calls.Handle(CountTopic, call =>
            runner.Run(call, reply => call.Respond(BroadcastCommand.IsError(reply) ? reply : Counted(reply, call))));
    }

    /// <summary>Of an array of keys, those whose slot passes a test.</summary>
    public static byte[] Only(ReadOnlySpan<byte> array, KeySlots keySlots, Func<int, bool> isWanted)
    {
        var (keys, count) = (new CommandEncoder(), 0);
        var reader = new RespReader(array);
        for (reader.Number(); !reader.IsAtEnd;)
        {
            ReadOnlySpan<byte> key = reader.Text();
            if (!isWanted(keySlots.Of(key).Value)) continue;
            keys.Add(key);
            count++;
        }

        return [.. BroadcastCommand.Ascii($"*{count}\r\n"), .. keys.Bytes];
    }

    public void Keys(BroadcastCommand broadcast) => Ask(broadcast, ListTopic, (responses, count) =>
    {
        const long MaxBytes = 1L << 30;
        if (responses.Parts.Sum(static part => (long)part.Body.Length) > MaxBytes)
            return BroadcastCommand.Ascii("-ERR The names of these keys take more than 1 GB: use SCAN\r\n");
        var reply = new CommandEncoder();
        reply.Begin((int)count);
        foreach (RpcResponse part in responses.Parts) reply.AddEncoded(KeysOf(part));
        return reply.Bytes.ToArray();
    });

    public void Count(BroadcastCommand broadcast) =>
        Ask(broadcast, CountTopic, static (_, count) => BroadcastCommand.Ascii($":{count}\r\n"));

    /// <summary>A shard is chosen by its number of keys.</summary>
    public void RandomKey(BroadcastCommand broadcast) => Ask(broadcast, CountTopic, (responses, count) =>
    {
        long rank = count <= 0 ? 0 : (long)(_node.SeededRandom.Next() % (ulong)count);
        foreach (RpcResponse part in responses.Parts)
            if ((rank -= CountOf(part)) < 0) return KeysOf(part).ToArray();
        return BroadcastCommand.Ascii(broadcast.Client!.Resp3 ? "_\r\n" : "$-1\r\n");
    });

    private byte[] Only(byte[] array, SlotSet? slots) => Only(array, _node.KeySlots, slot => slots?.Has(slot) == true);

    private static long CountOf(RpcResponse part) => new RespReader(part.Body).Number();

    private static ReadOnlySpan<byte> KeysOf(RpcResponse part) => part.Body.AsSpan(Array.IndexOf(part.Body, (byte)'\n') + 1);

    private void Ask(BroadcastCommand broadcast, string topic, Func<RpcResponses, long, byte[]> merge)
    {
        bool mayMissKeys = topic == CountTopic || _node.KeySlots.Move?.MayMove(Glob.Unquote(broadcast.Words[1])) != false;
        _calls.RequestFromAllSlots(broadcast.For(topic, isRepeatable: true) with { WaitsForKeyMove = mayMissKeys }, responses =>
        {
            if (!broadcast.FailsWith(responses)) broadcast.Done(merge(responses, responses.Parts.Sum(CountOf)));
        });
    }

    private byte[] Counted(byte[] reply, IncomingRpc call)
    {
        Database db = _node.Databases[call.Database];
        SlotSet slots = call.Slots ?? new SlotSet();
        (long count, SlotIndex filled) = (0, default);
        for (int number = 0; number < SlotIndex.Count; number++)
        {
            var slot = new SlotIndex((ushort)number);
            if (slots.Has(number) && db.CountInSlot(slot) is > 0 and long keys) (count, filled) = (count + keys, slot);
        }

        var response = new CommandEncoder();
        response.AddEncoded(BroadcastCommand.Ascii($":{count}\r\n"));
        if (reply[0] == ':' || count == 0) return response.Bytes.ToArray();
        ReadOnlySpan<byte> key = new RespReader(reply).Text();
        if (!slots.Has(_node.KeySlots.Of(key).Value) || !db.PeekRaw(key).Found)
        {
            var first = new KeyBuffer();
            db.KeysInSlot(filled, 1, first);
            key = first[0];
        }

        response.Add(key);
        return response.Bytes.ToArray();
    }
}
