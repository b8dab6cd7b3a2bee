using System;
using System.Text;

namespace Hexad.Serving;

/// <summary>The types of clients that CLIENT LIST, CLIENT KILL and the output limits distinguish.</summary>
public enum SessionKind
{
    Normal,
    PubSub,
    Replica,
    Primary,
}

/// <summary>Derives the type of a client from the flags of its session, and reads the names of types.</summary>
public static class SessionKinds
{
    /// <summary>The type of a session's client.</summary>
    public static SessionKind Of(Session session)
    {
        if ((session.Flags & SessionFlags.Primary) != 0) return SessionKind.Primary;
        if ((session.Flags & SessionFlags.Replica) != 0) return SessionKind.Replica;
        return (session.Flags & SessionFlags.PubSub) != 0 ? SessionKind.PubSub : SessionKind.Normal;
    }

    /// <summary>Reads a name in any case.</summary>
    public static bool TryParse(ReadOnlySpan<byte> name, out SessionKind value)
    {
        value = SessionKind.Normal;
        if (Ascii.EqualsIgnoreCase(name, "normal"u8)) return true;
        value = SessionKind.Replica;
        if (Ascii.EqualsIgnoreCase(name, "slave"u8) || Ascii.EqualsIgnoreCase(name, "replica"u8)) return true;
        value = SessionKind.PubSub;
        if (Ascii.EqualsIgnoreCase(name, "pubsub"u8)) return true;
        value = SessionKind.Primary;
        return Ascii.EqualsIgnoreCase(name, "master"u8) || Ascii.EqualsIgnoreCase(name, "primary"u8);
    }
}
