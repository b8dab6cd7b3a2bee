using System.Collections.Generic;
using System.Linq;
using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>
/// A growing Bloom filter, with an error rate so low that it is a set. A filter cannot list its items, so they are the numbers of the
/// writes to this key, and a read asks for all, also for those of writes that may overtake it.
/// </summary>
internal sealed class Membership(Workload workload, string name) : Subject(workload, name)
{
    private const int Ahead = 64;

    private readonly Key _key = new($"{name}:bloom", KeyModel.Set);
    private readonly List<long> _ids = [];

    public override Call Read(Draw draw)
    {
        Access read = Access.Read(_key);
        string[] call = ["BF.MEXISTS", _key.Name, .. Enumerable.Range(0, _ids.Count + Ahead).Select(static number => $"{number}")];
        return draw.Atomic([read], [call], replies => read.Elements =
        [
            .. replies[0].Elements.Index().Where(static found => found.Item.Number == 1)
                .Select(found => found.Index < _ids.Count ? _ids[found.Index] : throw found.Item.Unexpected("0 for an unwritten item")),
        ]);
    }

    public override Call Write(Draw draw, bool isAlone)
    {
        _ids.Add(Workload.NextId());
        string[] call = ["BF.INSERT", _key.Name, "CAPACITY", "16", "ERROR", "1e-30", "ITEMS", $"{_ids.Count - 1}"];
        return draw.Atomic([Access.Write(_key, _ids[^1])], [call], static replies => replies[0].Tuple(1)[0].Expect("1"));
    }
}
