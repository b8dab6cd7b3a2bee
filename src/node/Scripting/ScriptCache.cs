using System;
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Lua;

namespace Hexad.Scripting;

/// <summary>A compiled script of EVAL or SCRIPT LOAD.</summary>
public sealed class Script(ScriptId id, ScriptFlags flags, byte[] source, Closure function)
{
    public ScriptId Id { get; } = id;

    /// <summary>The id as clients see it.</summary>
    public string Name { get; } = id.ToString();

    public ScriptFlags Flags { get; } = flags;

    public byte[] Source { get; } = source;

    public Closure Function { get; } = function;

    /// <summary>The memory of the source and the code, which can be ten times as long.</summary>
    public long Bytes { get; } = source.Length + function.CodeBytes;

    /// <summary>Its place in the list of those that may be evicted; null for a script that SCRIPT LOAD has loaded.</summary>
    public LinkedListNode<Script>? Evictable { get; set; }

    /// <summary>Whether SCRIPT LOAD has run for it on this node.</summary>
    internal bool IsLoadedHere { get; set; }

    /// <summary>What <see cref="DeclaredKeys"/> has found; null until that is needed.</summary>
    internal bool? UsesOnlyDeclaredKeys { get; set; }
}

/// <summary>
/// The compiled scripts by their SHA-1. As in newer servers, those that only EVAL has brought are evicted when there are more than 500, or
/// when they take more than 32 MB together, the least recently used first: programs that write their arguments into the script would fill
/// the memory. Scripts that were loaded stay, since clients rely on it.
/// </summary>
public sealed class ScriptCache
{
    private const int MostEvictable = 500;
    private const long MostEvictableBytes = 32 << 20;

    private readonly Dictionary<ScriptId, Script> _scripts = [];
    private readonly Dictionary<byte[], Script> _bySource = new(new SourceComparer());
    private readonly LinkedList<Script> _evictable = [];
    private long _evictableBytes;

    public int Count => _scripts.Count;

    /// <summary>The memory of all scripts.</summary>
    public long MemoryBytes { get; private set; }

    public Script? Find(ScriptId id) => _scripts.GetValueOrDefault(id);

    /// <summary>Finds a script by its source, which is faster than computing its SHA-1.</summary>
    public Script? Find(ReadOnlySpan<byte> source) =>
        _bySource.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(source, out Script? script) ? script : null;

    /// <summary>Notes that a script runs.</summary>
    public void Use(Script script)
    {
        if (script.Evictable is not { } node || node == _evictable.Last) return;
        _evictable.Remove(node);
        _evictable.AddLast(node);
    }

    /// <summary>Adds a script. Returns how many others were evicted for it.</summary>
    public int Add(Script script, bool isLoaded)
    {
        _scripts.Add(script.Id, script);
        _bySource.Add(script.Source, script);
        MemoryBytes += script.Bytes;
        if (isLoaded) return 0;
        script.Evictable = _evictable.AddLast(script);
        _evictableBytes += script.Bytes;
        int evicted = 0;
        for (; _evictable.Count > MostEvictable || (_evictableBytes > MostEvictableBytes && _evictable.Count > 1); evicted++)
            Remove(_evictable.First!.Value);
        return evicted;
    }

    /// <summary>SCRIPT LOAD of a script that EVAL has brought: it stays from now on.</summary>
    public void Keep(Script script)
    {
        if (script.Evictable is not { } node) return;
        _evictable.Remove(node);
        _evictableBytes -= script.Bytes;
        script.Evictable = null;
    }

    /// <summary>Removes a script that is in the cache.</summary>
    public void Remove(Script script)
    {
        Keep(script);
        _scripts.Remove(script.Id);
        _bySource.Remove(script.Source);
        MemoryBytes -= script.Bytes;
    }

    public void Clear()
    {
        _scripts.Clear();
        _bySource.Clear();
        _evictable.Clear();
        MemoryBytes = _evictableBytes = 0;
    }

    // The hash needs no secret: a client that may load scripts has easier ways to keep the node busy.
    private sealed class SourceComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(byte[] obj) => (int)Murmur.Hash64(obj, 0);

        public int GetHashCode(ReadOnlySpan<byte> alternate) => (int)Murmur.Hash64(alternate, 0);

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
