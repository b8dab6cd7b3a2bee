using System;
using System.IO;
using System.Linq;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>
/// Remembers in an empty file that a member of a durable shard has cut off the end of its log, which looks whole at the next start.
/// </summary>
public sealed class TornEnd(NodeState node, StorageModule storage)
{
    private bool? _isNoted;

    /// <summary>Whether this start or an earlier one has cut off an end, and the shard has not served with this data since.</summary>
    public bool IsNoted => _isNoted ??= storage.NamesAtStart.Contains(Name);

    private string Name => Path.GetFileName(node.Options.ClusterConfigFile) + ".torn";

    /// <summary>The data has all that its shard has committed.</summary>
    public void Forget()
    {
        if (!IsNoted) return;
        _isNoted = false;
        node.Host.Submit(new FileWork { Worker = Worker.State, Verb = FileVerb.Delete, Path = node.InFolder(Name) });
    }

    /// <summary>Precedes the cut. It goes on after a failure too, since a full disk is a usual cause of a torn end.</summary>
    internal void Note(Action then)
    {
        if (!node.IsDurableMember || IsNoted)
        {
            then();
            return;
        }

        _isNoted = true;
        string path = node.InFolder(Name);
        node.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.Replace,
            Path = path,
            OtherPath = path + ".spare",
            WhenDone = work =>
            {
                if (work is FileWork { Fault: not FileFault.None } failed)
                    node.Host.Log(LogLevel.Warning, $"Can't write {path}: {failed.Error}");
                then();
            },
        });
    }
}
