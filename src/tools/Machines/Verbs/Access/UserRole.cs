using System;
using System.Linq;

namespace Hexad.Machines;

/// <summary>The ACL rules that <c>hexad add-user</c> gives a new user.</summary>
internal sealed record UserRole(string Name, string[] Rules)
{
    // Clients find the primary with INFO and ROLE.
    private static readonly string[] Limits = ["-@admin", "-@dangerous", "-client|import-source", "+info", "+role"];

    private static readonly UserRole[] All =
    [
        // Job queues list their workers, and caches search and clear their database.
        new("application", ["~*", "&*", "+@all", .. Limits, "+client|list", "+keys", "+sort", "+sort_ro", "+flushdb"]),
        new("read-only",
        [
            "%R~*", "&*", "+@read", "+@connection", "+@transaction", "+@pubsub", "-@write", "-publish", "-spublish", .. Limits,
            "+keys", "+sort_ro", "+time", "+eval_ro", "+evalsha_ro", "+fcall_ro", "+cluster|slots", "+cluster|shards", "+cluster|nodes",
        ]),

        // What redis_exporter calls. The nodes of machines hide their secrets from CONFIG GET.
        new("monitoring",
        [
            "resetchannels", "+@connection", .. Limits, "+config|get", "+client|list", "+dbsize", "+time", "+memory|stats",
            "+slowlog|get", "+slowlog|len", "+latency|latest", "+latency|history", "+latency|histogram",
            "+cluster|info", "+cluster|slots", "+cluster|shards", "+cluster|nodes",
        ]),
    ];

    public static string Names => string.Join(", ", All.Select(static role => role.Name));

    public bool ReadsOptions => Rules.Contains("+config|get");

    /// <summary>Without a name, that of an application.</summary>
    public static UserRole Find(string? name) => name is null ? All[0]
        : Array.Find(All, role => role.Name == name) ?? throw MachineException.Usage($"Unknown role '{name}'. Choose one of: {Names}.");
}
