using System;

namespace Hexad.Serving;

/// <summary>Keeps the <see cref="ObservedCalls"/> of a single shard for its later primaries.</summary>
public interface IObservationStore
{
    /// <summary>False in a cluster without a shared document, where each node knows only what it has seen since its start.</summary>
    bool IsDurable { get; }

    /// <summary>For how long primaries have watched their calls.</summary>
    long WatchedMs { get; }

    /// <summary>Takes in what the cluster has committed, stores all that this primary knows, and passes on an error or null.</summary>
    void Synchronize(Action<string?> done);

    /// <summary>Sets <see cref="WatchedMs"/> to 0.</summary>
    void BeginAnew();
}
