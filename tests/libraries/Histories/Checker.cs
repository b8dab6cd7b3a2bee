// Judges a history key by key:
//
//   1. Integrity     no duplicate, no value from nowhere, no half transaction. Nothing excuses these.
//   2. Order         is the key linearizable as it is? Then it is done, and no excuse is consulted.
//   3. Excuses       writes that a fault covers get an unknown outcome, reads that it covers are left out.
//   4. Order again   what remains has to be linearizable. The writes that are gone are counted for their faults.
//
// Linearizability is NP-complete in general. Here values are unique, so replies determine the order of the writes, and each model has a
// decision procedure without search (see Orders/). A key with n operations costs O(n log n) plus the size of its replies.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories.Orders;

namespace Hexad.Histories;

/// <summary>Checks a history against the promise of a mode.</summary>
public sealed class Checker(History history, Promise promise)
{
    private const int PrintedLosses = 3;
    private readonly List<Excuse> _excuses = [];
    private readonly Dictionary<Key, Finding> _findings = [];

    /// <summary>The most by which the wall clock of a node has differed from the clock of the history. It bounds expiry.</summary>
    public long ClockErrorUs { get; set; }

    /// <summary>Reports a fault.</summary>
    public void Add(Excuse excuse) => _excuses.Add(excuse);

    /// <summary>Judges the whole history. Keys that were in order and have no new operations cost nothing.</summary>
    public Judgment Judge()
    {
        List<Violation> violations = [.. history.BadReplies];
        var lost = new Dictionary<Operation, Excuse?>();
        foreach (Key key in history.Keys)
        {
            if (!_findings.TryGetValue(key, out Finding? finding) || finding.Version != key.Version || finding.Violation is not null)
                _findings[key] = finding = Examine(key);
            if (finding.Violation is { } violation) violations.Add(violation);
            foreach ((Operation write, Excuse? excuse) in finding.Lost) lost.TryAdd(write, excuse);
        }

        Dictionary<Excuse, int> sizes = lost.Values.OfType<Excuse>().CountBy(static excuse => excuse).ToDictionary();
        ExcusedLoss[] losses = [.. _excuses.Distinct().Where(sizes.ContainsKey).Select(excuse => new ExcusedLoss(excuse, sizes[excuse]))];
        return new Judgment(violations, losses, [.. lost.Keys], history.AcknowledgedWrites, history.Reads, history.UnknownOutcomes);
    }

    private Finding Examine(Key key)
    {
        if (Integrity.Check(key) is { } damage) return new Finding(key.Version, damage, []);
        IOrder order = OrderOf(key.Model);
        if (order.FindConflict(Steps(key, static _ => false)) is null) return new Finding(key.Version, null, []);

        var covered = new Dictionary<Operation, Excuse>();
        List<Access> acknowledged = key.Accesses.FindAll(static access => access.Operation.Outcome == Outcome.Acknowledged);
        foreach (Access access in acknowledged)
            if (_excuses.Find(excuse => IsAllowed(excuse) && excuse.Covers(access.Operation)) is { } excuse)
                covered[access.Operation] = excuse;

        Access? lastRead = acknowledged.FindLast(static access => !access.IsWrite);
        bool IsCovered(Access access) => covered.ContainsKey(access.Operation);
        List<(Operation Write, Excuse? Excuse)> lost = [.. order.FindLost(acknowledged, lastRead, IsCovered)
            .Select(write => (write.Operation, covered.GetValueOrDefault(write.Operation)))];
        Conflict? conflict = order.FindConflict(Steps(key, IsCovered));
        bool areWritesIntact = conflict is null
            || order.FindConflict(Steps(key, access => IsCovered(access) || (!access.IsWrite && access != lastRead))) is null;
        if (areWritesIntact) lost.RemoveAll(static loss => loss.Excuse is null);
        if (conflict is null) return new Finding(key.Version, null, lost);

        Operation[] unexcused = [.. lost.Where(static loss => loss.Excuse is null).Select(static loss => loss.Write)];
        Anomaly kind = areWritesIntact ? Anomaly.StaleRead : unexcused.Length > 0 ? Anomaly.LostWrite : Anomaly.WrongOrder;
        return new Finding(key.Version, Describe(key, kind, conflict, unexcused), lost);
    }

    private IOrder OrderOf(KeyModel model) => model switch
    {
        KeyModel.Register => new RegisterOrder(),
        KeyModel.Expiring => new ExpiryOrder(ClockErrorUs, promise.IsExpiryFinal),
        _ => new AppendOrder(model),
    };

    private bool IsAllowed(Excuse excuse) => promise.Allows(excuse.Fault);

    private static List<Step> Steps(Key key, Func<Access, bool> isDoubted)
    {
        var steps = new List<Step>(key.Accesses.Count);
        foreach (Access access in key.Accesses)
        {
            Outcome outcome = access.Operation.Outcome;
            bool isCertain = outcome == Outcome.Acknowledged && !isDoubted(access);
            if (isCertain || (access.IsWrite && outcome != Outcome.Refused)) steps.Add(new Step(access, isCertain));
        }

        return [.. steps.OrderBy(static step => step.InvokedUs)];
    }

    private Violation Describe(Key key, Anomaly kind, Conflict conflict, Operation[] lost)
    {
        Operation[] operations = [.. conflict.Steps.Select(static step => step.Access.Operation).Concat(lost.Take(PrintedLosses))
            .Distinct().OrderBy(static operation => operation.InvokedUs)];
        string text = lost.Length == 0 ? conflict.Text : $"{conflict.Text}; acknowledged writes lost: {lost.Length}";
        bool Applies(Excuse excuse) => operations.Any(each => each.Outcome == Outcome.Acknowledged && excuse.Covers(each));
        if (_excuses.Find(excuse => !IsAllowed(excuse) && Applies(excuse)) is { } refused)
            text += $"; {promise.Name} allows no loss in this fault ({refused})";
        return new Violation(kind, key.Name, text, operations);
    }

    private sealed record Finding(long Version, Violation? Violation, List<(Operation Write, Excuse? Excuse)> Lost);
}
