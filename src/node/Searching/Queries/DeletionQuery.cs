using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>
/// The first half of FT.DROPINDEX DD: each shard deletes the keys of its documents. If that fails anywhere, the index still exists, and the
/// command can be repeated.
/// </summary>
internal sealed class DeletionQuery : IndexQuery
{
    private SearchModule? _module;

    public override long? TimeoutMs => 0;

    public override bool MayBePartial => false;

    public override string? Parse(QueryContext context)
    {
        _module = context.Module;
        return null;
    }

    public override ShardRun Begin(Shard shard) =>
        shard.Rights.Cover(shard.Index.Definition) ? new Run(_module!, shard) : new FinishedRun([], SearchErrors.NoPermission);

    public override bool Add(byte[] part) => part.Length == 0;

    public override void Reply(ReplyWriter reply) => reply.Ok();

    private sealed class Run(SearchModule module, Shard shard) : ShardRun
    {
        private readonly ServingModule _serving = module.Serving;
        private int _left = shard.Index.Documents.End;
        private string? _error;
        private bool _isWaiting;

        public override string? Error => _error;

        public override bool IsWaiting => _isWaiting;

        public override bool Step(ref SliceBudget budget)
        {
            (_error, _isWaiting) = (module.Definitions.Refusal, module.Definitions.IsPaused);
            for (; _left > 0 && _error is null && !_isWaiting && !budget.IsSpent; budget.Spend())
            {
                Delete(_left - 1);
                if (!_isWaiting) _left--;
            }

            if (_serving.Dispatcher.Depth == 0) _serving.Dispatcher.PropagatePending();
            return _left == 0 || _error is not null;
        }

        public override byte[] ToBytes() => [];

        private void Delete(int document)
        {
            DocumentTable documents = shard.Index.Documents;
            if (!documents.IsLive(document) || shard.Scope.Slots?.Has(documents.SlotOf(document)) == false) return;
            byte[] key = documents.KeyOf(document).ToArray();
            if (!shard.Rights.MayDelete(key)) _error = SearchErrors.MayNotDelete;
            _isWaiting = module.IsHeld(documents.SlotOf(document));
            if (_error is not null || _isWaiting || !shard.Live.HasKey(key)) return;
            (EngineServices services, Database db) = (_serving.Services, module.Node.Databases[0]);
            db.Delete(db.PeekRaw(key), FreeMode.Later);
            services.Propagation.Also(0, 2);
            services.Propagation.Add("DEL"u8);
            services.Propagation.Add(key);
            services.Changes++;
            services.KeyChanged(db, key);
            if ((services.NotifiedClasses & EventClass.Generic) != 0) services.Notify(EventClass.Generic, "del", key, db);
        }
    }
}
