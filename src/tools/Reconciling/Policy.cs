namespace Hexad.Reconciling;

/// <summary>What happens to a key in which the source and the target disagree.</summary>
public enum Act
{
    Leave,
    Write,

    /// <summary>The target keeps its value, and gets that of the source under another name.</summary>
    KeepBoth,

    Delete,

    /// <summary>The work ends with <see cref="FailureKind.KeyExists"/>.</summary>
    Refuse,
}

/// <summary>Decides each kind of difference. A key that only the source has is always written, unless it has expired.</summary>
/// <param name="Different">For a key that both have, with different values.</param>
/// <param name="ExpiredInSource">For the target's key, if that of the source has expired by the target's clock.</param>
/// <param name="OnlyInTarget">For a key that the source lacks. <see cref="Act.Refuse"/> needs a target without keys in the scope.</param>
public sealed record Policy(Act Different, Act ExpiredInSource, Act OnlyInTarget)
{
    public static Policy Plain { get; } = new(Act.Refuse, Act.Leave, Act.Refuse);

    public static Policy OnlyMissing { get; } = new(Act.Leave, Act.Leave, Act.Leave);

    public static Policy Merge { get; } = new(Act.KeepBoth, Act.Leave, Act.Leave);

    public static Policy Replace { get; } = new(Act.Write, Act.Leave, Act.Leave);

    /// <summary>A key that has expired in the source was renewed in the target, so it stays.</summary>
    public static Policy ReplaceAndDelete { get; } = new(Act.Write, Act.Leave, Act.Delete);

    public static Policy Exact { get; } = new(Act.Write, Act.Delete, Act.Delete);

    /// <summary>Otherwise the work ends with <see cref="FailureKind.WouldEvict"/> before a shard would evict keys for it.</summary>
    public bool AllowsEviction { get; init; }
}
