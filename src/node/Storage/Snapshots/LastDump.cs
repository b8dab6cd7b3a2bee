using System;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>
/// The dump of a member without an append-only file that has emptied its memory for a full copy. Until that has arrived, neither a save
/// point nor a shutdown saves, so the next start loads the data again. Any other save renames the dump first.
/// </summary>
public sealed class LastDump(NodeState node, StorageModule storage)
{
    private Action<string>? _whenKept;

    /// <summary>Whether the dump may have data that is gone from memory.</summary>
    public bool IsOnlyCopy => _whenKept is not null;

    /// <summary>Memory is emptied next. <paramref name="whenKept"/> gets the new name of the dump, if it is renamed.</summary>
    public void Protect(Action<string> whenKept) => _whenKept = whenKept;

    /// <summary>A full copy has been loaded, and may replace the dump.</summary>
    public void Release() => _whenKept = null;

    /// <summary>If the dump is the only copy, gives it a name that no save overwrites.</summary>
    public void Keep()
    {
        if (_whenKept is not { } whenKept) return;
        _whenKept = null;
        string name = $"kept-dump-{node.Now.Wall.Value}-{node.Options.Port}.rdb";
        var rename = new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.Rename,
            Path = storage.Files.Dump,
            OtherPath = node.InFolder(name),
            WhenDone = work => Renamed((FileWork)work),
        };
        // The file may be that of another node in the same folder.
        storage.Files.TakeDump(refusal =>
        {
            if (refusal is null) node.Host.Submit(rename);
        });

        void Renamed(FileWork work)
        {
            if (work.Fault == FileFault.NotFound) return;
            if (work.Fault == FileFault.None) whenKept(name);
            node.Host.Log(LogLevel.Warning, $"{work.Path} has data that is gone from memory. " + (work.Fault == FileFault.None
                ? $"It is kept as {work.OtherPath}." : $"It cannot be kept as {work.OtherPath}: {work.Error}"));
        }
    }
}
