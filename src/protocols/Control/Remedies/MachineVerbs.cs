using System.Linq;

namespace Hexad.Control;

/// <summary>The table of the verbs that do, on a cluster of <c>hexad create</c>, what the commands of the cluster tool do.</summary>
public static class MachineVerbs
{
    public const string Recover = "recover", Switch = "switch", Promote = "promote", Standby = "standby", KeyGroups = "key-groups";
    public const string Changes = "changes", Manager = "manager", Rebalance = "rebalance";

    // Words that the cluster tool lacks. All other options have the same name in both.
    public const string Forget = "forget", Of = "--of", ListLost = "--list-lost", LostAfter = "--lost-after", Spares = "--spares";
    public const string PruneUntil = "--prune-until", Beside = "--beside";

    /// <summary>Null for a command that handles single nodes, as only the manager does there.</summary>
    internal static AdvisedCommand? For(CommandText commands, string command, Argument[] arguments)
    {
        if (command == "call") return commands.ForClientPort(arguments[1].Value, Without(arguments[2..], "--only-masters"));
        if (Words(commands, command, arguments) is not [var verb, .. var rest]) return null;
        bool isElsewhere = verb.Value is not (Switch or Promote or Standby) && arguments is [var node, ..]
            && commands.RegionAt(node.Value) is { IsOwn: false };
        return commands.ForMachine(verb.Value, rest) with { Machine = isElsewhere ? HostOf(arguments[0].Value) : null };
    }

    /// <summary>The host in <c>HOST:PORT</c>.</summary>
    public static string HostOf(string address) => address.LastIndexOf(':') is > 0 and var end ? address[..end].Trim('[', ']') : address;

    private static Argument[]? Words(CommandText commands, string command, Argument[] arguments)
    {
        Argument[] rest = [.. arguments.Skip(1)];
        return (command, rest.Select(static argument => argument.Value).ToArray()) switch
        {
            ("doctor" or "check" or "lag", _) => ["status"],
            ("recover" or "fix", _) => [Recover, .. rest],
            ("key-groups", _) => [KeyGroups, .. rest],
            ("rebalance", ["--by", _]) => [Rebalance, .. rest],
            ("changes", _) => [Changes, .. rest],
            ("readers", ["remove", _]) => [Changes, Forget, rest[1]],
            ("manage", ["status"]) => [Manager],
            ("manage", ["pause", _] or ["resume"] or ["on"]) => [Manager, .. rest],
            ("manage", ["drain", _, "lost"]) => ["drain", rest[1], "--lost"],
            ("durability" or "shared-settings", ["on"]) => [Manager, "on"],
            ("switch", [_]) => [Switch, Region(rest[0])],
            ("promote", _) => [Promote, Region(arguments[0]), .. Without(rest, "--fence")],
            ("lost", [_]) => [Standby, Region(rest[0]), Of, Region(arguments[0]), ListLost],
            ("standby", [var source, ..]) => [Standby, Region(arguments[0]), Of, Named(source) ?? rest[0], .. rest[1..]],
            ("backup", [.., "--continuous"]) => ["backup", .. rest[..^1]],
            ("backup-check", [.., "--list"]) => ["backup", .. arguments],
            ("backup-check", _) => ["backup", .. arguments, "--check"],
            ("backup-prune", [.., "--until", _]) => ["backup", PruneUntil, rest[^1]],
            ("restore" or "conflicts", _) or ("import", ["--cancel"]) => [command, .. rest],
            _ => null,
        };

        Argument? Named(string address) => commands.RegionAt(address) is { } region ? commands.Quoted(region.Name) : null;

        // Also the region of this machine is named, so that the command does the same wherever it is typed.
        Argument Region(Argument address) => Named(address.Value) ?? commands.Quoted(HostOf(address.Value.Trim('\'')));
    }

    private static Argument[] Without(Argument[] arguments, string option) => [.. arguments.Where(argument => argument.Value != option)];
}
