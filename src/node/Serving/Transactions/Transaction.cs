using System;
using System.Collections.Generic;
using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>The calls that a client has queued since MULTI.</summary>
public sealed class Transaction
{
    private const int CallOverheadBytes = 32;

    /// <summary>Length of the MULTI request.</summary>
    public int BeginBytes { get; init; }

    /// <summary>The calls, in order.</summary>
    public List<(CommandRow Row, SavedCall Call)> Calls { get; } = [];

    /// <summary>Flags that at least one of the calls has.</summary>
    public Flags Any { get; private set; }

    /// <summary>Flags that all of the calls have.</summary>
    public Flags Common { get; private set; } = (Flags)uint.MaxValue;

    /// <summary>Memory that the calls take.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>The database that a queued SELECT selects, if there is one.</summary>
    public int? Database { get; set; }

    /// <summary>The call that EXEC runs next. EXEC is interrupted when a call has to wait for its reply.</summary>
    public int Next { get; set; }

    /// <summary>If other nodes have run the rest of it: the pieces of the reply before each call, and after the last.</summary>
    public List<List<byte[]>>? OtherReplies { get; init; }

    /// <summary>With <see cref="OtherReplies"/>: gets <see cref="Next"/> before each call, and after the last.</summary>
    public Action<int>? Reached { get; init; }

    /// <summary>Whether one of its calls pauses the clients of all nodes. Its other calls do not wait for that.</summary>
    public bool PausesCluster { get; set; }

    /// <summary>Adds a call whose checks depend on these flags. Returns the memory that it takes.</summary>
    public long Add(CommandRow row, SavedCall call, Flags effective)
    {
        Calls.Add((row, call));
        Any |= effective;
        Common &= effective;
        long bytes = call.MemoryBytes + CallOverheadBytes;
        MemoryBytes += bytes;
        return bytes;
    }
}
