using Hexad.Serving;
using Hexad.Storage;

namespace Hexad.Clustering;

/// <summary>Writes the files that the node would start with anew: the append-only file, or else the dump if there is one.</summary>
internal sealed class FileRenewal(NodeState node, StorageModule storage)
{
    private (long Done, long Failed) _before;

    public enum Stage
    {
        Waiting,
        Rewriting,
        Saving,
        Done,
        Failed,
    }

    public Stage Progress { get; private set; }

    private bool HasDump =>
        node.Options.Save.Rules.Length > 0 || storage.Persistence.HasLoaded || storage.Persistence.LastSave > node.StartedAt.Wall;

    public void Tick()
    {
        if (Progress == Stage.Waiting) Begin();
        else if (Progress != Stage.Rewriting) return;
        else if (!node.Options.AppendOnly) Progress = Stage.Waiting;
        else if (storage.Aof.RewriteCounts.Done > _before.Done) Progress = Stage.Done;
        else if (storage.Aof.RewriteCounts.Failed > _before.Failed) Progress = Stage.Failed;
    }

    // A rewrite or a save that has begun earlier does not count.
    private void Begin()
    {
        if (node.IsLoading || storage.Aof.IsRewriting) return;
        if (node.Options.AppendOnly)
        {
            (Progress, _before) = (Stage.Rewriting, storage.Aof.RewriteCounts);
            _ = storage.Aof.Rewrite(atOnce: false);
        }
        else if (!HasDump) Progress = Stage.Done;
        else if (storage.Persistence.BeginSave(fault => Progress = fault is null ? Stage.Done : Stage.Failed) && Progress == Stage.Waiting)
            Progress = Stage.Saving;
    }
}
