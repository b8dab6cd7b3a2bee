using System;

namespace Hexad.Life;

/// <summary>What a life checks.</summary>
internal enum Rule
{
    /// <summary>No acknowledged write is lost, unless the operator has confirmed that loss.</summary>
    NoLoss,

    /// <summary>After exit code 0 the goal holds. If <c>doctor</c> finds nothing, a restore and a promotion give the data.</summary>
    NoFalseOk,

    /// <summary>What <c>doctor</c> and the errors print leads back to a healthy cluster.</summary>
    NoDeadEnd,

    /// <summary>Nothing is destroyed unasked, or before all checks have passed.</summary>
    NoDestruction,

    /// <summary>Writers wait or get errors only as far as a fault or an operation explains that.</summary>
    NoOutage,
    NoCrash,

    /// <summary>In the simulator, a seed decides everything.</summary>
    Repeatable,
}

/// <summary>A rule is broken. The first line of the message says how, and the others are evidence.</summary>
internal sealed class ViolationException(Rule rule, string text, KnownFault known = KnownFault.None) : Exception($"{rule}: {text}")
{
    public Rule Rule => rule;

    public KnownFault Known => known;
}
