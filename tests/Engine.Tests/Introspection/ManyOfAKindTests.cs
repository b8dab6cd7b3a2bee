using System;
using System.Linq;

using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Hexad.Options;

using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>
/// Very many rules, groups or functions. At these sizes, quadratic cost takes longer than the whole test program may. bench/Growth measures
/// the growth itself.
/// </summary>
public sealed class ManyOfAKindTests
{
    private const int Many = 300_000;
    private readonly Family _family = new();
    private readonly NetHost _host;
    private readonly NetClient _client;

    public ManyOfAKindTests()
    {
        _host = _family.Add(6379, static options => options.EnableDebugCommand = ProtectedAction.Yes);
        _client = _host.Connect();
    }

    [Theory, Trait("length", "long")]
    [InlineData("~k", " ~k")]
    [InlineData("&c", " &c")]
    [InlineData("+select|", " +select|")]
    public void A_user_has_each_of_very_many_rules_once(string prefix, string listed)
    {
        string[] rules = [.. Enumerable.Range(0, Many).Select(i => prefix + i)];
        Assert.Equal("+OK\r\n", _client.Call(["ACL", "SETUSER", "u", .. rules, .. rules[..10]]));
        Assert.Equal("+OK\r\n", _client.Call(["ACL", "SETUSER", "u", .. rules[^10..]]));
        Assert.Equal(Many, _client.Run("ACL LIST").AsSpan().Count(listed));
    }

    [Fact]
    public void Very_many_passwords_can_be_added_and_removed()
    {
        string[] passwords = [.. Enumerable.Range(0, Many / 2).Select(static i => $"{i:x64}")];
        string[] rules = [.. passwords.Select(static one => "#" + one), .. passwords[1..^1].Select(static one => "!" + one)];
        Assert.Equal("+OK\r\n", _client.Call(["ACL", "SETUSER", "u", .. rules]));
        Assert.Contains($"payload #{passwords[0]} #{passwords[^1]} reset", _client.Run("ACL LIST"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_library_can_have_very_many_functions()
    {
        string source = $"#!lua name=l\nlocal f = function() return 1 end for i = 1, {Many} do redis.register_function('f' .. i, f) end";
        Assert.Equal("$1\r\nl\r\n", _client.Call("FUNCTION", "LOAD", source));
        Assert.Equal(":1\r\n", _client.Run($"FCALL f{Many} 0"));
    }

    [Theory, Trait("length", "long")]
    [InlineData("'CREATE', 's', name, 0", "XINFO STREAM s", "groups\r\n:200001\r\n")]
    [InlineData("'CREATECONSUMER', 's', 'g', name", "XINFO GROUPS s", "consumers\r\n:200000\r\n")]
    public void A_stream_with_very_many_groups_or_consumers_is_saved_and_loaded(string arguments, string look, string expected)
    {
        _client.Run("XGROUP CREATE s g 0 MKSTREAM");
        _client.Call("EVAL", $"for i = 1e6, 1e6 + 199999 do local name = 'n' .. i redis.call('XGROUP', {arguments}) end", "0");
        string payload = _client.Run("DUMP s");
        Assert.Equal("+OK\r\n", _family.Run(_host, "DEBUG RELOAD"));
        Assert.Contains(expected, _client.Run(look), StringComparison.Ordinal);
        Assert.True(payload == _client.Run("DUMP s"));
    }
}
