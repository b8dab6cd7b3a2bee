using System;
using Hexad.Commands;

namespace Hexad.Serving;

/// <summary>The user of a session, as far as dispatch and tracking ask about it.</summary>
public abstract class SessionUser
{
    /// <summary>The name, as Latin-1.</summary>
    public abstract string Name { get; }

    /// <summary>Whether it may do everything.</summary>
    public abstract bool IsUnrestricted { get; }

    /// <summary>Whether it may use every key.</summary>
    public abstract bool AllowsAllKeys { get; }

    /// <summary>Whether a session has ever belonged to it.</summary>
    public bool WasUsed { get; set; }

    /// <summary>What identifies it to another node: its name, and for a snapshot a space and its rules.</summary>
    public abstract string Reference { get; }

    /// <summary>A copy that keeps the present rights.</summary>
    public abstract SessionUser Snapshot();

    /// <summary>Whether it may use this key in any way.</summary>
    public abstract bool KnowsKey(ReadOnlySpan<byte> key);

    /// <summary>Whether it may read this key.</summary>
    public abstract bool MayReadKey(ReadOnlySpan<byte> key);

    /// <summary>Whether it can read every key of every database, so that the calls of others reveal nothing to it.</summary>
    public abstract bool MayReadAllData { get; }

    /// <summary>Whether it may run this command, whatever its arguments.</summary>
    public abstract bool MayRun(CommandRow row);
}
