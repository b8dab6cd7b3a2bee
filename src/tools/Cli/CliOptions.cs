using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Cli;

/// <summary>The modes of the client.</summary>
public enum CliMode
{
    /// <summary>Sends a command, or starts the interactive mode if there is none.</summary>
    Commands,
    Latency,
    LatencyHistory,
    LatencyDistribution,
    IntrinsicLatency,
    Replica,
    Rdb,
    FunctionsRdb,
    Pipe,
    BigKeys,
    MemoryKeys,
    KeyStatistics,
    HotKeys,
    Stat,
    Scan,
    Changes,
    LruTest,
    Hints,
    Cluster,
}

/// <summary>The protocol version.</summary>
public enum ProtocolChoice
{
    /// <summary>The default of the server.</summary>
    Default,

    /// <summary>RESP2, even if the output mode prefers RESP3.</summary>
    Resp2,

    /// <summary>RESP3, or an error if the server does not support it.</summary>
    Resp3,

    /// <summary>RESP3 if the server supports it.</summary>
    Resp3Preferred,
}

/// <summary>The options of the client, with the defaults of redis-cli.</summary>
public sealed record CliOptions
{
    public string Host { get; set; } = "127.0.0.1";
    public int Port { get; set; } = 6379;

    /// <summary>The path of a Unix socket, used instead of host and port.</summary>
    public string? SocketPath { get; set; }

    /// <summary>The timeout for connecting, in milliseconds. 0 means that of the system.</summary>
    public int ConnectTimeoutMs { get; set; }

    /// <summary>The wait for a server or a cluster that is not ready; null for none.</summary>
    public Waiting? Waiting { get; set; }

    /// <summary>The command is repeated until its output contains this text.</summary>
    public string? AwaitedText { get; set; }

    /// <summary>Whether IPv6 addresses of a host name come before those of IPv4.</summary>
    public bool PrefersIpv6 { get; set; }

    public string? User { get; set; }
    public string? Password { get; set; }
    public bool AskPassword { get; set; }
    public bool NoPasswordWarning { get; set; }

    /// <summary>The name that CLIENT LIST shows for the connection; null for none.</summary>
    public byte[]? ClientName { get; set; }

    /// <summary>The database to select.</summary>
    public int Database { get; set; }

    public ProtocolChoice Protocol { get; set; }
    public CliMode Mode { get; set; }

    /// <summary>How many times each command is sent; negative: until interrupted.</summary>
    public long Repeat { get; set; } = 1;

    /// <summary>The interval between repetitions, in microseconds. 0 means none, or the default of the mode.</summary>
    public long IntervalUs { get; set; }

    public OutputMode Output { get; set; }

    /// <summary>Whether push messages are printed. Null: if the output is a terminal.</summary>
    public bool? ShowPushes { get; set; }

    public byte[] ElementDelimiter { get; set; } = "\n"u8.ToArray();
    public byte[] ReplyDelimiter { get; set; } = "\n"u8.ToArray();

    /// <summary>Whether the last argument is read from standard input.</summary>
    public bool LastArgumentFromInput { get; set; }

    /// <summary>The argument that is replaced with standard input.</summary>
    public string? InputTag { get; set; }

    /// <summary>Whether the arguments of the command are quoted strings.</summary>
    public bool QuotedInput { get; set; }

    /// <summary>Whether to follow MOVED and ASK redirections.</summary>
    public bool FollowRedirections { get; set; }

    /// <summary>Whether an error reply ends the program with an exit code other than 0.</summary>
    public bool FailOnError { get; set; }

    public bool Verbose { get; set; }

    /// <summary>The file with the script for EVAL.</summary>
    public string? ScriptFile { get; set; }

    /// <summary>The mode in which the script is debugged, for SCRIPT DEBUG; null if it just runs.</summary>
    public string? ScriptDebugMode { get; set; }

    /// <summary>The key pattern for SCAN.</summary>
    public byte[]? Pattern { get; set; }

    /// <summary>The start of <c>--changes</c>, as it was typed.</summary>
    public string? Since { get; set; }

    /// <summary>The COUNT option of SCAN. 0 means the default of the server.</summary>
    public int ScanCount { get; set; }

    /// <summary>The SAMPLES option of MEMORY USAGE. 0 means the default of the server.</summary>
    public int MemorySamples { get; set; }

    /// <summary>The number of largest keys that --keystats lists.</summary>
    public int TopKeys { get; set; } = 10;

    /// <summary>The SCAN cursor at which --keystats begins.</summary>
    public ulong FirstCursor { get; set; }

    /// <summary>The file for the RDB file; "-" is standard output.</summary>
    public string RdbFile { get; set; } = "";

    /// <summary>The timeout of the pipe mode for the last reply, in seconds. 0 means none.</summary>
    public int PipeTimeoutSeconds { get; set; } = 30;

    /// <summary>The duration of the intrinsic latency test, in seconds.</summary>
    public int IntrinsicSeconds { get; set; }

    /// <summary>The number of keys of the cache simulation.</summary>
    public long LruKeys { get; set; }

    /// <summary>Whether the latency spectrum uses shades of gray.</summary>
    public bool Monochrome { get; set; }

    /// <summary>The line whose hint is printed.</summary>
    public string? HintLine { get; set; }

    /// <summary>The file with hints to check.</summary>
    public string? HintFile { get; set; }

    /// <summary>The cluster command, in that mode.</summary>
    public ClusterRequest? Cluster { get; set; }

    /// <summary>The number of arguments before the command.</summary>
    public int CommandStart { get; set; }

    /// <summary>The TLS options; null: without TLS.</summary>
    public ClientTls? Tls { get; set; }

    /// <summary>The machine from whose directory the login is; null if the user has given it.</summary>
    public MachineAccess? Machine { get; set; }

    /// <summary>The address of the server.</summary>
    public Endpoint Endpoint => new(Host, Port, SocketPath);

    /// <summary>How to connect to it.</summary>
    public ConnectOptions ConnectOptions => new() { ConnectTimeoutMs = ConnectTimeoutMs, PrefersIpv6 = PrefersIpv6, Tls = Tls };

    /// <summary>User, password and TLS options.</summary>
    public Credentials Credentials => new(Password is null ? null : User, Password) { Tls = Tls, Machine = Machine };
}
