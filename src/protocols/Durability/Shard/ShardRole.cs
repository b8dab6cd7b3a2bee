// The roles of a member. Membership has one function for each transition, and no other code changes the role.
//
//   Waiting ───── hears a primary that serves ─────▶ Following ◀── Inquiring and Candidate, for the same reason
//     │                                                │
//     ├───── the primary is lost, or hands over ───────┘
//     ▼
//   Inquiring ── a majority is willing ──▶ Candidate ── a majority has promised ──▶ Claiming ── decided, no lease left ──▶ Serving
//     ▲ ▲                                      │                                       │                                      │
//     │ └──────────── cannot win ──────────────┘                                       │                                      │
//     └──────────────────────────── by way of Waiting: the term ends ──────────────────┴──────────────────────────────────────┘
//
// The founder of a shard and an operator's takeover go to Claiming without an election.
namespace Hexad.Durability;

/// <summary>What a member does in its shard.</summary>
internal enum ShardRole
{
    /// <summary>It replicates nobody, and gives a primary or a candidate the time to be heard.</summary>
    Waiting,

    /// <summary>It replicates a primary.</summary>
    Following,

    /// <summary>It asks whether the voters would elect it. That binds nobody, so it goes on replicating if it did.</summary>
    Inquiring,

    /// <summary>It has stopped confirming, and collects promises for a term of its own.</summary>
    Candidate,

    /// <summary>It has proposed the first record of its term, and serves nothing in that term yet.</summary>
    Claiming,

    /// <summary>It is the primary: the marker of its term is in the stream.</summary>
    Serving,

    /// <summary>It is no member any more.</summary>
    Left,
}

/// <summary>The transitions that exist.</summary>
internal static class ShardRoles
{
    /// <summary>Whether the role has a <see cref="Campaign"/>.</summary>
    public static bool SeeksPrimary(this ShardRole role) => role is ShardRole.Inquiring or ShardRole.Candidate;

    /// <summary>Whether the role has a <see cref="Leadership"/>.</summary>
    public static bool Leads(this ShardRole role) => role is ShardRole.Claiming or ShardRole.Serving;

    /// <summary>Whether the member works on a term of its own, and so replicates nobody.</summary>
    public static bool HasTerm(this ShardRole role) => role == ShardRole.Candidate || role.Leads();

    public static bool MayBecome(this ShardRole role, ShardRole next) => role != ShardRole.Left && next switch
    {
        ShardRole.Waiting => role == ShardRole.Inquiring || role.Leads(),
        ShardRole.Following or ShardRole.Inquiring or ShardRole.Claiming => !role.Leads(),
        ShardRole.Candidate => role == ShardRole.Inquiring,
        ShardRole.Serving => role == ShardRole.Claiming,
        _ => true,
    };
}
