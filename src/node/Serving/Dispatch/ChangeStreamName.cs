using System;
using System.Runtime.CompilerServices;
using System.Text;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Keeps the commands for streams from taking the stream of changes for an empty key.</summary>
public static class ChangeStreamName
{
    public const string Prefix = "__changes__:";

    /// <summary>The error for a call that is about to run on the keys of a database, or null.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static string? RefusalOf(ServingModule serving, Database db, CommandRow row, in Arguments call) =>
        row.Group == Group.Stream && serving.State.Options.ClusterEnabled ? RefusalOfKeys(serving, db, row, call) : null;

    // While the log is off, a client may have a key of that name.
    private static string? RefusalOfKeys(ServingModule serving, Database db, CommandRow row, in Arguments call)
    {
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
        {
            ReadOnlySpan<byte> key = call[keys.Position];
            if (key.Length <= Prefix.Length || !Ascii.Equals(key[..Prefix.Length], Prefix) || !char.IsAsciiDigit((char)key[Prefix.Length]))
                continue;
            if (serving.ChangeLog is not null) return "ERR The stream of changes can only be read with XREAD and XRANGE";
            if ((row.Flags & Flags.Write) == 0 && !db.PeekRaw(key).Found)
                return "ERR There is no stream of changes: the log of changes is off";
        }

        return null;
    }
}
