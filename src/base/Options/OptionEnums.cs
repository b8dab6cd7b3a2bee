// Options that take one keyword out of a list. The members are in the order in which error messages list the keywords.
namespace Hexad.Options;

public enum Verbosity : byte
{
    Debug, Verbose, Notice, Warning, Nothing,
}

/// <summary>Formats of log lines: that of Redis, key=value pairs, or JSON objects.</summary>
public enum LogFormat : byte
{
    Legacy, Logfmt, Json,
}

/// <summary>Formats of timestamps in the log.</summary>
public enum LogTimestampFormat : byte
{
    Legacy, Iso8601, Milliseconds,
}

public enum EvictionPolicy : byte
{
    VolatileLru, VolatileLfu, VolatileRandom, VolatileTtl, VolatileLrm,
    [OptionKeyword("allkeys-lru")] AllKeysLru,
    [OptionKeyword("allkeys-lfu")] AllKeysLfu,
    [OptionKeyword("allkeys-random")] AllKeysRandom,
    [OptionKeyword("allkeys-lrm")] AllKeysLrm,
    [OptionKeyword("noeviction")] NoEviction,
}

public enum SyslogFacility : byte
{
    User, Local0, Local1, Local2, Local3, Local4, Local5, Local6, Local7,
}

public enum Supervision : byte
{
    Upstart, Systemd, Auto, No,
}

public enum AppendFsync : byte
{
    [OptionKeyword("everysec")] EverySecond, Always, No,
}

public enum DamagedFiles : byte
{
    Exit, Wait, Load,
}

public enum DisklessLoad : byte
{
    Disabled,
    [OptionKeyword("on-empty-db")] OnEmptyDatabase,
    [OptionKeyword("swapdb")] SwapDatabase,

    // The names of Redis and of Valkey for the same thing.
    [OptionKeyword("flushdb")] FlushDatabase,
    FlushBeforeLoad,
}

public enum TlsClientAuth : byte
{
    No, Yes, Optional,
}

/// <summary>The field of a certificate with the name of the user.</summary>
public enum TlsUserField : byte
{
    [OptionKeyword("CN")] CommonName,
    [OptionKeyword("URI")] Uri,
    Off,
}

public enum OomScoreMode : byte
{
    No,
    [OptionKeyword("yes"), OptionKeyword("relative")] Relative,
    Absolute,
}

public enum PubSubDefault : byte
{
    [OptionKeyword("allchannels")] AllChannels,
    [OptionKeyword("resetchannels")] ResetChannels,
}

public enum SanitizePayload : byte
{
    No, Yes, Clients,
}

/// <summary>From where clients may use a command that is disabled by default.</summary>
public enum ProtectedAction : byte
{
    No, Yes,

    /// <summary>Connections from this machine only.</summary>
    Local,
}

public enum EndpointType : byte
{
    Ip,
    [OptionKeyword("hostname")] HostName,
    UnknownEndpoint,
}

public enum PortOrder : byte
{
    Strict, Relaxed,
}

/// <summary>How a client of <c>primary-port</c> learns that a command may or may not have run.</summary>
public enum UnknownOutcome : byte
{
    Error, Close,
}

/// <summary>The port to which <c>sentinel-port</c> sends its clients.</summary>
public enum SentinelTarget : byte
{
    Port, PrimaryPort, PrimaryPortPlain,
}

public enum PropagationError : byte
{
    Ignore, Panic, PanicOnReplicas, Resync,
}

/// <summary>Which RDB format is written where Redis and Valkey differ.</summary>
public enum RdbFlavour : byte
{
    Redis, Valkey,
}
