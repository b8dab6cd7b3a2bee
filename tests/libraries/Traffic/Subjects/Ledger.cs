using System;
using System.Linq;
using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>One or more keys that only grow. They are written together and read together, so that half a transaction shows.</summary>
internal sealed class Ledger(Workload workload, string name, params Container[] containers) : Subject(workload, name)
{
    private readonly Key[] _keys = [.. containers.Select((container, i) => new Key($"{name}:{container.Name}{i}", container.Model))];

    public override Call Read(Draw draw)
    {
        Access[] reads = Array.ConvertAll(_keys, Access.Read);
        return draw.Atomic(reads, [.. containers.Select((container, i) => container.Fetch(_keys[i].Name))], replies =>
        {
            for (int i = 0; i < reads.Length; i++) reads[i].Elements = containers[i].Ids(replies[i]);
        });
    }

    public override Call Look(Draw draw)
    {
        if (containers[0] != Container.Stream || !draw.Uses(LoadFeatures.Blocking, odds: 1)) return Read(draw);
        Access read = Access.Read(_keys[0]);
        return new Call(Envelope.Blocking, [read], [["XREAD", "BLOCK", $"{draw.BlockMs()}", "STREAMS", _keys[0].Name, "0"]],
            replies => read.Elements = replies[0].IsNull ? [] : Container.Stream.Ids(replies[0].Tuple(1)[0].Tuple(2)[1]));
    }

    public override Call Write(Draw draw, bool isAlone)
    {
        long id = Workload.NextId();
        Access[] writes = Array.ConvertAll(_keys, key => Access.Write(key, id));
        return draw.Atomic(writes, [.. containers.Select((container, i) => container.Add(_keys[i].Name, id, draw.Element(id)))], replies =>
        {
            for (int i = 0; i < writes.Length; i++) writes[i].Size = containers[i].Added(replies[i]);
        });
    }
}
