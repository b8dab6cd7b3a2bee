using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>A number in a string, or in a field of a hash.</summary>
internal sealed class Counter(Workload workload, string name, bool isField) : Subject(workload, name)
{
    private readonly Key _key = new(name, KeyModel.Counter);

    public override Call Read(Draw draw)
    {
        Access read = Access.Read(_key);
        return draw.Atomic([read], [isField ? ["HGET", Name, "count"] : ["GET", Name]],
            replies => read.Size = replies[0].IsNull ? 0 : replies[0].Number);
    }

    public override Call Write(Draw draw, bool isAlone)
    {
        Access write = Access.Write(_key);
        return draw.Atomic([write], [isField ? ["HINCRBY", Name, "count", "1"] : ["INCR", Name]],
            replies => write.Size = replies[0].Number);
    }
}
