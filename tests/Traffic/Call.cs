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
    // ARGV is the length of the loop, and for each key the length of its command, the name and the other arguments.
    private const string Script = "local replies, at = {}, 2 " +
        "for i = 1, #KEYS do local count = tonumber(ARGV[at]) " +
        "replies[i] = redis.call(ARGV[at + 1], KEYS[i], unpack(ARGV, at + 2, at + count)) at = at + count + 1 " +
        "if i == 1 then for step = 1, tonumber(ARGV[1]) do end end end return replies";

    /// <summary>The length of the loop in a script.</summary>
    public int Steps { get; init; }

    /// <summary>Makes the transaction that follows a watch.</summary>
    public Func<Call>? Then { get; init; }

    public string Summary =>
        string.Join('+', Commands.Select(static command => command[0])) + (Envelope == Envelope.Plain ? "" : $" ({Envelope})");

    /// <summary>The requests on the wire.</summary>
    public IEnumerable<string[]> Requests => Envelope switch
    {
        Envelope.Transaction or Envelope.WatchedTransaction => [["MULTI"], .. Commands, ["EXEC"]],
        Envelope.Watch => [["WATCH", Commands[0][1]], Commands[0]],
        Envelope.Script =>
        [
            [
                "EVAL", Script, $"{Commands.Length}", .. Commands.Select(static command => command[1]), $"{Steps}",
                .. Commands.SelectMany(static command => (string[])[$"{command.Length - 1}", command[0], .. command[2..]]),
            ],
        ],
        _ => Commands,
    };
}
