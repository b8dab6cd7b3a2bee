using System.Diagnostics.CodeAnalysis;

namespace Hexad.Durability;

/// <summary>
/// One attempt to move slots between two durable shards. In the record of the source it means "gave", in that of the target "receiving".
/// Its text has no blank.
/// </summary>
/// <param name="Source">The shard whose record decides the outcome.</param>
/// <param name="Id">The term of the source, and a number that is new for each attempt in this term.</param>
/// <param name="Target">The shard that gets the slots.</param>
/// <param name="Slots">The slots, with the generations that they have at the target.</param>
public sealed record Move(ShardId Source, Stamp Id, ShardId Target, SlotRanges Slots)
{
    /// <summary>In the record of the source: a decided record of the target that has this move.</summary>
    public Stamp Received { get; init; }

    public static bool TryParse(string text, [NotNullWhen(true)] out Move? move)
    {
        move = null;
        if (text.Split(';') is not [var from, var name, var to, var ranges, var stamp] || !ShardId.TryParse(from, out ShardId source)
            || !Stamp.TryParse(name, out Stamp id) || !ShardId.TryParse(to, out ShardId target) || source == target
            || !SlotRanges.TryParse(ranges, out SlotRanges? slots) || !Stamp.TryParse(stamp, out Stamp received)) return false;
        move = new Move(source, id, target, slots) { Received = received };
        return true;
    }

    /// <summary>Whether both name the same attempt.</summary>
    public bool Is(Move other) => Source == other.Source && Id == other.Id;

    public override string ToString() => $"{Source};{Id};{Target};{Slots};{Received}";
}
