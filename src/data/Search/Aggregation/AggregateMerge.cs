using System;
using System.Collections.Generic;
using Hexad.Structures;
using Hexad.Wire;

namespace Hexad.Search.Aggregation;

/// <summary>The work of the coordinator: it merges the parts of the shards, and runs the remaining stages.</summary>
public sealed class AggregateMerge : IDisposable
{
    private const int UnitsPerChunk = 64, UnitsPerYield = 8;

    private readonly PipelineRequest _request;
    private readonly AggregateMemory _memory;
    private readonly Account _account;
    private readonly Collector[] _collectors;
    private readonly Queue<(Collector Collector, byte[] Bytes)> _chunks = [];
    private readonly IEnumerator<int> _work;

    public AggregateMerge(PipelineRequest request, AggregateMemory memory, ulong seed) : this(request, memory, new(memory, seed), null)
    {
    }

    internal AggregateMerge(PipelineRequest request, AggregateMemory memory, Account account, Collector[]? collectors)
    {
        (_request, _memory, _account) = (request, memory, account);
        _collectors = collectors ?? Array.ConvertAll(request.Sources, source => source.Stage.NewCollector(_account));
        _work = Work().GetEnumerator();
    }

    public string? Error => _account.Error;

    /// <summary>One result, or one for each cursor of FT.HYBRID. Those that are still here are disposed with this object.</summary>
    public List<AggregateResult> Results { get; } = [];

    public List<QueryProfile> Profiles { get; } = [];

    /// <summary>For each source that a timeout has cut short on some shard, a warning.</summary>
    public SortedSet<string> Warnings { get; } = new(StringComparer.Ordinal);

    /// <summary>Takes what an <see cref="AggregateRun"/> has made. Returns false if it is malformed.</summary>
    public bool Add(ReadOnlySpan<byte> part)
    {
        var from = new FieldReader(part);
        for (int i = 0; i < _collectors.Length; i++)
        {
            if (from.Number() != 0) Warnings.Add("Timeout limit was reached" + (_request.Sources[i].Name is { } name ? $" ({name})" : ""));
            _collectors[i].Seen += from.UpTo(int.MaxValue);
            if (_request.Options.Profiles) Profiles.Add(QueryProfile.Read(ref from));
            while (from.Bytes() is { IsEmpty: false } chunk)
            {
                _account.Charge(chunk.Length);
                _chunks.Enqueue((_collectors[i], chunk.ToArray()));
            }
        }

        return from.IsComplete;
    }

    /// <summary>Returns true when the results are there, or an error.</summary>
    public bool Step(ref SliceBudget budget)
    {
        while (Error is null && _work.MoveNext())
        {
            if (!budget.Spend(_work.Current)) return false;
        }

        return true;
    }

    public void Dispose()
    {
        _work.Dispose();
        _account.Dispose();
        Results.ForEach(static result => result.Dispose());
    }

    private static bool Merge(Collector collector, byte[] chunk)
    {
        var from = new FieldReader(chunk);
        while (from.HasMore)
        {
            if (Value.Unpack(ref from) is not { IsList: true } part || !collector.Merge(part.Items)) return false;
        }

        return from.IsComplete;
    }

    // Gives the units of work between the chances to yield.
    private IEnumerable<int> Work()
    {
        while (_chunks.TryDequeue(out (Collector Collector, byte[] Bytes) chunk))
        {
            _account.Charge(-chunk.Bytes.Length);
            if (!Merge(chunk.Collector, chunk.Bytes)) _account.Fail("ERR a shard has sent malformed rows");
            yield return UnitsPerChunk;
        }

        foreach ((IEnumerable<Value[]?> rows, long total, Plan plan) in _request.Continue(_collectors))
        {
            Results.Add(new AggregateResult(_memory, plan.Outputs, _request.Options.Expands) { Total = total });
            foreach (int units in Run(rows, plan, Results[^1])) yield return units;
        }
    }

    private IEnumerable<int> Run(IEnumerable<Value[]?> rows, Plan plan, AggregateResult result)
    {
        var row = new Row(_account, 0);
        int units = 0;
        foreach (Stage stage in plan.Stages)
        {
            Collector collector = stage.NewCollector(_account);
            foreach (Value[]? values in rows)
            {
                row.Become(values ?? []);
                if (values is not null) stage.Pass(row, collector);
                if ((units += 1 + row.ExtraUnits) < UnitsPerYield && Error is null) continue;
                yield return units;
                units = 0;
            }

            if (stage is SortStage { Counts: true }) result.Total = collector.Seen;
            rows = collector.Drain();
        }

        var writer = new FieldWriter();
        foreach (Value[]? values in rows)
        {
            if (values is not null) _account.Fail(result.Add(values, writer));
            // The writer is empty after a chunk, and so after each large row.
            if (++units < UnitsPerYield && Error is null && (values is null || writer.Length > 0)) continue;
            yield return units;
            units = 0;
        }

        _account.Fail(result.Flush(writer));
    }
}
