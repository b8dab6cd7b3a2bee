// One call of CLUSTER STANDBY, at any node. It sends orders to the owners of all slots, round after round:
//
//   FOLLOW    describes the source ─▶ all check ─▶ all follow
//     FORCE   describes the source ─▶ all check ─▶ until all are sealed ─▶ each deletes its data and follows, in one unit
//   PROMOTE   until all have the stamp ─▶ all stop ─▶ until all have applied the least stamp ─▶ all open
//     FORCE   the same if there is a cut. Otherwise until each has applied what another has applied, and has opened
//   SEAL      all check ─▶ all nodes send their clients away ─▶ all refuse writes ─▶ until all have named their last stamp
//
// It has no state of its own that matters: the call can be repeated at another node, from whatever the shards have committed.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeLog;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Standby;

internal sealed class Operation(NodeState node, ServingModule serving, CallsModule calls, Session session, StandbyRule disabled)
{
    private const int PollMs = 10, PrepareMs = 650, DismissMs = 200, ImportMs = 5_000, ImportBytesPerMs = 5_000;
    private const string Sealing = "Writes are refused, and transactions have yet to end";

    private readonly MonotonicMs _deadline = node.Now.Monotonic + calls.TimeoutMs;
    private (MonotonicMs At, Action Step)? _next;
    private SourceLink? _link;
    private Report[] _reports = [];
    private IReadOnlyList<RpcResponse> _responses = [];

    public bool HasEnded { get; private set; }

    public MonotonicMs NextWake => new(Math.Min(_next?.At.Value ?? long.MaxValue, _link?.NextWake.Value ?? long.MaxValue));

    public void Tick()
    {
        _link?.Tick();
        if (_next is not var (at, step) || node.Now.Monotonic < at) return;
        _next = null;
        step();
    }

    public void Describe(Endpoint address) => Describe(address, it => End(reply => Write(reply,
        ("identity", it.Identity), ("era", it.Era), ("stream", it.Era == 0 ? "" : ChangesModule.StreamOf(it.Era)),
        ("sharded", it.IsSharded ? 1L : 0L), ("databases", (long)it.Databases), ("key-groups", $"{it.KeyGroups}"), ("stamp", it.Stamp),
        ("keys", it.KeyCount), ("bytes", it.Bytes), ("standby", it.IsStandby ? 1L : 0L))));

    /// <summary>Only <see cref="OrderKind.FollowAfter"/> has a stamp.</summary>
    public void Follow(OrderKind kind, Endpoint address, ChangeStamp stamp) => Describe(address, it =>
    {
        if (WhyUnlike(it) is { } error)
        {
            Fail(error);
            return;
        }

        Send(new Order(OrderKind.Report), view =>
        {
            // A cluster that has the data of some stamp finds later groups in the log, and one that copies takes them by itself.
            bool goesOn = kind == OrderKind.FollowAfter || (kind == OrderKind.Follow && view.Source?.Era == it.Era
                && view.Role?.IsStandby() == true);
            if (!goesOn && WhyOtherGroups(it) is { } mismatch)
            {
                Fail(mismatch);
                return;
            }

            var order = new Order(kind, new StandbySource(address.Address, address.Port, it.Identity, new(it.Era), it.MaxAgeMs, it.MaxBytes)
            {
                Reader = view.Source?.Reader ?? 1 + node.SeededRandom.Below(uint.MaxValue),
                IsUndivided = (!it.IsSharded && node.Options.IsSharded) || (goesOn && view.Source is { IsUndivided: true }),
            }, stamp);
            if (kind == OrderKind.Discard) Check(order, checkedView => Dismiss(checkedView, () => SealAndDiscard(order)));
            else CheckAndSend(order, _ => Ok());
        });
    });

    public void Stop() => Send(new Order(OrderKind.Report), view =>
    {
        if (view.Role == StandbyRole.Promoted) Fail(Orders.NoStandby);
        else CheckAndSend(new Order(OrderKind.Stop), stopped => End(reply => reply.Integer(stopped.Promotable)));
    });

    /// <summary>A planned promotion has the last stamp of the source, and any other 0.</summary>
    public void Promote(ChangeStamp lastStamp) => Look(view =>
    {
        if (view.PromotedAt is { IsNone: false } stamp && stamp < lastStamp)
            Fail($"BEHIND This cluster has been promoted at the stamp {stamp}");
        else if (view.Role == StandbyRole.Promoted) End(reply => reply.Integer(view.PromotedAt));
        else if (view.UnfinishedSwitch is { } after)
            CheckAndSend(new Order(OrderKind.FollowAfter, view.Source, after), _ => Promote(lastStamp));
        else if (view.Reports.Any(static it => !it.Role.IsStandby() && it.Role != StandbyRole.Promoted)) Fail(Orders.NoStandby);
        else if (!view.HasCut) Fail(Orders.Incomplete);
        else if (WhyNoSwitch(view, lastStamp) is { } error) Fail(error);
        else if (view.MayStopFor(lastStamp)) StopAndOpen(lastStamp);
        else Again(() => Promote(lastStamp), $"The standby has the stamp {view.Promotable}, and waits for {lastStamp}");
    });

    /// <summary>Makes all shards accept writes, from any state.</summary>
    public void ForcePromotion() => Look(view =>
    {
        bool hasDiverged = Array.Exists(_reports, static it => it.Progress.Cause == Cause.Diverged);
        if (view.Role == StandbyRole.Promoted || view.UnfinishedSwitch is not null || (view.HasCut && !hasDiverged)) Promote(default);
        else if (view.Source is not { } source) CheckAndSend(new Order(OrderKind.Unseal), _ => End(static reply => reply.Integer(0)));
        else ForceOpen(new Order(OrderKind.ForceOpen, source, view.Span.Oldest) { Through = view.Span.Newest });
    });

    /// <summary>This promoted cluster, whose address is given, seals its former source when it can. Null ends the attempts.</summary>
    public void SetFence(Endpoint? address) => Send(new Order(OrderKind.Report), view =>
    {
        if (address is not { } own) CheckAndSend(new Order(OrderKind.SetFence), _ => Ok());
        else if (view is not { Role: StandbyRole.Promoted, Source: { } source }) Fail(Orders.NotPromoted);
        else
        {
            ChangeEra era = source.Era.AfterPromotionAt(view.PromotedAt);
            CheckAndSend(new Order(OrderKind.SetFence, source with { Host = own.Address, Port = own.Port, Era = era }), _ => Ok());
        }
    });

    public void YieldTo(StandbySource successor) => CheckAndSend(new Order(OrderKind.Yield, successor), _ => Ok());

    public void Seal(StandbySource? successor)
    {
        var order = new Order(OrderKind.Seal, successor);
        if (!node.IsStandby && node.KeySlots.ClosedFor is not null)
            Fail("ERR A change of the key groups is open. To finish: " + node.Options.Advice.FinishKeyMove(node.AddressForTool()));
        else Check(order, view => Dismiss(view, () => AwaitLastStamp(order)));
    }

    public void Unseal() => CheckAndSend(new Order(OrderKind.Unseal), _ => Ok());

    public void Reset() => Send(new Order(OrderKind.Reset), _ => Ok());

    /// <summary>Passes each <see cref="ImportOrder"/> to its shard, and replies with the reports.</summary>
    public void Import(List<(int Slot, byte[] Body)> orders)
    {
        (byte[][] reports, int left) = (new byte[orders.Count][], orders.Count);
        foreach ((int index, (int slot, byte[] body)) in orders.Index())
        {
            int timeoutMs = Math.Max(ImportMs, calls.TimeoutMs) + body.Length / ImportBytesPerMs;
            calls.RequestFromSlot(slot, new RpcRequest(Imports.Topic, body) { IsRepeatable = true, TimeoutMs = timeoutMs }, response =>
            {
                reports[index] = response.Body;
                if (response.Error is { } error) Fail(error);
                else if (--left == 0) End(WriteReports);
            });
        }

        void WriteReports(ReplyWriter reply)
        {
            reply.Array(reports.Length);
            foreach (byte[] report in reports) reply.Bulk(report);
        }
    }

    /// <summary>With an address, each node also tries whether it could follow that.</summary>
    public void Nodes(Endpoint address) => AskEach(NodeChecks.Request(address), answers => End(reply =>
    {
        reply.Array(answers.Length);
        foreach ((ClusterNode peer, RpcResponse? response) in answers) reply.Bulk(NodeChecks.TextOf(peer, response));
    }));

    public void Status() => Look(view =>
    {
        Progress[] all = [.. _reports.Select(static report => report.Progress)];
        Progress worst = all.MaxBy(static it => it.Cause)!;
        bool isKnown = view.Promotable > 0 && all.All(static it => it.LagMs >= 0);
        End(reply => Write(reply,
            ("state", view.Role is { } role ? StandbyModule.NameOf(role) : "mixed"),
            ("writable", view.Reports.Any(static it => it.Role.AcceptsWrites()) ? 1L : 0L),
            ("source", StandbyModule.AddressOf(view.Source)), ("source-identity", view.Source?.Identity ?? 0),
            ("source-stream", view.Source is { } source ? ChangesModule.StreamOf(source.Era) : ""),
            ("stamp", view.LastStamp ?? (view.PromotedAt > 0 ? view.PromotedAt : view.Promotable)),
            ("copied-slots", _reports.Sum(static it => (long)it.CopiedSlots)), ("copied-bytes", all.Sum(static it => it.CopiedBytes)),
            ("lag-ms", isKnown ? all.Max(static it => it.LagMs) : -1),
            ("lag-bytes", isKnown && all.All(static it => it.LagBytes >= 0) ? all.Sum(static it => it.LagBytes) : -1),
            ("cause", worst.CauseName), ("detail", worst.Detail), ("id", view.Source?.Reader ?? 0),
            ("successor", StandbyModule.AddressOf(view.Successor)), ("successor-id", view.Successor?.Reader ?? 0),
            ("superseded", view.Successor is { Era.IsNone: false } ? 1L : 0L),
            ("newest-stamp", view.Span.Newest), ("behind", SlotsBehind(view))));
    });

    // As "0-99,200-299@stamp" for each shard that keeps a promotion from being a cut. The stamp is 0 where the copy is missing.
    private string SlotsBehind(StandbyView view) =>
        view.HasCut || view.UnfinishedSwitch is not null || !view.Reports.Any(static it => it.Role.IsStandby()) ? "" : string.Join(' ',
            from shard in view.Reports.Zip(_responses)
            let stamp = StandbyView.StampOf(shard.First, view.Source)
            where stamp == 0 || stamp < view.Span.Newest
            let ranges = SlotRanges.Of(slot => shard.Second.Slots!.Has(slot) ? 1 : 0).Ranges
            select $"{string.Join(',', ranges.Select(static range => $"{range.First}-{range.Last}"))}@{stamp}");

    private static void Write(ReplyWriter reply, params ReadOnlySpan<(string Name, object Value)> fields)
    {
        reply.Map(fields.Length);
        foreach ((string name, object value) in fields)
        {
            reply.Bulk(name);
            if (value is long number) reply.Integer(number);
            else if (value is ChangeStamp stamp) reply.Integer(stamp);
            else reply.Bulk((string)value);
        }
    }

    private void StopAndOpen(ChangeStamp lastStamp) => Send(new Order(OrderKind.Stop), view =>
    {
        bool haveSameFunctions = view.PromotedAt > 0 || _reports.All(report => report.Digest == _reports[0].Digest);
        if (WhyNoSwitch(view, lastStamp) is { } error) Fail(error);
        else if (view.LeastOf(view.Source) < view.PromotedAt) Fail(Orders.Incomplete);
        else if (view.MayOpen && haveSameFunctions)
            Send(new Order(OrderKind.Open, Stamp: view.Promotable), _ => End(reply => reply.Integer(view.Promotable)));
        else Again(() => StopAndOpen(lastStamp), "The standby has stopped, and is applying what it has");
    });

    // The former source would follow without a copy, and nothing would show the difference any more.
    private string? WhyNoSwitch(StandbyView view, ChangeStamp lastStamp) =>
        lastStamp > 0 && view.PromotedAt == 0 && Array.Find(_reports, static it => it.Progress.Cause == Cause.Diverged) is { } report
            ? $"DIVERGED The data of the standby differs from that of its source: {report.Progress.Detail}"
            : null;

    private void ForceOpen(Order order) => CheckAndSend(order, view =>
    {
        if (view.Role == StandbyRole.Promoted) End(reply => reply.Integer(view.PromotedAt));
        else Again(() => ForceOpen(order), "The standby has stopped, and is applying what it has");
    });

    private void AwaitLastStamp(Order seal) => Send(seal, view =>
    {
        if (view.LastStamp is { } stamp) End(reply => reply.Integer(stamp));
        else Again(() => AwaitLastStamp(seal), Sealing);
    });

    private void SealAndDiscard(Order discard) => Send(discard with { Kind = OrderKind.SealToDiscard }, view =>
    {
        if (view.Reports.Any(static it => it.Role == StandbyRole.Sealing)) Again(() => SealAndDiscard(discard), Sealing);
        else Send(discard, _ => Ok());
    });

    // The node of a client must know of the seal before any shard refuses a write. One that misses this learns it from its stream.
    private void Dismiss(StandbyView view, Action then)
    {
        if (!view.Reports.Any(static it => it.Role.AcceptsWrites())) then();
        else if (node.Options.RedeliveryWindowMs == 0) Notify();
        else AskEach(new RpcRequest(FormerClients.PrepareTopic, []) { TimeoutMs = PrepareMs }, _ => Notify());

        void Notify() => AskEach(new RpcRequest(FormerClients.Topic, []) { TimeoutMs = DismissMs }, _ => then());
    }

    // A node that is missing or too old is not asked, and has no response.
    private void AskEach(RpcRequest request, Action<(ClusterNode Node, RpcResponse? Response)[]> then)
    {
        (ClusterNode Node, RpcResponse? Response)[] answers =
            [.. calls.Nodes.Where(static it => !it.InHandshake).Select(static it => (it, (RpcResponse?)null))];
        int[] asked = [.. Enumerable.Range(0, answers.Length)
            .Where(i => answers[i].Node is { IsMyself: true } or { IsMissing: false, IsHexad: true })];
        int left = asked.Length;
        foreach (int i in asked)
        {
            calls.RequestFromNode(answers[i].Node, request, response =>
            {
                answers[i].Response = response;
                if (--left == 0) then(answers);
            });
        }
    }

    private string? WhyOtherGroups(SourceDescription it) =>
        it.IsRegrouping || node.KeySlots.Rival is not null ? "TRYAGAIN The key groups are being changed"
        : it.KeyGroups.Equals(node.KeySlots.Groups) ? null
        : calls.Nodes.FirstOrDefault(static peer => !peer.InHandshake && (peer.IsMissing || !peer.IsHexad)) is { } unfit
            ? $"MISMATCH The source has other key groups: '{it.KeyGroups}'. Taking them needs all nodes, but "
                + $"{unfit.Address}:{unfit.Port} does not answer, or is another server"
        : null;

    private string? WhyUnlike(SourceDescription it) =>
        it is { Era: 0, IsStandby: true } ? "NOSOURCE That cluster is a standby itself"
        : it.Era == 0 ? $"NOSOURCE The log of changes is off there. Switch it on with {node.Options.Advice.LogChanges}"
        : (it.IsSharded ? !node.Options.IsSharded : calls.Nodes.Count(static peer => peer.ServesSlots) > 1)
            ? "MISMATCH A source and its standby must both be sharded, or both be single shards"
        : it.Databases > node.Databases.VisibleCount
            ? $"MISMATCH The source has {it.Databases} databases, and this node {node.Databases.VisibleCount}"
        : null;

    private void Describe(Endpoint address, Action<SourceDescription> then)
    {
        _link = new SourceLink(node, serving, address, problem =>
        {
            if (problem.Fault != SourceFault.Unavailable) Fail($"NOSOURCE {problem.Text}");
        });
        _next = (_deadline, () => Fail($"NOSOURCE {_link?.Problem?.Text ?? "The source does not answer"}"));
        _link.Describe(SlotRanges.Between(0, SlotIndex.Count - 1), description =>
        {
            Unlink();
            then(description);
        });
    }

    private void Look(Action<StandbyView> then) => Send(new Order(OrderKind.Report), first =>
    {
        if (first.Promotable > 0 || first.LeastOf(first.Source) == 0) then(first);
        else Send(new Order(OrderKind.Report), second => then(second.After(first)));
    });

    private void CheckAndSend(Order order, Action<StandbyView> then) => Check(order, _ => Send(order, then));

    private void Check(Order order, Action<StandbyView> then) => Send(order with { OnlyChecks = true }, then);

    // A caller that has left gives no further order: it may have sent another since.
    private void Send(Order order, Action<StandbyView> then)
    {
        HasEnded |= session.IsClosing;
        if (HasEnded) return;
        calls.RequestFromAllSlots(order.ToRequest(), responses =>
        {
            _responses = responses.Parts;
            if (responses.Error is { } error) Fail(error);
            else if (Report.AllOf(responses) is not { } reports) Fail(Report.Malformed);
            else then(new StandbyView([.. (_reports = reports).Select(static report => report.Shard)], disabled));
        });
    }

    private void Again(Action step, string state)
    {
        if (node.Now.Monotonic >= _deadline) Fail($"TRYAGAIN {state}");
        else _next = (node.Now.Monotonic + PollMs, step);
    }

    private void Ok() => End(static reply => reply.Ok());

    private void Fail(string error) => End(reply => reply.Error(error));

    private void End(Action<ReplyWriter> write)
    {
        Unlink();
        if (!HasEnded && !session.IsClosing) session.EndWait(write);
        HasEnded = true;
    }

    private void Unlink()
    {
        _link?.Dispose();
        (_link, _next) = (null, null);
    }
}
