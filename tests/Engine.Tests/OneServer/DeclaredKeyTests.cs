using System.Text;
using Hexad.Commands;
using Hexad.CrossShard;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.OneServer;

/// <summary>Which scripts and functions need no dry run, since their source shows that they use only declared keys.</summary>
public sealed class DeclaredKeyTests
{
    private readonly ShardedCluster _cluster = PortScene.Start();

    [Theory]
    [InlineData("local key = KEYS[1] redis.call('SET', key, ARGV[1]) redis.call('PUBLISH', ARGV[2], 1)")]
    [InlineData("local key, other = KEYS[1], nil other = key redis.call('RENAME', key, other)")]
    [InlineData("local rcall, keys = redis.call, KEYS rcall('INCR', keys[#keys])")]
    [InlineData("local key = KEYS[1] local function add(n) return redis.call('INCRBY', key, n) end return add(1)")]
    [InlineData("local function drop(key) redis.call('DEL', key) end drop(KEYS[1]) drop(KEYS[2])")]
    [InlineData("for _, key in ipairs(KEYS) do redis.call('DEL', key) end")]
    [InlineData("local a, b = unpack(KEYS) redis.call('DEL', unpack(KEYS)) redis.call('MSET', a, ARGV[1], b, 2)")]
    [InlineData("redis.call('RPUSH', ARGV[1] == 'x' and KEYS[1] or KEYS[2], unpack(ARGV))")]
    [InlineData("redis.call('ZUNIONSTORE', KEYS[1], 2, KEYS[2], KEYS[3], 'WEIGHTS', 1, 2)")]
    public void A_script_takes_its_keys_from_the_declared_ones(string source) => Assert.Equal((true, true), Judge(source));

    [Theory]
    [InlineData("redis.call('DEL', KEYS[1] .. ':x')")]
    [InlineData("redis.call('DEL', KEYS[2] or ARGV[1])")]
    [InlineData("redis.call('DEL', KEYS[1], unpack(ARGV))")]
    [InlineData("redis.call('MSET', KEYS[1], unpack(ARGV))")]
    [InlineData("redis.call('ZUNIONSTORE', KEYS[1], ARGV[1], KEYS[2], ARGV[2])")]
    [InlineData("redis.call('ZUNIONSTORE', KEYS[1], 2, KEYS[2], ARGV[2])")]
    [InlineData("redis.call(ARGV[1], KEYS[1], ARGV[2])")]
    [InlineData("redis.call('DBSIZE')")]
    [InlineData("redis.call('SORT', KEYS[1], 'STORE', ARGV[1])")]
    [InlineData("local key = KEYS[1] for i = 1, 2 do redis.call('DEL', key) key = ARGV[1] end")]
    [InlineData("local key = KEYS[1] local function f() key = 'x' end f() redis.call('DEL', key)")]
    [InlineData("local key = KEYS[1] local key = 'x' redis.call('DEL', key)")]
    [InlineData("local a, key = string.find(ARGV[1], 'x') redis.call('DEL', key)")]
    [InlineData("local function drop(key) redis.call('DEL', key) end drop(KEYS[1]) drop('x')")]
    [InlineData("local function drop(key) redis.call('DEL', key) end drop(KEYS[1]) pcall(drop, 'x')")]
    [InlineData("local function drop(key) redis.call('DEL', key) end local f = tostring f = drop f('x')")]
    [InlineData("local function drop(...) redis.call('DEL', arg) end drop('x')")]
    [InlineData("for i in ipairs(KEYS) do redis.call('DEL', i) end")]
    [InlineData("for i = 1, 2 do redis.call('DEL', i) end")]
    [InlineData("for _, key in ipairs(ARGV) do redis.call('DEL', key) end")]
    [InlineData("KEYS[1] = 'x' redis.call('DEL', KEYS[1])")]
    [InlineData("local keys = KEYS keys[1] = 'x' redis.call('DEL', KEYS[1])")]
    [InlineData("local _, keys = ipairs(KEYS) keys[1] = 'x' redis.call('DEL', KEYS[1])")]
    [InlineData("table.insert(KEYS, 1, 'x') redis.call('DEL', KEYS[1])")]
    [InlineData("local function f(...) (...)[1] = 'x' end f(KEYS) redis.call('DEL', KEYS[1])")]
    [InlineData("local keys = ARGV[1] and KEYS or ARGV redis.call('DEL', keys[1])")]
    [InlineData("local t = {redis.call} t[1]('DEL', 'x')")]
    [InlineData("local f = redis.call if ARGV[1] then f = tostring end f('DEL', 'x')")]
    [InlineData("redis[ARGV[1]]('DEL', 'x')")]
    [InlineData("_G.redis.call('DEL', 'x')")]
    [InlineData("loadstring(ARGV[1])()")]
    public void In_doubt_a_script_can_compute_a_key(string source) => Assert.Equal((false, false), Judge(source));

    [Theory]
    [InlineData(true, "local function drop(keys) redis.call('DEL', keys[1]) end", "drop(keys)", "redis.call('DEL', args[1])")]
    [InlineData(false, "local function drop(key) redis.call('DEL', key) end", "drop(args[1])", "")]
    [InlineData(false, "local last", "redis.call('DEL', last or keys[1])", "last = keys[1]")]
    [InlineData(false, "local drop", "drop()", "local key = keys[1] drop = function() redis.call('DEL', key) end")]
    [InlineData(false, "local t = {}", "t.drop()", "local key = keys[1] t.drop = function() redis.call('DEL', key) end")]
    [InlineData(false, "local t = {}", "t.call('DEL', 'x')", "t.call = redis.call")]
    public void A_function_is_judged_with_all_that_its_library_can_leave_behind(bool isDeclared, string top, string own, string other)
    {
        Load($"{top} redis.register_function{{function_name = 'f', callback = function(keys, args) {own} end}}\n"
            + $"redis.register_function('g', function(keys, args) {other} end)");
        Assert.Equal(isDeclared, IsDeclared("FCALL", "f"));
    }

    private (bool AsScript, bool AsFunction) Judge(string source)
    {
        Load($"redis.register_function('f', function(KEYS, ARGV) {source} end)");
        return (IsDeclared("EVAL", source), IsDeclared("FCALL", "f"));
    }

    private void Load(string code) =>
        Assert.Equal("$1\r\nl\r\n", _cluster.Call(_cluster.Port(), "FUNCTION", "LOAD", "#!lua name=l\n" + code));

    private bool IsDeclared(string command, string script)
    {
        var call = TransactionCall.Of(0, 0, Encoding.ASCII.GetBytes(command), Encoding.ASCII.GetBytes(script), [(byte)'0']);
        CommandRow row = _cluster[0].Node.State.Commands.Find(call.Arguments)!;
        return _cluster[0].Node.Scripts.UsesOnlyDeclaredKeys(row, call.Arguments);
    }
}
