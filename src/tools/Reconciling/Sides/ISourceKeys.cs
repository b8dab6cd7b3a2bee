using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Hexad.Client;

namespace Hexad.Reconciling;

/// <summary>A key with its replies to PEXPIRETIME and DUMP. The payload is empty while it has not been loaded.</summary>
public readonly record struct Entry(ReadOnlyMemory<byte> Name, long DeadlineMs, ReadOnlyMemory<byte> Payload)
{
    /// <summary>The memory that it will take in the target.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>The command that writes it. A payload is copied only if it is a part of an array.</summary>
    public byte[][] ToRestore(bool replaces) =>
    [
        Shard.Word("RESTORE"), Name.ToArray(), Shard.Word(Math.Max(0, DeadlineMs)),
        MemoryMarshal.TryGetArray(Payload, out var part) && part.Array!.Length == part.Count ? part.Array : Payload.ToArray(),
        Shard.Word("ABSTTL"), .. replaces ? [Shard.Word("REPLACE")] : Array.Empty<byte[]>(),
    ];

    public SourceKey In(int database) => new(database, Name.ToArray());

    /// <summary>Also for a deadline of 0, which to RESTORE would mean none.</summary>
    public bool HasExpiredAt(long unixMs) => DeadlineMs >= 0 && DeadlineMs <= unixMs;
}

public enum Pass
{
    Survey,
    Write,
}

/// <summary>Dumps that consist of parts, of which one is open at a time. Its errors are <see cref="FailureException"/>s.</summary>
public interface ISourceKeys
{
    /// <summary>A word that is equal only for sources with the same keys in the same parts.</summary>
    string Identity { get; }

    int DumpCount { get; }

    /// <summary>Opens the parts of a dump in their order, from the first one that is wanted, and passes on their numbers.</summary>
    void Read(int dump, int firstPart, Pass pass, Action<int, IEnumerable<ISourceDatabase>> take);
}

/// <summary>A database in an open part.</summary>
public interface ISourceDatabase
{
    /// <summary>The most memory that the keys of a page take, without those that come without their payloads.</summary>
    const long MaxPageMemoryBytes = 16 << 20;

    int Number { get; }

    /// <summary>The keys that go to <see cref="NameCopies"/> whatever the target has, and never get their own names.</summary>
    IReadOnlySet<SourceKey> Withheld { get; }

    /// <summary>All keys, each once. A large value may come without its payload.</summary>
    IEnumerable<List<Entry>> Pages(long pageBytes);

    /// <summary>The same keys with their payloads, except those that are too large for one.</summary>
    List<Entry> Load(List<Entry> keys);

    /// <summary>Has the source itself send such a value to the target, under a name. False if the target has kept its own.</summary>
    bool Migrate(Entry key, ReadOnlyMemory<byte> name, bool replaces);

    /// <summary>Whether other payloads for its keys mean the same values, as when only the order of a hash table differs.</summary>
    bool[] AreEqual(List<Entry> keys, List<Entry> others);

    /// <summary>For <see cref="Act.KeepBoth"/>: the name of each key's copy, or null if it gets none.</summary>
    byte[]?[] NameCopies(List<Entry> keys);
}
