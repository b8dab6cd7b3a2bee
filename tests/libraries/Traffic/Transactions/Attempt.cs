using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories;
using Hexad.Histories.Transactions;

namespace Hexad.Traffic.Transactions;

/// <summary>A transaction on the wire.</summary>
/// <param name="Transaction">Its entry in the history.</param>
/// <param name="Commands">Its commands, without MULTI and EXEC.</param>
/// <param name="Decode">Stores the replies to these in the transaction.</param>
internal sealed record Attempt(Transaction Transaction, string[][] Commands, Action<Reply[]> Decode)
{
    public bool IsMulti { get; init; }

    /// <summary>After WATCH and a read: makes the rest of the same transaction.</summary>
    public Func<Attempt>? Then { get; init; }

    /// <summary>Whether EXEC may return null.</summary>
    public bool IsWatched { get; init; }

    public string[][] Requests => IsMulti ? [["MULTI"], .. Commands, ["EXEC"]] : Commands;

    /// <summary>Returns what the replies to all its requests say.</summary>
    /// <exception cref="BadReplyException">No correct server replies so.</exception>
    public Outcome Interpret(List<Reply> replies)
    {
        if (replies.Exists(Exchange.IsUncommitted)) return Outcome.Unknown;
        if (replies.Find(static reply => reply.IsError) is { } error)
        {
            if (IsMulti && !replies[^1].IsError) throw replies[^1].Unexpected($"EXECABORT after {error}");
            // A node that is slow may end a script on copies. The history shows whether it is true that nothing has run.
            if (error.Text.Contains(" ms. Nothing has run", StringComparison.Ordinal)) return Outcome.Refused;
            return Commands is [["RENAMENX", ..]] && error.Text == "ERR no such key" ? Outcome.Refused : Exchange.OutcomeOf(error);
        }

        if (IsWatched && replies[^1].IsNull) return Outcome.Refused;
        Reply[] results = IsMulti ? replies[^1].Tuple(Commands.Length) : [.. replies];
        if (IsRefusedInScript(results)) return Outcome.Refused;
        if (results.FirstOrDefault(static result => result.IsError) is { } failure) throw failure.Unexpected("a result");
        Decode(results);
        return Outcome.Acknowledged;
    }

    // As Redis: within one slot, EXEC runs a script without flags, whose write is then refused. Any other write would have aborted EXEC.
    private bool IsRefusedInScript(Reply[] results) =>
        Commands.Zip(results).Any(static each => each is (["EVAL", ..], { IsError: true, Code: "MISCONF" or "LOADING" }))
        && Transaction.Steps.DistinctBy(static step => step.Key.Split('}')[0]).Count() == 1;
}
