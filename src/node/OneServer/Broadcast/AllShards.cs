using System;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Scripting;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.OneServer;

/// <summary>The writes that every shard runs: FLUSHALL, FLUSHDB, SWAPDB and the changes of functions. None is atomic.</summary>
internal sealed class AllShards
{
    private const string SwapTopic = "port.swap";
    private const int CopyEveryMs = 1_000;

    private readonly NodeState _node;
    private readonly BroadcastRunner _runner;
    private readonly CallsModule _calls;
    private readonly Functions _functions;
    private MonotonicMs _nextCopy;
    private bool _hasCopied;

    public AllShards(NodeState node, BroadcastRunner runner, Functions functions)
    {
        (_node, _runner, _calls, _functions) = (node, runner, runner.Calls, functions);
        _calls.Handle(SwapTopic, call =>
        {
            if (call.Slots?.Count != _calls.Myself.Slots.Count) call.Refuse();
            else runner.Run(call, reply => call.Respond(reply));
        });
    }

    /// <summary>A node that gets a slot meanwhile runs the command again, for the keys of that slot.</summary>
    public void Write(BroadcastCommand broadcast) => _calls.RequestFromAllSlots(
        broadcast.For(BroadcastRunner.OnData, isRepeatable: false) with { WaitsForKeyMove = true }, responses =>
        {
            if (!broadcast.FailsWith(responses)) broadcast.Done(responses.Parts[0].Body);
        });

    /// <summary>No slot may swap twice: none is asked until all are ready, and only a shard that has refused is asked again.</summary>
    public void Swap(BroadcastCommand broadcast)
    {
        if (_runner.Members.FirstOrDefault(static node => node.RefusesCalls) is { } other)
        {
            broadcast.Fail($"ERR SWAPDB is refused: {CallErrors.NameOf(other)} is another server");
            return;
        }

        // Swapping a database with itself passes the same checks, and changes nothing.
        BroadcastCommand trial = broadcast with { Words = [broadcast.Words[0], broadcast.Words[1], broadcast.Words[1]] };
        _calls.RequestFromAllSlots(trial.For(SwapTopic, isRepeatable: true) with { WaitsForKeyMove = true }, ready =>
        {
            if (broadcast.FailsWith(ready)) return;
            RpcRequest swap = broadcast.For(SwapTopic, isRepeatable: false);
            BroadcastRunner.Gather([.. ready.Parts], (part, answered) => _calls.RequestFromSlots(part.Slots!, swap, result =>
                answered(result.Error is null ? result.Parts[0] : part with { Fault = result.Fault, Error = result.Error })),
                responses => AllNodes.Conclude(broadcast, responses));
        });
    }

    /// <summary>FUNCTION LOAD, DELETE, FLUSH and RESTORE. Primaries without slots may get some later, and run it if they can.</summary>
    public void ChangeFunctions(BroadcastCommand broadcast)
    {
        RpcRequest request = broadcast.For(BroadcastRunner.OnData, isRepeatable: false) with { AllowsMoving = true };
        _calls.RequestFromAllSlots(request, responses =>
        {
            if (responses.Error is { } error)
            {
                broadcast.Fail(error, responses.Fault);
                return;
            }

            // A node that was asked twice has refused the repetition.
            RpcResponse[] results =
                [.. responses.Parts.OrderBy(static part => BroadcastCommand.IsError(part.Body)).DistinctBy(static part => part.Node)];
            _runner.AskEach(_runner.Members.Where(node => node is { IsPrimary: true, IsFailed: false }
                && !BroadcastCommand.IsError(results[0].Body) && !Array.Exists(results, result => result.Node == node)),
                request, _ => AllNodes.Conclude(broadcast, results));
        });
    }

    /// <summary>FUNCTION LIST and DUMP: this node may be a replica that is behind.</summary>
    public void ReadFunctions(BroadcastCommand broadcast) => _calls.RequestFromSlot(_calls.AnySlot,
        broadcast.For(BroadcastRunner.OnData, isRepeatable: true) with { AllowsMoving = true }, broadcast.Relay);

    /// <summary>A primary that has joined without slots and functions takes the functions of the cluster.</summary>
    public void Tick()
    {
        if (_hasCopied || _node.Now.Monotonic < _nextCopy || _calls.OwnerOf(0) is not { TakesCalls: true } || !IsEmpty) return;
        if (_calls.Myself.Slots.Count > 0 || _node.Phase != NodePhase.Ready) return;
        _hasCopied = true;
        ReadFunctions(new BroadcastCommand(null,
            [BroadcastCommand.Ascii("FUNCTION"), BroadcastCommand.Ascii("DUMP")], Restore));
    }

    private bool IsEmpty => _calls.Myself.IsPrimary && _functions.Libraries.Count == 0;

    private void Restore(byte[] reply, CallFault fault)
    {
        const int EmptyDumpBytes = 10;
        byte[] dump = new RespReader(reply).Text().ToArray();
        Copied(reply, fault);
        if (!_hasCopied || dump.Length <= EmptyDumpBytes || !_calls.Myself.IsPrimary) return;
        var broadcast = new BroadcastCommand(null,
            [BroadcastCommand.Ascii("FUNCTION"), BroadcastCommand.Ascii("RESTORE"), dump, BroadcastCommand.Ascii("REPLACE")], Copied);
        _calls.RequestFromNode(_calls.Myself, broadcast.For(BroadcastRunner.OnData, isRepeatable: false), broadcast.Relay);
    }

    private void Copied(byte[] reply, CallFault fault) =>
        (_hasCopied, _nextCopy) = (fault == CallFault.None && !BroadcastCommand.IsError(reply), _node.Now.Monotonic + CopyEveryMs);
}
