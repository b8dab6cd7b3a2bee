using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>XCHANGES LINK at the node that a standby has reached. A session has one request, which goes on between its WAITs.</summary>
internal sealed class LinkCalls
{
    private const int MaxCount = 256;

    // The text of all odd slots fits.
    private const int MaxWordBytes = 128 << 10;

    // A standby that has not sent its WAIT by then has given up.
    private const int AbandonedMs = 10_000;

    private const string Syntax = "ERR syntax error";

    private static readonly SlotRanges AllSlots = SlotRanges.Between(0, SlotIndex.Count - 1);

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly ChangesModule _changes;
    private readonly Dictionary<Session, Call> _open = [];

    // Standbys have their own, so that they never wait behind clients.
    private readonly PageBudget _budget;

    // Only the worker touches it. A new one for each page would keep the collector of large objects busy.
    private readonly FieldWriter _page = new();

    public LinkCalls(NodeState node, ServingModule serving, CallsModule calls, ChangesModule changes)
    {
        (_node, _calls, _changes, _budget) = (node, calls, changes, new PageBudget(node));
        serving.Sessions.Ended += Drop;
    }

    public MonotonicMs NextWake
    {
        get
        {
            MonotonicMs next = ChangesModule.Never;
            if (_open.Count == 0) return next;
            foreach (Call call in _open.Values)
                if (call.WakeAt < next) next = call.WakeAt;
            return next;
        }
    }

    public void Begin(ref CommandContext command, Session session)
    {
        string[] words = new string[Math.Min(command.Count - 2, 9)];
        for (int i = 0; i < words.Length; i++)
            words[i] = command[i + 2].Length <= MaxWordBytes ? Encoding.Latin1.GetString(command[i + 2]) : "?";
        words[1] = words[1].ToUpperInvariant();
        if (words[1] != LinkProtocol.Wait) Drop(session);
        if (Start(session, words) is { } error)
        {
            command.Reply.Error(error);
            return;
        }

        Call call = _open[session];
        session.Wait();
        (call.IsAwaited, call.DueAt) = (true, _node.Now.Monotonic + (call.IsFinished ? 0 : LinkProtocol.ReplyMs));
    }

    public void Tick()
    {
        if (_node.Now.Monotonic < NextWake) return;
        foreach (Call call in _open.Values.Where(call => call.WakeAt <= _node.Now.Monotonic).ToArray())
        {
            if (call.DueAt > _node.Now.Monotonic) call.Read!.Wake();
            else if (call.IsAwaited) Reply(call);
            else Drop(call.Session);
        }
    }

    private static long? NumberOf(string word) =>
        long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number <= ChangesModule.MaxStamp
            ? number
            : null;

    // Returns the error if the request cannot start.
    private string? Start(Session session, string[] words)
    {
        if (NumberOf(words[0]) is not { } version) return Syntax;
        if (version < LinkProtocol.Version || (version > LinkProtocol.Version && words[1] != "DESCRIBE"))
            return $"{LinkProtocol.OtherVersion} This node has version {LinkProtocol.Version} of the link";
        // A load balancer may still lead here, and the standby should try another node at once.
        if (_calls.IsAlone) return CallErrors.NoCluster;
        if (words is [_, LinkProtocol.Wait]) return _open.ContainsKey(session) ? null : "TRYAGAIN No request is open";
        if (_open.Count == MaxCount) return $"TRYAGAIN This node has {MaxCount} requests of standbys already";
        var call = new Call(session);
        string? error = words[1..] switch
        {
            ["DESCRIBE"] => Describe(call, SlotRanges.Empty),
            ["DESCRIBE", var text] when SlotRanges.TryParse(text, out SlotRanges? slots) => Describe(call, slots),
            ["PULL", var era, var slots, var stamp, var number, var name, .. ([] or [SourceDescription.Barriers]) and var abilities] =>
                Pull(call, NumberOf(era), SlotsOf(slots), NumberOf(stamp), NumberOf(number), name, abilities.Length > 0),
            ["PART", var member, var ticket, var offset] => Part(call, member, NumberOf(ticket), NumberOf(offset)),
            ["COPY", var era, var slots, var id, var token, .. { Length: <= 1 } name] =>
                Copy(call, NumberOf(era), SlotsOf(slots), NumberOf(id), NumberOf(token), name.FirstOrDefault("")),
            ["GRANTS", var name, var list] => NoteGrants(call, name, list),
            ["USERS"] => ListUsers(call),
            _ => Syntax,
        };
        if (error is null) _open.Add(session, call);
        return error;
    }

    // Commands of a single shard have keys of any slots, so it is followed only as a whole.
    private SlotRanges? SlotsOf(string text) => SlotRanges.TryParse(text, out SlotRanges? slots) && !slots.IsEmpty
        && (_node.Options.IsSharded || AllSlots.Without(slots).IsEmpty) ? slots.WithGeneration(1) : null;

    private string? Describe(Call call, SlotRanges slots)
    {
        call.Rpc = _calls.RequestFromAllSlots(Descriptions.Request(slots), responses =>
        {
            byte[]? text = responses.Error is null ? Descriptions.Sum(responses)?.Encode() : null;
            Finish(call, text ?? [], responses.Error ?? (text is null ? ChangeRead.Malformed : null));
        });
        return null;
    }

    private string? Pull(Call call, long? era, SlotRanges? slots, long? stamp, long? number, string name, bool followsBarriers)
    {
        if (era is not > 0 || slots is null || stamp is null || number is null) return Syntax;
        var after = new ChangePosition(stamp.Value, number.Value);
        bool isName = name.Length <= Readers.MaxNameLength && !name.AsSpan().ContainsAnyExceptInRange('!', '~');
        if (after > ChangePosition.EndOf(after.Stamp) || !isName) return Syntax;
        call.Session.Name = Encoding.ASCII.GetBytes(name);
        if (era == _changes.Served.Era) _changes.Readers.Note(call.Session, ReaderKind.Standby, slots, after);
        _changes.Readers.Register(name, era.Value, slots, after, followsBarriers);
        call.Read = new ChangeRead(_node, _calls, _budget, call.Session, StreamCall.OfPull(era.Value, slots, after), result =>
        {
            if (result.Error is null && era == _changes.Served.Era)
                _changes.Readers.Note(call.Session, ReaderKind.Standby, slots, after, result.BytesBehind);
            if (result.Error is { } error) Finish(call, [], result.Era is { } named && named != era ? LinkProtocol.EraError(named) : error);
            else _node.Host.Compute(Worker.Changes, () => LinkPages.Encode(result, _page), page => Finish(call, page, error: null));
        });
        call.Read.Begin();
        return null;
    }

    private string? Part(Call call, string member, long? ticket, long? offset)
    {
        if (ticket is null || offset is null) return Syntax;
        if (_calls.Nodes.FirstOrDefault(it => $"{it.Id}" == member) is not { } node) return "TRYAGAIN No known node has this change";
        RpcRequest request = LargeChanges.Request(ticket.Value, offset.Value);
        _budget.Reserve(call, () => call.Rpc = _calls.RequestFromNode(node, request, it => Finish(call, it.Body, it.Error)));
        return null;
    }

    private string? Copy(Call call, long? era, SlotRanges? slots, long? id, long? token, string name)
    {
        if (era is not > 0 || slots is null || id is null || token is null) return Syntax;
        _changes.Readers.Register(name, era.Value, slots, stored: default);
        var request = new RpcRequest(CopyExports.Topic, new CopyRequest(era.Value, slots, id.Value, token.Value).Encode())
        {
            IsRepeatable = true,
            TimeoutMs = _calls.TimeoutMs + 2 * CopyExport.PatienceMs,
        };
        call.Rpc = _calls.RequestFromSlot(slots.Ranges[0].First, request, response => Finish(call, response.Body, response.Error));
        return null;
    }

    private string? NoteGrants(Call call, string name, string list)
    {
        byte[] bytes = new byte[list.Length];
        if (!Convert.TryFromBase64String(list, bytes, out int length)) return Syntax;
        bool isStored = _changes.Readers.Registry.NoteGrants(name, Encoding.Latin1.GetString(bytes, 0, length));
        Finish(call, [isStored ? (byte)'1' : (byte)'0'], error: null);
        return null;
    }

    // They have the hashes of the passwords, which are not for every reader of changes.
    private string? ListUsers(Call call)
    {
        var request = new RpcRequest(SourceLink.UsersTopic, Body: []) { IsRepeatable = true };
        if (call.Session.User?.MayRun(_node.Commands.FindFull("cluster|fence"u8)!) == false) Finish(call, [], error: null);
        else call.Rpc = _calls.RequestFromSlot(0, request, response => Finish(call, response.Body, response.Error));
        return null;
    }

    private void Finish(Call call, byte[] body, string? error)
    {
        (call.IsFinished, call.Body, call.Error) = (true, body, error);
        if (call.IsAwaited && _open.GetValueOrDefault(call.Session) == call) Reply(call);
    }

    private void Reply(Call call)
    {
        (call.IsAwaited, call.DueAt) = (false, _node.Now.Monotonic + AbandonedMs);
        if (call.IsFinished) Drop(call.Session);
        // The user may have lost rights meanwhile.
        string? error = ChangeCommands.MayRead(call.Session, _node) ? call.Error : ChangeCommands.NoPermission;
        call.Session.EndWait(reply =>
        {
            if (error is not null) reply.Error(error);
            else if (call.IsFinished) reply.Bulk(call.Body);
            else reply.Simple(Encoding.ASCII.GetBytes(LinkProtocol.Wait));
        });
    }

    private void Drop(Session session)
    {
        if (!_open.Remove(session, out Call? call)) return;
        call.Rpc?.Cancel();
        call.Read?.Close();
        _budget.Release(call);
    }

    private sealed class Call(Session session)
    {
        public Session Session => session;

        public PendingRpc? Rpc { get; set; }

        public ChangeRead? Read { get; set; }

        /// <summary>Whether the session waits for a reply.</summary>
        public bool IsAwaited { get; set; }

        /// <summary>When it gets one in any case, or else when the request is dropped.</summary>
        public MonotonicMs DueAt { get; set; }

        public MonotonicMs WakeAt => Read is { } read && read.WakeAt < DueAt ? read.WakeAt : DueAt;

        public bool IsFinished { get; set; }

        public byte[] Body { get; set; } = [];

        public string? Error { get; set; }
    }
}
