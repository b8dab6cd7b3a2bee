// A cursor is the rest of a finished result, on the node that has coordinated it. Behind a load balancer the next read may reach another
// node, so the lowest byte of the id is one of that node's id, and the nodes with this byte are asked in turn. Ids have 31 bits, as some
// libraries expect.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Hexad.Access;
using Hexad.Calls;
using Hexad.Cluster;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Search.Aggregation;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

internal sealed record Cursor(int Id, string Index, SessionUser? User, AggregateResult Result, IReadOnlyList<string> Warnings,
    int MaxIdleMs)
{
    /// <summary>The index on this node, with which the cursor ends. Null on a replica that has yet to learn of it.</summary>
    public LiveIndex? Live { get; init; }

    /// <summary>Those of its user when the query began.</summary>
    public UserRights? Rights { get; init; }

    /// <summary>Whether its user still has those rules. Rows cannot be checked one by one: they may sum up many keys.</summary>
    public bool IsAllowed
    {
        get
        {
            if (User is not User { Rights: { IsUnrestricted: false } now } || now == Rights) return true;
            return Rights is not null && !RulesOf(Rights).Except(RulesOf(now)).Any();

            static IEnumerable<string> RulesOf(UserRights rights) => rights.Selectors.ToArray().Select(static rules => rules.ToString());
        }
    }

    public int RowsPerRead { get; set; }

    public MonotonicMs Deadline { get; set; }
}

/// <summary>The open cursors of a node.</summary>
internal sealed class Cursors
{
    /// <summary>In place of a number of rows: delete the cursor.</summary>
    public const int Delete = -1;

    private const string Topic = "ft.cursor";
    private const int SweepMs = 100;

    private readonly NodeState _node;
    private readonly CallsModule? _calls;
    private readonly Dictionary<int, Cursor> _open = [];
    private readonly AggregateMemory _memory = new();
    private MonotonicMs _nextSweep;

    public Cursors(NodeState node, CallsModule? calls)
    {
        (_node, _calls) = (node, calls);
        calls?.Handle(Topic, Answer);
    }

    /// <summary>The memory of aggregations and cursors.</summary>
    public long Bytes => _memory.Bytes;

    /// <summary>It counts towards <c>maxmemory</c>. With only a share of that, one query cannot evict all keys.</summary>
    public AggregateMemory Memory
    {
        get
        {
            ulong share = _node.Options.MaxMemoryBytes == 0 ? ulong.MaxValue : _node.Options.MaxMemoryBytes / 4;
            _memory.MaxBytes = long.CreateSaturating(Math.Min(_node.Options.SearchAggregateMemoryBytes, share));
            return _memory;
        }
    }

    public int CountOf(string index) => _open.Values.Count(cursor => cursor.Index == index && !HasEnded(cursor));

    public string? Refusal(string index, int wanted) => CountOf(index) + wanted > _node.Options.SearchIndexCursorLimit
        ? $"INDEX_CURSOR_LIMIT of {_node.Options.SearchIndexCursorLimit} has been reached for an index" : null;

    public Cursor Open(QueryContext context, AggregateResult result, CursorOptions options, IReadOnlyList<string> warnings)
    {
        int id, maxIdleMs = Math.Min(options.MaxIdleMs, _node.Options.SearchCursorMaxIdleMs);
        do id = (1 + _node.SeededRandom.Below(int.MaxValue >> 8)) << 8 | TagOf(_calls?.Myself); while (_open.ContainsKey(id));
        return _open[id] = new(id, context.Definition.Name, context.User, result, warnings, maxIdleMs)
        {
            Live = context.Module.Indexes.Find(context.Definition.Name),
            Rights = context.Rights,
            RowsPerRead = options.Count,
            Deadline = _node.Now.Monotonic + maxIdleMs,
        };
    }

    /// <summary>Replies with the next rows; 0 stands for as many as the last time.</summary>
    public void Read(Cursor cursor, int rows, ReplyWriter reply)
    {
        if (rows == Delete)
        {
            Close(cursor);
            reply.Ok();
            return;
        }

        (cursor.RowsPerRead, cursor.Deadline) = (rows > 0 ? rows : cursor.RowsPerRead, _node.Now.Monotonic + cursor.MaxIdleMs);
        reply.Array(2);
        cursor.Result.Write(reply, cursor.RowsPerRead, cursor.Warnings);
        reply.Integer(cursor.Result.Count > 0 ? cursor.Id : 0);
        if (cursor.Result.Count == 0) Close(cursor);
    }

    /// <summary>The same for a cursor on any node.</summary>
    public void Read(Caller caller, int id, int rows)
    {
        if (Find(id, caller.Session!.User) is { } cursor)
        {
            caller.End(reply => Read(cursor, rows, reply));
            return;
        }

        var others = new Queue<ClusterNode>((_calls?.Nodes ?? []).Where(node => node != _calls!.Myself && TagOf(node) == (byte)id));
        var question = new RpcRequest(Topic, [.. MemoryMarshal.AsBytes([id, rows])]) { Client = caller.Session };
        AskNext(rows == Delete ? "Cursor does not exist" : $"Cursor not found, id: {id}");

        void AskNext(string error)
        {
            if (!caller.MayWait || !others.TryDequeue(out ClusterNode? next)) caller.Fail(error);
            else _calls!.RequestFromNode(next, question, answer => Take(answer, error));
        }

        // Rows may have been lost with an answer, so the error must not invite the client to read on.
        void Take(RpcResponse answer, string error)
        {
            if (answer.Error is not null) AskNext($"ERR The cursor is lost, run the query again: {answer.Error}");
            else if (answer.Body.Length == 0) AskNext(error);
            else caller.End(reply => reply.Raw(answer.Body));
        }
    }

    /// <summary>Whether a queued call names a cursor that another node has opened.</summary>
    public bool IsElsewhere(CommandRow row, SavedCall call) =>
        (row == _node.Commands.FindFull("ft.cursor|read"u8) || row == _node.Commands.FindFull("ft.cursor|del"u8))
        && NumberText.TryInt64(call.Words[3], out long id) && !_open.ContainsKey((int)id)
        && (_calls?.Nodes ?? []).Any(node => !node.IsMyself && TagOf(node) == (byte)id);

    public void Tick()
    {
        if (_open.Count > 0 && _node.Now.Monotonic >= _nextSweep) Sweep();
    }

    /// <summary>Deletes the cursors that have been idle too long or whose index or rights are gone, and returns their number.</summary>
    public int Sweep()
    {
        _nextSweep = _node.Now.Monotonic + SweepMs;
        List<Cursor> ended = [.. _open.Values.Where(HasEnded)];
        ended.ForEach(Close);
        return ended.Count;
    }

    private static byte TagOf(ClusterNode? node) => node is null ? default : Convert.ToByte(node.Id.ToString()[^2..], 16);

    private bool HasEnded(Cursor cursor) =>
        cursor.Deadline < _node.Now.Monotonic || cursor.Live is { IsDropped: true } || !cursor.IsAllowed;

    private Cursor? Find(int id, SessionUser? user) =>
        _open.GetValueOrDefault(id) is { } cursor && cursor.User == user && !HasEnded(cursor) ? cursor : null;

    private void Close(Cursor cursor)
    {
        _open.Remove(cursor.Id);
        cursor.Result.Dispose();
    }

    private void Answer(IncomingRpc call)
    {
        var output = new OutputQueue(_node.Segments);
        var reply = new ReplyWriter(output, _node.Segments);
        reply.TurnTo(output, call.Resp3);
        if (MemoryMarshal.Cast<byte, int>(call.Body) is [int id, int rows] && Find(id, call.User) is { } cursor) Read(cursor, rows, reply);
        // The rows were committed before their client learned the id.
        if (output.Length <= Search.SearchLimits.ResultBytes) call.RespondAtOnce(output.ToArray());
        else call.Fail("ERR one read through another node may have at most 512 MB");
        output.Close();
    }
}
