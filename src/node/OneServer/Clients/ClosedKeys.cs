using System;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.CrossShard;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>A plan has the slots of its keys built in. One that meets a change of the key groups waits, and is then made again.</summary>
internal static class ClosedKeys
{
    /// <summary>Whether nothing has run, since a key is closed or has got another slot.</summary>
    public static bool HaveRefused(Outcome outcome) => outcome is { Kind: OutcomeKind.Refused, Error: GroupedCalls.Closed };

    /// <summary>Begins or continues the waits of a call; false if its time is up.</summary>
    public static bool TryWait(OneServerModule port, ref KeyMoveWait? wait, Action again) =>
        (wait ??= port.Calls.NewMoveWait()).TryWait(again);

    /// <summary>The same call, with the slots that its keys have now.</summary>
    public static ClientCall Regrouped(OneServerModule port, ClientCall call)
    {
        var words = TransactionCall.Of(CommandRouting.NoSlot, call.Database, call.Words);
        return new ClientCall(call.Row, words.Arguments, call.Database, call.IsResp3, port.Calls.KeySlots);
    }

    /// <summary>The error if the keys of a call have been split, and its command needs them in one slot; otherwise null.</summary>
    public static string? RefusalOf(OneServerModule port, ClientCall call) =>
        CommandRouting.RefusalOf(call.Row, port.RouteById[call.Row.Id], call.Whole.Arguments, call.Whole.Slot, port.Calls.KeySlots);

    /// <summary>Whether the keys of a call will have several slots after a move, so that it cannot wait as a forwarded call.</summary>
    public static bool AreSplitBy(GroupMove move, CommandRow row, in Arguments call) =>
        CommandRouting.SlotOf(row, call, new KeySlots { Groups = move.Target }) == CommandRouting.SeveralSlots;

    /// <summary>Ends a call that runs alone with its outcome, or runs it again when its keys are open.</summary>
    public static void EndOrRepeat(OneServerModule port, Pipeline pipeline, ClientCall call, Outcome outcome)
    {
        if (HaveRefused(outcome)) Repeat(port, pipeline, call, port.Calls.NewMoveWait(), pipeline.End);
        else pipeline.End(outcome);
    }

    /// <summary>Runs a call as a plan when its keys are open.</summary>
    public static void Repeat(OneServerModule port, Pipeline pipeline, ClientCall refused, KeyMoveWait wait, Action<Outcome> done)
    {
        if (wait.TryWait(Submit)) return;
        int[] written = refused.Row.MayWrite ? [port.Calls.AnySlot] : [];
        done(new Outcome(OutcomeKind.TimedOut, [], GroupedCalls.Closed) { WrittenSlots = written });

        void Submit()
        {
            if (pipeline.Session.IsClosing) return;
            ClientCall call = Regrouped(port, refused);
            Plan plan = RefusalOf(port, call) is { } error ? Plan.Answer(RawReply.Error(error)) : port.PlanOf(call);
            pipeline.Submit(call, plan, outcome =>
            {
                if (HaveRefused(outcome)) Repeat(port, pipeline, call, wait, done);
                else done(outcome);
            });
        }
    }
}
