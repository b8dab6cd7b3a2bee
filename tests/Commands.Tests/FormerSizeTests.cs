using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using Hexad.Structures;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>After a large call, or when a large value has shrunk, calls cost what they would have cost without that past.</summary>
public sealed class FormerSizeTests
{
    private const int Many = 20_000, KeptBytes = 100_000;
    private const BindingFlags OwnFields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly TestNode _node = new();
    private readonly TestClient _client;

    public FormerSizeTests()
    {
        _client = _node.Connect();
        _node.Sink.IsWanted = false;
    }

    private CollectionMemory Memory => _node.Node.State.Databases.Collections.Memory;

    [Theory]
    [InlineData("'SADD', 'k', 'm' .. i", "SRANDMEMBER")]
    [InlineData("'HSET', 'k', i, 1", "HRANDFIELD")]
    [InlineData("'ZADD', 'k', i, i", "ZRANDMEMBER")]
    [InlineData("'VADD', 'k', 'VALUES', 2, i, 7, 'm' .. i, 'EF', 1, 'M', 4", "VRANDMEMBER")]
    public void A_small_draw_clears_no_more_after_a_large_one(string add, string draw)
    {
        ForEach(add, 2500);
        long first = StepsOf($"{draw} k 3");
        string[] drawn = _client.Run($"{draw} k 600").Split("\r\n");
        Assert.Equal(600, drawn.Where(static (_, i) => i > 0 && i % 2 == 0).Distinct().Count());
        Assert.InRange(first, 3, 16);
        Assert.Equal(first, StepsOf($"{draw} k 3"));
    }

    [Fact]
    public void A_digest_that_is_reset_has_the_size_of_a_new_one()
    {
        _client.Run("TDIGEST.CREATE d COMPRESSION 100000");
        string empty = _client.Run("MEMORY USAGE d");
        _client.Run("TDIGEST.ADD d " + Numbers("{0}"));
        _client.Run("TDIGEST.RESET d");
        Assert.Equal(empty, _client.Run("MEMORY USAGE d"));
    }

    [Theory]
    [InlineData("SADD k m*", "SRANDMEMBER k 6000; SSCAN k 0 COUNT 100000; SORT k ALPHA; SUNION k k; SINTERSTORE d k k; SPOP k 15000")]
    [InlineData("HSET k f* v", "HRANDFIELD k 6000; HSCAN k 0 COUNT 100000; HEXPIRE k 100 FIELDS 20000 f*; HGETDEL k FIELDS 20000 f*")]
    [InlineData("ZADD k * m*", "ZRANDMEMBER k 4000; ZSCAN k 0 COUNT 100000; ZUNION 2 k k; ZRANGESTORE d k 0 -1; ZPOPMIN k 15000")]
    [InlineData("GEOADD k 1 1 m*", "GEOSEARCH k FROMLONLAT 1 1 BYRADIUS 1 km ASC")]
    [InlineData("RPUSH k *", "SORT k STORE d; LPOS k 1 COUNT 0; LPOP k 15000")]
    [InlineData("MSET k* v", "KEYS ?**; SCAN 0 COUNT 100000; MGET k*; COMMAND GETKEYS DEL k*; WATCH k*; UNWATCH; DEL k*")]
    [InlineData("ARSET k 0 *", "ARGREP k - + MATCH 1; ARGETRANGE k 0 70000; ARRING k 10 x")]
    [InlineData("stream", "XREADGROUP GROUP g b CLAIM 0 STREAMS k >; XAUTOCLAIM k g c 0 0 COUNT 100000; XACKDEL k g IDS 20000 *")]
    [InlineData("stream", "XTRIM k MAXLEN 0 DELREF")]
    [InlineData("stream", "XDEL k *; XAUTOCLAIM k g c 0 0 COUNT 100000")]
    [InlineData("SETRANGE k 1000000 x", "SET d v GET; APPEND k y; DUMP k; PFADD h *; SUBSCRIBE c*; UNSUBSCRIBE")]
    public void No_buffer_of_the_node_keeps_the_size_of_a_large_call(string value, string calls)
    {
        _node.Sink.IsWanted = true;
        Dictionary<Array, string> before = LargeArrays();
        if (value == "stream")
        {
            ForEach("'XADD', 'k', i, 'f', 'v'", Many);
            value = "XGROUP CREATE k g 0; XREADGROUP GROUP g a STREAMS k >";
        }

        foreach (string call in $"{value}; {calls}; FLUSHALL SYNC; SET k v; PING".Split("; "))
            Assert.NotEqual('-', _client.Run(Expanded(call))[0]);
        _node.Sink.Lines.Clear();
        _node.Sink.Lines.TrimExcess();
        _node.Jump(10_000);
        _node.Pass(2_000);
        string[] kept = [.. LargeArrays().Where(array => !before.ContainsKey(array.Key)).Select(static array => array.Value)];
        Assert.True(kept.Length == 0, string.Join('\n', kept).Replace("k__BackingField", ""));
    }

    // From the first argument with one star on, the arguments are repeated with a number in its place.
    private static string Expanded(string call)
    {
        string[] words = call.Split(' ');
        int first = words[0] == "GEOADD" ? 2 : Array.FindIndex(words, static word => word.Count(static c => c == '*') == 1);
        return first < 0 ? call : $"{string.Join(' ', words[..first])} {Numbers(string.Join(' ', words[first..]).Replace("*", "{0}"))}";
    }

    private static string Numbers(string format) =>
        string.Join(' ', Enumerable.Range(1, Many).Select(i => string.Format(CultureInfo.InvariantCulture, format, i)));

    private void ForEach(string arguments, int count) =>
        Assert.Equal("$-1\r\n", _client.Call("EVAL", $"for i = 1, {count} do redis.call({arguments}) end", "0"));

    private long StepsOf(string call)
    {
        long before = Memory.Steps;
        _client.Run(call);
        return Memory.Steps - before;
    }

    /// <summary>The large arrays that can be reached from the node, each with the fields that lead to it.</summary>
    private Dictionary<Array, string> LargeArrays()
    {
        Dictionary<Array, string> large = [];
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance) { _node.Host, _node.Sink };
        Queue<(object Item, string Path)> open = new([(_node.Node, "node")]);
        while (open.TryDequeue(out (object Item, string Path) next))
        {
            // An encoder gives back what exceeds 1 MB whenever it is cleared.
            if (next.Item is CommandEncoder) continue;
            if (next.Item is string or MemberInfo or Pointer || next.Item.GetType().IsPrimitive || !seen.Add(next.Item)) continue;
            if (next.Item is Array array && array.GetType().GetElementType() is { IsPointer: false } element)
            {
                long bytes = array.LongLength * RuntimeHelpers.SizeOf(element.TypeHandle);
                if (bytes > KeptBytes) large[array] = $"{next.Path}: {bytes} bytes";
                else if (!element.IsPrimitive)
                    foreach (object item in array.OfType<object>()) open.Enqueue((item, next.Path));
            }

            for (Type? type = next.Item.GetType(); type is not null; type = type.BaseType)
            {
                foreach (FieldInfo field in type.GetFields(OwnFields).Where(static field => !field.FieldType.IsPrimitive))
                    if (field.GetValue(next.Item) is { } value) open.Enqueue((value, $"{next.Path}.{field.Name}"));
            }
        }

        return large;
    }
}
