using System;
using System.Collections.Generic;
using Hexad.Commands;
using Hexad.Keyspace;
using Hexad.Options;
using Hexad.Persistence.Rdb;
using Hexad.Scripting;
using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>Encodes a snapshot as an RDB file, as the options of the node want it.</summary>
internal sealed class RdbOfNode : ISnapshotEncoder
{
    private readonly RdbEncoder _encoder;
    private readonly Queue<byte[]> _libraries = new();

    /// <summary>Begins a file with the functions of the node; the keys come from <paramref name="walk"/>, if there is one.</summary>
    public RdbOfNode(NodeState node, Functions functions, SnapshotWalk? walk, RdbFacts facts, RdbForm form)
    {
        walk?.Rehearses = true;
        IReadOnlyDictionary<int, (long Keys, long Volatile)>? sizes = walk?.Sizes;
        _encoder = new RdbEncoder(database => sizes![database])
        {
            Compresses = node.Options.RdbCompression,
            WritesChecksum = node.Options.RdbChecksum,
            Form = form,
            Notes = node.Databases.Eviction.Policy switch
            {
                EvictionPolicy.AllKeysLru or EvictionPolicy.VolatileLru => AccessMetadata.Idle,
                EvictionPolicy.AllKeysLrm or EvictionPolicy.VolatileLrm => AccessMetadata.Idle,
                EvictionPolicy.AllKeysLfu or EvictionPolicy.VolatileLfu => AccessMetadata.Frequency,
                _ => AccessMetadata.None,
            },
        };
        if (walk is not null) facts.KeyGroups = node.KeySlots.Groups;
        _encoder.Begin(facts);
        foreach (FunctionLibrary library in functions.Libraries.All) _libraries.Enqueue(library.Source);
    }

    /// <summary>The definitions of search, which are yet to be encoded.</summary>
    public IEnumerable<SearchRecord> Definitions { get; set; } = [];

    /// <inheritdoc/>
    public void Image(SearchRecord record) => WithLibraries().Search(record);

    /// <inheritdoc/>
    public void Page(SnapshotPage page) => WithLibraries().Page(page);

    /// <inheritdoc/>
    public void End() => WithLibraries().End();

    /// <inheritdoc/>
    public ArraySegment<byte> Take(byte[] free)
    {
        ArraySegment<byte> taken = SnapshotBuffers.Copy(_encoder.Written, free);
        _encoder.Clear();
        return taken;
    }

    // On the worker, where a lack of memory fails only the snapshot.
    private RdbEncoder WithLibraries()
    {
        while (_libraries.TryDequeue(out byte[]? source)) _encoder.Function(source);
        foreach (SearchRecord record in Definitions) _encoder.Search(record);
        Definitions = [];
        return _encoder;
    }
}
