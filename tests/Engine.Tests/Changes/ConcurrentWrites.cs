using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication.Agreement;
using Hexad.RandomCalls;
using Hexad.Wire.Resp;

namespace Hexad.Engine.Tests.Changes;

/// <summary>
/// The calls of <see cref="RandomWrites"/> with keys in four slots of three shards, from clients that do not wait for each other. Three
/// use primary-port, and one the ordinary port of the shard that has two of the slots.
/// </summary>
internal sealed class ConcurrentWrites
{
    private static readonly string[] Tags = ["{b}", "{f}", "{c}", "{a}"];

    private readonly SeededRandom _random;
    private readonly ShardedCluster _cluster;
    private readonly RandomWrites _source;
    private readonly int _otherPort;
    private readonly (NetClient Client, ReplyCounter Replies, int Awaited)[] _clients = new (NetClient, ReplyCounter, int)[4];

    /// <summary><paramref name="otherPort"/> is that of a server to which keys may migrate.</summary>
    public ConcurrentWrites(SeededRandom random, ShardedCluster cluster, int otherPort)
    {
        (_random, _cluster, _otherPort) = (random, cluster, otherPort);
        _source = new RandomWrites(random, cluster.Net, cluster[0], otherPort);
        for (int i = 0; i < _clients.Length; i++) _clients[i] = (i < 3 ? cluster.Port(i) : cluster[0].Connect(), new ReplyCounter(), 0);
    }

    public bool AreAnswered => Enumerable.Range(0, _clients.Length).All(IsAnswered);

    public void Step()
    {
        int index = _random.Below(_clients.Length);
        _cluster.Until(() => IsAnswered(index));
        string[] tags = index == 3 ? Tags[..2] : Tags;
        string[][] calls = [.. Draw(_random.Percent(50) ? [_random.Pick(tags)] : tags, declaresKeys: index < 3)];
        _clients[index].Awaited = calls.Length;
        _clients[index].Client.Send(Encoding.Latin1.GetBytes(string.Concat(calls.Select(static call =>
            $"*{call.Length}\r\n{string.Concat(call.Select(static word => $"${word.Length}\r\n{word}\r\n"))}"))));
        // A node that hears late keeps intents open, while keys expire.
        if (_random.Percent(4)) _cluster[_random.Below(3)].ReceivesAtMs = _cluster.Net.NowMs + _random.Below(40);
        if (_random.Percent(10)) _cluster.Net.Run(_random.Below(_random.Pick(5, 50)));
    }

    private bool IsAnswered(int index)
    {
        ref (NetClient Client, ReplyCounter Replies, int Awaited) it = ref _clients[index];
        return (it.Awaited -= it.Replies.Feed(Encoding.Latin1.GetBytes(it.Client.ReadAll()))) == 0;
    }

    private IEnumerable<string[]> Draw(string[] tags, bool declaresKeys)
    {
        string[] Place(string[] call, string[] among) =>
            [.. call.Select(word => word.Replace(RandomWrites.Tag, _random.Pick(among), StringComparison.Ordinal))];
        string[] Next() =>
            Place(_random.Percent(10) ? _source.NextExpiration() : _source.Draw(), _random.Percent(50) ? [_random.Pick(tags)] : tags);
        string[][] several = [.. Enumerable.Range(0, 2 + _random.Below(5)).Select(_ => Next())];
        string[] keys = declaresKeys ? [.. several.SelectMany(static call => call).Where(IsKey).Distinct()] : [tags[0]];
        IEnumerable<string> counted = several.SelectMany(static call => call.Prepend($"{call.Length}"));
        string[] script = ["EVAL", RandomWrites.Script, $"{keys.Length}", .. keys, .. counted];
        return _random.Below(100) switch
        {
            < 55 => several,
            < 75 => [["MULTI"], .. several, ["EXEC"]],
            < 88 => [script],
            < 90 => [["MULTI"], Next(), script, ["EXEC"]],
            < 92 => [["SELECT", $"{_random.Below(ObservedState.DatabaseCount)}"]],
            < 95 => [Place(_source.NextAdministration(), tags)],
            < 98 => [Place(_random.Pick(RandomIndexes.Changes).Split(' '), tags)],
            _ => [Place(["MIGRATE", "127.0.0.1", $"{_otherPort}", "", "0", "1000", "KEYS", _source.AnyKey(), _source.AnyKey()], tags)],
        };
    }

    private static bool IsKey(string word) => Tags.Any(tag => word.StartsWith(tag, StringComparison.Ordinal));
}
