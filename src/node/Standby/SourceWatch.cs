using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Standby;

/// <summary>Whether the data of the source has room on a standby's primary.</summary>
internal enum Room
{
    Enough,

    /// <summary>The node is above <c>maxmemory</c>, and the source has yet to describe itself.</summary>
    Unknown,

    Lacking,
}

/// <summary>
/// Asks the source for what is no change: its size, and the limits of its log. It has a link of its own, since a description needs all
/// shards of the source, and a pull does not.
/// </summary>
internal sealed class SourceWatch(NodeState node, ServingModule serving, ShardStore store)
{
    private const int UsualMs = 5_000, OverLimitMs = 1_000;

    // Keys are not spread evenly over the slots, and the same keys do not take exactly the same memory on two nodes.
    private const double Tolerance = 1.125;

    private SourceLink? _link;
    private (SourceDescription Source, SlotRanges Counted)? _heard;
    private SourceDescription? _unstored;
    private MonotonicMs? _askedAt;

    // A stamp of the source from which on its changes have their slots.
    private ChangeStamp? _shardedAt;

    public MonotonicMs NextWake => _link?.NextWake ?? new MonotonicMs(long.MaxValue);

    /// <summary>
    /// A standby evicts nothing, and gets the evictions of its source after the writes that have caused them. So, like a replica, it goes
    /// beyond <c>maxmemory</c>, if the source has no greater limit for its slots, or has no more data in them than fits here.
    /// </summary>
    public Room Room
    {
        get
        {
            if (!serving.Eviction.IsOverLimit) return Room.Enough;
            if (_heard is not var (source, counted) || counted != store.Owned) return Room.Unknown;
            double limit = node.Options.MaxMemoryBytes * Tolerance;
            long otherBytes = serving.Eviction.UsedBytes - node.Databases.UsedBytes + node.StartupBytes;
            return (source.MaxMemoryBytes > 0 && source.MaxMemoryBytes <= limit) || source.Bytes + otherBytes <= limit ? Room.Enough
                : Room.Lacking;
        }
    }

    public void Tick() => _link?.Tick();

    public void Advance(StandbyShard rules, StandbySource source)
    {
        bool isOverLimit = serving.Eviction.IsOverLimit;
        _askedAt ??= node.Now.Monotonic;
        if (_unstored is { } heard && heard.Pin == _link!.Pin)
            rules.Follow(source with { MaxAgeMs = heard.MaxAgeMs, MaxBytes = heard.MaxBytes });
        NoteShape(rules);
        _unstored = null;
        bool isDue = Room == Room.Unknown || node.Now.Monotonic - _askedAt >= (isOverLimit ? OverLimitMs : UsualMs);
        if (!isDue || _link is { IsBusy: true }) return;
        SlotRanges counted = node.Options.MaxMemoryBytes > 0 ? store.Owned : SlotRanges.Empty;
        _askedAt = node.Now.Monotonic;
        _link ??= new SourceLink(node, serving, new Endpoint(source.Host, source.Port), static _ => { })
        {
            Pin = new SourcePin(source.Identity, source.Era),
        };
        _link.DescribePinned(counted, description => _heard = (_unstored = description, counted));
    }

    /// <summary>Why the source does not answer, or null.</summary>
    public SourceProblem? Problem => _link?.Problem;

    public void End()
    {
        _link?.Dispose();
        (_link, _heard, _unstored, _askedAt, _shardedAt) = (null, null, null, null, null);
    }

    /// <summary>A converted successor must know the source's shape even if it never reaches the source, or has stopped.</summary>
    public void NoteShape(StandbyShard rules)
    {
        StandbySource source = store.State.Source!;
        bool isUndivided = node.Options.IsSharded ? source.IsUndivided : store.IsConverting;
        if (node.Options.IsSharded && _unstored is { } heard && heard.Pin == _link!.Pin)
        {
            _shardedAt = heard.IsSharded ? _shardedAt ?? new ChangeStamp(heard.Stamp) : null;
            isUndivided = _shardedAt is not { } stamp || (isUndivided && rules.Report(store.Owned).Applied < stamp);
        }

        rules.NoteSourceShape(isUndivided);
    }
}
