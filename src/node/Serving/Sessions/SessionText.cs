// A session as CLIENT LIST, CLIENT INFO and the log show it: one line of name=value pairs.
using System;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>Writes sessions as text.</summary>
public static class SessionText
{
    /// <summary>The longest name of a client or its library.</summary>
    public const int MaxNameBytes = 1024;

    // Memory of a connected client besides its buffers: measured with thousands of idle ones.
    internal const int ObjectBytes = 1800;

    // Longer than a line can be without the names of clients and users: a unix socket has a path of at most 108 bytes.
    private const int MaxPartBytes = 1024;

    // A watched key, a subscription or a prefix of CLIENT TRACKING, without its name.
    private const int PositionBytes = 64;

    /// <summary>The address and port of one end of its connection.</summary>
    internal static string OfEnd(Session session, Endpoint? end) =>
        end is null ? ""
        : (session.Flags & SessionFlags.Unix) != 0 ? session.Serving.State.Options.UnixSocket + ":0" : end.Value.ToString();

    /// <summary>The memory that a session takes with its buffers and its name.</summary>
    public static long MemoryOf(Session session) =>
        ObjectBytes + session.PendingCapacity + session.ArgumentBytes + (session.Link?.Output.Capacity ?? 0) + session.Name.Length
        + (session.Link?.HeldInput?.Length ?? 0) + session.TransitBytes;

    /// <summary>The memory for what the node keeps for a session beyond one command.</summary>
    public static long MemoryBeyond(Session session)
    {
        long positions = session.Watched.Count + (session.Tracking?.Prefixes.Count ?? 0) + (session.Subscriptions?.TotalCount ?? 0);
        // Names may be shared with other clients, but who is the only one to use a long name takes all of it.
        long names = session.Watched.NameBytes + (session.Tracking?.Prefixes.NameBytes ?? 0) + (session.Subscriptions?.NameBytes ?? 0);
        long call = (session.Flags & SessionFlags.Blocked) != 0 ? session.Serving.KeyWaits.MemoryOf(session) : 0;
        return (session.Transaction?.MemoryBytes ?? 0) + (positions * PositionBytes) + names + call;
    }

    /// <summary>About the length of the line of a session.</summary>
    public static long EstimateOf(Session session)
    {
        const long BytesWithoutNames = 400;
        long nameBytes = (long)session.Name.Length + session.LibraryName.Length + session.LibraryVersion.Length;
        return BytesWithoutNames + nameBytes + (session.User?.Name.Length ?? 0);
    }

    /// <summary>The line of a session, without a line break.</summary>
    public static string Of(Session session)
    {
        using var text = new GrowableBuffer();
        Append(text, session, session.Id);
        return Encoding.ASCII.GetString(text.Written);
    }

    /// <summary>Appends the line of a session, without a line break.</summary>
    public static void Append(GrowableBuffer text, Session session, long id)
    {
        ServingModule serving = session.Serving;
        MonotonicMs now = serving.State.Now.Monotonic;
        bool runs = ReferenceEquals(serving.Dispatcher.Running, session);
        long output = session.Link?.Output.Length ?? 0;
        long outputRoom = session.Link?.Output.Capacity ?? 0;
        int used = runs ? serving.Dispatcher.RunningBytes : session.PendingBytes;
        int room = runs ? session.RoomLeft : session.PendingCapacity - session.PendingBytes;
        int argumentBytes = runs ? serving.Dispatcher.RunningBytes : 0;
        long total = ObjectBytes + used + room + session.ArgumentBytes + outputRoom + argumentBytes + MemoryBeyond(session)
            + session.TransitBytes;
        Span<byte> part = text.Reserve(MaxPartBytes);
        bool fits = Utf8.TryWrite(part, CultureInfo.InvariantCulture,
            $"id={id} addr={session.PeerText} laddr={session.LocalText} fd={session.Link?.Descriptor ?? -1} name=",
            out int length);
        Invariant.That(fits);
        text.Advance(length);
        text.Append(session.Name);
        part = text.Reserve(MaxPartBytes);
        fits = Utf8.TryWrite(part, CultureInfo.InvariantCulture,
            $" age={(now - session.CreatedAt) / 1000} idle={(now - session.LastActive) / 1000}" +
            $" flags={Flags(session)} db={session.Db.Index} {Subscribed(session)} multi={session.Transaction?.Calls.Count ?? -1}" +
            $" qbuf={used} qbuf-free={room} argv-mem={argumentBytes} multi-mem={session.Transaction?.MemoryBytes ?? 0}" +
            $" rbs={outputRoom} rbp={outputRoom} obl={output} oll=0 omem={(runs ? 0 : output)} tot-mem={total}" +
            $" events=r{(output > 0 && !runs ? "w" : "")} cmd={session.LastCommand?.FullName ?? "NULL"} user=", out length);
        Invariant.That(fits);
        text.Advance(length);
        text.Append(Encoding.Latin1.GetBytes(session.User?.Name ?? "(superuser)"));
        part = text.Reserve(MaxPartBytes);
        fits = Utf8.TryWrite(part, CultureInfo.InvariantCulture,
            $" redir={session.Tracking?.Redirection ?? -1} resp={(session.Resp3 ? 3 : 2)} lib-name=", out length);
        Invariant.That(fits);
        text.Advance(length);
        text.Append(session.LibraryName);
        text.Append(" lib-ver="u8);
        text.Append(session.LibraryVersion);
        part = text.Reserve(MaxPartBytes);
        // The fields up to here are those of Redis 7.2, in its order.
        fits = Utf8.TryWrite(part, CultureInfo.InvariantCulture,
            $" watch={session.Watched.Count} io-thread={session.Link?.IoThread ?? 0} tot-net-in={session.BytesIn}" +
            $" tot-net-out={session.Link?.Output.Sent ?? 0}" +
            $" tot-cmds={session.CallCount} read-events={session.ReadCount} avg-pipeline-len-sum={session.RequestCount}" +
            $" avg-pipeline-len-cnt={session.PipelineCount}", out length);
        Invariant.That(fits);
        text.Advance(length);
    }

    private static string Subscribed(Session session) => session.Subscriptions is { } subscriptions
        ? string.Create(CultureInfo.InvariantCulture,
            $"sub={subscriptions.Count(ChannelKind.Channel)} psub={subscriptions.Count(ChannelKind.Pattern)} " +
            $"ssub={subscriptions.Count(ChannelKind.Shard)}")
        : "sub=0 psub=0 ssub=0";

    /// <summary>The letters of a session's flags, "N" without any.</summary>
    public static string Flags(Session session)
    {
        var text = new StringBuilder();
        SessionFlags flags = session.Flags;
        void Letter(SessionFlags flag, char letter)
        {
            if ((flags & flag) != 0) text.Append(letter);
        }

        Letter(SessionFlags.Monitor, 'O');
        Letter(SessionFlags.Replica, 'S');
        Letter(SessionFlags.Primary, 'M');
        Letter(SessionFlags.PubSub, 'P');
        Letter(SessionFlags.Multi, 'x');
        if (session.Port is not { IsAnswering: true }) Letter(SessionFlags.Blocked, 'b');
        Letter(SessionFlags.DirtyWatch, 'd');
        Letter(SessionFlags.Closing, 'c');
        Letter(SessionFlags.Unix, 'U');
        Letter(SessionFlags.ReadOnly, 'r');
        Letter(SessionFlags.NoEvict, 'e');
        Letter(SessionFlags.NoTouch, 'T');
        Letter(SessionFlags.ImportSource, 'I');
        if (session.Tracking is { } tracking)
        {
            text.Append('t');
            if (tracking.IsRedirectionBroken) text.Append('R');
            if (tracking.Mode == TrackingMode.Broadcast) text.Append('B');
        }

        return text.Length == 0 ? "N" : text.ToString();
    }
}
