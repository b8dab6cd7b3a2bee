using System;
using System.Linq;
using System.Text;
using Hexad.Core;
using Hexad.Structures;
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

    [Fact]
    public void AROP_finds_the_sum_and_the_extremes_of_integers_of_any_length()
    {
        var model = new long?[1000];
        for (int i = 0; i < model.Length; i++)
        {
            long number = (_random.Below(2_000_000) - 900_000) * (_random.Below(30) == 0 ? 1_000_000L : 1);
            if (_random.Below(100) > 0) _client.Run($"ARSET array {i} {model[i] = number}");
        }

        for (int round = 0; round < 200; round++)
        {
            int from = _random.Below(model.Length), to = _random.Below(model.Length);
            long?[] range = model[Math.Min(from, to)..(Math.Max(from, to) + 1)];
            foreach ((string name, long? expected) in ((string, long?)[])[("SUM", range.Sum()), ("MIN", range.Min()), ("MAX", range.Max())])
                Assert.EndsWith($"\n{expected}\r\n", _client.Run($"AROP array {from} {to} {name}"));
        }
    }

    [Fact]
    public void KEYS_finds_what_the_whole_pattern_matches()
    {
        string[] keys = [.. Enumerable.Range(0, 500).Select(_ => Text(_random.Below(20), 2)).Distinct()];
        foreach (string key in keys) _client.Call("SET", key, "");
        for (int round = 0; round < 300; round++)
        {
            string key = keys[_random.Below(keys.Length)];
            string pattern = key[.._random.Below(key.Length + 1)] + ((string[])["", "*", "?", "*a", "[b]*", "\\a*", "\\"])[round % 7];
            string[] lines = _client.Call("KEYS", pattern).Split("\r\n");
            Assert.Equal(
                keys.Where(each => Glob.Matches(Encoding.ASCII.GetBytes(pattern), Encoding.ASCII.GetBytes(each))).Order(),
                lines.Where((_, i) => i > 0 && i % 2 == 0).Order());
        }
    }

    [Fact]
    public void PFMERGE_into_a_dense_sketch_gives_the_registers_of_one_into_a_new_key()
    {
        foreach (string key in (string[])["a", "b"]) _client.Call(["PFADD", key, .. Enumerable.Range(0, 5000).Select(i => key + i)]);
        _client.Run("PFCOUNT a");
        _client.Run("EXPIRE a 100");
        _client.Run("PFMERGE new a b");
        _client.Run("PFMERGE a b");
        Assert.Equal(_client.Run("GETRANGE new 16 -1"), _client.Run("GETRANGE a 16 -1"));
        Assert.Equal(_client.Run("PFCOUNT new"), _client.Run("PFCOUNT a"));
        Assert.Equal(":100\r\n", _client.Run("TTL a"));
    }

    [Theory]
    [InlineData(512, "listpack")]
    [InlineData(513, "hashtable")]
    public void A_restored_hash_has_the_encoding_for_its_size(int fields, string encoding)
    {
        _client.Run("CONFIG SET hash-max-listpack-entries 0");
        for (int i = 0; i < fields; i++) _client.Run($"HSET h f{i} {i}");
        string dump = _client.Run("DUMP h"), digest = _client.Run("DEBUG DIGEST");
        _client.Run("CONFIG SET hash-max-listpack-entries 512");
        Assert.Equal("+OK\r\n", _client.Call("RESTORE", "h", "0", dump[(dump.IndexOf('\n') + 1)..^2], "REPLACE"));
        Assert.Equal($"${encoding.Length}\r\n{encoding}\r\n", _client.Run("OBJECT ENCODING h"));
        Assert.Equal(digest, _client.Run("DEBUG DIGEST"));
    }

    [Theory]
    [InlineData(3, "7", "7", true)]
    [InlineData(40, "member", "member", true)]
    [InlineData(600, "member", "member", true)]
    [InlineData(3, "7", "4294967303", false)]
    [InlineData(600, "7", "07", false)]
    public void A_packed_set_is_restored_unless_it_has_a_member_twice(int others, string first, string last, bool isRefused)
    {
        // The first member is stored as text even if it is an integer.
        using var memory = new Memory.SlabAllocator();
        Blob pack = Listpack.Create(memory);
        foreach (string member in Enumerable.Range(0, others).Select(static i => $"m{i}").Prepend(new('x', first.Length)).Append(last))
            Listpack.Append(memory, ref pack, Encoding.ASCII.GetBytes(member));
        Encoding.ASCII.GetBytes(first, pack.Bytes[(Listpack.HeaderBytes + 1)..]);
        byte[] payload = [20, (byte)(0x40 | (pack.Length >> 8)), (byte)pack.Length, .. pack.Bytes, 11, 0];
        payload = [.. payload, .. BitConverter.GetBytes(Crc64.Of(payload))];
        string reply = _client.Call("RESTORE", "set", "0", Encoding.Latin1.GetString(payload));
        Assert.Equal(isRefused ? "-ERR Bad data format\r\n" : "+OK\r\n", reply);
    }

    [Fact]
    public void A_script_that_was_evicted_or_flushed_is_loaded_again()
    {
        string id = _client.Call("SCRIPT", "LOAD", "return 0").Split("\r\n")[1];
        foreach (bool flushes in (bool[])[true, false])
        {
            if (flushes) _client.Run("SCRIPT FLUSH");
            else for (int i = 1; i <= 500; i++) _client.Call("EVAL", $"return {i}", "0");
            Assert.StartsWith("-NOSCRIPT", _client.Run($"EVALSHA {id} 0"));
            Assert.Equal(":0\r\n", _client.Call("EVAL", "return 0", "0"));
            Assert.Equal(":0\r\n", _client.Run($"EVALSHA {id} 0"));
        }
    }

    private string Text(int length, int letters) =>
        Encoding.ASCII.GetString([.. Enumerable.Range(0, length).Select(_ => (byte)('a' + _random.Below(letters)))]);
}
