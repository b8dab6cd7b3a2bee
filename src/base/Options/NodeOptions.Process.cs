// Options: the process, its log, and how it ends.
// OptionAttribute.cs explains the declarations.
namespace Hexad.Options;

public sealed partial class NodeOptions
{
    [Option("daemonize", false, Sample = "daemonize no",
        Help = "Whether to run in the background, as a daemon. The command returns when the node is ready, or after 10 seconds.")]
    public partial bool Daemonize { get; set; }

    [Option("supervised", Supervision.No,
        Help = "Supervisor to notify when the node is ready or stopping: systemd (with Type=notify in the unit), auto (systemd if the "
            + "node runs under it) or no.")]
    public partial Supervision Supervised { get; set; }

    [Option("pidfile", null, Sample = "# pidfile /var/run/hexad_6379.pid",
        Help = "File to which the process ID is written. Empty means none, except that a daemon uses /var/run/hexad.pid.")]
    public partial string? PidFile { get; set; }

    [Option("loglevel", Verbosity.Notice, Live = true, Sample = "loglevel notice",
        Help = "Lowest level of the messages that are logged: debug, verbose, notice, warning, or nothing (no messages at all).")]
    public partial Verbosity LogLevel { get; set; }

    [Option("logfile", "", Sample = "logfile \"\"",
        Help = "Path of the log file. Empty means standard output.")]
    public partial string LogFile { get; set; }

    [Option("log-format", LogFormat.Legacy, Live = true,
        Help = "Format of log lines: legacy (as in all versions of Redis), logfmt (key=value pairs) or json (an object per line).")]
    public partial LogFormat LogFormat { get; set; }

    [Option("log-timestamp-format", LogTimestampFormat.Legacy, Live = true,
        Help = "Format of timestamps in the log: legacy (22 Nov 2026 17:25:01.123), iso8601, or milliseconds (since 1970).")]
    public partial LogTimestampFormat LogTimestampFormat { get; set; }

    [Option("syslog-enabled", false,
        Help = "Whether to send log messages to syslog as well.")]
    public partial bool SyslogEnabled { get; set; }

    [Option("syslog-ident", "redis",
        Help = "Program name of this node in the messages that it sends to syslog.")]
    public partial string SyslogIdent { get; set; }

    [Option("syslog-facility", SyslogFacility.Local0,
        Help = "Facility of the messages that this node sends to syslog: user, or local0 to local7.")]
    public partial SyslogFacility SyslogFacility { get; set; }

    [Option("crash-log-enabled", true, Live = true,
        Help = "Whether to write a crash report to the log when the process fails.")]
    public partial bool CrashLogEnabled { get; set; }

    [Option("crash-memcheck-enabled", true, Live = true, Pending = "memory tests",
        Help = "Whether to test the memory of the machine after a crash.")]
    public partial bool CrashMemcheckEnabled { get; set; }

    [Option("use-exit-on-panic", false, Live = true, Hidden = true, Pending = "choosing how the process exits after a failure")]
    public partial bool UseExitOnPanic { get; set; }

    [Option("enable-debug-assert", false, Hidden = true, Pending = "choosing which assertions are checked")]
    public partial bool EnableDebugAssert { get; set; }

    [Option("hide-user-data-from-log", false, Live = true, Pending = "hiding user data in the log",
        Help = "Whether to omit user data, such as key names, from the log.")]
    public partial bool HideUserDataFromLog { get; set; }

    [Option("watchdog-period", 0, Live = true, Hidden = true, Pending = "the software watchdog")]
    public partial int WatchdogPeriodMs { get; set; }

    [Option("dir", ".", Live = true, Protected = true, DenyLoading = true, Sample = "dir ./", Check = OptionCheck.Path,
        Help = "Working directory, where the node stores its data files.")]
    public partial string Directory { get; set; }

    [Option("databases", 16, Min = 1,
        Help = "Number of databases. In cluster mode, cluster-databases applies instead.")]
    public partial int Databases { get; set; }

    [Option("always-show-logo", false,
        Help = "Whether to print the startup banner even if the log is not written to a terminal.")]
    public partial bool AlwaysShowLogo { get; set; }

    [Option("set-proc-title", true,
        Help = "Whether to describe the node in the process title, which ps and top show.")]
    public partial bool SetProcessTitle { get; set; }

    [Option("proc-title-template", "{title} {listen-addr} {server-mode}", Live = true,
        Updates = OptionUpdates.ProcessTitle, Check = OptionCheck.ProcessTitle,
        Help = "Template of the process title. It may contain the variables {title}, {listen-addr}, {server-mode}, {port}, {tls-port}, "
            + "{unixsocket} and {config-file}.")]
    public partial string ProcessTitleTemplate { get; set; }

    [Option("locale-collate", "", Live = true, Check = OptionCheck.Locale, Pending = "sorting by locale",
        Help = "Locale that defines the order of strings for SORT and scripts. Empty means the locale of the environment.")]
    public partial string LocaleCollate { get; set; }

    [Option("hz", 10, Live = true,
        Help = "How many times per second background tasks run, such as deleting expired keys and closing idle connections. From 1 to "
            + "500.")]
    public partial int Hz { get; set; }

    [Option("dynamic-hz", true, Live = true,
        Help = "Whether background tasks run more often than hz while many clients are active.")]
    public partial bool DynamicHz { get; set; }

    [Option("shutdown-timeout", 10, Live = true,
        Help = "Maximum number of seconds that a shutdown waits for replicas to receive the latest writes, and for the first base of "
            + "the append-only file. 0 means no waiting.")]
    public partial int ShutdownTimeoutSeconds { get; set; }

    [Option("shutdown-on-sigint", "default", Live = true,
        Help = "How the node shuts down when it receives SIGINT: default, or one or more of the SHUTDOWN options save, nosave, now, "
            + "force, failover (hand over to a replica first) and safe (keep running while it is a primary with hash slots).")]
    public partial ShutdownFlags ShutdownOnSigint { get; set; }

    [Option("shutdown-on-sigterm", "default", Live = true,
        Help = "How the node shuts down when it receives SIGTERM: default, or one or more of the SHUTDOWN options save, nosave, now, "
            + "force, failover (hand over to a replica first) and safe (keep running while it is a primary with hash slots).")]
    public partial ShutdownFlags ShutdownOnSigterm { get; set; }

    [Option("auto-failover-on-shutdown", true, Live = true,
        Help = "Hexad only. Whether a primary in a cluster hands over to its best replica before it shuts down, within shutdown-timeout.")]
    public partial bool AutoFailoverOnShutdown { get; set; }

    [Option("oom-score-adj", OomScoreMode.No, Live = true, Pending = "adjusting the OOM score",
        Help = "Whether to adjust the OOM score, from which Linux decides which process to kill when memory runs out: no, relative (or "
            + "yes) or absolute.")]
    public partial OomScoreMode OomScoreMode { get; set; }

    [Option("oom-score-adj-values", "0 200 800", Live = true, Pending = "adjusting the OOM score",
        Help = "OOM score adjustments for a primary, a replica and a background save.")]
    public partial OomScores OomScoreValues { get; set; }

    [Option("disable-thp", true,
        Help = "Has no effect. Redis turns off transparent huge pages because they make forking expensive; Hexad does not fork.")]
    public partial bool DisableHugePages { get; set; }

    [Option("server_cpulist", null, Alias = "server-cpulist",
        Help = "CPUs that the main thread and the I/O threads may use, such as 0-3 or 0,2. Empty means all.")]
    public partial string? ServerCpuList { get; set; }

    [Option("bio_cpulist", null, Alias = "bio-cpulist",
        Help = "CPUs that background threads may use, such as 0-3 or 0,2. Empty means all.")]
    public partial string? BackgroundCpuList { get; set; }

    [Option("aof_rewrite_cpulist", null, Alias = "aof-rewrite-cpulist", Pending = "separate CPUs for this task",
        Help = "CPUs that a rewrite of the append-only file may use, such as 0-3 or 0,2. Empty means all.")]
    public partial string? AppendRewriteCpuList { get; set; }

    [Option("bgsave_cpulist", null, Alias = "bgsave-cpulist", Pending = "separate CPUs for this task",
        Help = "CPUs that a background save may use, such as 0-3 or 0,2. Empty means all.")]
    public partial string? SaveCpuList { get; set; }

    [Option("ignore-warnings", "", Live = true, Pending = "suppressing warnings",
        Help = "Names of the startup warnings to suppress, such as ARM64-COW-BUG.")]
    public partial string IgnoreWarnings { get; set; }

    [Option("io-threads", 1, Min = 1, Max = 256,
        Help = "Number of threads of the node, with the one that runs commands. The others read and write the connections of clients, "
            + "and do their TLS. Use no more than the node has CPUs.")]
    public partial int IoThreads { get; set; }

    [Option("io-threads-do-reads", false, Pending = "I/O threads that only write",
        Help = "Whether I/O threads also read requests. They always do, as in Redis 8.")]
    public partial bool IoThreadsDoReads { get; set; }

    [Option("jemalloc-bg-thread", true, Live = true, Pending = "jemalloc",
        Help = "Whether the jemalloc memory allocator releases unused memory in a background thread.")]
    public partial bool JemallocBackgroundThread { get; set; }

    [Option("req-res-logfile", null, Hidden = true, Pending = "the request log")]
    public partial string? RequestLogFile { get; set; }

    [Option("slowlog-log-slower-than", 10000L, Live = true, Updates = OptionUpdates.Observation, Min = -1,
        Alias = "commandlog-execution-slower-than",
        Help = "Duration in microseconds from which a command is recorded in the slow log. 0 means every command, -1 means none.")]
    public partial long SlowlogLogSlowerThanUs { get; set; }

    [Option("slowlog-max-len", 128L, Live = true, Updates = OptionUpdates.Observation, Alias = "commandlog-slow-execution-max-len",
        Help = "Maximum number of entries in the slow log.")]
    public partial long SlowlogMaxEntries { get; set; }

    [Option("slowlog-entry-max-argc", 32, Live = true, Min = 2,
        Help = "Number of arguments that an entry of the slow log or of COMMANDLOG keeps, including the name of the command.")]
    public partial int SlowlogMaxArguments { get; set; }

    [Option("slowlog-entry-max-string-len", 128, Live = true, Min = 1, Unit = OptionUnit.Memory,
        Help = "Number of bytes that an entry of the slow log or of COMMANDLOG keeps of each argument.")]
    public partial int SlowlogMaxArgumentBytes { get; set; }

    [Option("availability-zone", "", Live = true, Updates = OptionUpdates.Cluster, Check = OptionCheck.Zone,
        Help = "Name of the zone in which the node runs. Shards and voters are spread over zones first, then over machines. INFO, HELLO, "
            + "CLUSTER SHARDS and CLUSTER SLOTS report it, so that clients can read from replicas near them.")]
    public partial string AvailabilityZone { get; set; }

    [Option("import-mode", false, Live = true, Updates = OptionUpdates.Importing,
        Help = "Whether a tool copies data into this primary. Then nothing is evicted, and expired keys are hidden instead of deleted, "
            + "except from connections that have sent CLIENT IMPORT-SOURCE ON.")]
    public partial bool ImportMode { get; set; }

    [Option("cluster-blacklist-ttl", 60, Live = true,
        Help = "Seconds for which gossip does not bring back a node after CLUSTER FORGET. Other nodes that learn of it keep the node out "
            + "for an hour at most.")]
    public partial int ClusterForgetSeconds { get; set; }

    [Option("hash-seed", "", Sensitive = true,
        Help = "Secret from which the order of SCAN follows: nodes with the same one accept each other's cursors. A client that knows it "
            + "can slow the node down with keys that collide. Empty chooses a random one at each start.")]
    public partial string HashSeed { get; set; }

    [Option("commandlog-request-larger-than", 1024L * 1024, Live = true, Updates = OptionUpdates.Observation, Min = -1,
        Help = "Size in bytes from which a request is recorded for COMMANDLOG. 0 means every request, -1 means none.")]
    public partial long LargeRequestBytes { get; set; }

    [Option("commandlog-large-request-max-len", 128L, Live = true, Updates = OptionUpdates.Observation,
        Help = "Maximum number of large requests that COMMANDLOG shows.")]
    public partial long LargeRequestLogMaxEntries { get; set; }

    [Option("commandlog-reply-larger-than", 1024L * 1024, Live = true, Updates = OptionUpdates.Observation, Min = -1,
        Help = "Size in bytes from which a reply is recorded for COMMANDLOG. 0 means every reply, -1 means none.")]
    public partial long LargeReplyBytes { get; set; }

    [Option("commandlog-large-reply-max-len", 128L, Live = true, Updates = OptionUpdates.Observation,
        Help = "Maximum number of large replies that COMMANDLOG shows.")]
    public partial long LargeReplyLogMaxEntries { get; set; }

    [Option("hotkey-top-k", 0, Live = true, Updates = OptionUpdates.Observation, Min = 0, Max = 64,
        Help = "Number of keys for which HOTKEYS GET returns the calls per second. 0 disables this; HOTKEYS START works in any case.")]
    public partial int HotKeyTopK { get; set; }

    [Option("hotkey-window-seconds", 1, Live = true, Min = 1, Max = 3600,
        Help = "Duration in seconds over which the calls for hotkey-top-k are counted.")]
    public partial int HotKeyWindowSeconds { get; set; }

    [Option("latency-monitor-threshold", 0L, Live = true, Updates = OptionUpdates.Observation,
        Help = "Duration in milliseconds from which an event is recorded by the latency monitor. 0 disables the monitor.")]
    public partial long LatencyMonitorThresholdMs { get; set; }

    [Option("latency-tracking", true, Live = true,
        Help = "Whether to record the latency of each command, for LATENCY HISTOGRAM and INFO.")]
    public partial bool LatencyTracking { get; set; }

    [Option("latency-tracking-info-percentiles", "50 99 99.9", Live = true,
        Help = "Percentiles of the latency of each command that INFO shows.")]
    public partial Percentiles LatencyPercentiles { get; set; }

    [Option("busy-reply-threshold", 5000L, Live = true, Alias = "lua-time-limit",
        Help = "Milliseconds that a script may run before other clients receive BUSY errors.")]
    public partial long BusyReplyThresholdMs { get; set; }

    [Option("script-memory-limit", 0ul, Live = true, Unit = OptionUnit.Memory,
        Help = "Bytes that scripts may use for their Lua values, and for their reply; functions have as much again. A script that needs "
            + "more fails. 0 means a quarter of the machine's memory, but with maxmemory at most that limit or 256 MB, whichever is more.")]
    public partial ulong ScriptMemoryLimitBytes { get; set; }

    [Option("tracking-table-max-keys", 1000000L, Live = true,
        Help = "Maximum number of keys that the node tracks for client-side caching. 0 means no limit. Their memory is also limited "
            + "by maxmemory-clients.")]
    public partial long TrackingTableMaxKeys { get; set; }

    [Option("notify-keyspace-events", "", Live = true,
        Help = "Keyspace events to publish, one letter each. Channels: K (keyspace), E (keyevent). Events: g (generic commands), $ "
            + "(strings), l (lists), s (sets), h (hashes), z (sorted sets), t (streams), a (arrays), d (other types), x (expired), e "
            + "(evicted), A (all of these), n (new keys), o (overwritten keys), c (changed types), m (key misses). With h, the channels S, "
            + "T, I and V name the fields that have changed. Empty disables them.")]
    public partial KeyspaceEvents NotifyKeyspaceEvents { get; set; }
}
