using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories;

namespace Hexad.Traffic;

/// <summary>How the commands of a call are sent.</summary>
internal enum Envelope
{
    /// <summary>One command as it is.</summary>
    Plain,
    Transaction,
    Script,

    /// <summary>WATCH, then one command that reads the key.</summary>
    Watch,

    /// <summary>The transaction after a <see cref="Watch"/>. A null reply means that it was not executed.</summary>
    WatchedTransaction,

    /// <summary>One command that may block. If it writes, a null reply means that it was not executed.</summary>
    Blocking,
}

/// <summary>The commands of one operation. Unless it blocks, each command has one key, which is its first argument.</summary>
/// <param name="Envelope">How they are sent.</param>
/// <param name="Accesses">What they mean for the history.</param>
/// <param name="Commands">The commands with their arguments.</param>
/// <param name="Decode">Stores the results in the accesses, given one reply for each command.</param>
internal sealed record Call(Envelope Envelope, Access[] Accesses, string[][] Commands, Action<Reply[]> Decode)
{
    /// <summary>The commands that run in a script: all in the envelope of that name, and perhaps some in a transaction.</summary>
    public Script? Script { get; init; }

    /// <summary>Makes the transaction that follows a watch.</summary>
    public Func<Call>? Then { get; init; }

    public string Summary => string.Join('+', Commands.Select(static command => command[0]))
        + (Envelope == Envelope.Plain ? "" : $" ({Envelope}{(Script is null ? "" : $", {Script}")})");

    /// <summary>The requests on the wire.</summary>
    public IEnumerable<string[]> Requests => Envelope switch
    {
        Envelope.Transaction or Envelope.WatchedTransaction => [["MULTI"], .. Script?.Around(Commands) ?? Commands, ["EXEC"]],
        Envelope.Watch => [["WATCH", Commands[0][1]], Commands[0]],
        _ => Script?.Around(Commands) ?? Commands,
    };

    /// <summary>The same call, for an audit: it takes no time, and is redirected to the owner of its keys.</summary>
    public Call Direct() => Script is null ? this : this with { Script = Script with { Steps = 0, HidesKeys = false } };
}
