using System;
using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>A snapshot in a file of its own, which the node never loads, replaces or deletes.</summary>
public static class SideDump
{
    /// <summary>Begins it; false while another snapshot is taken. <paramref name="whenDone"/> gets null, or the error.</summary>
    public static bool TryBegin(NodeState node, StorageModule storage, string path, Action<string?> whenDone)
    {
        PersistenceModule persistence = storage.Persistence;
        if (persistence.IsSnapshotting || !node.Databases.CanStartWalk) return false;
        var file = new SnapshotFile(node, storage, path, "save", node.Options.RdbIncrementalFsync, whenDone);
        return persistence.TryBeginSnapshot(storage.DataHistory.DescribeData(), persistence.WantedForm, withData: true, [file]);
    }
}
