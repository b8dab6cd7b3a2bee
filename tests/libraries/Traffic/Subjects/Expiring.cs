using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>
/// A key, or a field of a hash that others share, which is written once with a time to live and then read. Some live longer than any run.
/// </summary>
internal sealed class Expiring : Subject
{
    private const long ShortMs = 3_000, LongMs = 1_000L * 24 * 3600 * 1000;
    private const int Uses = 5;
    private readonly Key _key;
    private readonly string? _hash;
    private Access? _write;
    private bool _wasSeenExpired;

    public Expiring(Workload workload, string name, string? hash) : base(workload, name)
    {
        (_key, _hash) = (new Key(hash is null ? name : $"{hash} field {name}", KeyModel.Expiring), hash);
        WritesLeft = Uses;
    }

    public override Call Read(Draw draw)
    {
        Access read = Access.Read(_key);
        bool isWritten = _write?.Operation.Outcome == Outcome.Acknowledged;
        return draw.Atomic([read], [_hash is null ? ["GET", Name] : ["HGET", _hash, Name]], replies =>
        {
            read.Found = Values.Decode(replies[0]);
            if (!isWritten || read.Found != 0 || _wasSeenExpired) return;
            _wasSeenExpired = true;
            Workload.Count(_hash is null ? LoadEvent.KeyExpired : LoadEvent.FieldExpired);
        });
    }

    public override Call Write(Draw draw, bool isAlone)
    {
        if (_write is { Operation.Outcome: not Outcome.Refused }) return Read(draw);
        long timeToLiveMs = draw.OneIn(3) ? LongMs : 1 + draw.Below(ShortMs);
        _write = Access.Write(_key, Workload.NextId(), timeToLiveMs * 1000);
        string value = draw.Element(_write.Id);
        if (_hash is null)
            return draw.Atomic([_write], [["SET", Name, value, "PX", $"{timeToLiveMs}"]], static replies => replies[0].Expect("OK"));
        return draw.Atomic([_write], [["HSET", _hash, Name, value], ["HPEXPIRE", _hash, $"{timeToLiveMs}", "FIELDS", "1", Name]],
            static replies =>
            {
                replies[0].Expect("1");

                // 2 means that the deadline had passed already.
                if (replies[1].Tuple(1)[0].Number is not (1 or 2)) throw replies[1].Unexpected("1 or 2");
            });
    }
}
