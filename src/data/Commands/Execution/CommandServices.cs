using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Structures;

namespace Hexad.Commands;

/// <summary>What the data commands of one node share. The engine derives from it; the commands know nothing about sessions.</summary>
public abstract class CommandServices(Databases databases, NodeOptions options, SeededRandom random) : ValueServices(databases, options)
{
    /// <summary>The random numbers of the node.</summary>
    public SeededRandom SeededRandom { get; protected set; } = random;

    /// <summary>What the running command propagates.</summary>
    public Propagation Propagation { get; } = new();

    /// <summary>Whether anything receives propagated commands. If not, a call with long arguments need not rewrite itself.</summary>
    public virtual bool IsPropagating => true;

    /// <summary>The size up to which a call that propagates more than its arguments may go on.</summary>
    /// <param name="ownCopies">How often the call itself will have these bytes in memory, in buffers or as new data.</param>
    /// <param name="heldBytes">Further memory of the call that the node does not count.</param>
    public virtual long PropagationLimit(int ownCopies = 0, long heldBytes = 0) => Propagation.AssuredBytes;

    /// <summary>The bytes that the running call may still propagate.</summary>
    public long PropagationRoom(int ownCopies = 0) =>
        IsPropagating ? PropagationLimit(ownCopies) - Propagation.Bytes.Length : long.MaxValue;

    /// <summary>Whether the running call may propagate this many more bytes.</summary>
    public bool MayPropagate(long bytes, int ownCopies = 0) =>
        bytes <= Propagation.AssuredBytes - Propagation.Bytes.Length || bytes <= PropagationRoom(ownCopies);

    /// <summary>A buffer for the keys of one step of SCAN.</summary>
    public KeyBuffer Scanned { get; } = new();

    /// <summary>A buffer for the elements of SORT.</summary>
    internal SortRows Sorted { get; } = new();

    /// <summary>A buffer for the members of one step of SSCAN or HSCAN.</summary>
    internal ScannedMembers ScannedMembers { get; } = new();

    /// <summary>The buffer of <see cref="ChosenNumbers"/>.</summary>
    internal long[] Chosen => field ??= new long[ChosenNumbers.KeptPlaces];

    /// <summary>A buffer for the positions of hash fields that have not expired.</summary>
    internal List<nint> LiveFields { get; } = [];

    /// <summary>A buffer for members with scores.</summary>
    internal ScoredList Scored { get; } = new(random);

    /// <summary>A buffer in which HyperLogLogs are changed.</summary>
    internal SketchBench Sketches => field ??= new SketchBench();

    /// <summary>A buffer for the IDs of entries that a stream command claims or acknowledges.</summary>
    internal List<StreamId> ClaimedIds { get; } = [];

    /// <summary>A buffer for the IDs of entries that a stream command deletes, or finds deleted.</summary>
    internal List<StreamId> DeletedIds { get; } = [];

    /// <summary>A buffer for pending entries that XREADGROUP can claim.</summary>
    internal List<StreamPending> Claimable { get; } = [];

    /// <summary>What the JSON commands work with. Each of them asks for it several times.</summary>
    internal JsonWorkspace Json => field ??= ((JsonStore)Databases.Collections.Of(ObjectType.Json)).Workspace;

    /// <summary>The buffers for the next search in a vector set.</summary>
    internal VectorWork? SpareVectorWork { get; set; }

    /// <summary>The buffers for the next call on time series.</summary>
    internal SeriesWork? SpareSeriesWork { get; set; }

    /// <summary>The memory of the rows of all running reads of time series.</summary>
    internal long SeriesResultBytes { get; set; }

    /// <summary>Computes the idempotent IDs of XADD IDMPAUTO.</summary>
    internal System.IO.Hashing.XxHash128 FieldHasher => field ??= new();

    /// <summary>Publishes the notifications about fields of hashes.</summary>
    public FieldEvents FieldEvents => field ??= new FieldEvents(this);

    /// <summary>The number of changes to the data. It decides whether a command is propagated, and when to save.</summary>
    public long Changes { get; set; }

    /// <summary>The number of look-ups that found their key.</summary>
    public long KeyspaceHits { get; set; }

    /// <summary>The number of look-ups that did not find their key.</summary>
    public long KeyspaceMisses { get; set; }

    /// <summary>The number of hash fields that expired.</summary>
    public long ExpiredFields { get; set; }

    /// <summary>The classes of notifications that are wanted; none costs nothing.</summary>
    public EventClass NotifiedClasses => Options.NotifyKeyspaceEvents.Classes | FurtherClasses;

    /// <summary>Those that are wanted whatever the option says, since another node will publish them.</summary>
    public EventClass FurtherClasses { get; init; }

    /// <summary>What the running call has passed to <see cref="Yield"/> in its last slice; null in its first.</summary>
    public abstract object? Progress { get; }

    /// <summary>Whether the running call has run before, and has blocked or yielded.</summary>
    public virtual bool IsRunningAgain => false;

    /// <summary>Whether a call that can yield is to do so after its smallest step, as in a simulation.</summary>
    public abstract bool YieldsAtEachChance { get; }

    /// <summary>Whether all shards run the present call, or it is repeated from a primary or a log.</summary>
    public virtual bool RunsOnAllShards => false;

    /// <summary>Whether the log of changes is on.</summary>
    public virtual bool LogsChanges => false;

    /// <summary>Whether the present call is for a client of <c>primary-port</c> of a sharded cluster.</summary>
    public virtual bool ShowsOneServer => false;

    /// <summary>Gives back the buffers that large calls have made grow. Must be called between calls.</summary>
    public void ShrinkBuffers()
    {
        Shrink(ClaimedIds);
        Shrink(DeletedIds);
        Shrink(Claimable);
        Scanned.Shrink();
        ScannedMembers.Shrink();
        Scored.Clear();
        SpareSeriesWork?.Rows.Dispose();
        Propagation.Shrink();
    }

    /// <summary>Empties a buffer, and gives its memory back if it is large.</summary>
    internal static void Shrink<T>(List<T> buffer)
    {
        const int KeptItems = 1024;
        buffer.Clear();
        if (buffer.Capacity > KeptItems) buffer.Capacity = 0;
    }

    /// <summary>Lets the running call run again; commands call <see cref="CommandContext.Yield"/>.</summary>
    public abstract void Yield(object progress);

    /// <summary>Blocks the client of <paramref name="call"/>; commands call <see cref="CommandContext.Block"/>.</summary>
    public abstract void Block(in CommandContext call, in KeyWait wait);

    /// <summary>
    /// Must be called when a key is created, changed or deleted: informs watchers and client-side caches, and clients that are blocked on
    /// the key are served after the running command.
    /// </summary>
    public abstract void KeyChanged(Database db, ReadOnlySpan<byte> key);

    /// <summary>The running write has changed a key that it does not name. This must precede its own propagation.</summary>
    public virtual void LinkedKeyChanged(Database db, ReadOnlySpan<byte> key)
    {
    }

    /// <summary>Reads of a key that the running write does not name can show that write: in a durable shard, they wait for it.</summary>
    public virtual void WriteShowsIn(ReadOnlySpan<byte> key)
    {
    }

    /// <summary>Serves clients that are blocked on the key after the running command, without informing watchers.</summary>
    public abstract void KeyReady(Database db, ReadOnlySpan<byte> key);

    /// <summary>
    /// Must be called after all keys of a database were deleted (FLUSHDB) or exchanged (SWAPDB), or those of all databases if <paramref
    /// name="db"/> is null.
    /// </summary>
    public abstract void DatabaseChanged(Database? db);

    /// <summary>
    /// Raised by FLUSHALL, and by FLUSHDB in database 0, with its row. Unlike a load or SWAPDB, they concern the definitions of search.
    /// </summary>
    public event Action<CommandRow>? FirstDatabaseEmptied;

    internal void ReportFirstDatabaseEmptied(CommandRow flush) => FirstDatabaseEmptied?.Invoke(flush);

    /// <summary>
    /// Whether the caller may run this call and read any key in it: for keys whose names the command finds in values (SORT).
    /// </summary>
    public abstract bool MayReadAllKeys(in CommandContext call);

    /// <summary>Whether a call may do what a sharded cluster has no way for. A single shard counts such calls.</summary>
    public virtual bool MayIgnoreSlots(in CommandContext call) => !Databases.Settings.ClusterMode;

    /// <summary>A call in a single shard uses something that would stop working after a conversion to several shards.</summary>
    public virtual void CountUnshardable(string kind, string name)
    {
    }

    /// <summary>Replies with a long string without copying it; false if that is not possible now.</summary>
    public virtual bool TryReplyInPlace(in CommandContext call, ReadOnlySpan<byte> value) => false;

    /// <summary>A client calls BLPOP or BRPOP. Returns whether <see cref="Popped"/> is to be called.</summary>
    public virtual bool BeginsPop(bool mayBlock) => false;

    /// <summary>That call names a list, if <see cref="BeginsPop"/> has returned true.</summary>
    public virtual void PopsFrom(int database, ReadOnlySpan<byte> key) { }

    /// <summary>Whether that call is to block although a list may have an element, for a planned stop or a paused key.</summary>
    public virtual bool DefersPop(in CommandContext call) => false;

    /// <summary>That call has replied with an element, and is about to remove it.</summary>
    public virtual void Popped(in PoppedElement popped)
    {
    }

    /// <summary>Publishes a message to the subscribers of this node.</summary>
    public abstract void Publish(ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message);

    /// <summary>Publishes a keyspace notification.</summary>
    public abstract void Notify(EventClass eventClass, string what, ReadOnlySpan<byte> key, Database db);
}
