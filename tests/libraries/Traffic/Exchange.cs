using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Histories;

namespace Hexad.Traffic;

/// <summary>One operation on the wire: its requests, the replies so far, and what they say about its outcome.</summary>
internal sealed class Exchange
{
    // The errors by which a server says that it has not executed a command.
    private static readonly string[] Refusals =
    [
        "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "MASTERDOWN", "READONLY", "NOREPLICAS", "MISCONF", "BUSY", "OOM",
        "UNBLOCKED", "EXECABORT",
    ];

    private readonly List<Reply> _replies = [];
    private readonly int _preludeCount;

    public Exchange(Job job, Call call, int client, string server, bool optsOut)
    {
        (Job, Call) = (job, call);
        Operation = new Operation(call.Accesses)
        {
            Client = client,
            Slot = job.Subject.Slot,
            Server = server,
            Commands = call.Summary,
            OptsOut = optsOut,
        };
        List<string[]> prelude = [];
        if (optsOut) prelude.Add(["CLIENT", "DURABILITY", "OFF"]);
        if (job.AskAt is not null) prelude.Add(["ASKING"]);
        (_preludeCount, Requests) = (prelude.Count, [.. prelude, .. call.Requests]);
    }

    public Job Job { get; }

    public Call Call { get; }

    public Operation Operation { get; }

    public string[][] Requests { get; }

    public bool IsComplete => _replies.Count == Requests.Length;

    /// <summary>The error that explains why it was not acknowledged.</summary>
    public Reply? Error { get; private set; }

    /// <summary>Whether the connection watches a key now.</summary>
    public bool IsWatching => Call.Envelope == Envelope.Watch && !_replies[_preludeCount].IsError;

    public void Add(Reply reply) => _replies.Add(reply);

    /// <summary>Returns the outcome, and stores the results in the accesses if it was acknowledged.</summary>
    /// <exception cref="BadReplyException">No correct server replies so.</exception>
    public Outcome Interpret()
    {
        List<Reply> replies = _replies[_preludeCount..];
        Error = replies.Find(IsUncommitted);
        if (Error is not null) return Outcome.Unknown;
        bool isTransaction = Call.Envelope is Envelope.Transaction or Envelope.WatchedTransaction;
        Reply last = replies[^1];
        if (isTransaction) replies[0].Expect("OK");
        if (last.IsError)
        {
            // EXECABORT has its reason in the reply to a queued command.
            Error = last.Code == "EXECABORT" ? replies.Find(static reply => reply.IsError)! : last;
            return OutcomeOf(Error);
        }

        if (isTransaction) replies[1..^1].ForEach(static reply => reply.Expect("QUEUED"));
        if (last.IsNull && Operation.IsWrite && Call.Envelope is Envelope.WatchedTransaction or Envelope.Blocking) return Outcome.Refused;
        Reply[] results = isTransaction ? last.Tuple(Call.Requests.Count() - 2) : [last];

        // Nobody knows beforehand that a script writes, or which keys it hides. The history shows if other commands have run without it.
        if (Call.Script is { } script && results[script.First] is { IsError: true } failure)
            return OutcomeOf(Error = failure) == Outcome.Refused && results.Length == 1 ? Outcome.Refused : Outcome.Unknown;
        Call.Decode(Call.Script?.Unwrap(results) ?? results);
        return Outcome.Acknowledged;
    }

    /// <summary>Whether an error says that a command was not executed.</summary>
    public static bool IsRefusal(Reply error) => Array.IndexOf(Refusals, error.Code) >= 0;

    /// <summary>Whether a durable shard has put this error in the place of a reply: the command may or may not take effect.</summary>
    public static bool IsUncommitted(Reply reply) => reply is { IsError: true, Code: "UNCOMMITTED" };

    /// <summary>What any other error says about the outcome.</summary>
    public static Outcome OutcomeOf(Reply error)
    {
        // Only a script that has not written can be killed.
        if (error.Text.Contains("Script killed", StringComparison.Ordinal)) return Outcome.Refused;

        // A command that is refused inside a script says nothing about the commands before it.
        bool isInScript = error.Text.Contains("user_script", StringComparison.Ordinal);
        if (IsRefusal(error)) return isInScript ? Outcome.Unknown : Outcome.Refused;
        if (isInScript && error.Text.Contains("Script attempted to", StringComparison.Ordinal)) return Outcome.Unknown;
        throw error.Unexpected("a result or a refusal");
    }
}
