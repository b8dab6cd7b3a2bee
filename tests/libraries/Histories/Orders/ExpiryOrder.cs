// A key that is written once and expires:
//
//   empty ──── write ════ value ════ expiry ──── empty
//
// The write took effect at the latest with its reply or with the first read that saw it. A later read that finds nothing has to be after
// the expiry, and a read that finds the value before it. The expiry is known up to the error of two clocks: that of the node which set the
// deadline, and that of the node which applies it.
using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories.Orders;

internal sealed class ExpiryOrder(long clockErrorUs, bool isFinal) : IOrder
{
    // Servers count in whole milliseconds.
    private readonly long _slackUs = 2 * (Math.Min(clockErrorUs, long.MaxValue / 8) + 1000);

    public Conflict? FindConflict(List<Step> steps)
    {
        if (steps.SingleOrDefault(static step => step.IsWrite) is not { } write) return null;
        Step[] present = [.. steps.Where(step => step == write || step.Found is not (null or 0))];
        Step first = present.MinBy(static step => step.CompletedUs)!, last = present.MaxBy(static step => step.InvokedUs)!;
        if (!first.IsCertain) return null;
        if (last.InvokedUs > first.CompletedUs + write.Access.TimeToLiveUs + _slackUs)
            return new Conflict("a value was found after its time to live", write, last);

        foreach (Step absent in steps.Where(step => step.Found == 0 && step.InvokedUs > first.CompletedUs))
        {
            if (IsEarly(write.Access, absent.CompletedUs)) return new Conflict("a value was gone before its time to live", write, absent);
            if (isFinal && absent.CompletedUs < last.InvokedUs) return new Conflict("an expired value came back", write, absent, last);
        }

        return null;
    }

    public IEnumerable<Access> FindLost(List<Access> acknowledged, Access? lastRead, Func<Access, bool> isCovered) =>
        acknowledged.Where(write => write.IsWrite && lastRead?.Found == 0 && acknowledged.Exists(read =>
            read.Found == 0 && read.Operation.InvokedUs > write.Operation.CompletedUs && IsEarly(write, read.Operation.CompletedUs)));

    private bool IsEarly(Access write, long atUs) => atUs < write.Operation.InvokedUs + write.TimeToLiveUs - _slackUs;
}
