using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Core;
using Hexad.Manager;
using Hexad.Transfer;

namespace Hexad.Cli;

/// <summary>The commands of the cluster tool.</summary>
public static class ClusterCommands
{
    private const string InvalidAddress =
        "[ERR] Invalid arguments: you need to pass either a valid address (ie. 120.0.0.1:7000) or space separated IP and port "
        + "(ie. 120.0.0.1 7000)";

    private const string AnyNode = "<host:port> or <host> <port> - separated by either colon or space";

    /// <summary>A command: its number of arguments (negative: a minimum), and its arguments, purpose and options in the help.</summary>
    private sealed record Row(string Name, int Arity, string Arguments, string Text, params (string Name, string Text)[] Options);

    private static readonly (string, string)
        Owners = ("search-multiple-owners", "Also looks for slots of which several masters have keys"),
        Timeout = ("timeout <arg>", "Timeout of MIGRATE, in milliseconds (default: 60000)"),
        Pipeline = ("pipeline <arg>", "Number of keys in each MIGRATE (default: 10)"),
        Replace = ("replace", "Overwrites keys that the target has already"),
        ShardReplicas = ("replicas <arg>", "Number of replicas for each master (default: 0)"),
        KeptReplicas = ("replicas <arg>", "Number of replicas for each master; required if the cluster has replicas"),
        MinSnapshots = ("min-snapshots <arg>", "Number of snapshots that stay whatever their age (default: as before, or 1)"),
        Patience = ("patience <arg>", "Seconds to wait without progress (default: 60)"),
        Require = ("require <option=value>", "Fails at once if a node has another value"),
        Uptime = ("uptime <arg>", "Waits until all nodes have run for this many seconds, as for caches of the DNS"),
        Spares = ("spare-nodes <arg>", "Leaves this many nodes without data, and gives the result to the manager as its goal"),
        Delay = ("delay <arg>", "With spare-nodes: how long a node may be unresponsive before its copy is replaced (default: 10m)"),
        KnownGroups = ("key-groups", "Gives the cluster the key groups of BullMQ, RQ, Dramatiq and other job queues"),
        OwnGroup = ("key-group <name=prefix,...>", "Gives the cluster a key group: all keys with these prefixes share a slot"),
        Changes = ("changes", "Switches the change log on; takes max-age and max-size as the command changes"),
        Eviction = ("allow-eviction", "Moves slots although their target has to evict keys"),
        Gap = ("accept-gap", "Does not wait for backups and standbys that need changes which only a leaving node has"),
        MissingReplicas = ("allow-missing-replicas", "Moves slots although a replica of the target could be elected without them");

    private static readonly (string, string) KeyFile = ("key-file <file>", "The keys of a backup in a bucket"),
        NoEncryption = ("no-encryption", "The backup in the bucket has no key"),
        InstanceRole = ("instance-role", "Takes the credentials for the bucket from the metadata of this EC2 instance");

    private static readonly Row[] Rows =
    [
        new("create", -2, "host1:port1 ... hostN:portN", "Makes a cluster of empty nodes.", ShardReplicas,
            ("durable", "Makes every shard durable: no acknowledged write is lost"), Changes, KnownGroups, OwnGroup),
        new("check", -1, AnyNode, "Checks that all slots are served, and that the nodes agree and are ready.", Owners),
        new("info", -1, AnyNode, "Lists the masters with their numbers of keys, slots and replicas."),
        new("fix", -1, AnyNode, "Finishes half-moved slots, and assigns slots that have no master.", Owners,
            ("fix-with-unreachable-masters", "Gives away the slots of unreachable masters, without their keys")),
        new("reshard", -1, AnyNode, "Moves a number of slots to one master.",
            ("from <arg>", "IDs or addresses of the sources, separated by commas, or all"), ("to <arg>", "ID or address of the target"),
            ("slots <arg>", "Number of slots to move"), ("yes", "Does not ask before the slots are moved"), Timeout, Pipeline, Replace,
            MissingReplicas),
        new("rebalance", -1, AnyNode, "Moves slots until every master has its share.",
            ("by <slots|keys|memory>", "What to distribute evenly (default: slots)"),
            ("weight <node1=w1...nodeN=wN>", "Relative shares of masters (default: 1; 0 takes all slots away)"),
            ("use-empty-masters", "Also gives slots to masters that have none"), Timeout,
            ("simulate", "Prints the moves without making them"), Pipeline,
            ("threshold <arg>", "Deviation from a share that is tolerated, in percent (default: 2)"), Replace, MissingReplicas),
        new("add-node", 2, "new_host:new_port existing_host:existing_port", "Adds an empty node, by default as a master without slots.",
            ("slave", "Adds it as a replica"),
            ("master-id <arg>", "ID or address of its master (default: one with the fewest replicas, far from the new node)")),
        new("del-node", 2, "host:port node_id", "Removes a node that has no slots.", Gap),
        new("scale", -1, "host1:port1 ... hostN:portN", "Creates, grows or regroups a cluster until these nodes are equal shards.",
            KeptReplicas, ("durable", "Makes every shard durable"), Changes, KnownGroups, OwnGroup, Patience, Require, Uptime, Eviction,
            Gap, Spares, Delay,
            ("standby-of <arg>", "Makes a new cluster the standby of this host:port"),
            ("follow", "Waits while the latest run of scale or shrink has asked for another shape"),
            ("when <option=value>", "Moves no data until all nodes have this value, as after a rolling update")),
        new("shrink", -1, "host1:port1 ... hostN:portN", "Moves slots, replicas and votes to these nodes, and removes all others.",
            KeptReplicas, Patience, Require, Uptime, Eviction, Gap, Spares, Delay,
            ("before-update", "Also waits until the nodes can be restarted one by one, from the last to the first"),
            ("reshape", "Does the work of scale if all these nodes respond, also if none has to leave")),
        new("manage", -1, $"host:port [{ManageCommand.Actions}]",
            "Runs or directs the manager of a durable cluster, which replaces lost copies and gives each machine its share.",
            ("replicas <arg>", "With on: the number of replicas for each master (default: as it is)"),
            ("delay <arg>", "With on: how long a node may be unresponsive before its copy is replaced (default: 10m)"),
            ("allow-eviction", "With drain: moves slots although their target has to evict keys"),
            ("no-spares", "With on: uses all nodes for shards when a machine joins or leaves"),
            ("spares", "With on: leaves the nodes of one machine spare then (default)")),
        new("call", -2, "host:port command arg arg .. arg", "Sends a command to all nodes, and fails if one replies with an error.",
            ("only-masters", "Sends it only to masters"), ("only-replicas", "Sends it only to replicas")),
        new("set-timeout", 2, "host:port milliseconds", "Sets cluster-node-timeout on all nodes."),
        new("copy-config", -1, AnyNode, "Gives all nodes the users and the shared options of this node."),
        new("shared-settings", 2, "host:port on|off", "Lets the cluster keep the users and options of this node for all, or ends that."),
        new("durability", 2, "host:port on|off", "Makes all shards durable, so that no acknowledged write is lost, or ends that."),
        new("changes", -2, "host:port on | off | purge time", "Switches the change log, or deletes its history before a time.",
            ("max-age <arg>", "For how long each node keeps it, such as 90m or 7d (default: 24h)"),
            ("max-size <arg>", "How much each node keeps of it, such as 10gb (default: 1gb)"),
            ("accept-gap", "Deletes history that a backup or a standby has not read")),
        new("readers", -1, "host:port [remove id]", "Lists the registered backups and standbys, or removes one that is gone for good."),
        new("key-groups", -1, "host:port [add known|name=prefix,... | remove name]",
            "Lists or changes the prefixes whose keys share a slot.",
            ("move-keys", "Moves the keys that get another slot, whose calls pause; alone, finishes an interrupted move"),
            ("delete-keys", "Deletes the keys that would get another slot; make a backup first"),
            ("allow-eviction", "Goes on although their new shard would have to evict keys to take them")),
        new("standby", 2, "host:port source_host:port", "Makes an empty durable cluster the standby of another, and waits for its copy.",
            ("replace", "Replaces all its keys, after saving them as kept-* files"), ("no-keep", "With replace: saves no keys"), Patience),
        new("lag", -1, AnyNode, "Shows how far a standby is behind, on either side, and what a promotion would lose."),
        new("switch", 2, "source_host:port standby_host:port", "Exchanges the roles of a source and its standby, without loss.",
            ("via <arg>", "host:port at which the old source follows the new one (default: the second argument)"), Patience,
            ("accept-gap", "Goes on although a backup lacks changes of the old source")),
        new("promote", -1, AnyNode, "Lets a standby accept writes after its source is lost.", Patience,
            ("fence", "Lets the old source refuse writes, as soon as it can be reached (default)"),
            ("no-fence", "Leaves the other side writable, as for a drill; reopens a source although its successor may be"),
            ("no-catch-up", "Does not wait for the last writes of a source that still runs"),
            ("via <arg>", "host:port that the old source then names as its successor (default: the argument)"),
            ("accept-loss", "Goes on although slots lack their first copy")),
        new("lost", 2, "promoted_host:port old_host:port", "Lists the changes that the old source has beyond a promotion."),
        new("import", 1, "host:port", "Moves database 0 of a server to the cluster, or copies a server, a cluster or a dump.",
            ("from <arg>", "host:port of that server, or its URL: redis:// without TLS, rediss:// with it; or an RDB file"),
            ("follow", "Copies all databases into an empty durable cluster, and follows the server's writes; deletes nothing"),
            ("cut-over", "While that runs: makes the server refuse writes, and opens the cluster at its last one"),
            ("compare", "Lets the cut-over compare all data first (the default)"), ("no-compare", "Cuts over without that"),
            ("accept-loss", "Goes on although the server is lost or keeps taking writes; lets cancel delete the only copy"), Patience,
            ("force", "Begins although the report has found a problem; cuts over although a restart would reopen the server"),
            ("cancel", "Ends the following, deletes what it has copied, and opens the cluster"),
            ("drop-copy", "Lets the following begin anew, although the source no longer has the history that was copied"),
            ("from-cacert <file>", "CA certificates to verify that server with"),
            ("from-cert <file>", "Client certificate for that server"), ("from-key <file>", "Private key of that certificate"),
            ("from-server-name <arg>", "The name that its certificate must have (default: the host of its URL)"),
            ("from-user <arg>", "Username for that server"),
            ("from-pass <arg>", "Password for that server"), ("from-askpass", "Asks for that password"),
            ("copy", "Keeps the keys on that server instead of deleting them"), Replace,
            ("all-databases", "With copy: takes all databases and the functions of that server, not only database 0"),
            ("with-settings", "Also copies the eviction policy, the encoding options, the users and the key groups"),
            ("allow-eviction", "Goes on although the cluster evicts keys")),
        new("export", 2, "host:port url_or_file.rdb", "Copies all data to a Redis or Valkey server or cluster, or to one dump.",
            ("for <arg>", "What loads the file: a URL, or a name such as redis-7.2 or valkey-9.1"),
            ("replace", "Overwrites the file, or keys, function libraries and indexes of the same names"),
            ("exact", "Also deletes the keys, libraries and indexes that only the target has, after a question"),
            ("keep-other-keys", "Leaves the keys, libraries and indexes that only the target has, and that may be stale"),
            ("snapshot", "Succeeds although clients write meanwhile; the target lacks those writes"),
            ("accept-loss", "Leaves out what the target cannot hold, and lets it lose a replica"),
            ("allow-eviction", "Goes on although the target's memory may not suffice"),
            ("to-cacert <file>", "CA certificates to verify a target at rediss:// with"),
            ("to-server-name <arg>", "The name that its certificate must have (default: the host of its URL)"),
            ("to-cert <file>", "Client certificate for the target"), ("to-key <file>", "Private key of that certificate")),
        new("backup", 2, "host:port backup_directory", "Saves an RDB file of each master, and the list of nodes.",
            ("continuous", "Keeps the directory current from the change log, until it is stopped"),
            ("upload <address>", "Copies it to s3://BUCKET/PREFIX, which restore and backup-check take in place of the directory"),
            ("upload-every <arg>", "The time between the uploads of a continuous backup (default: 5s)"),
            KeyFile, NoEncryption, InstanceRole,
            ("max-age <arg>", "How far back a continuous backup reaches, such as 36h or 30d (default: as before, or 7d)"),
            ("snapshot-every <arg>", "The time between its snapshots (default: 24h)"), MinSnapshots,
            ("patience <arg>", "Seconds to wait for changes that only a dead node has, before a new snapshot (default: 60)"),
            ("timeout <arg>", "Milliseconds for which a node may be unresponsive in its snapshot (default: 60000, at least 5000)"),
            ("with-settings", "Fails unless it can save the shared users and options"), ("no-settings", "Leaves those out")),
        new("backup-check", 1, "backup_directory", "Checks without a cluster that a backup is whole, and says which times it covers.",
            KeyFile, NoEncryption, InstanceRole,
            ("list", "Only lists spans, snapshots and sizes, at once"),
            ("rehearse", "Also replays from each snapshot to the next, and compares the data")),
        new("backup-prune", 1, "backup_directory", "Deletes old parts of a continuous backup, also those of an earlier cluster.",
            ("until <time>", "Deletes what only restores to earlier times need"), ("max-age <arg>", "The same for an age, such as 2d"),
            MinSnapshots),
        new("restore", 2, "host:port backup_directory", "Copies the keys of a backup, or of one RDB file, to a cluster.",
            ("until <time>", "Of a continuous backup, the data just before this time or position, or the latest"),
            ("before-flush", "Of a continuous backup, the data just before the last flush"),
            KeyFile, NoEncryption, InstanceRole,
            ("pattern <glob>", "Puts only these keys back into a running cluster, and first shows what would change"),
            ("delete-keys", "With a pattern, also deletes the matching keys that the backup lacks"),
            ("only-slots <arg>", "Copies only the keys of these slots, such as 0-5460,7000"),
            ("database <arg>", "Copies only the keys of these databases, such as 1, 0,2 or all (default: all, or the flushed one)"),
            ("only-regrouped", "Copies only the keys that a change of the key groups has given another slot"),
            ("regrouped-by <groups>", "The same for a change to these groups that has failed or has been undone"),
            ("only-missing", "Copies only the keys that the cluster lacks"),
            ("keep-conflicts", "The same, and keeps the backup's version of a key that differs under another name"),
            ("put-back <head|tail>", "Then puts the old elements of such lists back, at this end"),
            ("exact", "Overwrites existing keys, and deletes those that the backup lacks"),
            ("with-settings", "Also replaces the shared users and options with those of the backup"),
            ("revive-logins", "With with-settings: also users and passwords that have been revoked since"),
            ("only-definitions", "Copies no keys, only the search indexes and function libraries that the cluster lacks"),
            ("allow-eviction", "Goes on although a cluster with keys has to evict some"),
            ("no-pause", "Lets applications run meanwhile, and see partial data"),
            ("replace", "Overwrites existing keys, which undoes all writes to them since the backup")),
        new("conflicts", -1, AnyNode, "Lists the keys of which a restore has kept two versions.",
            ("pattern <glob>", "Only the conflicts of these keys"), ("database <arg>", "Only those in these databases"),
            ("put-back <head|tail>", "Puts the old elements of lists back, at this end"),
            ("allow-duplicates", "Also if a list has some of them already"), ("delete", "Deletes the backup's versions")),
        new("doctor", -1, AnyNode, "Reports what is wrong with a cluster, and how to fix it.",
            ("from <arg>", "host:port of a standby's source, to compare the two (default: the one that it follows)"),
            ("from-user <arg>", "Username for that source"), ("from-pass <arg>", "Password for that source")),
        new("recover", -1, AnyNode, "Explains why a shard does not serve and what each way out loses, and takes the best one.",
            ("from <arg>", "host:port of the member to go on with (default: the one with the most data)"),
            ("to <arg>", "host:port of an empty node that replaces a lost one"), Patience,
            ("no-catch-up", "On a machine: goes on although 'hexad recover' could take newer data"),
            ("accept-loss", "Lets slots serve without the keys of a lost shard, also those that an earlier run has closed")),
        new("help", 0, "", "Prints this help."),
    ];

    /// <summary>Whether there is a command with this name.</summary>
    public static bool Has(string name) => Rows.Any(row => row.Name == name);

    /// <summary>The request, with a node of the machine if it has no address; null if it is for another cluster.</summary>
    public static ClusterRequest? ForMachine(ClusterRequest request, MachineAccess machine, bool addsAddress = true)
    {
        string syntax = Rows.FirstOrDefault(row => row.Name == request.Command)?.Arguments ?? "";
        bool takesOne = syntax == AnyNode || syntax.Split(' ') is ["host:port"] or ["host:port", not "source_host:port", ..];
        IEnumerable<string> texts = syntax == AnyNode && request.Arguments is [var host, var port, ..] ? [$"{host}:{port}"]
            : takesOne ? request.Arguments.Take(1) : request.Arguments;
        Endpoint[] servers = [.. texts.Select(static text => Endpoint.TryParse(text, out Endpoint at) ? at : null).OfType<Endpoint>()];
        if (servers.Length > 0) return machine.Covers(servers) ? request : null;
        return takesOne && addsAddress && (syntax != AnyNode || request.Arguments.Count == 0)
            ? request with { Arguments = [$"{machine.Node}", .. request.Arguments] } : null;
    }

    /// <summary>Runs a command; returns the exit code.</summary>
    public static int Run(ClusterRequest request, ToolConsole console, CommandLineForm form)
    {
        CommandText commands = ClusterLog.CommandsFor(form, request.Credentials) with { Typed = request.Typed };
        var log = new ClusterLog(request.Json ? console.OnStandardError() : console, commands);
        int exitCode = Run(request, log);
        log.Console.Flush();
        if (request.Json) console.WriteLine(log.Report.Write(request.Command, request.DryRun, exitCode));
        console.Flush();
        return exitCode;
    }

    /// <summary>The same with the log of a verb.</summary>
    public static int Run(ClusterRequest request, ClusterLog log)
    {
        Row? row = Rows.FirstOrDefault(r => r.Name == request.Command);
        int count = request.Arguments.Count;
        bool isCli = log.Form == CommandLineForm.RedisCli;
        if (row is null)
        {
            log.Refuse(isCli ? "Unknown --cluster subcommand" : $"Unknown command '{request.Command}'");
            log.Refuse(Misspelling.Question(request.Command, Rows.Select(r => r.Name))
                ?? $"'{request.Command}' is none of these: {string.Join(", ", Rows.Select(r => r.Name))}.");
            log.Refuse($"For their arguments and options: {ClusterLog.CommandsFor(log.Form).Tool("help")}");
            return 1;
        }

        if (row.Arity > 0 ? count != row.Arity : count < -row.Arity)
        {
            log.Refuse("[ERR] Wrong number of arguments" + (isCli ? " for specified --cluster sub command" : ""));
            log.Refuse($"Usage: {(isCli ? "--cluster " : "")}{row.Name} {row.Arguments}");
            return 1;
        }

        if (KeyGroups.TryParse(request.KeyGroups, out _, out string? error))
            return LayoutGuard.Run(request, log, () => Dispatch(request, log));
        log.Refuse($"[ERR] {error}.");
        return 1;
    }

    /// <summary>The help: all commands with their options.</summary>
    public static string Help(CommandLineForm form)
    {
        string prefix = form == CommandLineForm.RedisCli ? "--cluster-" : "--";
        var text = new StringWriter { NewLine = "\n" };
        text.WriteLine("Cluster Manager Commands:");
        foreach (Row row in Rows)
        {
            text.WriteLine($"  {row.Name,-15}{row.Arguments}\n{"",17}{row.Text}");
            foreach ((string option, string purpose) in row.Options) text.WriteLine($"{"",17}{prefix}{option,-30}{purpose}");
        }

        text.WriteLine(
            "\nFor check, fix, reshard, del-node, set-timeout, info, rebalance, call, import, backup, restore, doctor, durability, "
            + "recover you can specify the host and port of any working node in the cluster, or its primary-port.");
        text.WriteLine($"\nCluster Manager Options:\n  {prefix + "yes",-19}Automatic yes to cluster commands prompts\n"
            + $"  {prefix + "dry-run",-19}Shows the plan of a command, and changes nothing\n"
            + $"  {prefix + "json",-19}Writes plan and result as one JSON document; all other text goes to standard error\n");
        return text.ToString();
    }

    private static int Dispatch(ClusterRequest request, ClusterLog log)
    {
        IReadOnlyList<string> arguments = request.Arguments;
        switch (request.Command)
        {
            case "create":
                return new ChangesCommand(request, log).After(new CreateCommand(request, log).Run);
            case "scale" or "shrink":
                return new ChangesCommand(request, log).After(new ScaleCommand(request, log).Run);
            case "help":
                log.Console.Write(Help(log.Form));
                return 0;
            case "backup-prune":
                return new TransferCommands(request, log).PruneBackup(arguments[0]);
            case "backup-check":
                return new TransferCommands(request, log).CheckBackup(arguments[0]);
            case "add-node" or "standby" or "switch" or "lost":
                return TryEndpoint([arguments[0]], log, out Endpoint one) && TryEndpoint([arguments[1]], log, out Endpoint other)
                    ? OnPair(request, log, one, other) : 1;
            case "shared-settings" or "readers" or "manage" or "export":
            case "del-node" or "call" or "set-timeout" or "durability" or "changes" or "key-groups" or "backup" or "restore":
                if (TryEndpoint([arguments[0]], log, out Endpoint first)) return OnNode(request, log, first);
                if (arguments.Any(static argument => Endpoint.TryParse(argument, out _)))
                    log.Refuse($"The address comes first: {request.Command} {Rows.First(row => row.Name == request.Command).Arguments}");
                return 1;
            default:
                return TryEndpoint(arguments, log, out Endpoint any) ? OnCluster(request, log, any) : 1;
        }
    }

    private static int OnPair(ClusterRequest request, ClusterLog log, Endpoint first, Endpoint second) => request.Command switch
    {
        "add-node" => new NodeCommands(request, log).Add(first, second),
        "standby" => new StandbyCommand(request, log).Run(first, second),
        "switch" => new SwitchCommand(request, log).Run(first, second),
        _ => new LostCommand(request, log).Run(first, second),
    };

    private static int OnNode(ClusterRequest request, ClusterLog log, Endpoint node) => request.Command switch
    {
        "del-node" => new NodeCommands(request, log).Remove(node, request.Arguments[1]),
        "call" => new NodeCommands(request, log).Call(node, request.Arguments.Skip(1).ToList()),
        "set-timeout" => new NodeCommands(request, log).SetTimeout(node, request.Arguments[1]),
        "key-groups" => new KeyGroupsCommand(request, log).Run(node, [.. request.Arguments.Skip(1)]),
        "shared-settings" => new FactsCommands(request, log).ShareSettings(node, request.Arguments[1]),
        "readers" => new FactsCommands(request, log).Readers(node, [.. request.Arguments.Skip(1)]),
        "manage" => new ManageCommand(request, log, node).Run([.. request.Arguments.Skip(1)]),
        "durability" => new DurabilityCommand(request, log).Run(node, request.Arguments[1]),
        "changes" => new ChangesCommand(request, log).Run(node, [.. request.Arguments.Skip(1)]),
        "export" => new ExportCommand(request, log).Run(node, request.Arguments[1]),
        "backup" => new TransferCommands(request, log).Backup(node, request.Arguments[1]),
        _ => new TransferCommands(request, log).Restore(node, request.Arguments[1]),
    };

    private static int OnCluster(ClusterRequest request, ClusterLog log, Endpoint node) => request.Command switch
    {
        "reshard" => new ReshardCommands(request, log).Reshard(node),
        "rebalance" => new ReshardCommands(request, log).Rebalance(node),
        "import" => new ClusterImport(request, log).Run(node),
        "copy-config" => new CopyConfigCommand(request, log).Run(node),
        "lag" => new LagCommand(request, log).Run(node),
        "promote" => new ToolPromotion(request, log).Run(node),
        "conflicts" => new ConflictsCommand(request, log).Run(node),
        "doctor" => new Doctor(request, log).Run(node),
        "recover" => new RecoverCommand(request, log, node, TransferCommands.RestoreSlots).Run(),
        "info" => Check(request, log, node, summaryOnly: true),
        _ => Check(request, log, node, summaryOnly: false),
    };

    private static int Check(ClusterRequest request, ClusterLog log, Endpoint node, bool summaryOnly)
    {
        using ClusterMap? map = ClusterMap.Load(node, log, request.Credentials);
        if (map is null) return 1;
        var check = new ClusterCheck(map, log, request) { Fixer = request.Command == "fix" ? new SlotFixer(map, log, request) : null };
        bool shown = check.ShowSummary() && GroupState.Show(map, log);
        return summaryOnly ? (shown ? 0 : 1) : check.Run(quiet: false) ? 0 : 1;
    }

    /// <summary>Parses the address of a node: <c>host:port</c>, or host and port as two arguments.</summary>
    private static bool TryEndpoint(IReadOnlyList<string> arguments, ClusterLog log, out Endpoint endpoint)
    {
        endpoint = null!;
        bool valid = arguments.Count == 1
            ? Endpoint.TryParse(arguments[0], out endpoint)
            : Endpoint.TryParse($"{arguments[0]}:{arguments[1]}", out endpoint);
        if (!valid) log.Refuse(InvalidAddress);
        return valid;
    }
}
