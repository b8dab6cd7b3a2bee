using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>Commands that save work give the results of the plain way.</summary>
public sealed class ShortcutTests
{
    private readonly TestClient _client = new TestNode().Connect();
    private readonly SeededRandom _random = new(1);

    [Fact]
    public void LCS_finds_the_subsequence_of_the_table_of_lengths()
    {
        for (int round = 0; round < 200; round++)
        {
            int letters = 1 + _random.Below(6);
            string a = Text(_random.Below(200), letters), b = Text(_random.Below(200), letters), common = "";
            var length = new int[a.Length + 1, b.Length + 1];
            for (int i = 1; i <= a.Length; i++)
                for (int j = 1; j <= b.Length; j++)
                    length[i, j] = a[i - 1] == b[j - 1] ? length[i - 1, j - 1] + 1 : Math.Max(length[i - 1, j], length[i, j - 1]);
            for (int i = a.Length, j = b.Length; i > 0 && j > 0;)
            {
                if (a[i - 1] == b[j - 1]) (common, i, j) = (a[i - 1] + common, i - 1, j - 1);
                else if (length[i - 1, j] > length[i, j - 1]) i--;
                else j--;
            }

            _client.Call("MSET", "a", a, "b", b);
            Assert.Equal($"${common.Length}\r\n{common}\r\n", _client.Run("LCS a b"));
        }
    }

    [Fact]
    public void Raising_all_registers_writes_the_bytes_of_raising_one_after_the_other()
    {
        SketchBench all = new(), each = new();
        for (int round = 0; round < 300; round++)
        {
            int reach = 1 + _random.Below(round % 2 == 0 ? 100 : HyperLogLog.Registers), values = round % 7 == 0 ? 40 : 2;
            all.LoadEmpty();
            Array.Clear(all.Registers);
            for (int i = _random.Below(100); i > 0; i--) all.Raise(_random.Below(reach), 1 + _random.Below(2), 3000);
            for (int i = _random.Below(200); i > 0; i--) all.Registers[_random.Below(reach)] = (byte)(1 + _random.Below(values));
            Assert.True(HyperLogLog.TryMerge(all.Sketch, all.Registers));
            each.Load(all.Sketch);
            for (int i = 0; i < reach; i++)
                if (all.Registers[i] > 0) each.Raise(i, all.Registers[i], 500);
            all.RaiseAll(500);
            Assert.Equal(each.Sketch.ToArray(), all.Sketch.ToArray());
        }
    }

    [Theory]
    [InlineData("AND")]
    [InlineData("OR")]
    [InlineData("XOR")]
    [InlineData("DIFF")]
    [InlineData("DIFF1")]
    [InlineData("ANDOR")]
    [InlineData("ONE")]
    public void BITOP_gives_the_same_in_a_new_key_over_an_old_value_and_over_a_source(string operation)
    {
        for (int round = 0; round < 50; round++)
        {
            _client.Call("MSET", "a", Text(_random.Below(400), 20), "b", $"{round}", "c", Text(_random.Below(400), 20));
            _client.Call("SET", "old", Text(_random.Below(400), 20), "EX", "100");
            _client.Run("DEL new");
            foreach (string target in (string[])["new", "old", "c"]) _client.Run($"BITOP {operation} {target} a b missing c");
            Assert.Equal([_client.Run("GET c"), _client.Run("GET c")], (string[])[_client.Run("GET new"), _client.Run("GET old")]);
            Assert.Equal(":-1\r\n", _client.Run("TTL old"));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    [InlineData(17)]
    [InlineData(50)]
    public void Commands_with_many_keys_reach_each_of_them(int count)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(static i => $"key:{i}")];
        Assert.Equal(":1\r\n", _client.Call(["MSETNX", .. keys.SelectMany(static key => (string[])[key, key])]));
        Assert.Equal($"*{count}\r\n{string.Concat(keys.Select(key => _client.Call("GET", key)))}", _client.Call(["MGET", .. keys]));
        Assert.Equal($":{2 * count}\r\n", _client.Call(["EXISTS", .. keys, "missing", .. keys]));
        Assert.Equal($":{count}\r\n", _client.Call(["DEL", .. keys, "missing", .. keys]));
        Assert.Equal(":0\r\n", _client.Run("DBSIZE"));
    }

    [Fact]
    public void Members_and_elements_keep_their_bytes_at_each_length()
    {
        _client.Run("CONFIG SET set-max-listpack-entries 0");
        for (int length = 0; length < 300; length++)
        {
            string text = Text(length, 20), bulk = $"${length}\r\n{text}\r\n";
            _client.Call("SADD", "set", text);
            Assert.Equal(bulk, _client.Run("SPOP set"));
            _client.Call("ARSET", "array", "0", text);
            Assert.Equal(bulk, _client.Run("ARGET array 0"));
        }
    }

    [Theory]
    [InlineData("SUM", "1 2 0.5 3", "6.5")]
    [InlineData("SUM", "9223372036854775807 9223372036854775807 -9223372036854775807 -9223372036854775800", "7")]
    [InlineData("SUM", "4611686018427387903 4611686018427387903 4611686018427387903", "1.3835058055282164e+19")]
    [InlineData("MIN", "5 -3 x -3.5", "-3.5")]
    [InlineData("MAX", "-5 -3 -4", "-3")]
    public void AROP_goes_on_exactly_where_integers_end(string operation, string elements, string expected)
    {
        _client.Run($"ARSET array 0 {elements}");
        Assert.Equal($"${expected.Length}\r\n{expected}\r\n", _client.Run($"AROP array 0 9 {operation}"));
    }

    private string Text(int length, int letters) =>
        Encoding.ASCII.GetString([.. Enumerable.Range(0, length).Select(_ => (byte)('a' + _random.Below(letters)))]);
}
