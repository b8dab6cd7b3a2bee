// The real rules of transactions across shards, on a model of durable shards:
//
//   data       each slot has two keys, each with the set of the transactions that have written it
//   shard      a committed state, and a primary whose later steps are not committed yet
//   failover   the successor starts from any prefix of these steps; the old primary goes on and takes messages, but commits nothing
//   messages   arrive in any order; a request can be given up and still arrive, and a response can be lost
//   timeouts   happen at any time
//   pauses     a primary stores and writes nothing for a while, whatever is open
//   moves      a slot passes to the next shard with its committed data; messages may still reach the old one
using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Hexad.Core;
using Hexad.TransactionRules;

namespace Hexad.Durability.Tests.Exploration;

/// <summary>How often each fault may happen. <paramref name="Shortages"/>: a primary runs out of memory.</summary>
internal readonly record struct Faults(
    int Failovers = 0, int Losses = 0, int Timeouts = 0, int Moves = 0, int Shortages = 0, int Pauses = 0);

internal sealed class TransactionWorld : IWorld<TransactionWorld>
{
    // The writers of a slot have four bits for each key.
    private const int Clients = 8, KeyA = 0x0F, KeyB = 0xF0, BothKeys = 0x11;

    private readonly TransactionRule _disabled;
    private string[] _plans;
    private Faults _left;
    private List<Primary> _primaries;
    private List<Message> _messages = [];
    private Client[] _clients;
    private int[] _owners, _formerOwners;

    // For each transaction, those that come before it in any serial order.
    private int[] _after;

    /// <param name="plans">
    /// Up to four transactions, with a letter for each slot: w writes all of it and r reads all of it; A and B write one of its keys,
    /// and a and b read one; - leaves it. Then ? reads first, ! waits for locks in order, and $ prefers the last shard as the coordinator.
    /// With ~ it is a batch: it skips busy locks, and the letter of a slot whose lock it lacks becomes _. Slot n begins on shard n.
    /// With [ or ] an earlier attempt locks only its first or its last slot, and it takes that lock over.
    /// </param>
    public TransactionWorld(string plans, Faults faults, TransactionRule disabled = TransactionRule.None)
    {
        (_plans, _left, _disabled) = (plans.Split(' '), faults, disabled);
        _owners = [.. Enumerable.Range(0, _plans[0].TrimEnd('?', '!', '$', '~', '[', ']').Length)];
        (_formerOwners, _after) = ([.. _owners], new int[_plans.Length]);
        var empty = new State([.. new int[_owners.Length]], []);
        _primaries = [.. _owners.Select(shard => new Primary(this, shard, shard, empty, new OpenParts { Disabled = disabled }))];
        _clients = [.. _plans.Select((_, index) => new Client(this, index))];
    }

    public string? Violation { get; private set; }

    public void ListSteps(List<Step<TransactionWorld>> steps)
    {
        foreach (int index in _clients.Where(static client => !client.HasBegun).Select(static client => client.Index))
            steps.Add(new("begins", Clients + index, 1, world => world._clients[index].Begin()));
        foreach (Message message in _messages) ListSteps(steps, message);
        foreach (Primary primary in _primaries) ListSteps(steps, primary);
        for (int slot = 0; slot < _owners.Length && _left.Moves > 0; slot++)
        {
            (int moved, Primary source) = (slot, OwnerOf(slot));
            if (source.Parts.Naming(named => named == moved) is null)
                steps.Add(new($"gives slot {slot}", source.Index, 0.1, world => world.Move(moved)));
        }
    }

    public void Check()
    {
        foreach (Primary primary in _primaries)
            while (primary.Parts.Locks.TryGrant(default, out Claim? claim)) primary.Rules.Granted((OpenPart)claim.Owner);
        bool isAtRest = IsQuiet && _primaries.TrueForAll(static primary => primary.IsReplaced || primary.Parts.All.Count == 0);
        foreach (Client client in _clients)
        {
            int[] written = client.Slots('w', 'A', 'B');
            int count = written.Count(slot => (OwnerOf(slot).Committed.Writers[slot] & WriteOf(client.Index, slot)) != 0);
            if (client.Outcome == Verdict.Yes && count < written.Length) Violation ??= "an acknowledged transaction lacks a part";
            if (client.Outcome is not (null or Verdict.Yes or Verdict.Unknown) && count > 0) Violation ??= "a refused transaction has run";
            if (isAtRest && count > 0 && count < written.Length) Violation ??= "a transaction has run in part";
            if (Reaches(client.Index, client.Index, _clients.Length)) Violation ??= "the transactions have no serial order";
        }

        if (_primaries.Exists(primary => primary.Parts.All.Any(ShowsUncommittedResult))) Violation ??= "a member could reply too early";
        if (isAtRest && _primaries.Exists(static primary => !primary.IsReplaced && !primary.Parts.Locks.IsEmpty))
            Violation ??= "a lock is left";
        OpenPart[] open = IsQuiet ? [.. _primaries.Where(static p => !p.IsReplaced).SelectMany(static p => p.Parts.All)] : [];
        if (open.Length > 0 && !HasHadFault) Violation ??= "a deadlock: only a timeout would end this state";
        if (open.Length > 0 && Array.TrueForAll(open, static part => part.Due == OpenPart.Never)) Violation ??= "a part waits for ever";
    }

    public ulong Fingerprint()
    {
        Digest digest = new Digest(1).And(_left.Failovers).And(_left.Losses).And(_left.Timeouts).And(_left.Moves).And(_left.Shortages);
        foreach (int number in (int[])[_left.Pauses, .. _owners, .. _formerOwners, .. _after]) digest = digest.And(number);
        foreach (Client client in _clients) digest = client.AddTo(digest);
        foreach (Primary primary in _primaries) digest = primary.AddTo(digest);
        return digest.And(Sum(_messages, static message => message.Digest)).Value;
    }

    public TransactionWorld Copy()
    {
        var copy = (TransactionWorld)MemberwiseClone();
        (copy._messages, copy._owners, copy._formerOwners, copy._after) = ([.. _messages], [.. _owners], [.. _formerOwners], [.. _after]);
        copy._primaries = _primaries.ConvertAll(primary => primary.Copy(copy));
        copy._clients = Array.ConvertAll(_clients, client => client.Copy(copy));
        return copy;
    }

    private bool HasHadFault { get; set; }

    private bool IsQuiet => _messages.Count == 0 && !_primaries.Exists(static primary => primary.HasUncommitted);

    private static ulong Sum<T>(IEnumerable<T> items, Func<T, Digest> digestOf) =>
        items.Aggregate(0UL, (sum, item) => sum + digestOf(item).Value);

    private static Digest Of(PartId id) => new Digest(2).And(id.Transaction.Incarnation).And(id.Transaction.Number).And(id.Slot);

    private static Digest Of(Request? request) => request is null ? default
        : Of(request.Id).And((int)request.Verb).And(request.FromSlot).And(request.Sender as int? ?? -1);

    private static Digest And(Digest digest, IEnumerable<byte[]?> results) =>
        results.Aggregate(digest, static (all, result) => all.And(result is null ? -1 : result.Aggregate(-2, HashOf)));

    private static int HashOf(int hash, byte next) => unchecked(31 * hash + next);

    // Report changes nothing, so it is no step: each state is checked for what its response would be.
    private bool ShowsUncommittedResult(OpenPart part) => part.Request is { } whole
        && HasUncommitted((int)part.Id.Transaction.Number, whole.Parts.Select(static p => p.Slot), Coordinator.CommittedResults(part));

    private bool HasUncommitted(int transaction, IEnumerable<int> slots, byte[][] results) => slots.Zip(results, (slot, result) =>
        result.Length > 0 && (WriteOf(transaction, slot) & ~OwnerOf(slot).Committed.Writers[slot]) != 0).Contains(true);

    private Primary OwnerOf(int slot) => _primaries.FindLast(primary => primary.Shard == _owners[slot])!;

    private bool Reaches(int from, int to, int depth) => depth > 0 && Enumerable.Range(0, _clients.Length)
        .Any(next => (_after[from] >> next & 1) != 0 && (next == to || Reaches(next, to, depth - 1)));

    private void Spend(Faults left) => (_left, HasHadFault) = (left, true);

    private void ListSteps(List<Step<TransactionWorld>> steps, Message message)
    {
        Request request = message.Request;
        string name = $"{request.Verb} {request.Id.Transaction.Number}/{request.Id.Slot}";
        if (message.Response is { } response)
            steps.Add(new($"hears {response.Verdict} to {name}", (int)request.Sender!, 1, world => world.Deliver(message, response)));
        else
        {
            int slot = request.Id.Slot;
            foreach (Primary to in _primaries.Where(to => to.Shard == _owners[slot] || to.Shard == _formerOwners[slot]))
                steps.Add(new($"gets {name}", to.Index, to.IsReplaced ? 0.3 : 1, world => world.Deliver(message, to.Index)));
        }

        if (_left.Losses == 0 || request.Sender is not int sender) return;
        steps.Add(new($"gives up {name}", sender, 0.1, world =>
        {
            world.Spend(_left with { Losses = _left.Losses - 1 });
            if (message.Response is null) world._messages.Add(new Message(request with { Sender = null }, null));
            world.Deliver(message, Response.Unknown(""));
        }));
    }

    private void ListSteps(List<Step<TransactionWorld>> steps, Primary primary)
    {
        int index = primary.Index;
        if (primary.HasUncommitted) steps.Add(new("commits", index, 1, world => world._primaries[index].Commit()));
        foreach (OpenPart part in primary.Parts.All.Where(static part => part.Due != OpenPart.Never))
        {
            // What a node has inherited is due at once, and what nothing else can end will time out.
            (PartId id, bool isFree) = (part.Id, part.Due.Value == 0 || IsQuiet);
            if (!isFree && _left.Timeouts == 0) continue;
            steps.Add(new($"times out {id.Transaction.Number}/{id.Slot}", index, isFree ? 1 : 0.1, world =>
            {
                if (!isFree) world.Spend(_left with { Timeouts = _left.Timeouts - 1 });
                world._primaries[index].Rules.TimeOut(world._primaries[index].Parts.Find(id)!);
            }));
        }

        if (primary.IsReplaced) return;
        foreach (int kept in Enumerable.Range(0, _left.Failovers > 0 ? primary.Steps.Length + 1 : 0))
            steps.Add(new($"is replaced after {kept} steps", index, 0.05, world => world.Replace(world._primaries[index], kept)));
        if (primary.IsPaused) steps.Add(new("resumes", index, 0.3, world => world._primaries[index].IsPaused = false));
        else if (_left.Pauses > 0) steps.Add(new("pauses", index, 0.1, world => world.Pause(index)));
        if (_left.Shortages == 0) return;
        steps.Add(new("runs short", index, 0.02, world =>
        {
            world.Spend(_left with { Shortages = _left.Shortages - 1 });
            world._primaries[index].IsShort = true;
        }));
    }

    private void Deliver(Message message, int primary)
    {
        _messages.Remove(message);
        (Primary to, Request request) = (_primaries[primary], message.Request);
        to.Rules.Receive(request);
        if (request.Verb == Verb.Abort && to.Serves(request.Id.Slot) && to.Parts.Find(request.Id) is { HasLocks: true })
            Violation ??= "an aborted part keeps its locks";
    }

    private void Pause(int primary)
    {
        Spend(_left with { Pauses = _left.Pauses - 1 });
        _primaries[primary].IsPaused = true;
    }

    private void Deliver(Message message, Response response)
    {
        _messages.Remove(message);
        int sender = (int)message.Request.Sender!;
        if (sender >= Clients) _clients[sender - Clients].Attempt.Responded(message.Request, response);
        else _primaries[sender].Rules.Responded(message.Request, response);
    }

    // Nobody acts on the responses to Release and Abort.
    private void Send(Request request, int sender) =>
        _messages.Add(new Message(request with { Sender = request.Verb is Verb.Release or Verb.Abort ? null : sender }, null));

    private void Replace(Primary old, int kept)
    {
        Spend(_left with { Failovers = _left.Failovers - 1 });
        var successor = new Primary(this, _primaries.Count, old.Shard, old.Committed, new OpenParts { Disabled = _disabled })
        {
            Steps = old.Steps[..kept],
        };
        successor.Parts.Reset([.. successor.Latest.Records]);
        _primaries.Add(successor);
        old.Depose();
    }

    private void Move(int slot)
    {
        Spend(_left with { Moves = _left.Moves - 1 });
        Primary source = OwnerOf(slot);
        source.Commit();
        (_formerOwners[slot], _owners[slot]) = (_owners[slot], (_owners[slot] + 1) % _owners.Length);
        Primary target = OwnerOf(slot);
        target.Commit();
        target.Committed = target.Committed with { Writers = target.Committed.Writers.SetItem(slot, source.Committed.Writers[slot]) };
        target.SlotMask |= 1 << slot;
        source.SlotMask &= ~(1 << slot);
    }

    private int KeysOf(int transaction, int slot) => _plans[transaction][slot] switch
    {
        'A' or 'a' => KeyA,
        'B' or 'b' => KeyB,
        _ => KeyA | KeyB,
    };

    /// <summary>The bits that a transaction adds to the writers of a slot.</summary>
    private int WriteOf(int transaction, int slot) =>
        _plans[transaction][slot] is 'w' or 'A' or 'B' ? BothKeys << transaction & KeysOf(transaction, slot) : 0;

    /// <summary>A transaction has seen exactly these writers of its keys in a slot.</summary>
    private void Saw(int reader, int slot, int writers)
    {
        int keys = KeysOf(reader, slot);
        _after[reader] |= (writers & keys & KeyA) | (writers & keys) >> 4;
        foreach (Client other in _clients)
            if (other.Index != reader && (WriteOf(other.Index, slot) & keys & ~writers) != 0) other.Missed(reader);
    }

    private sealed record State(ImmutableArray<int> Writers, ImmutableArray<TransactionRecord> Records)
    {
        /// <summary>The part that this step has run, with the writers that it has found.</summary>
        public (int Transaction, int Slot, int Found)? Ran { get; init; }

        public Digest AddTo(Digest digest) => Writers.Aggregate(digest, static (all, writers) => all.And(writers))
            .And(Sum(Records, static record => Of(record.Id))).And(Ran?.Found ?? -1);
    }

    private sealed record Message(Request Request, Response? Response)
    {
        public Digest Digest => And(Of(Request).And((int?)Response?.Verdict ?? -1), Response?.Results ?? []);
    }

    private sealed class Primary(TransactionWorld world, int index, int shard, State committed, OpenParts parts) : IShardData, IShardLinks
    {
        public int Index => index;

        public int Shard => shard;

        public OpenParts Parts => parts;

        public Participant Rules => field ??= new Participant(parts, this, this);

        public State Committed { get; set; } = committed;

        public ImmutableArray<State> Steps { get; set; } = [];

        public State Latest => Steps.IsEmpty ? Committed : Steps[^1];

        public int SlotMask { get; set; } = world._owners.Select((owner, slot) => owner == shard ? 1 << slot : 0).Sum();

        public bool IsReplaced { get; private set; }

        public bool IsShort { get; set; }

        public bool HasUncommitted => !IsReplaced && Steps.Length + Held.Length + Awaited.Length > 0;

        public StepTime Now => new(0, 1000);

        public bool IsPaused { get; set; }

        public bool CanWrite => !IsPaused;

        private ImmutableArray<Message> Held { get; set; } = [];

        private ImmutableArray<PartId> Awaited { get; set; } = [];

        public bool Serves(int slot) => (SlotMask >> slot & 1) != 0;

        public bool IsLeaving(int slot) => false;

        public bool ExpiresBetween(Part part, UnixMs earlier, UnixMs later) => false;

        public Response? Check(ref Part part, UnixMs time, bool storesRecord) => IsShort && part.Writes ? Response.Refused("OOM") : null;

        public byte[] Run(Part part, UnixMs time, RecordChange? change)
        {
            if (part.Work.Bytes.Span is not [var transaction]) return [];
            int found = Latest.Writers[part.Slot];
            ImmutableArray<int> writers = Latest.Writers.SetItem(part.Slot, found | world.WriteOf(transaction, part.Slot));
            if (part.Writes) Append(new State(writers, With(change)) { Ran = (transaction, part.Slot, found) });
            return [(byte)found];
        }

        public void Store(RecordChange change) => Append(new State(Latest.Writers, With(change)));

        public void Send(Request request) => world.Send(request, index);

        public void Respond(Request request, Response response, bool onceReplicated)
        {
            if (request.Sender is null) return;
            if (onceReplicated && !IsReplaced) Held = Held.Add(new Message(request, response));
            else world._messages.Add(new Message(request, onceReplicated ? Response.Unknown("") : response));
        }

        public void AwaitReplication(PartId id) => Awaited = IsReplaced ? [] : Awaited.Add(id);

        public void Commit()
        {
            foreach (State step in Steps)
            {
                if (step.Ran is not var (transaction, slot, found)) continue;
                if ((found & world.WriteOf(transaction, slot)) != 0) world.Violation ??= "a part has run twice";
                world._clients[transaction].TookEffect();
                world.Saw(transaction, slot, found);
            }

            world._messages.AddRange(Held);
            foreach (PartId id in Awaited) Rules.Replicated(id, hasPassed: true);
            (Committed, Steps, Held, Awaited) = (Latest with { Ran = null }, [], [], []);
        }

        public void Depose()
        {
            world._messages.AddRange(Held.Select(static message => message with { Response = Response.Unknown("") }));
            (IsReplaced, Committed, Steps, Held, Awaited) = (true, Latest with { Ran = null }, [], [], []);
        }

        public Digest AddTo(Digest digest) => Steps.Aggregate(Committed.AddTo(digest), static (all, step) => step.AddTo(all))
            .And(shard).And(SlotMask).And(IsShort).And(IsPaused).And(Sum(Held, static message => message.Digest)).And(Sum(Awaited, Of))
            .And(Sum(parts.All, part => And(Of(part.Id), part.Results).And((int)part.Stage).And(part.Due.Value).And(part.CommitsUnderWay)
                .And(part.Awaited.Sum(static slot => 1 << slot)).And(Of(part.Request).Value)
                .And(part.Stage == Stage.Waiting ? parts.All.Count(other => other.Claim?.Order < part.Claim!.Order) : -1)));

        public Primary Copy(TransactionWorld other) => new(other, index, shard, Committed, parts.Copy())
        {
            Steps = Steps,
            SlotMask = SlotMask,
            IsReplaced = IsReplaced,
            IsShort = IsShort,
            IsPaused = IsPaused,
            Held = Held,
            Awaited = Awaited,
        };

        private ImmutableArray<TransactionRecord> With(RecordChange? change) => change is not { } known ? Latest.Records
            : known.Record is { } record ? Latest.Records.Add(record) : Latest.Records.RemoveAll(old => old.Id == known.Id);

        private void Append(State step)
        {
            if (IsPaused) world.Violation ??= "a paused primary has written";
            if (IsReplaced) Committed = step with { Ran = null };
            else Steps = Steps.Add(step);
        }
    }

    private sealed class Client(TransactionWorld world, int index) : IClientNode
    {
        private byte[][] _read = [];

        // The transactions that come before this one if it takes effect: they had ended when it began, or have missed its writes.
        private int _earlier;
        private bool _hasEffect, _isPredecessor;

        public int Index => index;

        public Attempt Attempt { get; private set; } = null!;

        public bool HasBegun => Attempt is not null;

        public Verdict? Outcome { get; private set; }

        private string Plan => world._plans[index];

        private int[] Used => Slots('r', 'w', 'a', 'b', 'A', 'B', '_');

        private int Preferred => Plan.Contains('$') ? Used.Length - 1 : 0;

        private PartId? Predecessor => Plan.Contains('[') || Plan.Contains(']')
            ? new PartId(new TransactionId(1, index), Plan.Contains('[') ? Used[0] : Used[^1])
            : null;

        public int[] Slots(params char[] uses) => [.. Enumerable.Range(0, Plan.Length).Where(slot => uses.Contains(Plan[slot]))];

        public void Begin()
        {
            foreach (Client other in world._clients.Where(static other => other.Outcome == Verdict.Yes)) Missed(other.Index);
            if (Predecessor is { } first)
            {
                (Attempt, _isPredecessor) = (new Attempt(this, first.Transaction, waitMs: 1) { StepTimeoutMs = 1_000 }, true);
                Attempt.Lock(Array.FindAll(PartsOf(isLast: false), part => part.Slot == first.Slot));
                return;
            }

            Attempt = new Attempt(this, new TransactionId(0, index), waitMs: Plan.Contains('!') ? 1 : 0) { StepTimeoutMs = 1_000 };
            if (Plan.Contains('~')) Attempt.Lock(PartsOf(isLast: false), skipsBusyLocks: true);
            else if (!Plan.Contains('?') && Attempt.MaySkipLock(PartsOf(isLast: true))) Finish();
            else Attempt.Lock(PartsOf(isLast: false));
        }

        public void Send(Request request) => world.Send(request with
        {
            AwaitsCommit = request.SkipsBusyLocks && Plan.Contains('$') && request.Id.Slot == Used[^1],
            Predecessor = request.Verb == Verb.Lock && !_isPredecessor && request.Id.Slot == Predecessor?.Slot ? Predecessor : null,
        }, Clients + index);

        public void HasRead(byte[][] results)
        {
            if (_isPredecessor)
            {
                _read = results;
                TakeOver(Attempt);
                return;
            }

            // A successor uses what its predecessor has read.
            if (Predecessor is not null) results = Plan.Contains('[') ? [_read[0], .. results[1..]] : [.. results[..^1], _read[0]];
            _read = results;
            if (Plan.Contains('~')) FinishGranted();
            else Finish();
        }

        public void Ended(Response outcome)
        {
            Outcome = outcome.Verdict;
            if (world.HasUncommitted(index, Used, outcome.Results)) world.Violation ??= "an outcome has a result that is not committed";
            if (Outcome != Verdict.Yes) return;
            TookEffect();
            Saw(outcome.Results);
        }

        public void Missed(int other)
        {
            _earlier |= 1 << other;
            if (_hasEffect) world._after[index] |= _earlier;
        }

        public void TookEffect()
        {
            _hasEffect = true;
            world._after[index] |= _earlier;
            Saw(_read);
        }

        public Digest AddTo(Digest digest) => !HasBegun ? digest.And(-1).And(_earlier)
            : And(And(digest, _read), Attempt.Results).And((int?)Attempt.Step ?? -1).And((int?)Outcome ?? -1)
                .And(_earlier).And(_hasEffect).And(_isPredecessor);

        public Client Copy(TransactionWorld other)
        {
            var copy = new Client(other, index) { _read = _read, _earlier = _earlier, _hasEffect = _hasEffect, Outcome = Outcome };
            (copy.Attempt, copy._isPredecessor) = (Attempt?.Copy(copy)!, _isPredecessor);
            return copy;
        }

        private void TakeOver(Attempt former)
        {
            (Attempt, _isPredecessor) = (new Attempt(this, new TransactionId(0, index), waitMs: 0) { StepTimeoutMs = 1_000 }, false);
            Attempt.Lock(PartsOf(isLast: false));
            former.Cancel();
        }

        private void Finish() => Attempt.Finish(PartsOf(isLast: true), Preferred);

        private void FinishGranted()
        {
            (Part[] parts, char[] plan) = (PartsOf(isLast: true), Plan.ToCharArray());
            for (int i = 0; i < parts.Length; i++)
            {
                LockSet granted = LockSet.Decode(_read[i])!;
                if (granted.Covers(parts[i].Locks[0].Resource, parts[i].Writes)) continue;
                (parts[i], plan[granted.Slot]) = (new Part(granted, new Work(default), Writes: false), '_');
            }

            world._plans = [.. world._plans[..index], new string(plan), .. world._plans[(index + 1)..]];
            Attempt.Finish(parts, Preferred);
        }

        private void Saw(byte[][] results)
        {
            foreach ((int slot, byte[] result) in Used.Zip(results))
                if (result is [var writers]) world.Saw(index, slot, writers);
        }

        private Part[] PartsOf(bool isLast)
        {
            var work = new Work(isLast || Plan.Contains('?') ? new[] { (byte)index } : []);
            return Array.ConvertAll(Used, slot =>
            {
                (var locks, bool writes) = (new LockSet.Builder(), world.WriteOf(index, slot) != 0);
                var key = Resource.OfKey(slot, [(byte)world.KeysOf(index, slot)]);
                locks.Add(Plan[slot] is 'r' or 'w' ? Resource.OfSlot(slot) : key, writes);
                return new Part(locks.Build(), work, writes && isLast);
            });
        }
    }
}
