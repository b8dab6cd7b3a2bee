using System;
using System.Globalization;
using System.Text;
using Hexad.Core;
using Hexad.Durability;

namespace Hexad.Replication;

/// <summary>
/// What a member's life file says: which data files continue its life after a restart. The default is an empty file: none do.
///
///     life LIFE synced OFFSET      everything that it confirms is in the append-only file
///     life LIFE final OFFSET       it has shut down, and confirmed nothing beyond this offset
/// </summary>
/// <param name="Life">The life.</param>
/// <param name="Offset">The data must reach at least this offset.</param>
/// <param name="IsFinal">Whether the offset is the last one that was confirmed.</param>
public readonly record struct StoredLife(Life Life, ReplicationOffset Offset, bool IsFinal)
{
    /// <summary>Reads the file. One that is damaged names no life.</summary>
    public static StoredLife Parse(ReadOnlySpan<byte> file) =>
        file.EndsWith("\n"u8) && Encoding.ASCII.GetString(file[..^1]).Split(' ') is ["life", var name, "synced" or "final", var at] words
        && Life.TryParse(name, out Life life)
        && long.TryParse(at, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? new StoredLife(life, new ReplicationOffset(offset), IsFinal: words[2] == "final") : default;

    /// <summary>The content of the file.</summary>
    public byte[] ToBytes() => Life.IsNone ? [] : Encoding.ASCII.GetBytes($"life {Life} {(IsFinal ? "final" : "synced")} {Offset}\n");

    /// <summary>
    /// Whether data that was loaded has everything that the life has confirmed. A dump from the middle of a life has not, even though it
    /// names that life.
    /// </summary>
    public bool IsContinuedBy(Life life, ReplicationOffset offset, bool isFromLog) =>
        !Life.IsNone && life == Life && offset >= Offset && (IsFinal || isFromLog);
}
