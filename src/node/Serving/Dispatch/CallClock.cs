using System;
using System.Runtime.CompilerServices;
using Hexad.Commands;
using Hexad.Core;

namespace Hexad.Serving;

/// <summary>
/// Measures how long calls take: a reading of the clock ends one call and begins the next.
///
/// Reading the clock takes a fifth of the time of a short call, so successive short calls of one command in a batch share a reading
/// (docs/design/host.md). Each call is timed alone while single calls are observed: by a monitor, by a slow log or latency monitor with a
/// threshold below a millisecond, or by CLUSTER SLOT-STATS.
/// </summary>
public sealed class CallClock(NodeState node, ServingModule serving)
{
    /// <summary>Calls share a reading only if no observer wants to see calls shorter than this, in ns.</summary>
    internal const long MinObservedNs = 1_000_000;

    /// <summary>The longest request, and the longest reply, of a call that may share a reading.</summary>
    internal const int MaxShortBytes = 256;

    private const int MaxArguments = 4;
    private const int HeldUp = 4;
    private const long StaleWallNs = 1_000_000;
    private CommandRow? _sharing;
    private int _waiting;
    private long _iterationBegan;
    private long _iterationBeganAtUs, _iterationEnded;
    private long _lastIterationNs, _wallReadAtNs;
    private long _commandsBefore;
    private long _persistenceBeforeNs;

    /// <summary>The last reading of the clock, in ns since an arbitrary point.</summary>
    public long LastReading { get; private set; }

    /// <summary>The monotonic time at the last reading of the clock. Unlike that of the step, it includes the calls so far.</summary>
    public long LatestUs =>
        Math.Max(node.Now.MonotonicUs, _iterationBeganAtUs + ((Math.Max(LastReading, _iterationEnded) - _iterationBegan) / 1000));

    /// <summary>
    /// The output for a link that is fed once in an iteration: 256 KB for each millisecond of the last one, up to 4 MB.
    /// </summary>
    public long FeedBytes => Math.Clamp(_lastIterationNs / 1_000_000, 1, 16) * 256 * 1024;

    /// <summary>
    /// Whether a call of this size may share a reading with the next call of the same command: it does little work on one key and never
    /// blocks.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool MayShare(CommandRow row, int arguments, int bytes) =>
        serving.Observer.MayShareTime && arguments <= MaxArguments && bytes <= MaxShortBytes
        && (row.Flags & (Flags.Fast | Flags.Short)) != 0 && (row.Flags & (Flags.Blocking | Flags.PubSub)) == 0 && row.FirstKey > 0;

    /// <summary>Whether a reply of this length is that of a short call.</summary>
    public static bool IsShort(long replyBytes) => replyBytes <= MaxShortBytes;

    /// <summary>An iteration of the event loop begins: time before it belongs to no command.</summary>
    public void StartIteration()
    {
        _iterationBegan = _iterationEnded = _wallReadAtNs = LastReading = node.Host.Ticks();
        _iterationBeganAtUs = node.Now.MonotonicUs;
        _commandsBefore = node.Statistics.CommandsProcessed;
        _persistenceBeforeNs = PersistenceNs;
    }

    /// <summary>The iteration ends. Returns its duration in ns.</summary>
    public long EndIteration()
    {
        if (_waiting > 0) Settle();
        Statistics statistics = node.Statistics;
        _iterationEnded = node.Host.Ticks();
        long took = _lastIterationNs = _iterationEnded - _iterationBegan;
        statistics.EventLoopCycles++;
        statistics.EventLoopNs += took;
        statistics.MaxEventLoopNs = Math.Max(statistics.MaxEventLoopNs, took);
        statistics.MaxPersistenceNs = Math.Max(statistics.MaxPersistenceNs, PersistenceNs - _persistenceBeforeNs);
        statistics.MaxCommandsInCycle = Math.Max(statistics.MaxCommandsInCycle, statistics.CommandsProcessed - _commandsBefore);
        return took;
    }

    private long PersistenceNs => node.Statistics.AofNs + node.Statistics.SnapshotNs;

    /// <summary>How long the iteration has been running, in ns.</summary>
    public long IterationNs => node.Host.Ticks() - _iterationBegan;

    /// <summary>The monotonic clock as it is now, for leases: the process may have been paused since the step began.</summary>
    public MonotonicMs FreshTime => node.Host.ReadClock(node.Now.Monotonic + (IterationNs / 1_000_000));

    /// <summary>
    /// Calls follow that may have waited within the node, behind a slow command of another client. Their expirations must count from now,
    /// so the wall clock is read again. A script or a transaction keeps the time of its beginning.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void CatchUp()
    {
        if (LastReading - _wallReadAtNs < StaleWallNs || serving.Dispatcher.Depth > 0 || serving.Atomic.IsRunning) return;
        _wallReadAtNs = LastReading;
        node.SetClock(node.Now with { WallUs = node.Host.ReadWallUs(node.Now.WallUs) });
    }

    /// <summary>A call begins. If its command differs from that of the calls that wait for a reading, they are timed now.</summary>
    public void Begin(CommandRow row)
    {
        if (_waiting > 0 && !ReferenceEquals(_sharing, row)) Settle();
    }

    /// <summary>A call has ended; it shares the reading of the next one, which has the same command.</summary>
    public void Defer(CommandRow row)
    {
        if (!ReferenceEquals(_sharing, row)) _sharing = row;
        _waiting++;
    }

    /// <summary>The time since the last call was spent for many connections, and does not belong to the next call.</summary>
    public void Skip()
    {
        if (_waiting > 0) Settle();
        else Read();
    }

    /// <summary>A call has ended. Returns the time since the last reading, in ns.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Read()
    {
        long now = node.Host.Ticks();
        long took = now - LastReading;
        LastReading = now;
        return took;
    }

    /// <summary>
    /// Adds the time since the last reading to the statistics of a command, in equal shares if calls have waited for the reading.
    /// </summary>
    public void Count(CommandRow row, long took)
    {
        Count(row, took, _waiting + 1);
        _waiting = 0;
    }

    private void Settle()
    {
        Count(_sharing!, Read(), _waiting);
        _waiting = 0;
    }

    private void Count(CommandRow row, long took, int calls)
    {
        Statistics statistics = node.Statistics;
        ref CommandCounters counters = ref statistics.ByCommand[row.Id];
        if (node.Options.LatencyTracking)
        {
            LatencyHistogram histogram = statistics.Latencies[row.Id] ??= new LatencyHistogram();
            if (calls == 1) histogram.Record(took);
            else Record(histogram, took, calls, counters);
        }

        counters.Nanoseconds += took;
        statistics.EventLoopCommandNs += took;
    }

    // Equal shares, unless the calls took far longer than usual: then it is assumed that one of them was delayed.
    private static void Record(LatencyHistogram histogram, long took, int calls, in CommandCounters counters)
    {
        long share = took / calls;
        long usual = counters.Nanoseconds / Math.Max(1, counters.Calls - calls);
        if (usual == 0 || share / HeldUp < usual)
        {
            histogram.Record(share, calls);
            return;
        }

        histogram.Record(usual, calls - 1);
        histogram.Record(took - usual * (calls - 1));
    }
}
