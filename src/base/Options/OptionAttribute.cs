// How an option is declared: one attribute on one partial property of NodeOptions. Everything else is generated from it, or driven by the
// row that is generated: configuration files, the command line, CONFIG GET, SET and REWRITE, range checks, the sample configuration.
//
//   [Option("cluster-node-timeout", 15_000L, Live = true, Min = 0, Help = "…")]
//   public partial long ClusterNodeTimeoutMs { get; set; }
//
// The kind of value follows from the type of the property: bool (yes or no), int, uint, long and ulong (numbers), string (text), an enum
// (keywords), or a class that implements IOptionValue (several arguments).
using System;

namespace Hexad.Options;

/// <summary>Declares one option.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class OptionAttribute : Attribute
{
    /// <param name="name">Its name in configuration files and CONFIG SET.</param>
    /// <param name="defaultValue">A value of the property's type; for a class: its text.</param>
    public OptionAttribute(string name, object? defaultValue)
    {
        Name = name;
        DefaultValue = defaultValue;
    }

    public string Name { get; }

    public object? DefaultValue { get; }

    /// <summary>An older name that is accepted as well.</summary>
    public string? Alias { get; set; }

    /// <summary>Whether CONFIG SET can change it.</summary>
    public bool Live { get; set; }

    /// <summary>The minimum.</summary>
    public long Min { get; set; }

    /// <summary>The maximum; by default that of the type.</summary>
    public long Max { get; set; }

    public OptionUnit Unit { get; set; }

    /// <summary>Whether the value is secret: it is hidden in the slow log and MONITOR.</summary>
    public bool Sensitive { get; set; }

    /// <summary>Whether CONFIG GET returns it only for its exact name, not for a pattern.</summary>
    public bool Hidden { get; set; }

    /// <summary>Whether CONFIG SET needs enable-protected-configs.</summary>
    public bool Protected { get; set; }

    /// <summary>Whether CONFIG SET is refused while the dataset is loaded.</summary>
    public bool DenyLoading { get; set; }

    /// <summary>Whether setting the same value again has an effect: it reloads certificates that were renewed in place.</summary>
    public bool Volatile { get; set; }

    /// <summary>An additional check for text.</summary>
    public OptionCheck Check { get; set; }

    /// <summary>
    /// What the node derives from the value, and updates before CONFIG SET replies. Nothing for most options: they are read where they
    /// are used.
    /// </summary>
    public OptionUpdates Updates { get; set; }

    /// <summary>The missing feature that the option belongs to. The option is accepted, with a warning that names the feature.</summary>
    public string? Pending { get; set; }

    /// <summary>What it does, in whole sentences, for the sample configuration.</summary>
    public string? Help { get; set; }

    /// <summary>The line in the sample configuration, if it is not the default. Empty leaves the option to the reference.</summary>
    public string? Sample { get; set; }
}

/// <summary>
/// The keyword of an enum member, if it is not the name in lower case with hyphens. Of several, CONFIG GET returns the first.
/// </summary>
[AttributeUsage(AttributeTargets.Field, AllowMultiple = true)]
public sealed class OptionKeywordAttribute : Attribute
{
    public OptionKeywordAttribute(string word) => Word = word;

    public string Word { get; }
}

/// <summary>State that the node derives from options.</summary>
[Flags]
public enum OptionUpdates : ushort
{
    None = 0,
    /// <summary>Whether memory is limited, and how much has to be evicted.</summary>
    MemoryLimit = 1 << 0,
    /// <summary>The length from which the output of a client is checked.</summary>
    OutputLimits = 1 << 1,
    /// <summary>Which calls the slow log and the latency monitor see.</summary>
    Observation = 1 << 2,
    /// <summary>The backlog, and whether writes or stale reads are refused.</summary>
    Replication = 1 << 3,
    /// <summary>Whether writes are refused because saving fails.</summary>
    Persistence = 1 << 4,
    /// <summary>The settings of the cluster, and what other nodes are told about this one.</summary>
    Cluster = 1 << 5,
    /// <summary>The title of the process.</summary>
    ProcessTitle = 1 << 6,
    /// <summary>The password of the default user.</summary>
    Password = 1 << 7,
    /// <summary>Certificates and rules for TLS. CONFIG SET fails if they cannot be used.</summary>
    Tls = 1 << 8,
    /// <summary>When the node looks for changed certificates.</summary>
    TlsInterval = 1 << 9,
    /// <summary>Whether a tool is copying data into the node.</summary>
    Importing = 1 << 10,
    All = 0x7FF,
}

/// <summary>The notation of a number.</summary>
public enum OptionUnit : byte
{
    /// <summary>Decimal.</summary>
    Plain,

    /// <summary>Bytes, with an optional unit: 1gb, 64mb, 10k.</summary>
    Memory,

    /// <summary>Bytes, or a percentage such as 5%, which is stored as -5.</summary>
    MemoryOrPercent,

    /// <summary>Octal, for file modes.</summary>
    Octal,
}

/// <summary>Checks for text; see <see cref="OptionChecks"/>.</summary>
public enum OptionCheck : byte
{
    None,
    Path,
    DumpFileName,
    AppendFileName,
    AppendDirName,
    HostName,
    NodeName,
    Name,
    Address,
    IpV4,
    IpV6,
    ProcessTitle,
    Locale,
    RedisVersion,
    JsonSource,
    Zone,
}
