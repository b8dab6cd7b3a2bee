// A part has, for each source:   stopped?  rows seen  [profile]  chunk …  an empty chunk
using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search.Aggregation;

/// <summary>The work of one shard: its matches pass the first stage, and what that has collected is packed for the coordinator.</summary>
public sealed class AggregateRun(PipelineRequest request, SearchIndex index, SearchScope scope, TextStatistics? whole, Account account)
    : IDisposable
{
    private const int RowsPerUnit = 8, ChunkBytes = 4096, UnitsPerChunk = 64;

    private readonly FieldWriter _part = new(), _chunk = new();
    private readonly List<Collector> _kept = [];
    private (Matches Matches, DocumentRow Row, Collector Collector)? _scan;
    private IEnumerator<Value[]>? _unpacked;
    private ColumnGrouper? _columns;
    private int _source, _position;
    private long _version;
    private bool _isStopped, _isHandedOver, _hasUpdated;

    /// <summary>Whether this is the only shard, on the coordinator. It then hands its collectors over instead of packing them.</summary>
    public bool IsAlone { get; init; }

    public string? Error => account.Error;

    /// <summary>Returns true when the part is ready, or after an error.</summary>
    public bool Step(ref SliceBudget budget)
    {
        for (; Error is null && _source < request.Sources.Length; _source++)
        {
            if (_unpacked is null && !Scan(request.Sources[_source], ref budget)) return Error is not null;
            if (!Pack(_unpacked!, ref budget)) return Error is not null;
            _unpacked = null;
        }

        return true;
    }

    /// <summary>The next steps finish with the rows that there are.</summary>
    public void Stop() => _isStopped = true;

    public byte[] ToBytes()
    {
        account.Dispose();
        return _part.Take();
    }

    /// <summary>Ends a run that <see cref="IsAlone"/>. Its account goes with its rows.</summary>
    public AggregateMerge HandOver(AggregateMemory memory)
    {
        var merge = new AggregateMerge(request, memory, account, [.. _kept]);
        Invariant.That(IsAlone && merge.Add(_part.Take()));
        _isHandedOver = true;
        return merge;
    }

    public void Dispose()
    {
        _scan?.Matches.Dispose();
        _scan = null;
        if (!_isHandedOver) account.Dispose();
    }

    private bool Scan(Source source, ref SliceBudget budget)
    {
        if (index.IsDropped) account.Fail("ERR the index was dropped during the query");
        if (Error is not null) return false;
        (Matches matches, DocumentRow row, Collector collector) = _scan ??= Begin(source);
        if (!index.Settle(ref budget)) return false;
        // Steps can be costly, so a slice may end within a batch, whose other documents may have stopped matching since.
        if (_version != index.Version && _position < matches.Documents.Length) matches.Repeat(matches.Documents[_position]);
        (_version, _hasUpdated) = (index.Version, false);
        while (!_isStopped)
        {
            if (!PassBatch(matches, source.Stage, row, collector, ref budget)) return false;
            _position = 0;
            if (!matches.Next(ref budget)) break;
            if (budget.IsSpent && matches.Documents.IsEmpty) return false;
        }

        account.Fail(matches.Error);
        _part.Number(_isStopped ? 1 : 0);
        _part.Number(IsAlone ? 0 : collector.Seen);
        if (request.Options.Profiles) matches.Profile().Write(_part);
        matches.Dispose();
        if (IsAlone) _kept.Add(collector);
        (_scan, _position, _unpacked) = (null, 0, (IsAlone ? [] : collector.Parts()).GetEnumerator());
        return Error is null;
    }

    private (Matches, DocumentRow, Collector) Begin(Source source)
    {
        var matches = new Matches(index, source.Query, scope, source.Scores ? whole : null, source.Scores);
        var row = new DocumentRow(account, [.. source.Stage.Columns], index, matches) { Options = request.Options };
        Collector collector = source.Stage.NewCollector(account);
        _columns = ColumnGrouper.Of(index, source.Stage, collector, account);
        return (matches, row, collector);
    }

    private bool PassBatch(Matches matches, Stage stage, DocumentRow row, Collector collector, ref SliceBudget budget)
    {
        ReadOnlySpan<int> documents = matches.Documents;
        while (_columns is not null && _position < documents.Length)
        {
            int count = Math.Min(ColumnGrouper.BatchRows, documents.Length - _position);
            _columns.Add(documents.Slice(_position, count));
            _position += count;
            if (Error is not null || !budget.Spend(1 + count / RowsPerUnit)) return false;
        }

        // No key changes within this call, so the entries stay valid.
        Span<EntryRef> entries = stackalloc EntryRef[BlockFetch.MaxCount];
        for (int fetchedEnd = 0; _position < documents.Length;)
        {
            if (row.HasReadKey && _position % BlockFetch.MaxCount == 0)
            {
                row.Fetch(documents[_position..], entries);
                fetchedEnd = _position + BlockFetch.MaxCount;
            }

            int document = documents[_position];
            if (matches.IsOutdated(document)) return TryUpdate(matches, document, ref budget);
            row.MoveTo(document, _position, _position < fetchedEnd ? entries[_position % BlockFetch.MaxCount] : default);
            _position++;
            stage.Pass(row, collector);
            int units = row.ExtraUnits + (_position % RowsPerUnit == 1 ? 1 : 0);
            if (Error is not null || (units > 0 && !budget.Spend(units))) return false;
        }

        return true;
    }

    // Ends the batch. The next one begins with the document if that still matches, and no write comes between them unless it is large.
    private bool TryUpdate(Matches matches, int document, ref SliceBudget budget)
    {
        if (budget.IsSpent && _hasUpdated) return false;
        matches.Update(document, ref budget);
        matches.Repeat(document);
        return _hasUpdated = true;
    }

    private bool Pack(IEnumerator<Value[]> parts, ref SliceBudget budget)
    {
        do
        {
            while (Error is null && _chunk.Length < ChunkBytes && parts.MoveNext())
            {
                Value part = Value.ListOf(parts.Current);
                if (_part.Length + part.Bytes > SearchLimits.ResultBytes) account.Fail("ERR the rows of a shard have more than 512 MB");
                else part.Pack(_chunk);
            }

            byte[] chunk = _chunk.Take();
            account.Charge(chunk.Length);
            _part.Bytes(chunk);
            if (chunk.Length == 0) return true;
        }
        while (budget.Spend(UnitsPerChunk));
        return false;
    }
}
