using Hexad.Wire;

namespace Hexad.ChangeRules;

/// <summary>What all shards of a cluster have alike in their streams: its identity, the era and limits of its log, and its role.</summary>
public sealed record ShardFacts(LogSettings Log, Transition Role)
{
    public static ShardFacts None { get; } = new(default, new Transition(StandbyRole.None));

    /// <summary>Whether a new shard would differ from such a one.</summary>
    public bool MustBeInherited => Log.Era > 0 || !Role.Role.AcceptsWrites();

    public static ShardFacts Read(ref FieldReader fields)
    {
        (LogSettings? log, var role) = (LogSettings.Parse(fields.Text()), StandbyRecord.Decode(fields.Bytes().ToArray()) as Transition);
        fields.Require(log is not null && role is not null);
        return new ShardFacts(log ?? default, role ?? None.Role);
    }

    public FieldWriter Write(FieldWriter fields) => fields.Text($"{Log}").Bytes(Role.Encode().ToArray());

    /// <summary>
    /// Whether a shard with these facts takes the role of another. It may be ahead of the other in a change of role, so it never opens for
    /// writes in this way, and never undoes its promotion.
    /// </summary>
    public bool TakesRoleOf(ShardFacts other) => Role.Role.AcceptsWrites() && !other.Role.Role.AcceptsWrites()
        && !(Role.Role == StandbyRole.Promoted && other.Role.Role.IsStandby() && Role.Source!.HasLogOf(other.Role.Source));
}
