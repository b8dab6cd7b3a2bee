using Hexad.Structures;

namespace Hexad.Serving;

/// <summary>A module with memory that <c>used_memory</c> includes, besides that of keys and clients.</summary>
public interface IMemoryUser
{
    /// <summary>Its memory.</summary>
    long MemoryBytes { get; }

    /// <summary>Memory that does not count against <c>maxmemory</c>, since every evicted key would add to it.</summary>
    long UncountedBytes => 0;

    /// <summary>Frees what it still has in the keyspace for removed data. Returns whether nothing is left.</summary>
    bool FreeRemoved(ref SliceBudget budget) => true;
}
