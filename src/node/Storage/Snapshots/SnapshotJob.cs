// One snapshot of all databases on its way to its targets.
//
//   walk ─▶ page (raw copies) ─▶ worker encodes ─▶ bytes ─▶ every target: a file, replicas
//
// The walk is a job of the background scheduler, and a page can take several of its steps. Few pages are on their way, so a snapshot needs
// a fixed amount of memory besides the old values that the walk holds. Pages come back once in an iteration, so a long step may have more.
// The walk pauses while a target is full; what it holds meanwhile is bounded by dropping that target.
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Persistence.Rdb;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;

namespace Hexad.Storage;

/// <summary>Takes the bytes of a snapshot.</summary>
public interface ISnapshotTarget
{
    /// <summary>Whether the walk should pause, because the target is slower.</summary>
    bool IsFull { get; }

    /// <summary>The bytes that it has taken and not passed on yet.</summary>
    long WaitingBytes { get; }

    /// <summary>Whether it does not want the rest any more.</summary>
    bool IsGone { get; }

    /// <summary>The next bytes. They are valid while they count among <see cref="WaitingBytes"/>, and it is not gone.</summary>
    void Take(ReadOnlyMemory<byte> bytes);

    /// <summary>The snapshot is complete.</summary>
    void Complete();

    /// <summary>There will be no more: the snapshot is worth nothing.</summary>
    void Abort(string why);
}

/// <summary>Encodes the pages of a snapshot: one call at a time, on any thread.</summary>
internal interface ISnapshotEncoder
{
    /// <summary>Why it cannot encode the pages that it has got; null if it can.</summary>
    string? Fault => null;

    /// <summary>Encodes the keys of a page.</summary>
    void Page(SnapshotPage page);

    /// <summary>Encodes a part of an index, after the last page.</summary>
    void Image(SearchRecord record) => Invariant.Unreachable("only RDB files have indexes");

    /// <summary>Encodes the end.</summary>
    void End();

    /// <summary>Returns what has been encoded since the last call: see <see cref="SnapshotBuffers.Copy"/>.</summary>
    ArraySegment<byte> Take(byte[] free);
}

/// <summary>A target that sends the snapshot to one or more replicas, and may be at it after the last byte has been taken.</summary>
public interface IReplicaTransfer : ISnapshotTarget
{
    /// <summary>The output of a session has run empty, or it has ended.</summary>
    void Changed(Session session);
}

/// <summary>One snapshot.</summary>
internal sealed class SnapshotJob
{
    private const int MinInFlight = 4;
    private const long InFlightBytesPerUs = 1024, MaxInFlightBytes = 16L << 20;
    private const string NoMemory = "there is not enough memory";
    private readonly NodeState _node;
    private readonly ServingModule _serving;
    private readonly SnapshotWalk? _walk;
    private readonly Encoding _encoding;
    private readonly List<ISnapshotTarget> _targets = [];
    private readonly Action<SnapshotJob> _whenOver;
    private readonly Stack<SnapshotPage> _free = new();
    private readonly List<SnapshotPage> _pages = [];
    private readonly SnapshotBuffers _buffers = new();
    private readonly SlicedJob _step;
    private SnapshotPage? _filling;
    private int _onTheWay;
    private long _bytesOnTheWay;
    private bool _ending;
    private bool _hasAllKeys;

    /// <param name="node">The node.</param>
    /// <param name="walk">The walk over all databases, or null for a snapshot without keys.</param>
    /// <param name="encoder">Encodes what the walk returns.</param>
    /// <param name="targets">Who gets it.</param>
    /// <param name="whenOver">Called when it has ended, well or not.</param>
    public SnapshotJob(
        NodeState node, ServingModule serving, SnapshotWalk? walk, ISnapshotEncoder encoder, IEnumerable<ISnapshotTarget> targets,
        Action<SnapshotJob> whenOver)
    {
        _node = node;
        _serving = serving;
        _whenOver = whenOver;
        _targets.AddRange(targets);
        StartedAt = node.Now.Monotonic;
        (_walk, _encoding, _step) = (walk, new Encoding(encoder), Step);
    }

    /// <summary>The parts of indexes that follow the keys. Each takes the place of a page.</summary>
    public IEnumerator<SearchRecord>? Images { get; init; }

    /// <summary>When it began.</summary>
    public MonotonicMs StartedAt { get; }

    /// <summary>Whether it is over, well or not.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Whether it waits for <c>rdb-key-save-delay</c>, for tests that need a snapshot to last.</summary>
    public bool IsDelayed => _node.Options.RdbKeySaveDelayUs > 0 && _node.Now.Monotonic < DelayedUntil;

    /// <summary>When that delay ends.</summary>
    public MonotonicMs DelayedUntil { get; private set; }

    /// <summary>How many keys it has, and how many of them are done.</summary>
    public (long Done, long All) Progress => (_walk?.KeysDone ?? 0, _walk?.KeyCount ?? 0);

    /// <summary>The memory that it takes: its pages, the buffers for its targets, and the old values of all walks.</summary>
    public long UsedBytes
    {
        get
        {
            long bytes = Math.Max(WaitingBytes(), _buffers.KeptBytes);
            foreach (SnapshotPage page in _pages) bytes += page.Capacity;
            return bytes + _node.Databases.SnapshotHeldBytes;
        }
    }

    /// <summary>The most that <see cref="UsedBytes"/> has been.</summary>
    public long PeakBytes { get; private set; }

    /// <summary>Sees that it goes on if it can: it is new, or what it has waited for may have changed.</summary>
    public void Advance()
    {
        if (IsOver) return;
        DropGone();
        if (_targets.Count == 0)
        {
            Finish();
            return;
        }

        if (MayMakePage(MaxInFlightBytes)) _serving.Background.Snapshots.Wake(_step);
        PeakBytes = Math.Max(PeakBytes, UsedBytes);
        long heldBytes = _walk?.HeldBytes ?? 0;
        if (IsTooMuch(4 * heldBytes)) _serving.Background.Snapshots.Hurry();
        if (IsTooMuch(heldBytes)) DropSlowest();
    }

    /// <summary>Gives the snapshot up.</summary>
    public void Cancel(string why)
    {
        if (IsOver) return;
        foreach (ISnapshotTarget target in _targets) target.Abort(why);
        _targets.Clear();
        Finish();
    }

    // Beside the data itself: half as much again, and never less than what a slow replica may cost anyway.
    private long MaxHeldBytes => Math.Max(
        Math.Max(64L << 20, _node.Databases.UsedBytes / 2),
        (long)Math.Min(_node.Options.ClientOutputBufferLimits.Replica.HardBytes, long.MaxValue));

    private bool IsTooMuch(long heldBytes) => heldBytes > MaxHeldBytes || _serving.Buffers.IsExceededBy(heldBytes);

    private bool MayMakePage(long maxBytes) =>
        !IsOver && (_onTheWay < MinInFlight || (!_hasAllKeys && _bytesOnTheWay < maxBytes)) && !_ending && !AnyFull() && !IsDelayed;

    private JobState Step(ref SliceBudget budget)
    {
        long maxBytes = Math.Min(MaxInFlightBytes, _serving.Background.StepUs * InFlightBytesPerUs);
        while (MayMakePage(maxBytes))
        {
            if (budget.IsSpent) return JobState.HasMore;
            if (_hasAllKeys) EncodeRest(ref budget);
            else if (!TryWalk(ref budget)) Cancel(NoMemory);
        }

        return JobState.Done;
    }

    // Fills a page, and passes it on if it is complete. Returns false if there is no memory for it.
    private bool TryWalk(ref SliceBudget budget)
    {
        try
        {
            if (_filling is null && !_free.TryPop(out _filling)) _pages.Add(_filling = new SnapshotPage());
            if (_walk?.Fill(_filling, SnapshotPage.SmallBytes, ref budget) == false) return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }

        (SnapshotPage page, _filling) = (_filling, null);
        _hasAllKeys = _walk is not { IsFinished: false };
        DelayedUntil = _node.Now.Monotonic + (long)page.Count * _node.Options.RdbKeySaveDelayUs / 1000;
        Encode(page, null);
        return true;
    }

    // The next part of an index, or the end.
    private void EncodeRest(ref SliceBudget budget)
    {
        const int UnitsPerImage = 1024;
        SearchRecord? image = Images?.MoveNext() == true ? Images.Current : null;
        _ending = image is null;
        budget.Spend(UnitsPerImage);
        Encode(null, image);
    }

    private void Encode(SnapshotPage? page, SearchRecord? image)
    {
        _onTheWay++;
        _bytesOnTheWay += page?.Capacity ?? 0;
        _node.Host.Submit(new EncodeWork(_encoding, page, image, _buffers.TakeFree(WaitingBytes()))
        {
            Worker = Worker.Compute,
            WhenDone = work => Encoded((EncodeWork)work),
        });
    }

    private void Encoded(EncodeWork work)
    {
        _onTheWay--;
        _bytesOnTheWay -= work.Page?.Capacity ?? 0;
        work.Page?.Clear();
        if (work.Page is { } page) _free.Push(page);
        if (work.Fault is { } fault) Cancel(fault);
        if (IsOver) return;
        DropGone();
        if (work.Result.Count > 0)
            foreach (ISnapshotTarget target in _targets) target.Take(work.Result);
        _buffers.Lend(work.Result);
        if (_ending && _onTheWay == 0)
        {
            foreach (ISnapshotTarget target in _targets) target.Complete();
            Finish();
            return;
        }

        Advance();
    }

    private long WaitingBytes()
    {
        long bytes = 0;
        foreach (ISnapshotTarget target in _targets) bytes = Math.Max(bytes, target.WaitingBytes);
        return bytes;
    }

    private bool AnyFull()
    {
        foreach (ISnapshotTarget target in _targets)
            if (target.IsFull) return true;
        return false;
    }

    private void DropGone() => _targets.RemoveAll(static target => target.IsGone);

    private void DropSlowest()
    {
        const string Why = "the receiver is too slow, and the values that are kept for it use too much memory";
        if (!AnyFull())
        {
            // Nobody keeps us from it: the data changes faster than it can be encoded.
            Cancel("the data changes too fast, and the old values that are kept until they are saved use too much memory");
            return;
        }

        foreach (ISnapshotTarget target in _targets)
            if (target.IsFull) target.Abort(Why);
        _targets.RemoveAll(static target => target.IsFull || target.IsGone);
        Advance();
    }

    private void Finish()
    {
        if (IsOver) return;
        IsOver = true;
        _walk?.Cancel();
        Images?.Dispose();
        _whenOver(this);
    }

    /// <summary>The encoder, for the worker. After a fault it is in no state to take the pages that are on their way.</summary>
    private sealed class Encoding(ISnapshotEncoder encoder)
    {
        public string? Fault { get; private set; }

        public ArraySegment<byte> Encode(SnapshotPage? page, SearchRecord? image, byte[] free)
        {
            if (Fault is not null) return default;
            try
            {
                if (image is not null) encoder.Image(image);
                else if (page is null) encoder.End();
                else encoder.Page(page);
                Fault = encoder.Fault;
                return encoder.Take(free);
            }
            catch (OutOfMemoryException)
            {
                Fault = NoMemory;
                return default;
            }
        }
    }

    /// <summary>Encodes a page or a part of an index, or without either the end of the file.</summary>
    private sealed class EncodeWork(Encoding encoding, SnapshotPage? page, SearchRecord? image, byte[] free) : Computation
    {
        public SnapshotPage? Page => page;

        public ArraySegment<byte> Result { get; private set; }

        public string? Fault { get; private set; }

        public override void Run() => (Result, Fault) = (encoding.Encode(page, image, free), encoding.Fault);
    }
}
