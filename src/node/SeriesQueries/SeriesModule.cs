// Queries of time series by their labels. In a sharded cluster, the client's node asks the primaries, also if it is one of them:
//
//   call ─▶ question: kind, the call as RESP ─▶ each primary: LabelSearch for its slots, in slices ─▶ answers ─▶ LabelReply, in slices
//
// Any other node searches its own keys.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.SeriesQueries;

/// <summary>Runs the queries of clients, and this node's part of those of other nodes.</summary>
public sealed class SeriesModule
{
    private const string Topic = "ts.query";
    private const string CannotWait = "ERR TSDB: a query over all shards cannot run in a script, nor in MULTI before a call with keys";

    // In the order of LabelQueryKind.
    private static readonly string[] CommandNames = ["ts.queryindex", "ts.querylabels", "ts.mget", "ts.mrange", "ts.mrevrange"];

    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly CallsModule? _calls;

    public SeriesModule(NodeState node, ServingModule serving, CallsModule? calls)
    {
        (_node, _serving, _calls) = (node, serving, calls);
        calls?.Handle(Topic, Answer);
    }

    internal void Run(in CommandContext call, Session session, LabelQueryKind kind)
    {
        if (LongRead.TryResume(call)) return;
        var query = new LabelQuery(kind, SeriesWork.Take(call.Services));
        bool isSharded = _node.Options.IsSharded;
        bool canRun = !isSharded || call.MayBlock || WaitsInExec.Allows(_serving.Transactions, session);
        if ((query.Read(call.Row, call.Arguments) ?? (canRun ? null : CannotWait)) is { } error)
        {
            query.Work.Dispose();
            call.Reply.Error(error);
        }
        else if (isSharded) Ask(call, session, kind, query);
        else
        {
            var search = new LabelSearch(query, slots: null, ReadableKeys(session.User, call.Row, call.Arguments, call.Db.Index));
            new LongRead(call, query.Work, reply => search.Run().Concat(new LabelReply(query, []).Write(reply))).Run(call);
        }
    }

    // The call yields and waits. So it runs again when the answers have come, with all checks. Within EXEC it cannot yield.
    private void Ask(in CommandContext call, Session session, LabelQueryKind kind, LabelQuery query)
    {
        var encoded = new CommandEncoder();
        encoded.Add(call.Arguments);
        List<byte[]> parts = [];
        (var merged, bool yields) = (new LabelReply(query, parts), call.MayBlock);
        var question = new RpcRequest(Topic, [(byte)kind, .. encoded.Bytes])
        {
            Client = session,
            IsRepeatable = true,
            WaitsForKeyMove = true,
        };
        PendingRpc open = _calls!.RequestFromAllSlots(question, answers =>
        {
            query.Work.Error = answers.Error;
            parts.AddRange(answers.Parts.Select(static part => part.Body));
            if (yields) session.EndWait();
            else ReplyAtOnce(session, query.Work, merged);
        });
        if (yields) call.Yield(new LongRead(call, query.Work, merged.Write) { Ended = open.Cancel });
        session.Wait();
    }

    private static void ReplyAtOnce(Session session, SeriesWork work, LabelReply merged)
    {
        session.EndWait(reply =>
        {
            using IEnumerator<SliceEnd> task = merged.Write(reply).GetEnumerator();
            work.Run(task, session.Db, mayYield: false);
            if (work.Error is { } error) reply.Error(error);
        });
        work.Dispose();
    }

    private void Answer(IncomingRpc incoming)
    {
        var parser = new RequestParser();
        ReadOnlySpan<byte> request = incoming.Body.AsSpan(Math.Min(1, incoming.Body.Length));
        parser.Parse(request, new RequestLimits { MaxBulkLength = int.MaxValue });
        if (parser.Count != 1 || incoming.Body[0] >= CommandNames.Length)
        {
            incoming.Fail("ERR TSDB: a shard cannot read the query");
            return;
        }

        Arguments call = parser.Request(0, request);
        CommandRow row = _node.Commands[Encoding.ASCII.GetBytes(CommandNames[incoming.Body[0]])];
        var work = SeriesWork.Take(_serving.Services);
        var query = new LabelQuery((LabelQueryKind)incoming.Body[0], work);
        work.Error = query.Read(row, call);
        var search = new LabelSearch(query, incoming.Slots, ReadableKeys(incoming.User, row, call, incoming.Database));
        IEnumerator<SliceEnd> task = search.Run().GetEnumerator();
        incoming.Cancelled = Release;
        RunSlice(incoming);

        void RunSlice(IncomingRpc _)
        {
            if (!work.Run(task, _node.Databases[incoming.Database].With(ExpiredKeys.Hide), mayYield: true))
            {
                incoming.Yield(RunSlice);
                return;
            }

            incoming.Cancelled = null;
            if (work.Error is { } error) incoming.Fail(error);
            else incoming.Respond(work.Rows.Written);
            Release();
        }

        void Release()
        {
            task.Dispose();
            work.Dispose();
        }
    }

    // As for a key that a call names: one selector must allow the command, the database and the key.
    private static Func<ReadOnlySpan<byte>, bool>? ReadableKeys(SessionUser? user, CommandRow row, in Arguments call, int database)
    {
        if (user is null || user.IsUnrestricted) return null;
        List<Selector> selectors = [];
        foreach (Selector selector in ((User)user).Rights.Selectors)
            if (selector.Allows(row, call) && selector.AllowsDatabase(database)) selectors.Add(selector);
        return key =>
        {
            foreach (Selector selector in selectors)
                if (selector.AllowsKey(key, KeyAccess.Read)) return true;
            return false;
        };
    }
}
