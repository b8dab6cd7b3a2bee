using Hexad.Control;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SharedFacts;

/// <summary>The lines of INFO in a managed cluster.</summary>
internal sealed class ManagerInfo(NodeState node, NodeCopy copy)
{
    private const string GoalEntry = SharedDocument.ToolPrefix + ClusterGoal.Entry;
    private const string StatusEntry = SharedDocument.ToolPrefix + ManagerStatus.Entry;
    private const int MeasureEveryMs = 5000;

    private readonly OperationInfo _operations = new(node, copy);
    private (string? Text, ClusterGoal? Goal) _parsed;
    private MonotonicMs _measureAt;
    private long? _freeBytes;

    /// <summary>From this node's copy; null if the cluster is not managed.</summary>
    public ClusterGoal? Goal
    {
        get
        {
            if (copy.Document[GoalEntry] is var stored && stored != _parsed.Text) _parsed = (stored, ClusterGoal.Parse(stored));
            return _parsed.Goal;
        }
    }

    /// <summary>Measures the free space of the disk, which the manager needs to know before it begins a copy.</summary>
    public void Upkeep()
    {
        _operations.Upkeep();
        if (node.Now.Monotonic < _measureAt || copy.Document[GoalEntry] is null) return;
        _measureAt = new MonotonicMs(long.MaxValue);
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.FreeSpace,
            Path = node.Options.Directory,
            WhenDone = work => (_measureAt, _freeBytes) =
                (node.Now.Monotonic + MeasureEveryMs, work is FileWork { Fault: FileFault.None } measured ? measured.Size : null),
        });
    }

    public void AddTo(InfoText text)
    {
        if (Goal is not { } goal) return;
        var status = ManagerStatus.Shown(goal, copy.Document[StatusEntry], node.Now.Wall.Value, CommandText.Plain);
        foreach ((string name, string value) in status.InfoLines) text.Line(name, value);
        text.Line(ClusterGoal.CopiesField, goal.Replicas + 1);
        if (_freeBytes is { } bytes) text.Line("facts_disk_free_bytes", bytes);
        _operations.AddTo(text, goal);
    }
}
