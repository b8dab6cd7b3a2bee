using System;
using System.Collections.Generic;

namespace Hexad.Histories.Orders;

/// <summary>The decision procedure of a model. It may rely on everything that <see cref="Integrity"/> checks.</summary>
internal interface IOrder
{
    /// <summary>Returns null exactly if the steps, which are sorted by their invocation, are linearizable.</summary>
    Conflict? FindConflict(List<Step> steps);

    /// <summary>Returns the acknowledged writes that replies prove to be gone.</summary>
    IEnumerable<Access> FindLost(List<Access> acknowledged, Access? lastRead, Func<Access, bool> isCovered);
}

/// <summary>An access as the order sees it. A write that is not certain has no results and no deadline, and need not happen.</summary>
internal sealed class Step(Access access, bool isCertain)
{
    public Access Access { get; } = access;

    public bool IsCertain { get; } = isCertain;

    public bool IsWrite => Access.IsWrite;

    public long InvokedUs { get; } = access.Operation.InvokedUs;

    public long CompletedUs { get; } = isCertain ? access.Operation.CompletedUs : long.MaxValue;

    public long Id => IsCertain || Access.Key.Model != KeyModel.Deliveries ? Access.Id : 0;

    public long? Size => IsCertain ? Access.Size : null;

    public long? Found => IsCertain ? Access.Found : null;
}

/// <summary>Steps that cannot all be right.</summary>
internal sealed record Conflict(string Text, params Step[] Steps);

/// <summary>Checks a proposed order against the timestamps: no step may come after one that was invoked after its reply.</summary>
internal sealed class Timeline
{
    /// <summary>The step that was invoked last.</summary>
    public Step? Latest { get; private set; }

    /// <summary>The step that was completed first.</summary>
    public Step? Earliest { get; private set; }

    public Conflict? Conflict { get; private set; }

    public void Add(Step step)
    {
        if (step.CompletedUs < Latest?.InvokedUs)
            Conflict ??= new Conflict("an operation took effect before one that had been completed when it was invoked", step, Latest);
        if (Latest is null || step.InvokedUs > Latest.InvokedUs) Latest = step;
        if (Earliest is null || step.CompletedUs < Earliest.CompletedUs) Earliest = step;
    }
}
