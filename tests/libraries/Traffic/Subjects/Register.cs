using Hexad.Histories;

namespace Hexad.Traffic.Subjects;

/// <summary>A string that is overwritten. Most writes report the value that they replace, so that they cannot hide a loss.</summary>
internal sealed class Register(Workload workload, string name) : Subject(workload, name)
{
    private readonly Key _key = new(name, KeyModel.Register);
    private bool _isWatched;

    public override bool IsAwaited => _isWatched;

    public override Call Read(Draw draw)
    {
        Access read = Access.Read(_key);
        return draw.Atomic([read], [["GET", Name]], replies => read.Found = Values.Decode(replies[0]));
    }

    public override Call Write(Draw draw, bool isAlone)
    {
        _isWatched = isAlone && draw.Uses(LoadFeatures.Transactions, odds: 2);
        if (_isWatched) return Watch(draw);
        Access write = Access.Write(_key, Workload.NextId());
        return draw.OneIn(4)
            ? draw.Atomic([write], [["SET", Name, draw.Value(write.Id)]], static replies => replies[0].Expect("OK"))
            : draw.Atomic([write], [["SET", Name, draw.Value(write.Id), "GET"]], replies => write.Found = Values.Decode(replies[0]));
    }

    private Call Watch(Draw draw)
    {
        Access read = Access.Read(_key);
        return new Call(Envelope.Watch, [read], [["GET", Name]], replies => read.Found = Values.Decode(replies[0]))
        {
            Then = () => Replace(draw, read.Found),
        };
    }

    /// <summary>If EXEC succeeds, the value that was read is the one that is replaced.</summary>
    private Call Replace(Draw draw, long? watched)
    {
        _isWatched = false;
        Access write = Access.Write(_key, Workload.NextId());
        return new Call(Envelope.WatchedTransaction, [write], [["SET", Name, draw.Value(write.Id)]], replies =>
        {
            replies[0].Expect("OK");
            write.Found = watched;
        });
    }
}
