using System;
using Hexad.Cluster;

namespace Hexad.Clustering;

/// <summary>What a change of the key groups needs of the log of changes.</summary>
public interface IGroupLog
{
    /// <summary>Why a node or a reader could not follow a change now, or null.</summary>
    string? WhyNoBarrier();

    /// <summary>Begins or goes on to write the barrier of a change. Returns its stamp at the end, 0 without a log, or else null.</summary>
    long? WriteBarrier(GroupStatus change);

    /// <summary>Gives all later writes greater stamps than all earlier ones. <paramref name="done"/> gets an error, or null.</summary>
    void SeparateWrites(Action<string?> done);
}
