// The copy that one primary of a standby gets from this one:
//
//   a batch of slots, with one stamp ─▶ walks ─▶ page ─▶ a worker encodes and packs it ─▶ ready pieces ─▶ commit point ─▶ response
//
// It works a window ahead of the requests. No change is kept for it, since the standby pulls those from the log afterwards. It ends before
// the first slot that this shard does not have: the next request goes to that one's owner.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Keyspace;
using Hexad.Migration;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Structures;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

internal sealed class CopyExport(NodeState node, ServingModule serving, CopyExports exports, ShardLog log, CopyRequest first) : IDisposable
{
    /// <summary>After this time, a request gets the pieces that there are, if any.</summary>
    public const int PatienceMs = 500;

    // The walks of a standby that hangs would keep old values, and delay snapshots.
    private const int AbandonedMs = 20_000;

    private const long WindowBytes = 8L << 20;
    private const int MaxEncoding = 16;

    private readonly ExportedValues _values = new(RdbForm.Newest, node.Databases.Eviction.IsLfu, new PartSizes(), default);
    private readonly CommandEncoder _commands = new();
    private readonly Stack<SnapshotPage> _spare = [];
    private readonly List<byte[]> _ready = [];
    private SlotRanges _notBegun = first.Missing;
    private CopyBatch? _batch;
    private SnapshotPage? _page;
    private SlicedJob? _job;
    private bool _hasPiece, _isDisposed;
    private int _encodingCount;
    private long _waitingBytes;
    private string? _fault;

    // The request that waits, and the last response: a standby that has lost it with its connection gets it again.
    private IncomingRpc? _rpc;
    private (long AskedWith, long Token, byte[] Bytes) _last = (-1, first.Token, []);
    private MonotonicMs _askedAt = node.Now.Monotonic;

    public ShardLog Log => log;

    public long Era => first.Era;

    public bool IsAbandoned => node.Now.Monotonic - _askedAt > AbandonedMs;

    public bool DelaysSnapshots => _batch is { } batch && batch.Walks.Any(static walk => !walk.GivesWay);

    private bool HasSlots => _batch is not null || (_notBegun.Ranges is [{ First: var slot }, ..] && exports.Has(log, slot));

    private bool HasRoom => _waitingBytes < WindowBytes && _encodingCount < MaxEncoding;

    /// <summary>Whether the standby has all that was sent before the last response.</summary>
    public bool Continues(CopyRequest request) =>
        request.Token != 0 && (request.Token == _last.Token || request.Token == _last.AskedWith) && _fault is null;

    public void Take(IncomingRpc rpc, long token)
    {
        _rpc?.Refuse();
        (_rpc, _askedAt) = (token == _last.AskedWith ? null : rpc, node.Now.Monotonic);
        if (_rpc is null) rpc.Respond(_last.Bytes);
        else _last = (-1, token, []);
        Advance();
    }

    /// <summary>Responds when the window is full, or nothing more will come soon.</summary>
    public void RespondIfDue()
    {
        if (_rpc is { IsCancelled: true }) _rpc = null;
        bool isAll = _encodingCount == 0 && (!HasSlots || !HasRoom);
        if (_rpc is not { } rpc || (!isAll && node.Now.Monotonic - _askedAt < PatienceMs)) return;
        _rpc = null;
        if (_fault is not null)
        {
            rpc.Fail($"TRYAGAIN The copy has failed: {_fault}");
            return;
        }

        long token = 1 + node.SeededRandom.Below(ChangesModule.MaxStamp);
        FieldWriter fields = new FieldWriter().Number(token);
        foreach (byte[] piece in _ready) fields.RawPiece(piece);
        _ready.Clear();
        (_last, _waitingBytes) = ((_last.Token, token, fields.ToArray()), 0);
        rpc.Respond(_last.Bytes);
        Advance();
    }

    public void Dispose()
    {
        _isDisposed = true;
        _rpc?.Refuse();
        foreach (SnapshotWalk walk in _batch?.Walks ?? []) walk.Cancel();
        if (_encodingCount == 0) _values.Dispose();
    }

    private void Advance()
    {
        if (HasSlots && HasRoom) serving.Background.SlotMoves.Wake(_job ??= Copy);
        RespondIfDue();
    }

    private JobState Copy(ref SliceBudget budget)
    {
        while (!_isDisposed && _fault is null && HasSlots && HasRoom)
        {
            if (budget.IsSpent) return JobState.HasMore;
            if (_batch is { } batch) Fill(batch, ref budget);
            else if ((_batch = exports.TryBegin(this, _notBegun)) is null) return JobState.Waits;
            else (_notBegun, _hasPiece) = (_notBegun.Without(_batch.Slots), false);
        }

        return JobState.Done;
    }

    // A page can have the keys of several slots, and take several steps to fill.
    private void Fill(CopyBatch batch, ref SliceBudget budget)
    {
        SnapshotPage page = _page ??= _spare.TryPop(out SnapshotPage? spare) ? spare : new SnapshotPage();
        if (batch.Walks.TryPeek(out SnapshotWalk? walk))
        {
            if (!walk.Fill(page, SnapshotPage.SmallBytes, ref budget)) return;
            if (walk.IsFinished) batch.Walks.Dequeue();
            if (walk.IsFinished && batch.Walks.Count > 0 && page.Length < SnapshotPage.SmallBytes) return;
        }

        var piece = new CopyPiece(batch.Slots, batch.Stamp, !_hasPiece, batch.Walks.Count == 0, 0, _hasPiece ? [] : batch.Definitions);
        (_page, _hasPiece, _batch) = (null, true, piece.IsLast ? null : batch);
        _encodingCount++;
        node.Host.Compute(Worker.Compute, () => Encode(piece, page), result => Encoded(page, result));
    }

    // On the worker, which alone touches the values and the commands.
    private (byte[] Packed, int Length, string? Fault) Encode(CopyPiece piece, SnapshotPage page)
    {
        int keyCount = 0;
        foreach (SnapshotRecord record in page)
            if (record is { IsLast: true, IsRehearsal: false }) keyCount++;
        _commands.Clear();
        _commands.AddEncoded(piece.Commands.Span);
        _values.Add(page, readsParts: true, maxWholeBytes: long.MaxValue, _commands);
        return (CopyPieces.Encode(piece with { KeyCount = keyCount, Commands = _commands.Memory }), _commands.Length, _values.Fault);
    }

    private void Encoded(SnapshotPage page, (byte[] Packed, int Length, string? Fault) result)
    {
        _encodingCount--;
        if (_isDisposed)
        {
            if (_encodingCount == 0) _values.Dispose();
            return;
        }

        page.Clear();
        if (page.Capacity <= 2 * SnapshotPage.SmallBytes) _spare.Push(page);
        _ready.Add(result.Packed);
        (_waitingBytes, _fault) = (_waitingBytes + Math.Max(result.Length, result.Packed.Length), result.Fault);
        Advance();
    }
}
