using Hexad.Control;
using Hexad.Durability;
using Hexad.Serving;

namespace Hexad.SharedFacts;

/// <summary>The lines of INFO in a managed cluster.</summary>
internal sealed class ManagerInfo(NodeState node, NodeCopy copy)
{
    private const string GoalEntry = SharedDocument.ToolPrefix + ClusterGoal.Entry;
    private const string StatusEntry = SharedDocument.ToolPrefix + ManagerStatus.Entry;

    private (string? Text, ClusterGoal? Goal) _parsed;

    public void AddTo(InfoText text)
    {
        if (copy.Document[GoalEntry] is var stored && stored != _parsed.Text) _parsed = (stored, ClusterGoal.Parse(stored));
        if (_parsed.Goal is not { } goal) return;
        var status = ManagerStatus.Shown(goal, copy.Document[StatusEntry], node.Now.Wall.Value, CommandText.Plain);
        foreach ((string name, string value) in status.InfoLines) text.Line(name, value);
    }
}
