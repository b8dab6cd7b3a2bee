using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>
/// The first half of FT.DROPINDEX DD: each shard deletes the keys of its documents. If that fails anywhere, the index still exists, and the
/// command can be repeated. With <paramref name="isSingle"/> it is FT.DEL, for one document.
/// </summary>
internal sealed class DeletionQuery(bool isSingle) : IndexQuery
{
    private SearchModule? _module;
    private byte[]? _key;
    private bool _hasDeleted;

    public byte[] IndexName { get; private set; } = [];

    public override long? TimeoutMs => 0;

    public override bool WaitsForBuild => isSingle;

    public override bool MayBePartial => false;

    public override string NoIndex(string name) => isSingle ? base.NoIndex(name) : SearchErrors.NoIndexToDrop;

    public override string? Parse(QueryContext context)
    {
        (_module, _key) = (context.Module, isSingle ? context.Arguments[0] : null);
        IndexName = LosslessUtf8.GetBytes(context.Definition.Name);
        return null;
    }

    public override ShardRun Begin(Shard shard)
    {
        if (!shard.Rights.Cover(shard.Index.Definition)) return new FinishedRun([], SearchErrors.NoPermission);
        return new Run(_module!, shard, _key);
    }

    public override bool Add(byte[] part)
    {
        _hasDeleted |= part is [1];
        return part.Length == 1;
    }

    public override void Reply(ReplyWriter reply) => reply.Integer(_hasDeleted ? 1 : 0);

    private sealed class Run(SearchModule module, Shard shard, byte[]? onlyKey) : ShardRun
    {
        private readonly ServingModule _serving = module.Serving;
        private int _left = onlyKey is null ? 0 : 1;
        private bool _isLastPass = onlyKey is not null;
        private bool _hasMadeRoom = true;
        private bool _hasDeleted;
        private string? _error;
        private bool _isWaiting;

        public override string? Error => _error;

        public override bool IsWaiting => _isWaiting;

        public override bool Step(ref SliceBudget budget)
        {
            (_error, _isWaiting) = (module.Definitions.Refusal, module.Definitions.IsPaused);
            if (_left == 0 && !_isLastPass && _error is null && !_isWaiting) BeginPass(ref budget);
            for (; _left > 0 && _error is null && !_isWaiting && !budget.IsSpent; budget.Spend())
            {
                Delete(onlyKey is null ? _left - 1 : shard.Index.Documents.Find(onlyKey));
                if (!_isWaiting) _left--;
            }

            if (_serving.Dispatcher.Depth == 0) _serving.Dispatcher.PropagatePending();
            return (_left == 0 && _isLastPass && !_isWaiting) || _error is not null;
        }

        public override byte[] ToBytes() => [_hasDeleted ? (byte)1 : (byte)0];

        // A build that waits for memory gets it by the deletion of what it has found so far.
        private void BeginPass(ref SliceBudget budget)
        {
            LiveIndex live = shard.Live;
            bool needsRoom = !live.Covers(shard.Scope.Slots) && module.Indexes.Advance(live, ref budget) == JobState.Waits;
            _isLastPass = live.Covers(shard.Scope.Slots);
            if (needsRoom && !_hasMadeRoom) _error = SearchErrors.OutOfMemory(live.Progress);
            if (needsRoom || _isLastPass) (_left, _hasMadeRoom) = (shard.Index.Documents.End, false);
        }

        private void Delete(int document)
        {
            DocumentTable documents = shard.Index.Documents;
            if (document < 0 || !documents.IsLive(document) || shard.Scope.Slots?.Has(documents.SlotOf(document)) == false) return;
            byte[] key = documents.KeyOf(document).ToArray();
            if (!shard.Rights.MayDelete(key)) _error = SearchErrors.MayNotDelete;
            _isWaiting = module.IsHeld(documents.SlotOf(document), key);
            if (_error is not null || _isWaiting || !shard.Live.HasKey(key)) return;
            (EngineServices services, Database db) = (_serving.Services, module.Node.Databases[0]);
            db.Delete(db.PeekRaw(key), FreeMode.Later);
            services.Propagation.Also(0, 2);
            services.Propagation.Add("DEL"u8);
            services.Propagation.Add(key);
            _hasDeleted = _hasMadeRoom = true;
            services.Changes++;
            services.KeyChanged(db, key);
            if ((services.NotifiedClasses & EventClass.Generic) != 0) services.Notify(EventClass.Generic, "del", key, db);
        }
    }
}
