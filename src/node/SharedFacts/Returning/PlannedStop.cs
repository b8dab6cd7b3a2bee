using System;
using System.Text;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SharedFacts;

/// <summary>
/// The file in which a node that shuts down notes when it has last seen its region serve. That may be long before, since machines
/// can stop hours apart. Without a readable file, the stop counts as a crash.
/// </summary>
internal sealed class PlannedStop(NodeState node, ClusterModule cluster)
{
    private const int ShortMs = 60_000;

    private long _storedMs, _seenMs;

    /// <summary>Whether the region has served less than a minute ago, and this node was then stopped on purpose.</summary>
    public bool WasShort => node.Now.Wall.Value - _storedMs is >= 0 and < ShortMs;

    private string Path => cluster.ConfigPath + ".stopped";

    public void Load(Action then) => node.Host.Submit(new FileWork
    {
        Worker = Worker.State,
        Verb = FileVerb.Read,
        Path = Path,
        WhenDone = work =>
        {
            if (work is FileWork { Fault: FileFault.None } file && NumberText.TryInt64(file.Result, out long atMs)) _storedMs = atMs;
            then();
        },
    });

    /// <summary>This node is past its question, and knows of other regions.</summary>
    public void Observe()
    {
        if (cluster.Reach.State == ReachState.Reaching) _seenMs = node.Now.Wall.Value;
    }

    public void Save(Action then)
    {
        if (_seenMs == 0)
        {
            then();
            return;
        }

        node.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.Replace,
            Path = Path,
            Bytes = Encoding.ASCII.GetBytes($"{_seenMs}"),
            WhenDone = work =>
            {
                if (work is FileWork { Fault: not FileFault.None } file) cluster.Warn($"{Path} cannot be written: {file.Error}");
                then();
            },
        });
    }
}
