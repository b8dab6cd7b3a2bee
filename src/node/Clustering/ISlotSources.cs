using System;
using Hexad.Cluster;

namespace Hexad.Clustering;

/// <summary>Reaches the nodes from which slots are imported key by key.</summary>
public interface ISlotSources
{
    /// <summary>Asks how many keys of a slot its owner has in other databases than 0. The count is null if it does not answer.</summary>
    void CountInOtherDatabases(ClusterNode source, int slot, Action<long?> done);
}
