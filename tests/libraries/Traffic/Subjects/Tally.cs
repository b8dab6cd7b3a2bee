using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>
/// A sketch that counts one item, and so is exact. Most sketches must be created before their first use, so each call is a script.
/// </summary>
internal sealed class Tally(Workload workload, string name, Draw draw) : Subject(workload, name)
{
    private static readonly (string Create, string Add, string Count)[] Sketches =
    [
        ("'CMS.INITBYDIM', key, 50, 3", "'CMS.INCRBY', key, 'a', 1", "redis.call('CMS.QUERY', key, 'a')[1]"),
        ("'TOPK.RESERVE', key, 3", "'TOPK.INCRBY', key, 'a', 1", "redis.call('TOPK.COUNT', key, 'a')[1]"),
        ("'CF.RESERVE', key, 64, 'BUCKETSIZE', 8", "'CF.ADD', key, 'a'", "redis.call('CF.COUNT', key, 'a')"),
        ("'TDIGEST.CREATE', key", "'TDIGEST.ADD', key, 1.5", "redis.call('TDIGEST.INFO', key)[14]"),
    ];

    private readonly Key _key = new(name, KeyModel.Counter);
    private readonly (string Create, string Add, string Count) _sketch = Sketches[draw.Below(Sketches.Length)];

    public override Call Read(Draw draw) => Evaluate(Access.Read(_key), "return 0 end");

    public override Call Write(Draw draw, bool isAlone) =>
        Evaluate(Access.Write(_key), $"redis.call({_sketch.Create}) end redis.call({_sketch.Add})");

    private Call Evaluate(Access access, string middle)
    {
        string source = $"local key = KEYS[1] if redis.call('EXISTS', key) == 0 then {middle} return {_sketch.Count}";
        return new Call(Envelope.Plain, [access], [["EVAL", source, "1", Name]], replies => access.Size = replies[0].Number);
    }
}
