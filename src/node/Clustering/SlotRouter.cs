using System;
using System.Text;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Clustering;

/// <summary>
/// Decides whether a call may be served here, and if not, where. On the common path, one key in a slot of this node
/// that nothing is done with, it costs one look-up. It decides by a <see cref="RoutingView"/>, which stands still for a script.
/// </summary>
public sealed class SlotRouter(NodeState node, ServingModule serving, ClusterModule part, RoutingView view) : ISlotRouter
{
    private const string CrossSlot = "CROSSSLOT Keys in request don't hash to the same slot";
    private const string TryAgain = "TRYAGAIN Multiple keys request during rehashing of slot";
    private const string Down = "CLUSTERDOWN The cluster is down";
    private const string DownReadsOnly = "CLUSTERDOWN The cluster is down and only accepts read commands";
    private const string Undecided = "TRYAGAIN The hash slot is being handed over to another node";
    private const string MoveIsOpen = "TRYAGAIN Hash slots are being handed over between this shard and another";
    private const string NotServed = "CLUSTERDOWN Hash slot not served";
    private const string AddressUnknown = "CLUSTERDOWN The address of the node that serves the hash slot is not known at the moment";

    // By slot, while there are key groups.
    private long[]? _calls;

    /// <inheritdoc/>
    public bool HasYetToServe => part is { IsStarted: true, Machine.HasYetToServe: true };

    /// <inheritdoc/>
    public string? Redirection(Session session, CommandRow row, in Arguments call, KeyHash firstKey)
    {
        int first = row.FirstKey;
        if (first == 0 && row.Keys.Length == 0)
            return WaitsForMoves(row) ? MoveIsOpen : ShowsOldData(session, row.Flags) ? NoPrimary : null;
        if (!view.IsStarted) return Down;
        bool single = row.Keys.Length <= 1 && first > 0 && row.LastKey == first && first < call.Count;
        if (!single) return Look(session, row, call);
        bool isServed = !firstKey.IsNone && view.Slots.IsMine(new SlotIndex((ushort)firstKey.Slot)) && view.IsHealthy;
        if (!isServed || node.KeySlots.ClosedFor is not null) return Look(session, row, call);
        if (_calls is not null) _calls[firstKey.Slot]++;
        return null;
    }

    /// <summary>The number of calls on the keys of a slot that have passed here, also within scripts, while there are key groups.</summary>
    internal long CallsIn(SlotIndex slot) => _calls?[slot.Value] ?? 0;

    internal void CountCalls(bool isOn) => _calls = isOn ? _calls ?? new long[SlotIndex.Count] : null;

    /// <summary>
    /// The same for a call within a script, whose client cannot be sent elsewhere. <paramref name="slot"/> is that of its keys, -1 for
    /// none.
    /// </summary>
    public string? ScriptRefusal(Session session, CommandRow row, in Arguments call, out int slot)
    {
        var keys = new CallKeys(row, call);
        slot = keys.MoveNext() ? keys.SlotBy(node.KeySlots) : -1;
        return Redirection(session, row, call, default) switch
        {
            null => null,
            GroupedCalls.Closed => GroupedCalls.Closed,
            DownReadsOnly => "ERR Script attempted to execute a write command while the cluster is down and readonly",
            CrossSlot => $"ERR Command '{row.FullName}' in script attempted to access keys that don't hash to the same slot",
            TryAgain => $"ERR Unable to execute command '{row.FullName}' in script because undeclared keys were accessed during rehashing "
                + "of the slot",
            MoveIsOpen => "ERR Script attempted to delete all keys while hash slots are being handed over",
            NotServed => "ERR Script attempted to access a slot not served",
            var error when error != AddressUnknown && error.StartsWith("CLUSTERDOWN", StringComparison.Ordinal) =>
                "ERR Script attempted to execute a command while the cluster is down",
            _ => "ERR Script attempted to access a non local key in a cluster node",
        };
    }

    private static string SlotIsSplit(int slot) => $"TRYAGAIN Hash slot {slot} is moving key by key, and this command may use any of its "
        + $"keys. If the move has been left open, {NodeAdvice.EndOpenMove} ends it";

    // The rules of a series move with it, but a new one gets destinations by ts-compaction-policy, whose names may be in use.
    private bool ReachesSlot(CommandRow row, in Arguments call) => !row.NamesAllKeys && ((row.Flags & Flags.RunsScript) != 0
        || ((row.Categories & Acl.TimeSeries) != 0
            ? row.MayWrite && node.Options.SeriesCompaction.Rules.Count > 0
            : SortPatterns.NameKeys(row, call, node.KeySlots)));

    private bool HasAllKeysOf(int slot) => view.Slots.Owner(slot) is { } owner && (owner.IsMyself || view.Primary == owner)
        && view.Slots.MigratingTo(slot) is null;

    /// <summary>The slot that a call of a client or the primary counts for in the statistics of slots, -1 for none.</summary>
    public int SlotOf(Session session, CommandRow row, in Arguments call)
    {
        // What is loaded from a file has been counted when it was written.
        bool loads = (node.Conditions & (uint)NodeConditions.Loading) != 0;
        if (loads || (session.Flags & SessionFlags.Internal) != 0) return -1;
        if (ScriptPlacement.Of(session, row).Slot is { } placed) return placed;
        var keys = new CallKeys(row, call);
        return keys.MoveNext() ? keys.SlotBy(node.KeySlots) : -1;
    }

    /// <summary>The slot of the last transaction that was looked at; -1 when it had no keys.</summary>
    public int TransactionSlot { get; private set; } = -1;

    /// <summary>The same for EXEC: all keys of all its calls.</summary>
    public string? Redirection(Session session, Transaction transaction)
    {
        int listed = session.IsForwarded ? GroupedCalls.SlotOfListing(transaction, node.KeySlots) : -1;
        if (listed >= 0 && !HasAllKeysOf(listed)) return view.Slots.MigratingTo(listed) is null ? TryAgain : SlotIsSplit(listed);
        var found = new FoundKeys(transaction.Any);
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
        {
            if (WaitsForMoves(row)) return MoveIsOpen;
            if (row.FirstKey == 0 && row.Keys.Length == 0 && ShowsOldData(session, row.Flags)) return NoPrimary;
            if (row.FirstKey == 0 && row.Keys.Length == 0) continue;
            if (!view.IsStarted) return Down;
            if (Gather(session, row, call.Words, ref found) is { } error) return error;
        }

        TransactionSlot = found.Slot;
        if (found.Slot < 0) return ShowsOldData(session, found.Does) ? NoPrimary : null;
        if (view.Slots.IsWithheld(found.Slot)) return Undecided;
        return Unhealthy(found) ?? (IsMoving(found) ? Moving(session, found, Count(session, transaction)) : Elsewhere(session, found));
    }

    /// <summary>
    /// Whether a command deletes keys that it does not name, while a move of a durable shard is open: the keys of that move would survive.
    /// </summary>
    public bool WaitsForMoves(CommandRow row) => (row.Flags & Flags.Write) != 0
        && row.Has(Traits.EmptiesDatabase | Traits.EmptiesAllDatabases | Traits.EmptiesSlots | Traits.SwapsDatabases) && view.HasOpenMoves;

    // Clients still take a member whose term has ended for the primary. Its data may be outdated, or never have been committed.
    private bool ShowsOldData(Session session, Flags does) =>
        (does & DataFlags.Shows) != 0 && (session.Flags & SessionFlags.ReadOnly) == 0 && node.IsDurableMember
        && view is { IsStarted: true, IsWaiting: true, IsPrimary: true };

    /// <summary>The whole look: all keys, and everything that may be the matter with their slot.</summary>
    private string? Look(Session session, CommandRow row, in Arguments call)
    {
        // A script that may write belongs to the primary, like a write.
        var found = new FoundKeys((row.Flags & Flags.RunsScript) != 0 ? serving.ScriptFlags.FlagsOf(row, call) : row.Flags);
        if (ScriptPlacement.Of(session, row).Slot is { } placed) return LookAtSlot(session, found with { Slot = placed, HasKeys = true });
        if (Gather(session, row, call, ref found) is { } error) return error;
        if (found.Slot < 0) return ShowsOldData(session, found.Does) ? NoPrimary : null;
        if (view.Slots.IsWithheld(found.Slot)) return Undecided;
        string? refusal = Unhealthy(found);
        bool serves = refusal is null && view.IsPrimary && IsMoving(found) && row.Has(Traits.MigratesKeys);
        if (refusal is not null || serves) return refusal;
        refusal = IsMoving(found) ? Moving(session, found, Count(DatabaseOf(session), row, call)) : Elsewhere(session, found);
        if (refusal is null && _calls is not null) _calls[found.Slot]++;
        return refusal;
    }

    // For a script that starts again in a slot, whatever keys it has declared.
    private string? LookAtSlot(Session session, in FoundKeys found) => view.Slots.Owner(found.Slot) is null ? NotServed
        : view.Slots.IsWithheld(found.Slot) ? Undecided
        : GroupedCalls.IsClosedForScripts(found.Slot, node.KeySlots) ? GroupedCalls.Closed
        : Unhealthy(found) ?? (IsMoving(found) ? SlotIsSplit(found.Slot) : Elsewhere(session, found));

    /// <summary>Adds the keys of a call to what was found; an error when they cannot be served together, or by anybody.</summary>
    private string? Gather(Session session, CommandRow row, Arguments call, ref FoundKeys found)
    {
        if (GroupedCalls.RefusalOf(row, call, node.KeySlots) is { } closed && !part.KeyGroups.IsMover(session)) return closed;
        var keys = new CallKeys(row, call);
        bool namesKeys = row.Keys.Length == 0 || (row.Keys[0].Flags & KeyFlags.NotKey) == 0;
        while (keys.MoveNext())
        {
            found.HasKeys |= namesKeys;
            ReadOnlySpan<byte> key = call[keys.Position];
            int here = keys.SlotBy(node.KeySlots);
            if (found.Slot < 0)
            {
                found.Slot = here;
                found.First = key;
                if (view.Slots.Owner(here) is null) return NotServed;
            }
            else if (here != found.Slot)
            {
                return CrossSlot;
            }
            else
            {
                found.Several |= !key.SequenceEqual(found.First);
            }
        }

        bool isScriptOfPort = (row.Flags & Flags.RunsScript) != 0 && session.IsForwarded;
        return isScriptOfPort && GroupedCalls.IsClosedForScripts(found.Slot, node.KeySlots) ? GroupedCalls.Closed : null;
    }

    /// <summary>The error that writes to slots of this primary get now; null if they pass.</summary>
    public string? RefusalOfOwnWrites() => view.Slots.WithholdsAny ? Undecided
        : Unhealthy(new FoundKeys(Flags.Write) { Slot = part.Machine.Myself.Slots.Next(0, present: true), HasKeys = true });

    private string? Unhealthy(in FoundKeys found)
    {
        if (view.IsHealthy) return null;
        if (view.IsWaiting && (found.HasKeys || (found.Does & DataFlags.Uses) != 0)) return IsOfShard(found.Slot) ? NoPrimary : null;
        if (!found.HasKeys) return node.Options.ClusterAllowShardPubSubWhenDown ? null : Down;
        if (!node.Options.ClusterAllowReadsWhenDown) return Down;
        return found.Writes ? DownReadsOnly : null;
    }

    private string NoPrimary => "CLUSTERDOWN " + part.Shards!.WhyNotServing;

    private bool IsMoving(in FoundKeys found)
    {
        SlotMap slots = view.Slots;
        if (!found.HasKeys) return false;
        return slots.MigratingTo(found.Slot) is not null || slots.ImportingFrom(found.Slot) is not null;
    }

    // The slot is on its way from us or to us.
    private string? Moving(Session session, in FoundKeys found, in KeysHere keys)
    {
        // primary-port forwards all calls for such a slot, also to its own node, and repeats those that are refused.
        if (keys.ReachesSlot && session.IsForwarded) return SlotIsSplit(found.Slot);
        SlotMap slots = view.Slots;
        bool isServed = Elsewhere(session, found) is null;
        if (isServed && slots.MigratingTo(found.Slot) is { } target && (keys.Missing > 0 || keys.InTwoDatabases))
            return keys.Existing > 0 || keys.InTwoDatabases ? TryAgain : Ask(session, found.Slot, target);
        // A replica answers what its primary would, if the client may read there.
        bool mayServe = view.IsPrimary || ((session.Flags & SessionFlags.ReadOnly) != 0 && !found.Writes);
        bool asking = (session.Flags & SessionFlags.Asking) != 0 || (found.Does & Flags.Asking) != 0;
        if (slots.ImportingFrom(found.Slot) is not null && asking && mayServe)
            return (found.Several && keys.Missing > 0) || keys.InTwoDatabases ? TryAgain : null;
        return Elsewhere(session, found);
    }

    // The slot may be another node's.
    private string? Elsewhere(Session session, in FoundKeys found)
    {
        ClusterNode owner = view.Slots.Owner(found.Slot)!;
        if (owner.IsMyself) return null;
        bool mayRead = (session.Flags & SessionFlags.ReadOnly) != 0 || !found.HasKeys;
        return mayRead && !found.Writes && view.Primary == owner ? null : ToOwner(session, found.First, found.Slot, owner);
    }

    /// <summary>The error that ends the wait of a client for this key, or null while the key may still be served here.</summary>
    public string? BlockedRedirection(Session session, CommandRow row, ReadOnlySpan<byte> key)
    {
        bool reads = (row.Flags & Flags.ReadOnly) != 0;
        // Even where reads are allowed meanwhile: what would end the wait is a write.
        int slot = node.KeySlots.Of(key).Value;
        if (node.KeySlots.IsClosed(key)) return GroupedCalls.Closed;
        if (!view.IsHealthy && !view.IsWaiting) return Down;
        if (!view.IsHealthy && IsOfShard(slot)) return NoPrimary;
        ClusterNode? owner = view.Slots.Owner(slot);
        if (owner is { IsMyself: true } || view.Slots.ImportingFrom(slot) is not null) return null;
        if (owner is null) return NotServed;
        bool mayRead = reads && (session.Flags & SessionFlags.ReadOnly) != 0 && view.Primary == owner;
        return mayRead ? null : ToOwner(session, key, slot, owner);
    }

    /// <summary>Whether a slot is this node's or its primary's.</summary>
    internal bool IsOfShard(int slot) => view.Slots.Owner(slot) is { } owner && (owner.IsMyself || view.Primary == owner);

    // A replica of a shard that has stopped knows that its primary does not serve, and why.
    // A client would compute the wrong slot for a key of a group again after MOVED. ASK sends it to the owner without that.
    private string ToOwner(Session session, ReadOnlySpan<byte> key, int slot, ClusterNode owner) =>
        view.Primary == owner && part.Shards is { HasStopped: true } ? NoPrimary
        : node.KeySlots.HasGroups && !session.IsForwarded && SlotIndex.Of(key).Value != slot ? Ask(session, slot, owner)
        : Moved(session, slot, owner);

    /// <summary>MOVED slot endpoint:port; another error while it is not known where the owner is.</summary>
    public string Moved(Session session, int slot, ClusterNode owner) =>
        owner.IsReachable ? $"MOVED {slot} {Endpoint(session, owner)}:{ViewOf(session, node, serving).PortOf(owner)}" : AddressUnknown;

    private string Ask(Session session, int slot, ClusterNode target) =>
        target.IsReachable ? $"ASK {slot} {Endpoint(session, target)}:{ViewOf(session, node, serving).PortOf(target)}" : AddressUnknown;

    /// <summary>The host in a redirection, as cluster-preferred-endpoint-type selects it; empty: the host that the client has connected
    /// to.</summary>
    public string Endpoint(Session session, ClusterNode at) => node.Options.ClusterEndpointType switch
    {
        EndpointType.HostName => at.Hostname.Length > 0 ? at.Hostname : "?",
        EndpointType.UnknownEndpoint => "",
        _ => at.IsReachable ? ViewOf(session, node, serving).AddressOf(at) : "?",
    };

    /// <summary>Which addresses and ports a client gets. A script gets those of its caller.</summary>
    public static ClientView ViewOf(Session session, NodeState node, ServingModule serving)
    {
        Link? link = serving.Dispatcher.ClientOf(session).Link;
        bool isIpV6 = link is { Listener: not { IsUnix: true } } && link.Remote.Address.Contains(':', StringComparison.Ordinal);
        return new ClientView(link?.UsesTls ?? node.Options.TlsCluster, isIpV6);
    }

    /// <summary>The database of the next call; within MULTI, a queued SELECT may have changed it.</summary>
    private Database DatabaseOf(Session session)
    {
        int index = Transactions.DatabaseOf(session);
        return index >= 0 && index < node.Databases.VisibleCount ? node.Databases[index] : session.Db;
    }

    private KeysHere Count(Session session, Transaction transaction)
    {
        KeysHere all = default;
        Database database = session.Db;
        foreach ((CommandRow row, SavedCall call) in transaction.Calls)
        {
            if (row.Has(Traits.SelectsDatabase) && NumberText.TryInt64(call.Words[1], out long index) && index >= 0
                && index < node.Databases.VisibleCount) database = node.Databases[(int)index];
            KeysHere keys = Count(database, row, call.Words);
            all = new KeysHere(all.Existing + keys.Existing, all.Missing + keys.Missing, all.InTwoDatabases || keys.InTwoDatabases,
                all.ReachesSlot || keys.ReachesSlot);
        }

        return all;
    }

    private KeysHere Count(Database database, CommandRow row, in Arguments call)
    {
        int existing = 0, missing = 0;
        var keys = new CallKeys(row, call);
        while (keys.MoveNext())
        {
            EntryRef entry = database.PeekRaw(call[keys.Position]);
            if (entry.Found && !database.IsExpired(entry)) existing++;
            else missing++;
        }

        bool usesTwo = row.Has(Traits.WritesOtherDatabase) || (row.Has(Traits.MayWriteOtherDatabase) && NamesDatabase(call));
        return new KeysHere(existing, missing, usesTwo, existing + missing > 0 && ReachesSlot(row, call));
    }

    private static bool NamesDatabase(in Arguments call)
    {
        for (int i = 3; i < call.Count; i++)
            if (Ascii.EqualsIgnoreCase(call[i], "DB")) return true;
        return false;
    }

    /// <summary>
    /// How many keys of a call, or of a transaction, are here while their slot is moving. One that works in two databases (MOVE, COPY … DB)
    /// cannot know what the other node has. Nor can one that reaches keys of the slot which it does not name.
    /// </summary>
    private readonly record struct KeysHere(int Existing, int Missing, bool InTwoDatabases, bool ReachesSlot);

    /// <summary>What is known of the keys of a call or a transaction.</summary>
    private ref struct FoundKeys(Flags does)
    {
        /// <summary>What is done to them.</summary>
        public readonly Flags Does = does;

        /// <summary>The slot of all of them, or -1 before there is one.</summary>
        public int Slot = -1;

        /// <summary>The first of them.</summary>
        public ReadOnlySpan<byte> First;

        /// <summary>Whether there are different ones.</summary>
        public bool Several;

        /// <summary>Whether any of them is a key, and not the channel of a shard or a cursor.</summary>
        public bool HasKeys;

        public readonly bool Writes => (Does & Flags.Write) != 0;
    }
}
