using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;

namespace Hexad.Serving;

/// <summary>
/// What the node counts, and the lines of INFO stats that show it. A new counter needs a field and a line here, and the place that
/// counts. CONFIG RESETSTAT replaces the whole object, so that none can be forgotten.
/// </summary>
public sealed class Statistics(int commandCount)
{
    private const int MaxErrorCodes = 128;
    private const int MaxErrorCodeLength = 128;

    private readonly Sampler _commands = new(), _input = new(), _output = new(), _replicationInput = new(), _replicationOutput = new();
    private readonly Sampler _cycles = new(), _cycleTime = new(), _clientCommands = new(), _cpuUs = new(), _busyUs = new();
    private readonly Sampler _applicationCalls = new();

    private (string Kind, string Name)? _lastUnshardable;

    public long UnshardableCalls;
    public long SentinelLookups;
    public long ConnectionsReceived;
    public long ConnectionsRejected;
    public long FailedTlsHandshakes;
    public long CommandsProcessed;
    public long BytesIn;
    public long BytesOut;
    public long ReplicationBytesIn;
    public long ReplicationBytesOut;
    public long ReadsProcessed;
    public long WritesProcessed;
    public long ExpiredKeys;

    /// <summary>Queries of search that this node has coordinated, and those among them that were not complete.</summary>
    public long SearchQueries, SearchFailures, SearchTimeouts, SearchPartialResults;
    public long ExpireTimeCapReached;
    public long ExpireCycleUs;
    public long EvictedKeys;
    public long EvictionExceededMs;
    public long LazyFreedObjects;
    public long QueryBufferDisconnections;
    public long OutputBufferDisconnections;
    public long UncommittedReplies;
    public TransactionCounts Transactions;
    public readonly CopyingScripts CopyingScripts = new();
    public readonly RelatedKeys RelatedKeys = new();
    public long CallsSent, CallsReceived, CallsRefused, CallsFailed;
    public long ErrorReplies;
    public long UnexpectedErrorReplies;
    public long FullSyncs;
    public long PartialSyncs;
    public long RefusedPartialSyncs;
    public long EventLoopCycles;
    public long EventLoopNs;
    public long EventLoopCommandNs;
    public long MaxEventLoopNs;
    public long MaxCommandsInCycle;
    public long CronUs;
    public long AofNs;
    public long SnapshotNs;
    public long MaxPersistenceNs;
    public long BackgroundSteps, BackgroundNs, MaxBackgroundStepNs;
    public long DefragMs;
    public long DefragMovedBlocks;
    public long DefragKeptBlocks;
    public long DefragMovedKeys;
    public long DefragKeptKeys;
    public long CheckedPayloads;
    public long EvictedClients;
    public long EvictedScripts;
    public long SlowCalls;
    public long SlowCallUs;
    public long MaxSlowCallUs;

    /// <summary>The commands that have taken over a second.</summary>
    public LongCommands LongCommands { get; } = new();

    /// <summary>Number of denied calls and logins, by <see cref="Denial"/>.</summary>
    public readonly long[] DeniedAccesses = new long[7];

    /// <summary>By <see cref="CommandRow.Id"/>.</summary>
    public readonly CommandCounters[] ByCommand = new CommandCounters[commandCount];

    /// <summary>Durations of calls, by <see cref="CommandRow.Id"/>; null for a command that has not been called.</summary>
    public readonly LatencyHistogram?[] Latencies = new LatencyHistogram?[commandCount];

    /// <summary>The histograms of INFO latency.</summary>
    public WaitStatistics Waits { get; } = new();

    /// <summary>Number of error replies, by code.</summary>
    public Dictionary<string, long> ErrorsByCode { get; } = [];

    /// <summary>The commands with <see cref="CommandRow.IsWorkload"/> that have run here, except those that were replicated.</summary>
    public long ClientCommands { get; set; }

    /// <summary>Their rate.</summary>
    public long ClientCommandsPerSecond => _clientCommands.PerSecond;

    /// <summary>
    /// Requests for such commands that this node has accepted from its clients, in however many shards or steps they run. A woken call that
    /// has to wait for a migration is a new request.
    /// </summary>
    public long ApplicationCalls { get; internal set; }

    /// <summary>Their rate.</summary>
    public long ApplicationCallsPerSecond => _applicationCalls.PerSecond;

    /// <summary>The last of <see cref="UnshardableCalls"/>, or an empty text.</summary>
    public string LastUnshardableCall => _lastUnshardable is var (kind, name) ? $"{kind} {name}" : "";

    /// <summary>A single shard runs a call that <c>primary-port</c> of a sharded cluster would refuse.</summary>
    public void CountUnshardable(string kind, string name)
    {
        UnshardableCalls++;
        _lastUnshardable = (kind, name);
    }

    /// <summary>All commands since <see cref="ClientCommands"/> had this value came from another node.</summary>
    public void CountAsNodeCommands(long clientCommandsBefore) => ClientCommands = clientCommandsBefore;

    /// <summary>Samples what INFO shows per second. Called ten times a second.</summary>
    internal void Sample(MonotonicMs now, long cpuNs, long busyNs)
    {
        _cpuUs.Take(now, cpuNs / 1000);
        _busyUs.Take(now, busyNs / 1000);
        _commands.Take(now, CommandsProcessed);
        _clientCommands.Take(now, ClientCommands);
        _applicationCalls.Take(now, ApplicationCalls);
        _input.Take(now, BytesIn);
        _output.Take(now, BytesOut);
        _replicationInput.Take(now, ReplicationBytesIn);
        _replicationOutput.Take(now, ReplicationBytesOut);
        _cycles.Take(now, EventLoopCycles);
        _cycleTime.Take(now, EventLoopNs / 1000);
    }

    /// <summary>Lines of INFO stats.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("total_connections_received", ConnectionsReceived);
        text.Line("total_commands_processed", CommandsProcessed);
        text.Line("instantaneous_ops_per_sec", _commands.PerSecond);
        text.Line("total_net_input_bytes", BytesIn);
        text.Line("total_net_output_bytes", BytesOut);
        text.Line("total_net_repl_input_bytes", ReplicationBytesIn);
        text.Line("total_net_repl_output_bytes", ReplicationBytesOut);
        text.Fraction("instantaneous_input_kbps", _input.PerSecond / 1024.0);
        text.Fraction("instantaneous_output_kbps", _output.PerSecond / 1024.0);
        text.Fraction("instantaneous_input_repl_kbps", _replicationInput.PerSecond / 1024.0);
        text.Fraction("instantaneous_output_repl_kbps", _replicationOutput.PerSecond / 1024.0);
        text.Line("rejected_connections", ConnectionsRejected);
        text.Line("sync_full", FullSyncs);
        text.Line("sync_partial_ok", PartialSyncs);
        text.Line("sync_partial_err", RefusedPartialSyncs);
        text.Line("expired_keys", ExpiredKeys);
        text.Line("expired_time_cap_reached_count", ExpireTimeCapReached);
        text.Line("expire_cycle_cpu_milliseconds", ExpireCycleUs / 1000);
        text.Line("evicted_keys", EvictedKeys);
        text.Line("evicted_clients", EvictedClients);
        text.Line("evicted_scripts", EvictedScripts);
        text.Line("active_defrag_hits", DefragMovedBlocks);
        text.Line("active_defrag_misses", DefragKeptBlocks);
        text.Line("active_defrag_key_hits", DefragMovedKeys);
        text.Line("active_defrag_key_misses", DefragKeptKeys);
        text.Line("unexpected_error_replies", UnexpectedErrorReplies);
        text.Line("total_error_replies", ErrorReplies);
        text.Line("dump_payload_sanitizations", CheckedPayloads);
        text.Line("total_reads_processed", ReadsProcessed);
        text.Line("total_writes_processed", WritesProcessed);
        text.Line("client_query_buffer_limit_disconnections", QueryBufferDisconnections);
        text.Line("client_output_buffer_limit_disconnections", OutputBufferDisconnections);
        text.Line("uncommitted_replies", UncommittedReplies);
        text.Line("node_calls_sent", CallsSent);
        text.Line("node_calls_received", CallsReceived);
        text.Line("node_calls_refused", CallsRefused);
        text.Line("node_calls_failed", CallsFailed);
        text.Line("acl_access_denied_auth", DeniedAccesses[(int)Denial.Auth]);
        text.Line("acl_access_denied_cmd", DeniedAccesses[(int)Denial.Command]);
        text.Line("acl_access_denied_key", DeniedAccesses[(int)Denial.Key]);
        text.Line("acl_access_denied_channel", DeniedAccesses[(int)Denial.Channel]);
        text.Line("acl_access_denied_tls_cert", DeniedAccesses[(int)Denial.TlsCertificate]);
        text.Line("acl_access_denied_db", DeniedAccesses[(int)Denial.Database]);
        text.Line("slowlog_commands_count", SlowCalls);
        text.Fraction("slowlog_commands_time_ms_max", MaxSlowCallUs / 1000.0);
        text.Fraction("slowlog_commands_time_ms_sum", SlowCallUs / 1000.0);
        text.Line("eventloop_cycles", EventLoopCycles);
        text.Line("eventloop_duration_sum", EventLoopNs / 1000);
        text.Line("eventloop_duration_cmd_sum", EventLoopCommandNs / 1000);
        long cycles = _cycles.PerSecond;
        text.Line("instantaneous_eventloop_cycles_per_sec", cycles);
        text.Line("instantaneous_eventloop_duration_usec", cycles == 0 ? 0 : _cycleTime.PerSecond / cycles);
        text.Line("main_thread_cpu_percent", Math.Min(100, _cpuUs.PerSecond / 10_000));
        text.Line("main_thread_busy_percent", Math.Min(100, _busyUs.PerSecond / 10_000));
    }

    /// <summary>A slice of defragmentation has ended.</summary>
    internal void CountDefrag(DefragCounts before, DefragCounts after)
    {
        DefragMovedBlocks += after.MovedBlocks - before.MovedBlocks;
        DefragKeptBlocks += after.KeptBlocks - before.KeptBlocks;
        DefragMovedKeys += after.MovedKeys - before.MovedKeys;
        DefragKeptKeys += after.KeptKeys - before.KeptKeys;
    }

    /// <summary>Lines of INFO debug.</summary>
    public void AddDebugInfo(InfoText text)
    {
        text.Line("eventloop_duration_aof_sum", AofNs / 1000);
        text.Line("eventloop_duration_cron_sum", CronUs);
        text.Line("eventloop_duration_snapshot_sum", SnapshotNs / 1000);
        text.Line("eventloop_duration_persistence_max", MaxPersistenceNs / 1000);
        text.Line("eventloop_duration_max", MaxEventLoopNs / 1000);
        text.Line("eventloop_cmd_per_cycle_max", MaxCommandsInCycle);
        text.Line("background_steps", BackgroundSteps);
        text.Line("background_cpu_usec", BackgroundNs / 1000);
        text.Line("background_step_max_cpu_usec", MaxBackgroundStepNs / 1000);
    }

    /// <summary>
    /// Counts an error reply by its code, the first word. Scripts can return any number of codes: new ones are counted together when there
    /// are many already.
    /// </summary>
    public void CountError(string code, bool isOfScript = false)
    {
        ErrorReplies++;
        if (isOfScript && !ErrorsByCode.ContainsKey(code) && (ErrorsByCode.Count >= MaxErrorCodes || code.Length > MaxErrorCodeLength))
            code = "ERRORSTATS_OVERFLOW";
        CollectionsMarshal.GetValueRefOrAddDefault(ErrorsByCode, code, out _)++;
    }
}

/// <summary>Counters of one command.</summary>
public struct CommandCounters
{
    public long Calls;
    public long Nanoseconds;
    public long Rejected;
    public long Failed;
}
