namespace Hexad.Durability;

/// <summary>
/// The permission for a replica to drop its data. The record with this stamp lacks that life, and its primary never adds it again. A later
/// primary can add it only after it has confirmed something in that later term.
/// </summary>
internal readonly record struct Release(Member Member, Stamp Stamp)
{
    /// <summary>Whether no record can name this member any more, given that the record of the release is decided.</summary>
    public bool Frees(Member member, Position data, Rule without = Rule.None) =>
        member == Member && (data.Term <= Stamp.Term || (without & Rule.ReleaseTerm) != 0);
}
