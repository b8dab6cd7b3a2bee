namespace Hexad.Life;

/// <summary>Simulated lives with a name, given by their command line. Unless it says otherwise, they must break no rule.</summary>
internal sealed record Regression(string Name, string Arguments)
{
    /// <summary>The known fault that one of the lives must meet.</summary>
    public KnownFault Expects { get; init; }

    /// <summary>The rule that one of the lives must break, because of a planted fault.</summary>
    public Rule? Breaks { get; init; }
}

/// <summary>The lives that CI plays. The hand-run ones may take one minute together, and the managed ones four.</summary>
internal static class Regressions
{
    public static readonly Regression[] ByHand =
    [
        new("hand-run-repeats", "--by-hand --seed 2 --episodes 1 --with All --twice"),
        new("backup-without-settings", "--by-hand --seed 2 --episodes 1 --operations BackUpSettings --faults none"),
        new("stopped-single-shard", "--by-hand --seed 11 --episodes 2 --with None --operations ChangeLimits --faults ShardCrash"),
        new("restore-of-a-lost-shard", "--by-hand --seed 80 --lives 30 --episodes 1 --with None --operations LoseShard --faults none")
        {
            Expects = KnownFault.AdvisedRestoreEndsEarly,
        },
        new("hand-run-seeds", "--by-hand --seed 30 --lives 2"),
    ];

    public static readonly Regression[] Managed =
    [
    ];

    public static Regression[] All => [.. ByHand, .. Managed];
}
