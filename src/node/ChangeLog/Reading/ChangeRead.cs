// One XREAD, XRANGE or pull of a standby, at the client's node. It has nothing but the call, so any node can take the next one.
//
//   survey of the primaries ─▶ plan ─┬─ covered ───▶ a page from each source, merged ─▶ reply, or plan again behind the page
//      ▲                             ├─ open ──────▶ the primaries close the stamp; then all members are asked
//      │                             ├─ gap ───────▶ all members are asked twice, since slots may have moved meanwhile ─▶ error
//      └──── a write, or time ────── └─ caught up ─▶ reply, or wait at the primaries
//
// It has caught up when it has passed all that was written before its first survey.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.ChangeLog;

/// <summary>How a read has ended.</summary>
/// <param name="Changes">In the form that was asked for.</param>
/// <param name="End">The position up to which they are all.</param>
/// <param name="Error">Null, or the reply in place of all that.</param>
internal sealed record ReadResult(List<PlacedChange<ReadOnlyMemory<byte>>> Changes, ChangePosition End, string? Error)
{
    /// <summary>Whether the changes have reached the limit of their count or their bytes.</summary>
    public bool IsFull { get; init; }

    /// <summary>Whether the reader should learn the end even without changes.</summary>
    public bool HasProgress { get; init; }

    /// <summary>The greatest era that a primary has named, or 0 if one has no log; null if they have not answered.</summary>
    public long? Era { get; init; }

    /// <summary>The greatest stamp of the primaries.</summary>
    public long Stamp { get; init; }

    /// <summary>An estimate of the changes after the end, for <see cref="ChangeForm.Command"/>.</summary>
    public long BytesBehind { get; init; }
}

/// <summary>Its owner closes it when the result has been used, or is not wanted any more.</summary>
internal sealed class ChangeRead(
    NodeState node, CallsModule calls, PageBudget budget, Session client, StreamCall call, Action<ReadResult> ended)
{
    /// <summary>A reply ends with the entry that reaches this length.</summary>
    public const int MaxBytes = 4 << 20;

    public const string Malformed = "ERR A node has sent a malformed message about the log of changes";

    // What a source may send beyond its share of a page. What the page then leaves out has been read in vain.
    private const int SpareCount = 256;

    private const int ProgressMs = 10_000, RetryMs = 20;

    // A standby that has caught up has the primaries close their stamps, unless they have just done so.
    private const int FreshMs = 50, LevelMs = 1_000;

    private readonly List<PendingRpc> _rpcs = [];
    private readonly List<PlacedChange<ReadOnlyMemory<byte>>> _entries = [];
    private readonly List<(ClusterNode Node, Survey Survey)> _members = [];
    private readonly Dictionary<ClusterNode, Survey> _unable = [];
    private readonly MonotonicMs _blocksUntil = call.BlockMs is > 0 and { } ms ? node.Now.Monotonic + ms : ChangesModule.Never;
    private ChangePosition _position = call.After;
    private Beginning _beginning = call.Beginning;
    private Scope _scope;
    private Stage _stage;
    private Answers _answers;
    private bool _owesProgress;
    private long? _target, _namedEra;
    private long _newestEra, _bytes, _stamp, _bytesBehind, _chargedBytes;
    private MonotonicMs _advancedAt = node.Now.Monotonic;
    private string? _lastFault;

    // What the read waits for.
    private enum Stage
    {
        New,
        Surveying,
        AwaitingMemory,
        Fetching,

        /// <summary>The time for the next survey.</summary>
        Pausing,

        /// <summary>A write at any primary, or the end of BLOCK.</summary>
        Watching,

        Ended,
    }

    // Whether more may be covered than the last survey has found.
    [Flags]
    private enum Answers
    {
        Complete = 0,
        SomeSilent = 1,
        SomeUnready = 2,
    }

    // Each stands for a survey that asks for more than the one before.
    private enum Scope
    {
        Primaries,
        Closing,
        AllMembers,
        AllMembersAgain,
    }

    public MonotonicMs WakeAt { get; private set; } = ChangesModule.Never;

    private int Room => (call.Count ?? StreamCall.MaxCount) - _entries.Count;

    private bool HasProgress => _owesProgress && _position != call.After;

    private bool HasEnded => call.MayHaveEnded && call.Era < _newestEra;

    // XRANGE returns all that is left of an era that has ended, and XREAD only its whole cuts.
    private bool ReadsRemains => call is { MayHaveEnded: true, IsRange: true };

    private string NewEraError =>
        $"CHANGESLOST The stream of changes is {StreamCall.NameOf(_newestEra)} now, where no older position counts";

    private bool IsPull => call.Form == ChangeForm.Command;

    public void Begin()
    {
        _owesProgress = _beginning == Beginning.Now || IsPull;
        Ask(_beginning == Beginning.Oldest || ReadsRemains ? Scope.AllMembers : Scope.Primaries);
    }

    public void Wake()
    {
        Invariant.That(_stage is Stage.Pausing or Stage.Watching);
        if (_stage == Stage.Watching) Reply();
        else Ask(_scope);
    }

    /// <summary>CLIENT UNBLOCK. A range has no reply that says that it is not complete.</summary>
    public void Interrupt(string? error)
    {
        if (error is null && !call.IsRange) Reply();
        else Fail(error ?? "TRYAGAIN The read was unblocked");
    }

    public void Fail(string error) => End(error);

    public void Close()
    {
        if (_stage != Stage.Ended) Enter(Stage.Ended);
        ReleasePages();
    }

    private void ReleasePages()
    {
        Charge(-_chargedBytes);
        budget.Release(this);
    }

    private void Charge(long bytes)
    {
        _chargedBytes += bytes;
        calls.Memory.Charge(bytes, client);
    }

    // Cancels what the last stage has waited for. The memory is kept for the stage that it was reserved for.
    private void Enter(Stage next)
    {
        Invariant.That(next switch
        {
            Stage.Surveying => _stage is not (Stage.AwaitingMemory or Stage.Ended),
            Stage.Fetching => _stage == Stage.AwaitingMemory,
            Stage.Ended => _stage != Stage.Ended,
            _ => _stage is Stage.Surveying or Stage.Fetching,
        });
        _rpcs.ForEach(static rpc => rpc.Cancel());
        _rpcs.Clear();
        (WakeAt, _stage) = (ChangesModule.Never, next);
        if (_entries.Count == 0 && next != Stage.Fetching) ReleasePages();
    }

    private RpcRequest SurveyOf(long wanted = 0, long writtenAbove = 0) => new(
        Surveys.Topic,
        new SurveyRequest(call.Era, ReadsRemains ? 0 : _position.NextStamp)
        {
            NewestEra = _newestEra,
            Wanted = wanted,
            WrittenAbove = writtenAbove,
        }.Encode());

    private void Ask(Scope scope)
    {
        Enter(Stage.Surveying);
        _scope = scope;
        RpcRequest request = SurveyOf(wanted: scope == Scope.Primaries ? 0 : _target ?? 0) with
        {
            IsRepeatable = true,
            TimeoutMs = calls.TimeoutMs + 2 * Surveys.PatienceMs,
        };
        _rpcs.Add(calls.RequestFromSlots(call.Slots.ToSet(), request, responses =>
        {
            _members.Clear();
            _answers = Answers.Complete;
            if (responses.Error is { } error) Fail(error);
            else if (!responses.Parts.All(TryTake)) Fail(Malformed);
            else if (!TryAgreeOnEra()) return;
            else if (scope >= Scope.AllMembers) AskOthers();
            else Plan();
        }));
    }

    private bool TryTake(RpcResponse response)
    {
        if (response.Error is not null || Survey.Decode(response.Body) is not { } survey) return false;
        // A member that has found a file damaged offers less from then on, and can serve that.
        if (_unable.TryGetValue(response.Node!, out Survey? failed) && HasLostFiles(failed, survey)) _unable.Remove(response.Node!);
        if (_unable.ContainsKey(response.Node!)) survey = survey with { IsIndexed = false, Covers = [] };
        _members.Add((response.Node!, survey));
        if (!survey.IsIndexed) _answers |= Answers.SomeUnready;
        return true;
    }

    private bool HasLostFiles(Survey before, Survey now) => before.Covers.Any(old => old.Through >= _position.NextStamp
        && !now.Covers.Any(cover => cover.After <= old.After && cover.Through >= old.Through && cover.Slots.Overlaps(old.Slots)));

    // Only primaries have answered so far.
    private bool TryAgreeOnEra()
    {
        _newestEra = _members.Max(static member => member.Survey.Era);
        _namedEra = _members.Any(static member => member.Survey.Era == 0) ? 0 : _newestEra;
        if (_namedEra == 0) Fail("ERR The log of changes is off for a shard");
        else if (_newestEra != call.Era && !HasEnded) Fail(NewEraError);
        else if (_members.Any(member => member.Survey.Era < _newestEra)) Retry("a shard has yet to enter the era of this stream");
        else
        {
            SetTarget();
            return true;
        }

        return false;
    }

    private void SetTarget()
    {
        long now = _stamp = _members.Max(static member => member.Survey.Stamp);
        if (_target is not null) return;
        if (_beginning == Beginning.Now) (_position, _beginning) = (ChangePosition.EndOf(now - 1), Beginning.AfterPosition);
        _owesProgress |= !call.IsRange && _beginning == Beginning.AfterPosition && now - _position.Stamp >= ProgressMs;
        _target = Math.Min(_owesProgress ? now : _members.Max(static member => member.Survey.Written), call.End.Stamp);
        _owesProgress |= !call.IsRange && !_position.EndsStamp && _beginning == Beginning.AfterPosition;
    }

    private void AskOthers()
    {
        ClusterNode[] others = [.. calls.Nodes.Where(it => !it.InHandshake && !_members.Exists(member => member.Node == it))];
        int left = others.Length;
        if (left == 0) Plan();
        foreach (ClusterNode other in others)
        {
            _rpcs.Add(calls.RequestFromNode(other, SurveyOf() with { TimeoutMs = 2 * Surveys.PatienceMs }, response =>
            {
                // A node that does not know the topic has no log.
                if (!TryTake(response) && response.Fault != CallFault.Error) _answers |= Answers.SomeSilent;
                if (--left == 0) Plan();
            }));
        }
    }

    private void Plan()
    {
        Offer[] offers = [.. _members.SelectMany(static (member, i) => member.Survey.Covers.Select(cover => new Offer(i, cover)))];
        if (_beginning == Beginning.Oldest && offers.Length > 0)
            (_position, _beginning) = (ReadPlan.Oldest(offers, call.Slots), Beginning.AfterPosition);
        if (HasEnded && !ReadsRemains)
        {
            PlanLastCuts(offers);
            return;
        }

        if (Room == 0 || _position >= call.End || (_position.NextStamp > _target && _beginning != Beginning.Oldest))
        {
            CatchUp();
            return;
        }

        if (HasEnded)
        {
            PlanEnded(offers);
            return;
        }

        var plan = ReadPlan.Of(offers, call.Slots, _position.NextStamp);
        bool isStale = IsPull && _scope == Scope.Primaries && _target - plan.Through > FreshMs && _target - _position.Stamp < LevelMs;
        if (plan.Availability == Availability.Covered && !isStale) Fetch(plan);
        else if (plan.Availability == Availability.Gap && _scope < Scope.AllMembers) Ask(Scope.AllMembers);
        else if (_scope < Scope.AllMembersAgain) Ask(_scope + 1);
        else if (plan.Availability == Availability.Open && _unable.Count == 0)
            Retry($"the changes after {_position} are not final in all shards yet");
        else if (_answers != Answers.Complete) Retry(_lastFault ?? $"no node that answers has the changes after {_position}");
        else
        {
            Fail($"CHANGESLOST No node has the changes after {_position} any more. The oldest position is " +
                $"{ReadPlan.Oldest(offers, call.Slots)}");
        }
    }

    // A node that is down is not waited for: an era often ends because nodes are lost.
    private void PlanLastCuts(Offer[] offers)
    {
        if (ReadPlan.Of(offers, call.Slots, _position.NextStamp) is { Availability: Availability.Covered } plan) Fetch(plan);
        else if (_scope < Scope.AllMembers) Ask(Scope.AllMembers);
        else if (_answers.HasFlag(Answers.SomeUnready)) Retry(_lastFault ?? "a node is still reading its files");
        else Fail(NewEraError);
    }

    // The era has ended at another stamp in each shard, so fewer and fewer slots are read.
    private void PlanEnded(Offer[] offers)
    {
        (SlotRanges unknown, SlotRanges left) = (call.Slots, SlotRanges.Empty);
        foreach ((_, Cover cover) in offers)
        {
            unknown = unknown.Without(cover.Slots);
            if (cover.Through >= _position.NextStamp) left = left.With(call.Slots.Common(cover.Slots));
        }

        var plan = ReadPlan.Of(offers, left, _position.NextStamp);
        if (_answers != Answers.Complete) Retry("a node that may have changes of this era does not answer");
        else if (!unknown.IsEmpty || plan.Availability != Availability.Covered)
            Fail($"CHANGESLOST No node has the changes after {_position} of this era any more");
        else if (left.IsEmpty) Reply();
        else Fetch(plan);
    }

    private void Retry(string reason)
    {
        Enter(Stage.Pausing);
        if (node.Now.Monotonic - _advancedAt > calls.TimeoutMs) Fail($"TRYAGAIN The stream of changes cannot be read now: {reason}");
        else WakeAt = node.Now.Monotonic + RetryMs;
    }

    // The wait for memory does not count towards the timeout.
    private void Fetch(ReadPlan plan)
    {
        Enter(Stage.AwaitingMemory);
        MonotonicMs since = node.Now.Monotonic;
        budget.Reserve(this, () =>
        {
            _advancedAt += node.Now.Monotonic - since;
            AskSources(plan);
        });
    }

    // The sources share the room, and the page ends where the first of theirs does.
    private void AskSources(ReadPlan plan)
    {
        Enter(Stage.Fetching);
        var whole = new PageRequest(
            SlotStamps.FromStart(call.Slots), _position, ChangePosition.EndOf(plan.Through), Room, MaxBytes - _bytes);
        var merged = new ChangePage<ReadOnlyMemory<byte>>(whole, isSingleShard: false);
        merged.EndAt(call.End);
        int left = plan.Sources.Count;
        long offeredBytes = 0;
        PageRequest share = whole with
        {
            End = merged.End,
            MaxCount = Math.Min(Room, Room / left + Math.Min(Room / left, SpareCount) + 1),
            MaxBytes = Math.Min(whole.MaxBytes, (IsPull ? 1 : 2) * whole.MaxBytes / left + 1),
        };
        foreach (Source source in plan.Sources)
        {
            byte[] body = new FetchRequest(call.Era, call.Form, share with { Firsts = source.Firsts }).Encode();
            var request = new RpcRequest(PageScans.Topic, body) { IsRepeatable = true, TimeoutMs = 10 * calls.TimeoutMs };
            ClusterNode member = _members[source.Member].Node;
            _rpcs.Add(calls.RequestFromNode(member, request, response =>
            {
                Charge(response.Body.Length);
                if (response.Error is { } error) Avoid(member, error);
                else if (!PageMessage.TryMerge(response.Body, merged, ref offeredBytes)) Fail(Malformed);
                else if (--left == 0) Take(merged, offeredBytes);
            }));
        }
    }

    // Another member may have the same changes.
    private void Avoid(ClusterNode member, string error)
    {
        _unable[member] = _members.Find(it => it.Node == member).Survey;
        Retry(_lastFault = $"{member.Address}:{member.Port} does not serve its files ({error})");
    }

    private void Take(ChangePage<ReadOnlyMemory<byte>> page, long offeredBytes)
    {
        // "$" only finds a cut. The first stamp of an era may have the last part of a transaction from before it.
        IReadOnlyList<PlacedChange<ReadOnlyMemory<byte>>> changes = page.Finish();
        if (call.Beginning != Beginning.Now) _entries.AddRange(changes);
        long bytes = call.Beginning == Beginning.Now ? 0 : changes.Sum(static change => (long)change.Bytes);
        (_bytes, _bytesBehind) = (_bytes + bytes, Math.Max(0, offeredBytes - bytes));
        (_position, _advancedAt, _scope) = (page.End, node.Now.Monotonic, HasEnded ? _scope : Scope.Primaries);
        _owesProgress |= HasEnded && !call.IsRange;
        if (IsPull || _bytes >= MaxBytes || (!call.IsRange && (_entries.Count > 0 || HasEnded))) Reply();
        else Plan();
    }

    private void CatchUp()
    {
        if (call.IsRange || HasProgress || call.BlockMs is null || node.Now.Monotonic >= _blocksUntil)
        {
            Reply();
            return;
        }

        // Any response is a reason to look again.
        long written = Math.Max(_target!.Value, 1);
        ClusterNode[] primaries = [.. calls.Nodes.Where(it => it.ServesSlots && _members.Exists(member => member.Node == it))];
        Enter(primaries.Length > 0 ? Stage.Watching : Stage.Pausing);
        _unable.Clear();
        (_target, _owesProgress, _scope) = (null, false, Scope.Primaries);
        WakeAt = _stage == Stage.Watching ? _blocksUntil : node.Now.Monotonic + RetryMs;
        foreach (ClusterNode primary in primaries)
        {
            RpcRequest watch = SurveyOf(writtenAbove: written) with { TimeoutMs = 3 * Surveys.PatienceMs };
            _rpcs.Add(calls.RequestFromNode(primary, watch, _ =>
            {
                _advancedAt = node.Now.Monotonic;
                Ask(Scope.Primaries);
            }));
        }
    }

    private void Reply() => End(error: null);

    private void End(string? error)
    {
        Enter(Stage.Ended);
        ended(new ReadResult(_entries, _position, error)
        {
            IsFull = Room == 0 || _bytes >= MaxBytes,
            HasProgress = HasProgress,
            Era = _namedEra,
            Stamp = _stamp,
            BytesBehind = _bytesBehind,
        });
    }
}
