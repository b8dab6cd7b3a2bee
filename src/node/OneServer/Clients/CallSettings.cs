using System;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The settings of a connection at one position in MULTI. The calls that change them run only at the end of EXEC.</summary>
internal readonly record struct CallSettings(int Database, bool Resp3, SessionFlags Flags, byte[] Name, SessionUser User)
{
    private const SessionFlags Covered = SessionFlags.NoTouch | SessionFlags.SkipsCommit;

    public static CallSettings Of(Session session) =>
        new(session.Db.Index, session.Resp3, session.Flags & Covered, session.Name, session.User!);

    public static bool IsName(ReadOnlySpan<byte> name) =>
        name.Length <= SessionText.MaxNameBytes && !name.ContainsAnyExceptInRange((byte)'!', (byte)'~');

    /// <summary>The settings for the calls behind this one. A call with wrong arguments changes none.</summary>
    public CallSettings After(CommandRow row, ExecRole role, in Arguments call, int databaseCount) => role switch
    {
        _ when row.Has(Traits.SelectsDatabase) && NumberText.TryInt64(call[1], out long index) && index >= 0 && index < databaseCount =>
            this with { Database = (int)index },
        ExecRole.Hello when call.Count > 1 && call[1] is [(byte)'2' or (byte)'3'] => this with { Resp3 = call[1][0] == '3' },
        ExecRole.NoTouch when Ascii.EqualsIgnoreCase(call[2], "on"u8) => this with { Flags = Flags | SessionFlags.NoTouch },
        ExecRole.NoTouch when Ascii.EqualsIgnoreCase(call[2], "off"u8) => this with { Flags = Flags & ~SessionFlags.NoTouch },
        ExecRole.NamesClient when IsName(call[2]) => this with { Name = call[2].ToArray() },
        // OFF has no case: one reply covers the earlier writes too.
        ExecRole.Durability when Ascii.EqualsIgnoreCase(call[2], "on"u8) => this with { Flags = Flags & ~SessionFlags.SkipsCommit },
        _ => this,
    };

    public void ApplyTo(Session session, NodeState node)
    {
        (session.Db, session.Resp3, session.Flags) = (node.Databases[Database], Resp3, (session.Flags & ~Covered) | Flags);
        (session.Name, session.User) = (Name, User);
    }
}
