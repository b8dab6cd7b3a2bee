using System;
using System.Collections.Generic;
using Hexad.Access;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Structures;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>What a query is parsed with. <paramref name="Arguments"/> are those after the name of the index.</summary>
public sealed record QueryContext(SearchModule Module, Catalog Catalog, IndexDefinition Definition, IReadOnlyList<byte[]> Arguments)
{
    /// <summary>Those of the coordinator, on every node.</summary>
    public required SearchSettings Settings { get; init; }

    public SessionUser? User
    {
        get;
        init => (field, Rights) = (value, (value as User)?.Rights);
    }

    /// <summary>Those that the user had when the query began.</summary>
    internal UserRights? Rights { get; private init; }

    public bool Resp3 { get; init; }

    /// <summary>Whether it runs within FT.PROFILE.</summary>
    public bool Profiles { get; init; }
}

/// <summary>The documents that one node answers for, and the statistics of all shards if there are several.</summary>
public sealed record Shard(SearchIndex Index, SearchScope Scope, TextStatistics? Statistics)
{
    internal LiveIndex Live { get; init; } = null!;

    internal ReadableKeys Rights { get; init; } = null!;
}

/// <summary>
/// A command that works on the documents of an index. The coordinator and each shard parse the same arguments into one of these:
///
/// <code>
/// coordinator   Parse ─────────────────────────────▶ Add for each part ─▶ Finish ─▶ Reply
/// each shard          Parse ─▶ Begin ─▶ Step … ─▶ bytes
/// </code>
/// </summary>
public abstract class IndexQuery : IDisposable
{
    /// <summary>Ends the command when it is set in <see cref="Add(byte[])"/> or <see cref="Finish"/>.</summary>
    public string? Error { get; protected set; }

    /// <summary>Why the result is not complete.</summary>
    public List<string> Warnings { get; } = [];

    public List<QueryProfile> Profiles { get; } = [];

    /// <summary>The query whose scores need the statistics of all shards, if there is one.</summary>
    public virtual Query? Scored => null;

    /// <summary>The scorer that it names, or else the default one; null for a command that takes none.</summary>
    public virtual Scorer? Scorer => null;

    /// <summary>Its own TIMEOUT; 0 for no limit.</summary>
    public virtual long? TimeoutMs => null;

    /// <summary>Whether a part of the result is of use to a client that has asked for it.</summary>
    public virtual bool MayBePartial => true;

    /// <summary>Whether it counts as a use of the index.</summary>
    public virtual bool ReadsDocuments => true;

    /// <summary>Whether it begins only when the index has all keys.</summary>
    public virtual bool WaitsForBuild => ReadsDocuments;

    /// <summary>The error for an index that does not exist.</summary>
    public virtual string NoIndex(string name) => SearchErrors.NoIndex(name);

    /// <summary>Returns the error, if any.</summary>
    public abstract string? Parse(QueryContext context);

    /// <summary>Begins the work of a shard. It begins again if the database gets other contents meanwhile.</summary>
    public abstract ShardRun Begin(Shard shard);

    /// <summary>Takes the result of a shard; false if the bytes are damaged.</summary>
    public abstract bool Add(byte[] part);

    /// <summary>Takes the result of the only shard, which is this node. The run is disposed afterwards.</summary>
    public virtual void Add(ShardRun local) => Invariant.That(Add(local.ToBytes()));

    /// <summary>A slice of the coordinator's own work; true when it is done.</summary>
    public virtual bool Finish(ref SliceBudget budget) => true;

    public abstract void Reply(ReplyWriter reply);

    public virtual void Dispose() => GC.SuppressFinalize(this);
}

/// <summary>The work of one shard for a query. Keys may change between its steps.</summary>
public abstract class ShardRun : IDisposable
{
    public virtual string? Error => null;

    /// <summary>What it has loaded so far; null if it loads no documents, or has another limit.</summary>
    public virtual long? ResultBytes => null;

    /// <summary>Whether the last step has ended because it has to wait, and not because its budget was spent.</summary>
    public virtual bool IsWaiting => false;

    /// <summary>True when it is done, or has failed.</summary>
    public abstract bool Step(ref SliceBudget budget);

    /// <summary>The time is over: the next steps finish with what has been found.</summary>
    public virtual void Stop()
    {
    }

    public abstract byte[] ToBytes();

    public virtual void Dispose() => GC.SuppressFinalize(this);
}

/// <summary>A result that needs no slices.</summary>
public sealed class FinishedRun(byte[] result, string? error = null) : ShardRun
{
    public override string? Error => error;

    public override bool Step(ref SliceBudget budget) => true;

    public override byte[] ToBytes() => result;
}
