using System.Linq;
using Hexad.Durability;

namespace Hexad.ChangeRules;

/// <summary>An immutable map from slots to stamps. As text: <c>0-99/17,100-100/23</c>.</summary>
public sealed class SlotStamps
{
    // The stamps are in the place of its generations.
    private readonly SlotRanges _map;

    /// <summary>One stamp for all these slots.</summary>
    public SlotStamps(SlotRanges slots, ChangeStamp stamp) => _map = slots.WithGeneration(stamp);

    private SlotStamps(SlotRanges map) => _map = map;

    public static SlotStamps Empty { get; } = new(SlotRanges.Empty);

    /// <summary>The slots that have a stamp.</summary>
    public SlotRanges Slots => field ??= _map.WithGeneration(1);

    /// <summary><see cref="ChangeStamp.None"/> for any other slot.</summary>
    public ChangeStamp this[int slot] => new(_map.GenerationOf(slot));

    /// <summary>Takes what <see cref="SlotRanges.TryParse"/> has made of the text of a map.</summary>
    public static SlotStamps OfParsed(SlotRanges parsed) => new(parsed);

    /// <summary>The least stamp that there is, for all these slots.</summary>
    public static SlotStamps FromStart(SlotRanges slots) => new(slots, new ChangeStamp(1));

    public bool Has(int slot) => _map.Has(slot);

    /// <summary>The least stamp of some slots; none if one of them has none, or there is no slot.</summary>
    public ChangeStamp LeastOf(SlotRanges slots) => slots.IsEmpty || !slots.Without(_map).IsEmpty ? ChangeStamp.None
        : new ChangeStamp(_map.Common(slots).Ranges.Min(static range => range.Generation));

    public SlotStamps Within(SlotRanges slots) => new(_map.Common(slots));

    public SlotStamps Without(SlotRanges slots) => new(_map.Without(slots));

    /// <summary>The slots of both maps, each with the greater stamp.</summary>
    public SlotStamps RaisedTo(SlotStamps other) => new(_map.With(other._map));

    public bool IsSameAs(SlotStamps other) => _map.Ranges.SequenceEqual(other._map.Ranges);

    public override string ToString() => _map.ToString();
}
