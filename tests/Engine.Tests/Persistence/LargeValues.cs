using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Hexad.Structures;
using Xunit;

namespace Hexad.Engine.Tests.Persistence;

/// <summary>A value of each data type under the key "k", which takes more than 1.3 MB in a file without compression.</summary>
internal sealed class LargeValues(NetClient client)
{
    private readonly SeededRandom _random = new(1);

    /// <summary>The names of all rows.</summary>
    public static TheoryData<string> Types => [.. DataTypes.All.Select(static row => row.Type.ToString())];

    public void Create(ObjectType type)
    {
        switch (type)
        {
            case ObjectType.String: Call("SET", "k", Text(3_000_000)); break;
            case ObjectType.Json: Call("JSON.SET", "k", "$", $"[{string.Join(',', Many(15_000, i => [Member(i)]))}]"); break;
            case ObjectType.Bloom: Call("BF.RESERVE", "k", "0.01", "2500000"); break;
            case ObjectType.Cuckoo: Call("CF.RESERVE", "k", "4000000"); break;
            case ObjectType.CountMin: Call("CMS.INITBYDIM", "k", "250000", "3"); break;
            case ObjectType.TopK: Call("TOPK.RESERVE", "k", "20000", "100000", "3", "0.9"); break;
            case ObjectType.TDigest:
                Call("TDIGEST.CREATE", "k", "COMPRESSION", "16000");
                Call(["TDIGEST.ADD", "k", .. Many(80_000, _ => [$"{_random.Below(50_000)}"])]);
                break;
            case ObjectType.TimeSeries:
                Call("TS.CREATE", "k", "UNCOMPRESSED", "DUPLICATE_POLICY", "LAST");
                Call(["TS.MADD", .. Many(85_000, i => ["k", $"{2 * i}", $"{i % 7}"])]);
                break;
            case ObjectType.Stream: CreateStream(); break;
            case ObjectType.VectorSet: break;
            default:
                for (int i = 0; i < 300; i++) Change(type);
                break;
        }

        for (int i = 0; i < 20; i++) Change(type);
    }

    public void Change(ObjectType type) => Call(type switch
    {
        ObjectType.String => ["SETRANGE", "k", $"{_random.Below(3_000_000)}", Text(10)],
        ObjectType.List => ["LPUSH", "k", .. Many(10, _ => [Text(900)])],
        ObjectType.Set => ["SADD", "k", .. Many(10, _ => [Text(900)])],
        ObjectType.SortedSet => ["ZADD", "k", .. Many(10, i => [$"{i}", Text(900)])],
        ObjectType.Hash => ["HSET", "k", .. Many(10, _ => [Text(20), Text(900)])],
        ObjectType.Array => ["ARSET", "k", $"{_random.Below(100_000)}", .. Many(10, _ => [Text(900)])],
        ObjectType.Stream => ["XCLAIM", "k", "g", $"c{_random.Below(5)}", "0", $"{1 + _random.Below(33_000)}-1", "JUSTID"],
        ObjectType.Json => ["JSON.SET", "k", $"$[{_random.Below(15_000)}].t", $"\"{Text(1 + (int)_random.Below(200))}\""],
        ObjectType.Bloom => ["BF.ADD", "k", Text(8)],
        ObjectType.Cuckoo => ["CF.ADD", "k", Text(8)],
        ObjectType.Suggestions => ["FT.SUGADD", "k", Text(8), "1", "PAYLOAD", Text(9000)],
        ObjectType.CountMin => ["CMS.INCRBY", "k", Text(8), "3"],
        ObjectType.TimeSeries => ["TS.ADD", "k", $"{_random.Below(180_000)}", "0.5"],
        ObjectType.TopK => ["TOPK.ADD", "k", Text(8)],
        ObjectType.TDigest => ["TDIGEST.ADD", "k", .. Many(400, _ => [$"{_random.Below(50_000)}"])],
        ObjectType.VectorSet => ["VADD", "k", "REDUCE", "600", "VALUES", "1000", .. Many(1000, _ => [$"{_random.Below(99)}"]), Text(8)],
        _ => throw new NotSupportedException($"A new data type needs a large value here: {type}"),
    });

    private void CreateStream()
    {
        const string Fill = "for i = 1, 33000 do redis.call('XADD', KEYS[1], i .. '-1', 'f', i) end";
        Call("EVAL", Fill, "1", "k");
        Call("XGROUP", "CREATE", "k", "g", "0");
        for (int i = 0; i < 3; i++) Call("XREADGROUP", "GROUP", "g", $"c{i}", "COUNT", "11000", "STREAMS", "k", ">");
        Call(["XNACK", "k", "g", "FAIL", "IDS", "20000", .. Many(20_000, i => [$"{13_001 + i * 7919 % 20_000}-1"])]);
    }

    private string Member(int i) => $$"""{"n":{{i}},"t":"{{Text(50)}}","a":[1.5,null,true]}""";

    private void Call(params string[] words)
    {
        string reply = client.Call(words) + client.ReadAll();
        Assert.False(reply.StartsWith('-'), reply.Length > 200 ? words[0] : reply);
    }

    private static IEnumerable<string> Many(int count, Func<int, string[]> words) => Enumerable.Range(0, count).SelectMany(words);

    private string Text(int length)
    {
        var text = new StringBuilder(length);
        while (text.Length < length) text.Append((char)('a' + _random.Below(26)), 1 + (int)_random.Below(9));
        return text.ToString(0, length);
    }
}
