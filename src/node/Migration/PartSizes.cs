using System;
using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Migration;

/// <summary>Which values leave a node in parts (<see cref="RestorePartCommand"/>), and how long a part is at most.</summary>
/// <param name="WholeBytes">A value up to this size is sent as one RESTORE.</param>
/// <param name="PartBytes">The most bytes of a payload in one command.</param>
public sealed record PartSizes(int WholeBytes = 1024 * 1024, int PartBytes = 128 * 1024)
{
    /// <summary>Begins a step of RESTORE-PART that has this many more arguments.</summary>
    internal static void Begin(CommandEncoder to, ReadOnlySpan<byte> key, ReadOnlySpan<byte> step, int more)
    {
        ValueCommands.Begin(to, "RESTORE-PART"u8, key, 1 + more);
        to.Add(step);
    }

    /// <summary>Encodes the next bytes of a payload. Returns the number of commands.</summary>
    internal int Add(CommandEncoder to, ReadOnlySpan<byte> key, int rdbVersion, ReadOnlySpan<byte> bytes)
    {
        int count = 0;
        for (; !bytes.IsEmpty; count++)
        {
            int length = Math.Min(bytes.Length, PartBytes);
            Begin(to, key, "ADD"u8, 2);
            to.Add(rdbVersion);
            to.Add(bytes[..length]);
            bytes = bytes[length..];
        }

        return count;
    }
}
