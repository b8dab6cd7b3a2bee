using System;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.Replication;
using Xunit;

namespace Hexad.Engine.Tests.Introspection;

/// <summary>INFO keysizes.</summary>
public sealed class KeySizesTests
{
    private readonly Family _family = new();
    private readonly NetHost _node;

    public KeySizesTests() => _node = _family.Add(6379);

    [Fact]
    public void Sizes_of_keys_are_grouped_by_powers_of_two()
    {
        Assert.Equal("$12\r\n# Keysizes\r\n\r\n", Run("INFO keysizes"));
        Run("SET raw 1");
        Run("SETRANGE raw 2 " + new string('a', 1500));
        Run("SET number 12345");
        Run("SET text abcdefg");
        Run("RPUSH list 1 2 3");
        Run("SADD set 1 2");
        Run("SADD words a b c d");
        Run("ZADD zset 1 a");
        Run("HSET hash a 1 b 2");
        Run("XADD stream * a 1");
        Assert.EndsWith("# Keysizes\r\ndb0_distrib_strings_sizes:4=2,1K=1\r\ndb0_distrib_lists_items:2=1\r\n" +
            "db0_distrib_sets_items:2=1,4=1\r\ndb0_distrib_zsets_items:1=1\r\ndb0_distrib_hashes_items:2=1\r\n\r\n",
            Run("INFO keysizes"), StringComparison.Ordinal);
    }

    /// <summary>A quarter of 40,000 strings is longer than the others.</summary>
    [Fact]
    public void Sizes_of_many_keys_are_estimated()
    {
        for (int i = 0; i < 40_000; i++)
            _node.Node.State.Databases[0].SetString(Encoding.ASCII.GetBytes("key:" + i), i % 4 == 0 ? "long"u8 : "a"u8);
        Match sizes = Regex.Match(Run("INFO keysizes"), "strings_sizes:1=([0-9]+),4=([0-9]+)");
        int many = int.Parse(sizes.Groups[1].Value, CultureInfo.InvariantCulture);
        int few = int.Parse(sizes.Groups[2].Value, CultureInfo.InvariantCulture);
        Assert.Equal(40_000, few + many);
        Assert.InRange(few, 9_000, 11_000);
    }

    private string Run(string line) => _family.Run(_node, line);
}
