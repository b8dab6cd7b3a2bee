using System;
using Hexad.Commands;
using Hexad.Options;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>What a call took: time, and the sizes of its request and reply.</summary>
public readonly record struct CallCost(long Nanoseconds, long RequestBytes, long ReplyBytes)
{
    /// <summary>For a call that waits: it is observed again when it ends.</summary>
    public static CallCost Unknown => new(long.MinValue, -1, -1);
}

/// <summary>
/// Passes single calls to those who want to see them: monitors, the logs of calls, the latency monitor and HOTKEYS. The dispatcher
/// compares the duration of each call with <see cref="FromNs"/> and its size with <see cref="FromBytes"/>, and does no more while nobody
/// is interested.
/// </summary>
public sealed class CallObserver(NodeState node, ServingModule serving)
{
    /// <summary>The calls that took longer than <c>slowlog-log-slower-than</c>.</summary>
    public CommandLog SlowLog { get; } = new(node, serving);

    /// <summary>The calls with a request larger than <c>commandlog-request-larger-than</c>.</summary>
    public CommandLog LargeRequests { get; } = new(node, serving);

    /// <summary>The calls with a reply larger than <c>commandlog-reply-larger-than</c>.</summary>
    public CommandLog LargeReplies { get; } = new(node, serving);

    /// <summary>The keys that cause most load.</summary>
    public HotKeys HotKeys { get; } = new(node, serving);

    /// <summary>Calls that take at least this long are observed.</summary>
    public long FromNs { get; private set; } = long.MaxValue;

    /// <summary>Calls whose request or reply has at least this many bytes are observed.</summary>
    public long FromBytes { get; private set; } = long.MaxValue;

    /// <summary>Whether short calls may be timed together, since nobody wants to know how long each took.</summary>
    public bool MayShareTime { get; private set; }

    /// <summary>Monitors have come or gone, or an option has changed.</summary>
    public void Refresh()
    {
        NodeOptions options = node.Options;
        SlowLog.Limit(options.SlowlogMaxEntries);
        LargeRequests.Limit(options.LargeRequestLogMaxEntries);
        LargeReplies.Limit(options.LargeReplyLogMaxEntries);
        long slowUs = options.SlowlogLogSlowerThanUs;
        long spikeMs = options.LatencyMonitorThresholdMs;
        long slowNs = slowUs < 0 || slowUs > long.MaxValue / 1000 ? long.MaxValue : slowUs * 1000;
        long spikeNs = spikeMs <= 0 || spikeMs > long.MaxValue / 1_000_000 ? long.MaxValue : spikeMs * 1_000_000;
        HotKeys.OptionsChanged();
        FromNs = serving.Monitors.Any || HotKeys.IsOn ? long.MinValue : Math.Min(Math.Min(slowNs, spikeNs), LongCommands.FromNs);
        FromBytes = Math.Min(Threshold(options.LargeRequestBytes), Threshold(options.LargeReplyBytes));
        MayShareTime = FromNs >= CallClock.MinObservedNs && FromBytes > CallClock.MaxShortBytes && !options.ClusterSlotStats;
    }

    /// <summary>
    /// A call has ended that took at least <see cref="FromNs"/>, or is at least as large as <see cref="FromBytes"/>. The bits of
    /// <paramref name="hidden"/> mark arguments that are secret.
    /// </summary>
    public void Observe(Session session, CommandRow row, in Arguments call, ulong hidden, in CallCost cost)
    {
        bool isFromFile = (session.Flags & SessionFlags.Primary) != 0 && session.Link is null;
        bool isMonitored = (row.Flags & (Flags.SkipMonitor | Flags.Admin)) == 0 && !isFromFile;
        if (serving.Monitors.Any && isMonitored && !serving.Dispatcher.IsRunningAgain) serving.Monitors.Feed(session, row, call, hidden);
        if (HotKeys.IsOn) HotKeys.Add(session, row, call, cost);
        if (serving.Latency.IsOn) serving.Latency.Add((row.Flags & Flags.Fast) != 0 ? "fast-command" : "command", cost.Nanoseconds);
        if (cost.Nanoseconds >= LongCommands.FromNs && serving.Dispatcher.Depth == 0 && session.IsClient)
            node.Statistics.LongCommands.Add(session, row, cost.Nanoseconds, serving.Dispatcher.Clock.FreshTime);
        // Slots arrive in a hidden database, by commands that no client has sent.
        if ((row.Flags & Flags.SkipSlowlog) != 0 || session.Db.Index >= node.Databases.VisibleCount) return;
        NodeOptions options = node.Options;
        LogIfSlow(session, call, hidden, cost.Nanoseconds / 1000);

        // What a script calls has neither a request nor a reply of its own, and slots that are copied to another node are no reply.
        if (session.Link is null || serving.MigrationHolds.IsExport(session)) return;
        if (cost.RequestBytes >= Threshold(options.LargeRequestBytes)) LargeRequests.Add(session, call, hidden, cost.RequestBytes);
        if (cost.ReplyBytes >= Threshold(options.LargeReplyBytes)) LargeReplies.Add(session, call, hidden, cost.ReplyBytes);
    }

    /// <summary>Adds a call to the slow log if it has taken long enough: also one whose work went on after it returned.</summary>
    public void LogIfSlow(Session session, in Arguments call, ulong hidden, long us)
    {
        if (us < Threshold(node.Options.SlowlogLogSlowerThanUs)) return;
        SlowLog.Add(session, call, hidden, us);
        Statistics statistics = node.Statistics;
        statistics.SlowCalls++;
        statistics.SlowCallUs += us;
        statistics.MaxSlowCallUs = Math.Max(statistics.MaxSlowCallUs, us);
    }

    // -1 disables a log.
    private static long Threshold(long option) => option < 0 ? long.MaxValue : option;
}
