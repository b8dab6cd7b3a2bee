// Transactions: MULTI, EXEC and DISCARD.
//
//   MULTI ─▶ each call is checked as if it ran now ─▶ +QUEUED, or an error, after which EXEC fails
//   EXEC  ─▶ checked as the union of its calls ─▶ a watched key has changed? null ─▶ there was an error? EXECABORT ─▶ all calls in order
//
// The changes of all calls are propagated as one transaction. Clients that are blocked on keys are served after EXEC. If a call has to wait
// for its reply (for a file), EXEC is interrupted and continues there when the reply has been written. The rest is a second transaction.
using System;
using System.Collections.Generic;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>The transactions of a node's sessions.</summary>
public sealed class Transactions
{
    private const string Skipped = "ERR Command not executed: an earlier script of this transaction was killed";

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly List<Transaction> _ended = [];
    private readonly CommandRow _exec, _discard, _multi, _select, _watch, _quit, _reset;

    public Transactions(NodeState node, ServingModule serving)
    {
        _node = node;
        _serving = serving;
        (_exec, _discard, _multi) = (node.Commands["exec"u8], node.Commands["discard"u8], node.Commands["multi"u8]);
        (_select, _watch) = (node.Commands["select"u8], node.Commands["watch"u8]);
        (_quit, _reset) = (node.Commands["quit"u8], node.Commands["reset"u8]);
        serving.Sessions.Ended += Release;
    }

    /// <summary>Memory of all queued calls. Exact at any time: a client can queue gigabytes between two measurements.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>The transaction of which a call is running, or null.</summary>
    public Transaction? Running { get; private set; }

    /// <summary>Whether a queued call names a cursor of another node, which EXEC cannot reach.</summary>
    public Func<CommandRow, SavedCall, bool>? NamesRemoteCursor { get; set; }

    /// <summary>The row of EXEC.</summary>
    internal CommandRow Exec => _exec;

    /// <summary>Frees the calls of transactions that have ended. One of them may have ended its own: not while a command runs.</summary>
    public void FreeEnded()
    {
        if (_ended.Count == 0 || _serving.Dispatcher.Depth > 0) return;
        foreach (Transaction transaction in _ended)
            foreach ((_, SavedCall call) in transaction.Calls) call.Dispose();
        _ended.Clear();
    }

    /// <summary>Whether this is EXEC.</summary>
    public bool IsExec(CommandRow row) => ReferenceEquals(row, _exec);

    /// <summary>Whether a call within MULTI is queued, not run.</summary>
    public bool Queues(CommandRow row) =>
        !ReferenceEquals(row, _exec) && !ReferenceEquals(row, _discard) && !ReferenceEquals(row, _multi) && !ReferenceEquals(row, _watch) &&
        !ReferenceEquals(row, _quit) && !ReferenceEquals(row, _reset);

    /// <summary>MULTI.</summary>
    public static void Begin(Session session)
    {
        session.Flags |= SessionFlags.Multi;
        session.Transaction = new Transaction { BeginBytes = session.Serving.Dispatcher.RunningBytes };
    }

    /// <summary>The index of the database in which the next call of a session will run.</summary>
    public static int DatabaseOf(Session session) => session.Transaction is { Next: 0, Database: { } queued } ? queued : session.Db.Index;

    /// <summary>Queues a call, unless EXEC will fail anyway.</summary>
    public void Queue(Session session, CommandRow row, in Arguments call, Flags effective)
    {
        if ((session.Flags & (SessionFlags.DirtyWatch | SessionFlags.DirtyExec)) != 0) return;
        if (ReferenceEquals(row, _select) && NumberText.TryInt64(call[1], out long index)) session.Transaction!.Database = (int)index;
        MemoryBytes += session.Transaction!.Add(row, new SavedCall(call, _serving.Dispatcher.RunningBytes), effective);

        // Queued calls are input that has not run yet.
        if (session.Transaction.MemoryBytes > _node.Options.ClientQueryBufferLimitBytes) _serving.Sessions.QueryBufferExceeded(session);
    }

    /// <summary>
    /// A call was refused with this error. Within MULTI that makes EXEC fail later; if the call is EXEC, the transaction ends. Returns the
    /// error for the client.
    /// </summary>
    public string Refused(Session session, CommandRow? row, string error, bool isRedirection)
    {
        if (row is not null && IsExec(row))
        {
            Discard(session);
            return isRedirection ? error : Aborted(error);
        }

        if ((session.Flags & SessionFlags.Multi) != 0) session.Flags |= SessionFlags.DirtyExec;
        return error;
    }

    /// <summary>The reply to an EXEC that has not run. EXECABORT would hide the code by which workers retry below the floor.</summary>
    public static string Aborted(string error) => error == Refusals.IsBelowFloor ? error
        : "EXECABORT Transaction discarded because of: " + (error.StartsWith("ERR ", StringComparison.Ordinal) ? error[4..] : error);

    /// <summary>Ends a transaction: drops its calls, and the watches of the session.</summary>
    public void Discard(Session session)
    {
        Release(session);
        session.Flags &= ~(SessionFlags.Multi | SessionFlags.DirtyExec | SessionFlags.DirtyWatch);
        _serving.Watches.Forget(session);
    }

    /// <summary>EXEC of a session within MULTI.</summary>
    public void Execute(Session session, ReplyWriter reply)
    {
        Transaction transaction = session.Transaction!;
        // Whether a watched key has changed is a read.
        if (session.Watched.Count > 0 || (session.Flags & SessionFlags.DirtyWatch) != 0) _serving.Commit.Gate.ReadsEverything(session);
        if (_serving.Watches.AnyDiffers(session)) session.Flags |= SessionFlags.DirtyWatch;
        if ((session.Flags & SessionFlags.DirtyExec) != 0) reply.Error("EXECABORT Transaction discarded because of previous errors."u8);
        else if ((session.Flags & SessionFlags.DirtyWatch) != 0) reply.NullArray();
        else if (_node.Options.IsSharded && session.IsClient && WaitsInExec.RefusalOf(this, transaction) is { } refusal)
            reply.Error(refusal);
        else if ((transaction.Any & Flags.RunsScript) != 0 && _serving.ScriptFlags.RefusalOf(session, transaction) is { } failing)
            RefuseScripts(session, reply, failing);
        else
        {
            _serving.Watches.Forget(session);
            // One of its calls may be a long script.
            _serving.Commit.Seal();
            reply.Array(transaction.Calls.Count);
            GoOn(session, transaction);
            return;
        }

        Discard(session);
    }

    /// <summary>
    /// Runs the remaining calls. Stops after one that has to wait for its reply; the session then continues here. Others have run
    /// meanwhile, so the rest is checked again: the node may have lost its role, the slot or its disk.
    /// </summary>
    public void GoOn(Session session, Transaction transaction)
    {
        string?[]? refusals = transaction.Next > 0 ? RefusalsOfRest(session, transaction) : null;
        AtomicRun run = _serving.Atomic;
        run.Begin(session);
        while (transaction.Next < transaction.Calls.Count && (session.Flags & SessionFlags.Blocked) == 0)
        {
            WriteOtherReplies(session, transaction);
            string? refusal = run.StopReason is null ? refusals?[transaction.Next] : Skipped;
            (CommandRow row, SavedCall call) = transaction.Calls[transaction.Next++];
            ReplyWriter reply = _serving.Dispatcher.ReplyTo(session);
            if ((session.Flags & SessionFlags.Restricted) != 0) refusal = NoPermission(session, row, call.Words) ?? refusal;
            if (refusal is not null)
            {
                reply.Error(refusal);
                continue;
            }

            if ((row.Flags & Flags.Write) != 0) run.Writes();
            Running = transaction;
            _serving.Dispatcher.CallQueued(session, row, call, reply);
            Running = null;
        }

        if ((session.Flags & SessionFlags.Blocked) == 0) WriteOtherReplies(session, transaction);
        run.End();
        if ((session.Flags & SessionFlags.Blocked) != 0)
        {
            session.Stopped = transaction;
            return;
        }

        if (transaction.OtherReplies is not null) _serving.Monitors.FeedExec(session);
        Discard(session);
    }

    /// <summary>Lets a session that waits go on with the part of its transaction that is for this node.</summary>
    public static void ContinueWith(Session session, Transaction rest) => session.Stopped = rest;

    private static void RefuseScripts(Session session, ReplyWriter reply, string error)
    {
        if (error == ScriptRedirect.NeedsCopies) session.Link!.Carrier!.Redirected(new ScriptRedirect(RedirectKind.AroundLock, 0, []));
        else reply.Error(session.IsForwarded ? error : $"EXECABORT Transaction discarded because of: {error}");
    }

    private void WriteOtherReplies(Session session, Transaction transaction)
    {
        if (transaction.OtherReplies is null) return;
        foreach (byte[] piece in transaction.OtherReplies[transaction.Next]) _serving.Dispatcher.ReplyTo(session).Raw(piece);
        transaction.Reached!(transaction.Next);
    }

    // All calls are checked before the first runs. If one write is refused, all are: the rest is a transaction, too.
    private string?[] RefusalsOfRest(Session session, Transaction transaction)
    {
        const Flags Writes = Flags.Write | Flags.RunsScript;
        string?[] refusals = new string?[transaction.Calls.Count];
        string? ofWrites = null;
        for (int i = transaction.Next; i < refusals.Length; i++)
        {
            (CommandRow row, SavedCall call) = transaction.Calls[i];
            if ((row.Flags & (Writes | DataFlags.Shows)) != 0) refusals[i] = _serving.Dispatcher.RefusalOfQueued(session, row, call.Words);
            if ((row.Flags & Writes) != 0) ofWrites ??= refusals[i];
        }

        for (int i = transaction.Next; i < refusals.Length; i++)
            if ((transaction.Calls[i].Row.Flags & Writes) != 0) refusals[i] ??= ofWrites;
        return refusals;
    }

    /// <summary>The error if the rights of the user have changed since a call was queued, or null.</summary>
    public string? NoPermission(Session session, CommandRow row, in Arguments call)
    {
        string? reason = _serving.AccessControl.Check(session, row, call, CallOrigin.Multi, out _) switch
        {
            Denial.None => null,
            Denial.Command => "no permission to execute the command or subcommand",
            Denial.Key => "no permission to touch the specified keys",
            Denial.Database => "no permission to access the database",
            _ => "no permission to access one of the channels used as arguments",
        };
        return reason is null ? null : "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. "
            + "This command is no longer allowed for the following reason: " + reason;
    }

    private void Release(Session session)
    {
        if (session.Transaction is not { } transaction) return;
        MemoryBytes -= transaction.MemoryBytes;
        session.Transaction = null;
        if (transaction.MemoryBytes >= SavedCall.LongBytes) _ended.Add(transaction);
    }
}
