using System;
using Hexad.Calls;
using Hexad.TransactionRules;

namespace Hexad.CrossShard;

/// <summary>Carries the requests of transactions as calls between nodes.</summary>
internal static class Courier
{
    public const string Topic = "txn";

    private const int ShortMs = 1_000;

    public static void Send(CallsModule calls, Request request, Action<Reply> done)
    {
        // Whoever holds locks must not wait for a failover elsewhere. After the decision there is nothing else to do.
        bool insists = request.Verb is Verb.Run or Verb.Inquire;
        long timeoutMs = request.Verb switch
        {
            Verb.Run or Verb.Inquire => calls.TimeoutMs,
            Verb.Abort or Verb.Release => ShortMs,
            Verb.Commit => (long)request.WaitMs + request.PatienceMs + calls.TimeoutMs,
            // A read has a slot to itself for a script, which may run long. A new attempt would run it again, also after SCRIPT KILL.
            Verb.Confirm when request.Part.Exclusive.Length > 0 => calls.TimeoutMs,
            _ => (long)request.WaitMs + request.PatienceMs,
        };
        var question = new RpcRequest(Topic, request.Encode())
        {
            IsRepeatable = insists,
            IsTriedOnce = !insists,
            TimeoutMs = (int)Math.Clamp(timeoutMs, 1, int.MaxValue),
        };
        // A call to a slot ends with the term as unknown. The home knows better, and the rules check the slot themselves.
        if (request.Verb == Verb.Commit && calls.OwnerOf(request.Id.Slot) is { } home) calls.RequestFromNode(home, question, Answered);
        else calls.RequestFromSlot(request.Id.Slot, question, Answered);

        void Answered(RpcResponse answer) => done(answer.Fault switch
        {
            CallFault.None => Reply.Decode(answer.Body),
            CallFault.Refused => Reply.Later($"hash slot {request.Id.Slot} is being moved, or has no primary that serves"),
            CallFault.Error => Reply.Refused(answer.Error!),
            _ => Reply.Unknown($"the primary of hash slot {request.Id.Slot} has not answered"),
        });
    }
}
