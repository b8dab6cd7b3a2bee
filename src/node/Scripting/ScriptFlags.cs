using System;
using Hexad.Commands;

namespace Hexad.Scripting;

/// <summary>What a script says about itself in its first line, or a function when it is registered.</summary>
[Flags]
public enum ScriptFlags : byte
{
    None = 0,

    /// <summary>It writes nothing, so it may run on read-only replicas and when memory is short.</summary>
    NoWrites = 1 << 0,

    /// <summary>It may run when memory is short.</summary>
    AllowOom = 1 << 1,

    /// <summary>It may run on a replica whose data is stale.</summary>
    AllowStale = 1 << 2,

    /// <summary>It must not run in cluster mode.</summary>
    NoCluster = 1 << 3,

    /// <summary>It may use keys of several slots, as long as this node serves them.</summary>
    AllowCrossSlotKeys = 1 << 4,

    /// <summary>A script without a first line of this kind: each of its commands is checked when it is called.</summary>
    Undeclared = 1 << 5,
}

/// <summary>The names of the flags, and what they mean for the command that runs the script.</summary>
internal static class ScriptFlagNames
{
    /// <summary>In the order in which FUNCTION LIST shows them; the index is the number of the bit.</summary>
    public static readonly string[] All = ["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"];

    /// <summary>The flag of this name; none if there is no such flag.</summary>
    public static ScriptFlags Find(ReadOnlySpan<char> name, StringComparison comparison)
    {
        for (int i = 0; i < All.Length; i++)
            if (name.Equals(All[i], comparison)) return (ScriptFlags)(1 << i);
        return ScriptFlags.None;
    }

    /// <summary>
    /// The flags of EVAL or FCALL for a call that runs this script: what the script declares replaces what is assumed of any script.
    /// </summary>
    public static Flags ForCall(Flags command, ScriptFlags script)
    {
        // Whether an undeclared script may run on stale data is decided before it starts, since it cannot say that it copes with it.
        if ((script & ScriptFlags.Undeclared) != 0) return command & ~Flags.Stale;
        command &= ~(Flags.Stale | Flags.DenyOom | Flags.Write | Flags.MayReplicate);
        if ((script & (ScriptFlags.AllowOom | ScriptFlags.NoWrites)) == 0) command |= Flags.DenyOom;
        if ((script & ScriptFlags.NoWrites) == 0) command |= Flags.Write;
        if ((script & ScriptFlags.AllowStale) != 0) command |= Flags.Stale;
        return command;
    }
}
