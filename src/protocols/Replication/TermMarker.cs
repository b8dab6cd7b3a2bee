using System;
using System.Text;
using Hexad.Durability;

namespace Hexad.Replication;

/// <summary>
/// The first entry of a term in the stream of a durable shard. It is a PING with an argument, which every server passes over:
///
///     PING term=shard:term
/// </summary>
public readonly record struct TermMarker(ShardId Shard, Term Term)
{
    private const string Name = "term=";

    /// <summary>How each PING with an argument begins.</summary>
    public static ReadOnlySpan<byte> Command => "*2\r\n$4\r\nPING\r\n$"u8;

    /// <summary>Reads a unit of the stream; false if it is something else.</summary>
    public static bool TryRead(ReadOnlySpan<byte> unit, out TermMarker marker)
    {
        marker = default;
        return unit.StartsWith(Command) && HasName(unit[Command.Length..])
            && Encoding.ASCII.GetString(unit).Split("\r\n") is [_, _, _, _, var argument, ""]
            && argument.StartsWith(Name, StringComparison.Ordinal) && TryParse(argument[Name.Length..], out marker);
    }

    /// <summary>Reads what <see cref="ToString"/> returns.</summary>
    public static bool TryParse(string text, out TermMarker marker)
    {
        marker = default;
        if (text.Split(':') is not [var first, var second] || !ShardId.TryParse(first, out ShardId shard)
            || !Term.TryParse(second, out Term term)) return false;
        marker = new TermMarker(shard, term);
        return true;
    }

    /// <summary>The term, if the marker is one of this shard; else none.</summary>
    public Term TermOf(ShardId shard) => Shard == shard ? Term : default;

    /// <summary>The unit for the stream.</summary>
    public byte[] Encode()
    {
        string argument = Name + ToString();
        return [.. Command, .. Encoding.ASCII.GetBytes($"{argument.Length}\r\n{argument}\r\n")];
    }

    public override string ToString() => $"{Shard}:{Term}";

    // Most PINGs of a stream are marks of the log of changes, and need not be decoded.
    private static bool HasName(ReadOnlySpan<byte> bulk) => bulk[(bulk.IndexOf((byte)'\n') + 1)..] is var argument
        && argument.Length >= Name.Length && Ascii.Equals(argument[..Name.Length], Name);
}
