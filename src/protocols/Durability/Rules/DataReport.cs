using System.Collections.Generic;

namespace Hexad.Durability;

/// <summary>How sure it is that an in-sync member has every committed write.</summary>
internal enum Support
{
    /// <summary>It may be the member that the last commits have omitted.</summary>
    None,

    /// <summary>It has them, unless a disk has lost synced sectors.</summary>
    Doubtful,
    Sound,
}

/// <summary>
/// What a member says about its data in an election. If a commit omits one member, one of any two has each committed write, and so has
/// the later of the two. The other one is its second.
/// </summary>
/// <param name="Member">The member, in its present life.</param>
/// <param name="Position">The end of its stream.</param>
/// <param name="HasCutEnd">Whether it has cut off a torn end, which it may have confirmed.</param>
internal readonly record struct DataReport(Member Member, Position Position, bool HasCutEnd)
{
    /// <summary>What the reports of other nodes, one of each at most, show about this member.</summary>
    public Support SupportIn(ShardRecord record, IEnumerable<DataReport> reports, Rule without = Rule.None)
    {
        if (!record.OmitsOne || (without & Rule.Second) != 0) return Support.Sound;
        (int seconds, bool isAnyCut) = (0, HasCutEnd);
        foreach (DataReport other in reports)
        {
            bool isNamed = (without & Rule.SecondsLife) == 0 ? record.IsInSync(other.Member) : !record.LifeOf(other.Member.Node).IsNone;
            if (other.Member.Node == Member.Node || !isNamed || IsBefore(other, without)) continue;
            (seconds, isAnyCut) = (seconds + 1, isAnyCut || other.HasCutEnd);
        }

        // Of three members, two had each write, so one still has it if a disk has lost it.
        return seconds == 0 ? Support.None : seconds == 1 && isAnyCut && (without & Rule.CutEnd) == 0 ? Support.Doubtful : Support.Sound;
    }

    private bool IsBefore(DataReport other, Rule without) => (without & Rule.SecondsPosition) == 0
        && ((without & Rule.TermFirst) == 0 ? Position < other.Position : Position.Offset < other.Position.Offset);
}
