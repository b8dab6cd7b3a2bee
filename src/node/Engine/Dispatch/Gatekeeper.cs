using System;
using System.Text;
using Hexad.Commands;
using Hexad.Options;
using Hexad.Wire.Resp;

namespace Hexad.Engine;

/// <summary>
/// States of the node in which commands may be refused. The module that causes a condition sets and clears it. While none is set, requests
/// of sessions without flags need no further checks.
/// </summary>
[Flags]
public enum NodeConditions : uint
{
    None = 0,
    /// <summary>Cluster mode: the slots of keys must be checked.</summary>
    Cluster = 1 << 0,
    /// <summary>A memory limit is set.</summary>
    MemoryLimited = 1 << 1,
    /// <summary>The node is a replica.</summary>
    Replica = 1 << 2,
    /// <summary>The node is a replica, its link is down, and replica-serve-stale-data is off.</summary>
    Stale = 1 << 3,
    /// <summary>Data is being loaded.</summary>
    Loading = 1 << 4,
    /// <summary>Saving has failed, and writes are refused because of it.</summary>
    DiskFailed = 1 << 5,
    /// <summary>Writes are refused: there are fewer replicas than min-replicas-to-write.</summary>
    FewReplicas = 1 << 6,
    /// <summary>Clients are paused, by CLIENT PAUSE or a failover.</summary>
    Paused = 1 << 7,
    /// <summary>Somebody monitors.</summary>
    Monitored = 1 << 8,
    /// <summary>Data is being loaded into staging databases, while the live ones serve.</summary>
    LoadingStaging = 1 << 9,
    /// <summary>Keys are on their way to another server.</summary>
    MovingKeys = 1 << 10,
    /// <summary>A script has been running for too long.</summary>
    Busy = 1 << 11,
    /// <summary>The append-only file cannot be written, and writes are refused because of it.</summary>
    AofFailed = 1 << 12,
    /// <summary>The memory of all clients together has a limit.</summary>
    ClientsLimited = 1 << 13,
}

/// <summary>Decides whether a command may run now. As Redis: the order of the checks, and the texts of the errors.</summary>
internal sealed class Gatekeeper(Node node, CommandNames names)
{
    private const Flags MovesData = Flags.Write | Flags.MayReplicate;
    private static readonly CommandRow SetSlot = CommandTable.FindFull("cluster|setslot"u8)!;

    /// <summary>
    /// The error that keeps the command from running, or null. <paramref name="firstKey"/> is the hash of its first key, if it has one.
    /// </summary>
    public string? Refusal(Session session, CommandRow row, in Arguments call, Keyspace.KeyHash firstKey, out bool isRedirection)
    {
        isRedirection = false;
        SessionFlags flags = session.Flags;
        if ((row.Flags & Flags.Protected) != 0 && !IsProtectedAllowed(session, row)) return ProtectedText(row);
        if ((flags & SessionFlags.Unauthenticated) != 0 && (row.Flags & Flags.NoAuth) == 0) return Text(ErrorReplies.NoAuth);
        if ((flags & SessionFlags.Multi) != 0 && (row.Flags & Flags.NoMulti) != 0) return NotInTransactionText(row);
        if ((flags & SessionFlags.Restricted) != 0 && NoPermission(session, row, call) is { } denial) return denial;
        bool obeyed = (flags & (SessionFlags.Primary | SessionFlags.Internal)) != 0;
        Transaction? transaction = node.Transactions.IsExec(row) ? session.Transaction : null;
        if (node.Cluster is { Router: { } router } && !obeyed && (row.Keys.Length > 0 || row.FirstKey > 0 || transaction is not null))
        {
            string? redirection = transaction is null
                ? router.Redirection(session, row, call, firstKey)
                : router.Redirection(session, transaction);
            // Within a transaction ASKING applies to all calls.
            if ((flags & SessionFlags.Multi) == 0 || transaction is not null) session.Flags &= ~SessionFlags.Asking;
            isRedirection = redirection is not null;
            if (isRedirection) return redirection;
        }

        if (node.Conditions == 0 && (flags & (SessionFlags.Replica | SessionFlags.PubSub)) == 0) return null;
        Flags does = Effective(session, row, call);
        isRedirection = (flags & SessionFlags.Redirects) != 0 && !obeyed && BelongsToPrimary(session, does);
        return isRedirection
            ? $"REDIRECT {node.Replication.Replica.Host}:{node.Replication.Replica.Port}"
            : ByCondition(session, row, does, obeyed);
    }

    // In a cluster, the slot decides.
    private bool BelongsToPrimary(Session session, Flags does) => node.Cluster is null && Holds(NodeConditions.Replica)
        && ((does & Flags.Write) != 0 || ((does & Flags.ReadOnly) != 0 && (session.Flags & SessionFlags.ReadOnly) == 0));

    /// <summary>
    /// The flags that are checked for a call. Those of EXEC combine the flags of the queued calls; a script declares its own.
    /// </summary>
    public Flags Effective(Session session, CommandRow row, in Arguments call)
    {
        if ((row.Flags & Flags.RunsScript) != 0) return node.Scripts.FlagsOf(row, call);
        if (!node.Transactions.IsExec(row) || session.Transaction is not { } transaction) return row.Flags;
        const Flags Permissions = Flags.Stale | Flags.Loading;
        return (row.Flags & ~Permissions) | (transaction.Any & ~Permissions) | (row.Flags & transaction.Common & Permissions);
    }

    /// <summary>Whether an argument starts an HTTP request: a browser has been tricked into sending it.</summary>
    public static bool IsForeignProtocol(ReadOnlySpan<byte> argument) =>
        Ascii.EqualsIgnoreCase(argument, "POST"u8) || Ascii.EqualsIgnoreCase(argument, "Host:"u8);

    /// <summary>
    /// The error for an unknown command. It starts as in Redis, since clients check that; the reason why Hexad lacks a command of another
    /// server is appended.
    /// </summary>
    public string Unknown(in Arguments call)
    {
        CommandRow? container = names.Top(call[0]);
        if (container is not null)
            return $"ERR unknown subcommand '{Latin(call[1], 128)}'. Try {container.Name.ToUpperInvariant()} " +
                $"HELP.{Lack($"{container.Name}|{Latin(call[1], 128)}")}";
        var text = new StringBuilder($"ERR unknown command '{Latin(call[0], 128)}'");
        if (call.Count == 1) return text.Append(Lack(Latin(call[0], 128))).ToString();
        text.Append(", with args beginning with: ");
        int room = 128;
        for (int i = 1; i < call.Count && room > 0; i++)
        {
            string argument = $"'{Latin(call[i], room)}' ";
            text.Append(argument);
            room -= argument.Length;
        }

        return text.Append(Lack(Latin(call[0], 128)).TrimStart()).ToString();
    }

    private static string Lack(string name) => MissingCommands.Reason(name) is { } reason ? $" ({reason})" : "";

    private string? NoPermission(Session session, CommandRow row, in Arguments call)
    {
        // As Redis: the log shows the denied command as the last one of the client.
        session.LastCommand = row;
        CallOrigin origin = (session.Flags & SessionFlags.Multi) != 0 ? CallOrigin.Multi : CallOrigin.TopLevel;
        Denial denial = node.Permissions.Check(session, row, call, origin, out _);
        return denial == Denial.None ? null : "NOPERM " + Permissions.TextOf(denial, session.User!, row);
    }

    // Checks the state of the node. As Redis: the order.
    private string? ByCondition(Session session, CommandRow row, Flags does, bool obeyed)
    {
        bool writes = (does & Flags.Write) != 0;
        if (Holds(NodeConditions.MemoryLimited) && !Holds(NodeConditions.Busy) && !node.Eviction.EnsureCapacity() && !obeyed
            && (does & Flags.DenyOom) != 0)
            return Text(ErrorReplies.OutOfMemory);
        if (Holds(NodeConditions.DiskFailed) && !obeyed && (writes || (row.Flags & Flags.HealthCheck) != 0)) return DiskFailedText;
        if (Holds(NodeConditions.AofFailed) && !obeyed && (writes || (row.Flags & Flags.HealthCheck) != 0)) return node.Aof.FailedText;
        if (Holds(NodeConditions.FewReplicas) && writes && !obeyed) return Text(ErrorReplies.NoReplicas);
        if (Holds(NodeConditions.Replica) && node.Options.ReplicaReadOnly && writes && !obeyed) return Text(ErrorReplies.ReadOnlyReplica);
        if ((session.Flags & SessionFlags.PubSub) != 0 && !session.Resp3 && (row.Flags & Flags.AllowSubscribed) == 0)
            return $"ERR Can't execute '{row.FullName}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in " +
                $"this context";
        if (Holds(NodeConditions.Stale) && (does & Flags.Stale) == 0 && !obeyed) return Text(ErrorReplies.MasterDown);
        // Commands that only read the state of the cluster are allowed: tools use them while a new replica loads its first snapshot. Those
        // that change it are not: a replica that took over while loading would do so with part of the data.
        bool asksCluster = row.Group == Group.Cluster && (row.Flags & (Flags.Admin | Flags.NoAsyncLoading)) == 0;
        // A node that has given away its last slot becomes a replica. Then redis-cli --cluster reshard expects the answer that SETSLOT is
        // for masters only.
        bool isForMasters = ReferenceEquals(row, SetSlot) && Holds(NodeConditions.Replica);
        bool mayLoad = asksCluster || isForMasters || obeyed;
        if (Holds(NodeConditions.Loading) && (does & Flags.Loading) == 0 && !mayLoad) return Text(ErrorReplies.Loading);
        if (Holds(NodeConditions.LoadingStaging) && (row.Flags & Flags.NoAsyncLoading) != 0 && !mayLoad) return Text(ErrorReplies.Loading);
        if (Holds(NodeConditions.Busy) && (row.Flags & Flags.AllowBusy) == 0) return node.Scripts.BusyError;
        if ((session.Flags & SessionFlags.Replica) != 0 && (does & (MovesData | Flags.ReadOnly)) != 0)
            return "ERR Replica can't interact with the keyspace";
        return null;
    }

    private bool Holds(NodeConditions condition) => (node.Conditions & (uint)condition) != 0;

    private bool IsProtectedAllowed(Session session, CommandRow row)
    {
        ProtectedAction who = row.Group == Group.Server && row.Name == "debug"
            ? node.Options.EnableDebugCommand
            : node.Options.EnableModuleCommand;
        return node.Admission.Allows(who, session) || (session.Flags & SessionFlags.Internal) != 0;
    }

    // Redis refuses only commands, and does not name them. Valkey also refuses a subcommand, CLIENT REPLY, and names it.
    private static string NotInTransactionText(CommandRow row) =>
        $"ERR Command {(row.FullName == row.Name ? "" : $"'{row.FullName}' ")}not allowed inside a transaction";

    private static string ProtectedText(CommandRow row)
    {
        bool debug = row.Name == "debug";
        return $"ERR {(debug ? "DEBUG" : "MODULE")} command not allowed. If the " +
            $"{(debug ? "enable-debug-command" : "enable-module-command")} option is set to \"local\", you can run it from a local " +
            "connection, otherwise you need to set this option in the configuration file, and then restart the server.";
    }

    private static string Text(ReadOnlySpan<byte> text) => Encoding.Latin1.GetString(text);

    // As Redis: an argument is shown up to its first zero byte.
    private static string Latin(ReadOnlySpan<byte> bytes, int most)
    {
        int zero = bytes.IndexOf((byte)0);
        if (zero >= 0) bytes = bytes[..zero];
        return Encoding.Latin1.GetString(bytes[..Math.Min(bytes.Length, most)]);
    }

    // Clients look for MISCONF; upstream's tests for the sentence.
    internal const string DiskFailedText =
        "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may modify the " +
        "data set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails " +
        "(stop-writes-on-bgsave-error option). " +
        "Please check the Redis logs for details about the RDB error.";
}
