// SCAN over all shards, one slot after the other. A cursor has, from its lowest bit:
//
//   the slot (14 bits)   the process that has returned it (20 bits)   the position in the table of the slot
//
// A position means nothing to another process, so after a move or a failover the slot begins again. A slot that moves key by key is not
// scanned until it has arrived. So a key that exists all the time is returned at least once. Positions have 19 bits, also in a large slot,
// so cursors are below 2^53, which clients with floating-point numbers need.
//
// A move of keys to other key groups can put them behind the cursor, so the whole scan begins again after it. To notice that, the number of
// a process changes with each such move. A cursor between two shards has the process 0, and a digest of the groups as its position.
// A node cannot tell how old the cursor of another process is. So once the groups have changed, that too begins the whole scan again.
using System;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>SCAN through the port.</summary>
internal sealed class AllKeysScan
{
    private const string Topic = "port.scan";
    private const int SlotBits = 14, ProcessBits = 20, PositionBits = 19, DefaultCount = 10, MaxHops = 64;
    private const ulong SlotMask = SlotIndex.Count - 1, ProcessMask = (1 << ProcessBits) - 1;

    private readonly BroadcastRunner _runner;
    private readonly KeySlots _slots;
    private readonly ulong _runHash;

    public AllKeysScan(NodeState node, BroadcastRunner runner)
    {
        (_runner, _slots, _runHash) = (runner, node.KeySlots, (uint)node.RunId.GetHashCode());
        runner.Calls.Handle(Topic, Step);
    }

    private ulong Process => 1 + (_runHash + (uint)_slots.EndedMoveCount) % ProcessMask;

    // It is 0 while the nodes may disagree.
    private ulong GroupsDigest => _slots.Rival is not null ? 0
        : 1 + Crc64.Continue(0, Encoding.ASCII.GetBytes(_slots.Groups.ToString())) % ((1 << PositionBits) - 1);

    public void Scan(BroadcastCommand broadcast)
    {
        long wanted = DefaultCount;
        for (int i = 2; i + 1 < broadcast.Words.Length; i += 2)
            if (broadcast.Word(i) == "count" && NumberText.TryInt64(broadcast.Words[i + 1], out long number)) wanted = number;
        var keys = new CommandEncoder();
        (long count, int hops) = (0, 0);
        Ask();

        // An invalid cursor gets its error from any owner.
        void Ask() => _runner.Calls.RequestFromSlot(
            ScanOptions.TryCursor(broadcast.Words[1], out ulong cursor) ? (int)(cursor & SlotMask) : 0,
            broadcast.For(Topic, isRepeatable: true), Take);

        // The end of a shard does not end the call: one with a large COUNT returns a small database whole, as on one server.
        void Take(RpcResponse response)
        {
            if (broadcast.FailsWith(response)) return;
            var reader = new RespReader(response.Body);
            (bool isAtBorder, long cursor) = (reader.Number() == 1, reader.Number());
            count += reader.Number();
            keys.AddEncoded(reader.Rest);
            byte[] next = broadcast.Words[1] = BroadcastCommand.Ascii($"{cursor}");
            if (isAtBorder && cursor != 0 && count < wanted && ++hops < MaxHops && keys.Length < 1 << 29) Ask();
            else broadcast.Done([.. BroadcastCommand.Ascii($"*2\r\n${next.Length}\r\n{cursor}\r\n*{count}\r\n"), .. keys.Bytes]);
        }
    }

    // The owner runs its own SCAN, whose cursor lacks only the process.
    private void Step(IncomingRpc call)
    {
        var reader = new RespReader(BroadcastRunner.CommandOf(call));
        var command = new CommandEncoder();
        command.Begin((int)reader.Number());
        command.Add(reader.Text());
        ReadOnlySpan<byte> given = reader.Text();
        if (!ScanOptions.TryCursor(given, out ulong cursor)) command.Add(given);
        else if ((cursor >> SlotBits & ProcessMask) != Process) command.Add(call.Slot);
        else command.Add((long)(cursor >> (SlotBits + ProcessBits) << SlotBits) + call.Slot);
        command.AddEncoded(reader.Rest);
        _runner.Run(call, command.Bytes, reply =>
        {
            if (BroadcastCommand.IsError(reply)) call.Respond(reply);
            else if (call.Slot < 0 || !_runner.Calls.Serves(call.Slot)) call.Refuse();
            else if (MayPrecedeMove(cursor)) call.Respond(BroadcastCommand.Ascii($":1\r\n:{StartOf(0)}\r\n*0\r\n"));
            else call.Respond(UpToBorder(reply, call.Slot));
        });
    }

    private bool MayPrecedeMove(ulong cursor)
    {
        if (_slots is { EndedMoveCount: 0, HaveGroupsChanged: false } || _slots.Rival is not null) return false;
        (ulong process, ulong position) = (cursor >> SlotBits & ProcessMask, cursor >> (SlotBits + ProcessBits));
        return process == 0 ? position != 0 && position != GroupsDigest : process != Process;
    }

    private ulong StartOf(int slot) => slot == SlotIndex.Count ? 0 : GroupsDigest << (SlotBits + ProcessBits) | (uint)slot;

    // That SCAN passes over the slots of other nodes. What it has found beyond the first of them is found again later.
    private byte[] UpToBorder(byte[] reply, int first)
    {
        var reader = new RespReader(reply);
        reader.Number();
        _ = ScanOptions.TryCursor(reader.Text(), out ulong own);
        int reached = own == 0 ? SlotIndex.Count : (int)(own & SlotMask), border = first;
        while (border <= reached && border < SlotIndex.Count && _runner.Calls.Serves(border)) border++;
        bool isAtBorder = border <= reached;
        ulong cursor = isAtBorder ? StartOf(border) : (own >> SlotBits << ProcessBits | Process) << SlotBits | (uint)reached;
        return [.. BroadcastCommand.Ascii($":{(isAtBorder ? 1 : 0)}\r\n:{cursor}\r\n"),
            .. AllKeys.Only(reader.Rest, _runner.Calls.KeySlots, slot => slot < border)];
    }
}
