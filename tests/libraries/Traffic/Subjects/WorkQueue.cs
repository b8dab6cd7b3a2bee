using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>
/// A queue whose consumers block. They move each element to a second list, so that none disappears with a lost reply. The history sees two
/// keys: the deliveries, and all pushes, which are the deliveries followed by the elements that still wait.
/// </summary>
internal sealed class WorkQueue(Workload workload, string name) : Subject(workload, name)
{
    private readonly Key _pushed = new(name + ":waiting", KeyModel.List), _taken = new(name + ":taken", KeyModel.Deliveries);
    private Access? _take;

    public override bool IsAwaited => _take?.Operation.Outcome == Outcome.Pending;

    public override Call Read(Draw draw)
    {
        Access pushed = Access.Read(_pushed), taken = Access.Read(_taken);
        return draw.Atomic([pushed, taken], [Container.List.Fetch(_taken.Name), Container.List.Fetch(_pushed.Name)], replies =>
        {
            taken.Elements = Container.List.Ids(replies[0]);
            pushed.Elements = [.. taken.Elements, .. Container.List.Ids(replies[1])];
        });
    }

    public override Call Write(Draw draw, bool isAlone)
    {
        if (IsAwaited || draw.OneIn(3))
        {
            _take = null;
            Access push = Access.Write(_pushed, Workload.NextId());
            return draw.Atomic([push], [["RPUSH", _pushed.Name, draw.Element(push.Id)]],
                static replies => Container.List.Added(replies[0]));
        }

        Access take = _take = Access.Write(_taken);
        return new Call(Envelope.Blocking, [take], [["BLMOVE", _pushed.Name, _taken.Name, "LEFT", "RIGHT", $"{draw.BlockMs() / 1000m}"]],
            replies => take.Id = Values.Decode(replies[0]));
    }
}
