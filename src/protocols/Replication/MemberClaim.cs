using Hexad.Durability;

namespace Hexad.Replication;

/// <summary>What a member of a durable shard says about itself in the handshake. As text: <c>shard,node/life,term:offset</c>.</summary>
public readonly record struct MemberClaim(ShardId Shard, Member Member, Position Position)
{
    /// <summary>The last word of the primary's reply to PSYNC, if it admits the member.</summary>
    public const string Admitted = "admitted";

    /// <summary>Before that, if a snapshot follows: precedes the primary's term, and the offset of the data that it began with.</summary>
    public const string Began = "began=";

    /// <summary>Between those two: the same for a term that the primary has begun after it had cut off a torn end.</summary>
    public const string BeganAtCut = "cut=";

    /// <summary>Reads what <see cref="ToString"/> returns; null for any other text.</summary>
    public static MemberClaim? Parse(string text) =>
        text.Split(',') is [var first, var second, var third] && ShardId.TryParse(first, out ShardId shard)
        && Member.TryParse(second, out Member member) && Position.TryParse(third, out Position position)
            ? new MemberClaim(shard, member, position) : null;

    public override string ToString() => $"{Shard},{Member},{Position}";
}
