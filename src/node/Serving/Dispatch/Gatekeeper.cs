using System;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Commands;
using Hexad.Options;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Decides whether a command may run now. As Redis: the order of the checks, and the texts of the errors.</summary>
internal sealed class Gatekeeper(NodeState node, ServingModule serving, CommandNames names)
{
    private const Flags MovesData = Flags.Write | Flags.MayReplicate;
    private readonly CommandRow _setSlot = node.Commands.FindFull("cluster|setslot"u8)!;

    /// <summary>
    /// The error that keeps the command from running, or null. <paramref name="firstKey"/> is the hash of its first key, if it has one.
    /// </summary>
    public string? Refusal(Session session, CommandRow row, in Arguments call, Keyspace.KeyHash firstKey, out bool isRedirection)
    {
        isRedirection = false;
        SessionFlags flags = session.Flags;
        if (RefusalOfClient(session, row, call) is { } forbidden) return forbidden;
        bool obeyed = (flags & (SessionFlags.Primary | SessionFlags.Internal)) != 0;
        Transaction? transaction = serving.Transactions.IsExec(row) ? session.Transaction : null;
        if (serving.Router is { } router && !obeyed && (transaction is not null || IsRouted(row)))
        {
            string? redirection = transaction is null
                ? router.Redirection(session, row, call, firstKey)
                : router.Redirection(session, transaction);
            isRedirection = redirection is not null;
            if (isRedirection) return redirection;
        }

        if (node.Conditions == 0 && (flags & (SessionFlags.Replica | SessionFlags.PubSub)) == 0) return null;
        if (!obeyed && ChangeStreamName.RefusalOf(serving, session.Db, row, call) is { } reserved) return reserved;
        if (!obeyed && serving.ClosedSlots.RefusalOf(session, row, call) is { } lost) return lost;
        if (node.KeySlots.Move is not null && session.IsForwarded
            && GroupedCalls.RefusalOfListing(row, call, node.KeySlots) is { } incomplete) return incomplete;
        Flags does = Effective(session, row, call);
        isRedirection = (flags & SessionFlags.Redirects) != 0 && !obeyed && BelongsToPrimary(session, does);
        return isRedirection
            ? $"REDIRECT {node.Options.ReplicaOf.Host}:{node.Options.ReplicaOf.Port}"
            : ByCondition(session, row, does, obeyed) ?? (obeyed ? null : serving.Refusals.OlderMembers.RefusalOf(row, call));
    }

    /// <summary>
    /// The same for a call of a client's script. It asks the same table and the same router, which show the node as it was when the script
    /// or its transaction began (<see cref="AtomicRun"/>). <paramref name="slot"/> is that of its keys, or -1.
    /// </summary>
    public string? RefusalInScript(Session session, CommandRow row, in Arguments call, bool isShortOfMemory, out int slot)
    {
        slot = -1;
        if (node.Conditions == 0) return null;
        if (serving.ChangeLog is { } log && log.RowFor(row, call) != row) return "ERR A script cannot read the stream of changes";
        if (ChangeStreamName.RefusalOf(serving, session.Db, row, call) is { } reserved) return reserved;
        if (serving.ClosedSlots.RefusalOf(serving.Dispatcher.ClientOf(session), row, call) is { } lost) return lost;
        if (serving.Part.Session is not null)
            return serving.Part.ScriptRefusal(row, call) ?? serving.Refusals.OlderMembers.RefusalOf(row, call);
        if (GroupedCalls.RefusalOfListing(row, call, node.KeySlots) is { } incomplete) return incomplete;
        if (serving.Refusals.OfScriptCall(row.Flags, isShortOfMemory, out RefusalCause cause) is { } error)
            return Report(serving.Dispatcher.ClientOf(session), cause, error);
        if (serving.Refusals.OlderMembers.RefusalOf(row, call) is { } unreadable) return unreadable;
        return serving.Router is { } router && IsRouted(row) ? router.ScriptRefusal(session, row, call, out slot) : null;
    }

    /// <summary>The checks that depend on the client alone.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public string? RefusalOfClient(Session session, CommandRow row, in Arguments call)
    {
        SessionFlags flags = session.Flags;
        if ((row.Flags & Flags.Protected) != 0 && !IsProtectedAllowed(session, row)) return ProtectedText(row);
        if ((flags & (SessionFlags.Unauthenticated | SessionFlags.Unconfirmed)) != 0 && (row.Flags & Flags.NoAuth) == 0)
        {
            if ((flags & SessionFlags.Unauthenticated) != 0) return Text(ErrorReplies.NoAuth);
            if (!IsForRecovery(session, row)) return Refusals.IsUnconfirmed;
        }

        if ((flags & SessionFlags.Multi) != 0 && (row.Flags & Flags.NoMulti) != 0) return NotInTransactionText(row);
        return (flags & SessionFlags.Restricted) != 0 && !IsFrameOfNode(session, row) ? NoPermission(session, row, call) : null;
    }

    // What replicas and the tool need to bring the shard of slot 0 back.
    private static bool IsForRecovery(Session session, CommandRow row) =>
        session.Port is null && (row.Group == Group.Cluster || row.Has(Traits.ServesRecovery));

    // The MULTI and EXEC around forwarded calls are those of the client's node, which has checked the client's own.
    private static bool IsFrameOfNode(Session session, CommandRow row) =>
        session.IsForwarded && row is { Group: Group.Transactions, Keys.Length: 0 };

    /// <summary>In RESP2, a subscriber could not tell most replies from messages.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string? RefusalOfSubscriber(Session session, CommandRow row) =>
        (session.Flags & SessionFlags.PubSub) != 0 && !session.Resp3 && (row.Flags & Flags.AllowSubscribed) == 0
            ? "ERR Can't execute '" + row.FullName
                + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
            : null;

    /// <summary>The error for a call that has passed all other checks, and has waited too long for a lock; otherwise null.</summary>
    public string? LockTimeout(Session session, CommandRow row, in Arguments call)
    {
        string? error = serving.Locks?.Refusal(session, row, call, Effective(session, row, call));
        if (error is not null) session.Link?.Carrier?.TimedOutAtLock(error);
        return error;
    }

    /// <summary>Reports a call to <see cref="Refusals.BeforeWrite"/>, and returns whether that has closed the session.</summary>
    public bool SendsAway(Session session, CommandRow row, in Arguments call)
    {
        Flags does = Effective(session, row, call);
        if ((does & MovesData) != 0 && (does & Flags.ReadOnly) == 0) serving.Refusals.BeforeWrite!(session);
        return session.IsClosing;
    }

    /// <summary>Whether ASKING ends with this request. It applies to all calls of a script or a transaction.</summary>
    public bool EndsAsking(Session session, CommandRow row) =>
        serving.Transactions.IsExec(row) || ((session.Flags & SessionFlags.Multi) == 0 && IsRouted(row));

    private bool IsRouted(CommandRow row) => row.Keys.Length > 0 || row.FirstKey > 0
        || (row.Flags & (node.IsDurableMember ? DataFlags.Uses : Flags.Write)) != 0;

    // In a cluster, the slot decides.
    private bool BelongsToPrimary(Session session, Flags does) => !node.Options.ClusterEnabled && Holds(NodeConditions.Replica)
        && ((does & Flags.Write) != 0 || ((does & Flags.ReadOnly) != 0 && (session.Flags & SessionFlags.ReadOnly) == 0));

    /// <summary>
    /// The flags that are checked for a call. Those of EXEC combine the flags of the queued calls; a script declares its own.
    /// </summary>
    public Flags Effective(Session session, CommandRow row, in Arguments call)
    {
        if ((row.Flags & Flags.RunsScript) != 0) return serving.ScriptFlags.FlagsOf(row, call);
        if (!serving.Transactions.IsExec(row) || session.Transaction is not { } transaction) return row.Flags;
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
            return $"ERR unknown subcommand '{Latin(call[1], 128)}'. Try {container.Name.ToUpperInvariant()} HELP.";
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

    private static string Lack(string name) => ForeignCommands.Has(name) ? " (Hexad does not support this command of RediSearch)" : "";

    private string? NoPermission(Session session, CommandRow row, in Arguments call)
    {
        // As Redis: the log shows the denied command as the last one of the client.
        session.LastCommand = row;
        CallOrigin origin = (session.Flags & SessionFlags.Multi) != 0 ? CallOrigin.Multi : CallOrigin.TopLevel;
        Denial denial = serving.AccessControl.Check(session, row, call, origin, out _);
        return denial == Denial.None ? null : "NOPERM " + Denials.TextOf(denial, session.User!, row);
    }

    // Checks the state of the node. As Redis: the order.
    private string? ByCondition(Session session, CommandRow row, Flags does, bool obeyed)
    {
        bool isShortOfMemory = Holds(NodeConditions.MemoryLimited) && !Holds(NodeConditions.Busy) && !serving.Eviction.EnsureCapacity();
        // EXEC is no health check, even if PING is among its calls.
        Flags judged = (does & ~Flags.HealthCheck) | (row.Flags & Flags.HealthCheck);
        if (!obeyed && serving.Refusals.OfCall(judged, isShortOfMemory, out RefusalCause cause) is { } refusal)
            return Report(session, cause, refusal);
        if (RefusalOfSubscriber(session, row) is { } subscribed) return subscribed;
        if (Holds(NodeConditions.Stale) && (does & Flags.Stale) == 0 && !obeyed) return Text(ErrorReplies.MasterDown);
        // Commands that only read the state of the cluster are allowed: tools use them while a new replica loads its first snapshot. Those
        // that change it are not: a replica that took over while loading would do so with part of the data.
        bool asksCluster = row.Group == Group.Cluster && (row.Flags & (Flags.Admin | Flags.NoAsyncLoading)) == 0;
        // A node that has given away its last slot becomes a replica. Then redis-cli --cluster reshard expects the answer that SETSLOT is
        // for masters only.
        bool isForMasters = ReferenceEquals(row, _setSlot) && Holds(NodeConditions.Replica);
        bool mayLoad = asksCluster || isForMasters || obeyed;
        if (Holds(NodeConditions.Loading) && (does & Flags.Loading) == 0 && !mayLoad) return Text(ErrorReplies.Loading);
        if (Holds(NodeConditions.LoadingStaging) && (row.Flags & Flags.NoAsyncLoading) != 0 && !mayLoad) return Text(ErrorReplies.Loading);
        if (Holds(NodeConditions.Busy) && (row.Flags & Flags.AllowBusy) == 0) return serving.LongScripts.BusyError;
        if ((session.Flags & SessionFlags.Replica) != 0 && (does & (MovesData | Flags.ReadOnly)) != 0)
            return "ERR Replica can't interact with the keyspace";
        return null;
    }

    private string Report(Session session, RefusalCause cause, string refusal)
    {
        if (Refusals.IsAboutRole(cause)) serving.Refusals.RefusedForRole?.Invoke(session);
        return refusal;
    }

    private bool Holds(NodeConditions condition) => (node.Conditions & (uint)condition) != 0;

    private bool IsProtectedAllowed(Session session, CommandRow row)
    {
        ProtectedAction who = row.Has(Traits.Debugs)
            ? node.Options.EnableDebugCommand
            : node.Options.EnableModuleCommand;
        return session.MayDo(who) || (session.Flags & SessionFlags.Internal) != 0;
    }

    // Redis refuses only commands, and does not name them. Valkey also refuses a subcommand, CLIENT REPLY, and names it.
    private static string NotInTransactionText(CommandRow row) =>
        $"ERR Command {(row.FullName == row.Name ? "" : $"'{row.FullName}' ")}not allowed inside a transaction";

    private static string ProtectedText(CommandRow row)
    {
        bool debug = row.Has(Traits.Debugs);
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
}
