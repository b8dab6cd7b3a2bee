using Hexad.Keyspace;
using Hexad.Serving;

namespace Hexad.OneServer;

/// <summary>The settings that a connection had at one position in MULTI, for the calls that run later.</summary>
internal sealed class CallSettings(Session session)
{
    private const SessionFlags Covered = SessionFlags.NoTouch | SessionFlags.SkipsCommit | SessionFlags.ImportSource;

    private readonly (byte[], byte[], byte[]) _names = (session.Name, session.LibraryName, session.LibraryVersion);

    public Database Db { get; } = session.Db;

    public bool Resp3 { get; } = session.Resp3;

    public SessionFlags Flags { get; } = session.Flags & Covered;

    /// <summary>A snapshot, once a later call of the transaction changes users.</summary>
    public SessionUser User { get; set; } = session.User!;

    public void Apply()
    {
        (session.Db, session.Resp3, session.Flags, session.User) = (Db, Resp3, (session.Flags & ~Covered) | Flags, User);
        (session.Name, session.LibraryName, session.LibraryVersion) = _names;
    }
}
