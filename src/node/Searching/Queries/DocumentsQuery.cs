using System.Collections.Generic;
using System.Linq;
using Hexad.Core;
using Hexad.Search;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>FT.GET and FT.MGET: each shard returns the fields of those named keys that are its documents.</summary>
internal sealed class DocumentsQuery(bool isSingle) : IndexQuery
{
    private IReadOnlyList<byte[]> _keys = [];
    private List<byte[]>?[] _fields = [];

    public override bool MayBePartial => false;

    public override string? Parse(QueryContext context)
    {
        (_keys, _fields) = (context.Arguments, new List<byte[]>?[context.Arguments.Count]);
        return null;
    }

    public override ShardRun Begin(Shard shard) => new Run(shard, _keys);

    public override bool Add(byte[] part)
    {
        var reader = new TaggedReader(part);
        while (reader is { IsGood: true, IsDone: false }) _fields[reader.UpTo(_keys.Count - 1)] = reader.Arguments();
        return reader.IsDone;
    }

    public override void Reply(ReplyWriter reply)
    {
        if (!isSingle) reply.Array(_fields.Length);
        foreach (List<byte[]>? fields in _fields)
        {
            if (fields is null) reply.Null();
            else reply.Array(fields.Count);
            foreach (byte[] text in fields ?? []) reply.Bulk(text);
        }
    }

    private sealed class Run(Shard shard, IReadOnlyList<byte[]> keys) : ShardRun
    {
        private const int BytesPerUnit = 1024, BytesPerField = 20;

        private readonly TaggedWriter _found = new();
        private int _next;
        private long _bytes;

        public override long? ResultBytes => _bytes;

        public override string? Error =>
            _bytes > SearchLimits.ResultBytes ? $"The results have more than {SearchLimits.ResultBytes} bytes" : null;

        public override bool Step(ref SliceBudget budget)
        {
            SearchIndex index = shard.Index;
            for (; _next < keys.Count && Error is null && !budget.IsSpent; _next++, budget.Spend())
            {
                byte[] key = keys[_next];
                if (shard.Scope.Slots?.Has(index.Documents.KeySlots.Of(key).Value) == false) continue;
                if (shard.Scope.MayRead?.Invoke(key) == false) continue;
                if (index.Documents.Find(key) < 0 || !index.Reader.Open(key)) continue;
                List<(byte[] Name, byte[] Value)> fields = [];
                long bytes = index.Reader.LoadAll(fields, dialect: 1, expands: false, SearchLimits.ResultBytes)
                    ? fields.Sum(static field => (long)BytesPerField + field.Name.Length + field.Value.Length)
                    : SearchLimits.ResultBytes + 1L;
                _bytes += bytes;
                budget.Spend((int)(bytes / BytesPerUnit));
                if (Error is null) _found.Number(_next).Arguments([.. fields.SelectMany(static pair => new[] { pair.Name, pair.Value })]);
            }

            return _next == keys.Count || Error is not null;
        }

        public override byte[] ToBytes() => _found.ToArray();
    }
}
