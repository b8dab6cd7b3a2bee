using System;
using System.Collections.Generic;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>
/// Memory that clients take: sessions with their buffers, and what the node keeps for them beyond one command (queued calls, blocked calls,
/// watched and tracked keys).
/// </summary>
public sealed class ClientMemory(NodeState node, ServingModule serving)
{
    // Among many idle clients, a tool that reads INFO is the largest.
    private const long ManagementReserveBytes = 1024 * 1024;
    private const int LoginMs = 500, MaxLoginBytes = 1024;

    private long _limitedBytes;

    /// <summary>What is on its way between nodes, which <see cref="Bytes"/> does not include.</summary>
    public TransitMemory Transit { get; } = new(serving);

    /// <summary>All of it, replicas included.</summary>
    public long Bytes => serving.Sessions.Count * (long)SessionText.ObjectBytes + serving.Sessions.SpareInput.UsedBytes
        + node.Segments.RentedBytes + serving.Transactions.MemoryBytes + serving.KeyWaits.MemoryBytes + serving.Watches.MemoryBytes
        + serving.Tracker.MemoryBytes + serving.Messages.MemoryBytes;

    /// <summary>
    /// The part of <c>maxmemory</c> that keys must leave to clients, as far as these do not use it: the whole <c>maxmemory-clients</c>, but
    /// never more than 1/16. Without it, keys would take that room whenever clients are quiet, and busy clients would exceed the limit.
    /// </summary>
    internal long ReservedBytes => MaxReservedBytes is > 0 and var bytes ? Math.Max(0, bytes - NormalBytes) : 0;

    /// <summary>The same while clients use nothing.</summary>
    internal long MaxReservedBytes => Math.Min(LimitBytes, (long)(node.Options.MaxMemoryBytes / 16));

    /// <summary>Whether <see cref="Enforce"/> has anything to check.</summary>
    internal bool MayExceedLimit { get; private set; }

    /// <summary>
    /// Whether free buffers take memory that keys need: they are given back at once. 1/64 of <c>maxmemory</c> always stays for them.
    /// </summary>
    internal bool KeepsTooMuch => SurplusBytes > 0;

    private bool IsOverLimit => _limitedBytes > LimitBytes || serving.Buffers.IsExceededBy(_limitedBytes);

    private long SurplusBytes
    {
        get
        {
            long limit = (long)Math.Min(node.Options.MaxMemoryBytes, long.MaxValue);
            long kept = node.Segments.KeptBytes, allowed = limit / 64;
            return limit == 0 || kept <= allowed ? 0 : Math.Min(kept, serving.Eviction.UsedBytes + kept - limit) - allowed;
        }
    }

    /// <summary>Gives buffers back that were not needed for a moment. Called a few times a second.</summary>
    internal void Trim()
    {
        const long TrimBytes = 64 * 1024 * 1024;
        node.Segments.Trim(TrimBytes);
        serving.Sessions.SpareInput.Trim();
        Transit.Trim();
        // Other processes may have taken the room.
        if (LimitBytes > 0 && IsOverLimit) MayExceedLimit = true;
    }

    /// <summary>Gives some of the buffers back that take too much, if any do.</summary>
    internal void GiveBack()
    {
        const long SliceBytes = 4 * 1024 * 1024;
        node.Segments.Free(Math.Min(SurplusBytes, SliceBytes));
    }

    /// <summary>The same without replicas.</summary>
    public long NormalBytes => Bytes - serving.ReplicaSessions.SessionBytes;

    /// <summary>Adds what all sessions have sent to the statistics.</summary>
    public void Measure()
    {
        foreach (Session session in serving.Sessions.All) session.CountOutput();
    }

    /// <summary><c>maxmemory-clients</c>; 0 if there is no limit.</summary>
    public long LimitBytes => node.Options.MaxMemoryClientsBytes is >= 0 and var bytes
        ? bytes
        : (long)(node.Options.MaxMemoryBytes / 100) * -node.Options.MaxMemoryClientsBytes;

    /// <summary>The option has changed.</summary>
    internal void LimitChanged()
    {
        node.Set(NodeConditions.ClientsLimited, node.Options.MaxMemoryClientsBytes != 0);
        MayExceedLimit = true;
    }

    /// <summary>
    /// The memory of a client has changed: by requests, replies, or what the node keeps for it. Does nothing without a limit.
    /// </summary>
    internal void Changed(Session session)
    {
        if ((node.Conditions & (uint)NodeConditions.ClientsLimited) == 0) return;
        const SessionFlags Exempt = SessionFlags.Primary | SessionFlags.Replica | SessionFlags.NoEvict | SessionFlags.Closing;
        // Of the input buffer, only what the request needs counts, not the room that it has grown by.
        long bytes = (session.Flags & Exempt) != 0 ? 0
            : SessionText.MemoryOf(session) - session.PendingCapacity + session.NeededBytes + SessionText.MemoryBeyond(session);
        if (bytes > ManagementReserveBytes && IsTransfer(session)) bytes = 0;
        _limitedBytes += bytes - session.LimitedBytes;
        session.LimitedBytes = bytes;
        if (IsOverLimit) MayExceedLimit = true;
    }

    /// <summary>A part of a request has arrived. If it alone is longer than the limit, there is nothing to wait for.</summary>
    internal void RequestGrew(Session session)
    {
        Changed(session);
        if (MayExceedLimit && (session.NeededBytes >= LimitBytes || serving.Buffers.IsExceededBy(session.NeededBytes))) Evict();
    }

    /// <summary>
    /// An iteration of the event loop begins, and replies have left as far as clients read them; or memory is needed at once.
    /// </summary>
    public void Enforce()
    {
        if (MayExceedLimit) Evict();
    }

    /// <summary>
    /// Ends the clients that take most until all together keep to the limit. Primary, replicas and those with CLIENT NO-EVICT on are
    /// neither counted nor ended.
    /// </summary>
    internal void Evict()
    {
        MayExceedLimit = false;
        long limit = LimitBytes;
        if (limit == 0) return;
        _limitedBytes = 0;
        var counted = new List<Session>();
        foreach (Session session in serving.Sessions.All)
        {
            session.LimitedBytes = 0;
            Changed(session);
            if (session.LimitedBytes > 0) counted.Add(session);
        }

        MayExceedLimit = false;
        limit = Math.Min(limit, serving.Buffers.AllowedBytes(_limitedBytes));
        if (_limitedBytes <= limit) return;
        if (limit < LimitBytes) node.Host.Log(LogLevel.Notice, $"This machine has only {limit >> 20} MB of memory left for clients.");
        counted.Sort(static (a, b) => b.LimitedBytes.CompareTo(a.LimitedBytes));
        for (int i = 0; i < counted.Count && _limitedBytes > limit; i++)
        {
            if (counted[i].LimitedBytes <= ManagementReserveBytes && MayBeManagement(counted[i])) continue;
            node.Statistics.EvictedClients++;
            node.Host.Log(LogLevel.Notice, $"Evicting client: {SessionText.Of(counted[i])}");
            serving.Sessions.Close(counted[i], CloseMode.Now);
        }
    }

    /// <summary>Lines of INFO clients.</summary>
    public void AddInfo(InfoText text)
    {
        text.Line("client_recent_max_input_buffer", serving.Sessions.Sweep.LastPass.LongestInputBytes);
        text.Line("client_recent_max_output_buffer", serving.Sessions.Sweep.LastPass.LongestOutputBytes);
    }

    // The backup, restores, imports and standbys of machines must carry values of any size, and limit their batches themselves.
    // "hexad cli" has the same login, and can be forgotten in MONITOR or SUBSCRIBE.
    internal bool IsTransfer(Session session) => node.Options.ClientPortsManaged
        && (session.Flags & SessionFlags.Monitor) == 0 && session.Subscriptions is null && serving.Sessions.IsManagement(session);

    // A tool is known only by its login, which follows its connection.
    private bool MayBeManagement(Session session) => serving.Sessions.IsManagement(session)
        || (serving.Sessions.ManagementUser is not null && session is { LastCommand: null, NeededBytes: <= MaxLoginBytes }
            && node.Now.Monotonic - session.CreatedAt < LoginMs);
}
