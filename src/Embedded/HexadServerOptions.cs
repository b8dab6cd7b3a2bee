using System;
using System.Collections.Generic;
using System.Text;

using Hexad.Engine;
using Hexad.Options;
using Hexad.Serving;

using Microsoft.Extensions.Logging;

namespace Hexad.Embedded;

/// <summary>The options of an embedded server, and of each node of a cluster.</summary>
public class HexadServerOptions
{
    private static readonly string[] Fixed =
    [
        "port", "bind", "dir", "include", "cluster-enabled", "cluster-port", "cluster-config-file", "cluster-node-timeout", "daemonize",
        "supervised", "logfile", "syslog-enabled", "pidfile", "server-cpulist", "bgsave-cpulist", "bio-cpulist", "aof-rewrite-cpulist",
    ];

    /// <summary>Gets the log of the nodes. Each line begins with the address of its node.</summary>
    public ILogger? Logger { get; set; }

    /// <summary>The password that clients need; null: none.</summary>
    public string? Password { get; set; }

    /// <summary>
    /// Options of <c>redis.conf</c> by name, such as <c>["maxmemory"] = "100mb"</c>. By default, nothing is saved, and the other options
    /// have the default values of Redis.
    /// </summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>The configuration of a node. <paramref name="own"/> has the lines that differ between nodes.</summary>
    internal NodeOptions Build(string own)
    {
        // The first copy for a replica starts at once instead of waiting for further replicas.
        var text = new StringBuilder("save \"\"\nrepl-diskless-sync-delay 0\n");
        foreach ((string name, string value) in Settings)
        {
            if (Array.IndexOf(Fixed, name.ToLowerInvariant()) >= 0)
                throw new ArgumentException($"The option {name} cannot be set for an embedded node.");
            if (name.AsSpan().ContainsAny("\r\n ") || value.AsSpan().ContainsAny('\r', '\n'))
                throw new ArgumentException($"The option {name} must have a name without spaces and a value in one line.");
            text.Append(name).Append(' ').Append(value.Length == 0 ? "\"\"" : value).Append('\n');
        }

        if (Password is not null)
        {
            string quoted = ConfigTokens.Quote(Password);
            text.Append("requirepass ").Append(quoted).Append("\nmasterauth ").Append(quoted).Append('\n');
        }

        ConfigLoader loader = ConfigLoader.Load(new ConfigSources
        {
            CommandLine = text.Append(own).ToString(),
            Read = static path => [new ConfigFileText(path, null, "an embedded node reads no configuration files")],
            CommandExists = CommandTable.IsCommand,
            CommandIsMissing = ForeignCommands.Has,
            UserFault = CommandTable.FaultOfUser,
        });
        return loader.Fault is null ? loader.Options : throw new ArgumentException("An option of the node is not valid: " + loader.Fault);
    }
}
