// Search on a node, around the engine of src/data/Search.
//
//   Definitions   the catalog, its changes, and how the shards of a cluster agree on it
//   Indexing      an index for each definition, in step with the keys
//   Queries       a query on one shard, and its coordination over all
//   Aggregating   FT.AGGREGATE, FT.HYBRID and their cursors
//   Dumps         definitions and images of indexes in snapshots
using System;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Storage;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>The FT commands of a node. Without definitions it observes no key, never wakes, and sends nothing.</summary>
public sealed class SearchModule : IModule, IMemoryUser, IDisposable
{
    private const int TickMs = 100;

    private readonly CallsModule? _calls;
    private MonotonicMs _nextTick;
    private Caller? _expiring;

    /// <summary><paramref name="calls"/> is null outside cluster mode.</summary>
    public SearchModule(NodeState node, ServingModule serving, CallsModule? calls)
    {
        (Node, Serving, _calls) = (node, serving, node.Options.IsSharded ? calls : null);
        Settings = new NodeSettings(node.Options);
        Indexes = new LiveIndexes(node, serving, Jobs, Settings);
        Definitions = new NodeCatalog(node, serving, Indexes);
        Cursors = new Cursors(node, _calls);
        Figures = new SearchFigures(node, Indexes);
        if (_calls is not null) (Cluster, Shards) = (new ClusterCatalog(this, _calls), new ShardQueries(this, _calls));
        Stored = new StoredIndexes(node, Definitions, Cluster, Indexes);
        serving.Services.FirstDatabaseEmptied += Flush;
        serving.Transactions.NamesRemoteCursor = Cursors.IsElsewhere;
    }

    public SearchFigures Figures { get; }

    public ResultMemory Results => field ??= new ResultMemory(Serving);

    public IStoredIndexes Stored { get; }

    /// <summary>That of definitions, aggregations and cursors. Indexes are in the memory of the keyspace.</summary>
    public long MemoryBytes => Cursors.Bytes + (Definitions.IsEmpty ? 0 : Definitions.Current.Bytes);

    /// <inheritdoc/>
    public MonotonicMs NextWake => Definitions.IsEmpty ? new MonotonicMs(long.MaxValue) : _nextTick;

    internal NodeState Node { get; }
    internal ServingModule Serving { get; }
    internal NodeSettings Settings { get; }
    internal JobQueue Jobs => Serving.Background.Search;
    internal LiveIndexes Indexes { get; }
    internal Cursors Cursors { get; }
    internal NodeCatalog Definitions { get; }

    /// <summary>Null outside a sharded cluster, like <see cref="Shards"/>.</summary>
    internal ClusterCatalog? Cluster { get; }

    internal ShardQueries? Shards { get; }

    /// <inheritdoc/>
    public void Start()
    {
    }

    /// <inheritdoc/>
    public void Tick()
    {
        Indexes.Refresh();
        Cursors.Tick();
        if (Definitions.IsEmpty || Node.Now.Monotonic < _nextTick) return;
        _nextTick = Node.Now.Monotonic + TickMs;
        if (Indexes.IsLoading) return;
        LiveIndex? idle = null;
        foreach (LiveIndex live in Indexes.All)
        {
            Indexes.Build(live);
            // A replica, a standby and the target of an import do not see the queries that keep a TEMPORARY index alive.
            if (live.WasUsed || (Node.Conditions & (uint)(NodeConditions.Replica | NodeConditions.Standby | NodeConditions.Importing)) != 0)
                (live.WasUsed, live.UsedAt) = (false, Node.Now.Monotonic);
            if (HasExpired(live, Node.Now.Monotonic - live.UsedAt)) idle = live;
        }

        if (idle is not null) Expire(idle);
        Cluster?.Tick();
    }

    /// <inheritdoc/>
    public bool FreeRemoved(ref SliceBudget budget) => Indexes.FreeRemoved(ref budget);

    /// <summary>Runs a command of <see cref="QueryKinds"/>, whose first argument names an index.</summary>
    public void Query(ref CommandContext call, Session session)
    {
        if (CallerOf(ref call, session) is not { } caller) return;
        bool writes = (call.Row.Flags & Flags.Write) != 0;
        new Coordination(this, caller, SearchCall.Of(call), writes ? done => caller.EndWrite(done.Reply) : done => caller.End(done.Reply))
            .Begin(Definitions.Current);
        caller.WaitUnlessEnded();
    }

    /// <summary>Frees the indexes, before the keyspace is disposed.</summary>
    public void Dispose()
    {
        SliceBudget budget = SliceBudget.Unlimited;
        Indexes.DropAll();
        Indexes.FreeSlice(ref budget);
    }

    /// <summary>Runs a command that reads nothing but definitions.</summary>
    internal void Read(ref CommandContext call, Session session, Action<Catalog, ReplyWriter> write)
    {
        var caller = new Caller(Serving, session, call.Reply, MayWait(call, session));
        if (Cluster is null || !caller.MayWait) Reply(Definitions.Current);
        else Cluster.Gather(Reply, Node.Options.SearchPartialResults ? _ => Reply(Definitions.Current) : caller.Fail);
        caller.WaitUnlessEnded();

        void Reply(Catalog catalog) => caller.End(reply => write(catalog, reply));
    }

    /// <summary>Runs a command of <see cref="CatalogChange"/>.</summary>
    internal void Change(ref CommandContext call, Session session, ChangeKind kind, bool deletesDocuments = false)
    {
        call.Propagation.Nothing();
        var copy = SearchCall.Of(call);
        if (CallerOf(ref call, session, WaitsInExec.MayRunLate(call.Row, call.Arguments)) is not { } caller) return;
        if (deletesDocuments) DropWithDocuments(caller, copy);
        else Change(caller, kind, copy);
        caller.WaitUnlessEnded();
    }

    /// <summary>Whether a key cannot be deleted outside a command now.</summary>
    internal bool IsHeld(int slot, ReadOnlySpan<byte> key) => Serving.Dispatcher.Depth == 0
        && ((Node.Conditions & (uint)NodeConditions.MovingKeys) != 0 || _calls?.Serves(slot) == false
            || Serving.Locks?.Since(slot, key) is not null);

    private static bool HasExpired(LiveIndex live, long idleMs) =>
        live.Index.Definition.TemporarySeconds is > 0 and long seconds && idleMs / 1000 >= seconds;

    // A stream or a log has what was decided for this shard. Any other call in a sharded cluster needs the other shards.
    private Caller? CallerOf(ref CommandContext call, Session session, bool mayRunLate = false)
    {
        bool isRepeated = Indexes.IsLoading || (Serving.Dispatcher.ClientOf(session).Flags & SessionFlags.Primary) != 0
            || IsImport(session) || Serving.Services.RepeatsSingleShard;
        bool mayWait = MayWait(call, session, mayRunLate);
        if (Cluster is null || mayWait || isRepeated) return new Caller(Serving, session, call.Reply, mayWait) { IsRepeated = isRepeated };
        call.Reply.Error(SearchErrors.CannotWait);
        return null;
    }

    // The owner of slot 0 runs the definitions of an imported server, and the other shards take them from it.
    private bool IsImport(Session? session) =>
        session is not null && session == Serving.Part.Session && Serving.Standby is { IsImporting: true };

    private bool MayWait(in CommandContext call, Session session, bool mayRunLate = false) =>
        call.MayBlock || (Cluster is not null && WaitsInExec.Allows(Serving.Transactions, session, mayRunLate));

    private void Change(Caller caller, ChangeKind kind, SearchCall call)
    {
        if (Cluster is not null && caller.MayWait)
        {
            Cluster.Change(caller, kind, call);
            return;
        }

        var change = new CatalogChange(Definitions.Current, kind, call, caller.Session?.User, caller.IsRepeated);
        if ((change.Error ?? (caller.IsRepeated ? null : Definitions.RefusalOf(change))) is { } error)
        {
            caller.Fail(error);
            return;
        }

        if (Cluster is not null && IsImport(caller.Session)) Definitions.Merge(Definitions.Stamp(change.Entries));
        // The deletions of documents are propagated one by one.
        else Definitions.Overwrite(change.Entries,
            kind == ChangeKind.Drop ? ["FT.DROPINDEX"u8.ToArray(), call.Arguments[1], "_FORCEKEEPDOCS"u8.ToArray()] : call.Arguments);
        caller.EndWrite(reply => CatalogChange.Reply(reply, kind, change.Entries.Count));
    }

    // An alias may have moved to another index by the time that the documents are gone.
    private void DropWithDocuments(Caller caller, SearchCall call) => new Coordination(this, caller, call, deletion =>
        Change(caller, ChangeKind.Drop, call with { Arguments = [call.Arguments[0], ((DeletionQuery)deletion).IndexName] }))
        .Begin(Definitions.Current);

    // TEMPORARY: the owner of slot 0 asks all shards whether the index has been idle there too.
    private void Expire(LiveIndex live)
    {
        if (_expiring is { HasEnded: false } || _calls?.Serves(0) == false || Definitions.IsPaused || Definitions.Refusal is not null)
            return;
        Caller caller = _expiring = new Caller(Serving, null, null, mayWait: true);
        byte[][] arguments = [[], LosslessUtf8.GetBytes(live.Entry.Name)];
        new Coordination(this, caller, new SearchCall(Node.Commands["ft.info"u8], arguments), info =>
        {
            long idleMs = ((InfoQuery)info).IdleMs;
            live.UsedAt = Node.Now.Monotonic + -idleMs;
            if (live.IsDropped || !HasExpired(live, idleMs)) _expiring = null;
            else DropWithDocuments(caller, new SearchCall(Node.Commands["ft.dropindex"u8], arguments));
        }).Begin(Definitions.Current);
    }

    private void Flush(CommandRow flush)
    {
        if (Definitions.IsEmpty) return;
        if (Cluster is null || Serving.Services.RepeatsSingleShard) Definitions.RemoveDefinitions();
        else Cluster.Flushing(flush);
    }
}
