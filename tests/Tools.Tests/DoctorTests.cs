using System;
using System.Linq;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>What <c>doctor</c> finds in the replies of scripted nodes.</summary>
public sealed class DoctorTests : IDisposable
{
    private readonly ScriptedNode _a = new('a', "0-8191"), _b = new('b', "8192-16383");
    private readonly ScriptedCluster _cluster;

    public DoctorTests()
    {
        _cluster = new ScriptedCluster(_a, _b);
        _a.Replies["TIME"] = _b.Replies["TIME"] = ArrayOf("1", "0");
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Users_are_compared_without_showing_their_passwords()
    {
        _a.Replies["ACL LIST"] = ArrayOf("user default off", "user same on #aa11", "user shop on #5e884898");
        _b.Replies["ACL LIST"] = ArrayOf("user default on nopass +@all", "user same on #aa11");
        string output = Examine();
        Assert.Equal(
            [
                $"The ACL user default has other rules or passwords on {_a.Address} than on {_b.Address}.",
                $"The ACL user shop is missing on {_b.Address}.",
            ],
            Lines(output, "The ACL user"));
        Assert.DoesNotContain("5e884898", output, StringComparison.Ordinal);
    }

    [Fact]
    public void Between_versions_only_the_names_of_users_are_compared()
    {
        _a.Replies["ACL LIST"] = ArrayOf("user default on nopass +@all", "user shop on");
        _b.Replies["ACL LIST"] = ArrayOf("user default on nopass sanitize-payload +@all");
        _a.Replies["INFO"] = Bulk("redis_version:7.0.15\r\n");
        Assert.Equal([$"The ACL user shop is missing on {_b.Address}."], Lines(Examine(), "The ACL user"));
    }

    [Fact]
    public void Of_many_scripts_on_copies_those_are_listed_that_copy_most_in_all_or_in_one_call()
    {
        static string Line(int i) => $"copying_script_s{i}:calls=9,bytes={9_000_000 - i},max_bytes={(i == 20 ? 1_000_000 : 9)},prefix=\r\n";
        _a.Replies["INFO transactions"] = Bulk(string.Concat(Enumerable.Range(0, 30).Select(Line)) + "copying_advice_s20:none\r\n");
        string output = Examine();
        Assert.Equal("s0 s1 s2 s3 s4 s5 s6 s7 s8 s9 s20", string.Join(' ', Lines(output, " calls | ").Select(line => line.Split(' ')[0])));
        Assert.Contains("... and 19 that have copied less", output, StringComparison.Ordinal);
        Assert.Single(Lines(output, "copies large values"));
    }

    [Fact]
    public void A_script_that_copies_much_gets_the_group_that_its_node_advises_until_the_groups_change()
    {
        _a.Replies["INFO transactions"] = Bulk(
            "copying_script_a:calls=1,bytes=200000,max_bytes=200000,prefix=\r\ncopying_advice_a:q q:|j:\r\n"
            + "copying_script_b:calls=1,bytes=900000,max_bytes=900000,prefix=b:\r\ncopying_advice_b:outdated\r\n");
        Assert.EndsWith("add q=q:,j: --cluster-move-keys", Assert.Single(Lines(Examine(), "copies large values")),
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_slots_of_empty_databases_are_not_asked_for_keys()
    {
        (_a.Keys[5], _a.Replies["INFO"]) = (["key"], Bulk("db0:keys=1\r\n"));
        _a.Databases.AddRange([[], []]);
        Examine();
        Assert.Single(_a.Server.Asked, "CLUSTER COUNTKEYSINSLOT 9000");
    }

    [Theory]
    [InlineData("redis_version:8.4.0", "0-99", "TRIMSLOTS RANGES 1 16000 16000")]
    [InlineData("redis_version:7.2.0", "0-99", "only while no slot moves.")]
    [InlineData("redis_version:8.4.0", "0-99 16000", null)]
    public void Stray_keys_of_other_servers_are_confirmed_in_a_transaction(string server, string slotsByThen, string? advice)
    {
        (_a.Keys[16000], _a.Replies["INFO"]) = (["key"], Bulk($"{server}\r\ndb0:keys=1\r\n"));
        _a.Replies["EXEC"] = $"*2\r\n{Bulk($"{_a.Id} {_a.Address}@1 myself,master - 0 0 1 connected {slotsByThen}\n")}:1\r\n";
        if (advice is null) Assert.Empty(Lines(Examine(), "GETKEYSINSLOT"));
        else Assert.EndsWith(advice, Assert.Single(Lines(Examine(), "GETKEYSINSLOT")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_does_not_list_its_users_is_named()
    {
        (_a.Replies["ACL LIST"], _b.Replies["ACL LIST"]) = (ArrayOf("user shop on"), "-NOPERM no\r\n");
        Assert.Equal([$"*** The ACL users of {_b.Address} are not compared: NOPERM no"], Lines(Examine(), "The ACL user"));
    }

    [Theory]
    [InlineData(1090, "noeviction", 1, true)]
    [InlineData(1090, "volatile-lru", 0, true)]
    [InlineData(1090, "volatile-lru", 1, false)]
    [InlineData(1090, "allkeys-lru", 0, false)]
    [InlineData(950, "noeviction", 0, false)]
    public void A_master_near_its_memory_limit_is_named_if_it_cannot_evict(int used, string policy, int expires, bool isNamed)
    {
        _a.Replies["INFO memory"] = Bulk($"maxmemory:1000\r\nmaxmemory_policy:{policy}\r\n");
        _a.Replies["INFO"] = Bulk($"used_memory:{used}\r\nmem_not_counted_for_evict:100\r\ndb0:keys=5,expires={expires}\r\n");
        Assert.Equal(isNamed ? [$"Master {_a.Address} uses 99% of maxmemory, and can evict no keys ({policy})."] : [],
            Lines(Examine(), "of maxmemory"));
    }

    [Theory]
    [InlineData(1, "masterauth", "primaryauth")]
    [InlineData(1, "masteruser", "primaryuser")]
    [InlineData(1, "busy-reply-threshold", "lua-time-limit")]
    [InlineData(0, "metrics-port")]
    [InlineData(0, "cluster-scale-order")]
    [InlineData(0, "daemonize", "supervised", "syslog-enabled")]
    public void An_option_that_differs_is_named_once_unless_it_belongs_to_its_node(int findings, params string[] names)
    {
        _a.Replies["CONFIG GET *"] = ArrayOf([.. names.SelectMany(static name => (string[])[name, "1"])]);
        _b.Replies["CONFIG GET *"] = ArrayOf([.. names.SelectMany(static name => (string[])[name, "2"])]);
        Assert.Equal(findings, Lines(Examine(), "The option").Length);
    }

    [Theory]
    [InlineData("tcp-backlog", "1", "Set tcp-backlog to '1' in the configuration file")]
    [InlineData("enable-debug-command", "no", "Set enable-debug-command to 'no' in the configuration file")]
    [InlineData("tls-ciphers", "it's", @"CONFIG SET tls-ciphers 'it'\''s', then")]
    public void The_advice_for_an_option_can_be_followed(string name, string value, string advice)
    {
        (_a.Replies["CONFIG GET *"], _b.Replies["CONFIG GET *"]) = (ArrayOf(name, value), ArrayOf(name, "other"));
        Assert.Contains(advice, Assert.Single(Lines(Examine(), "To fix it"), line => line.Contains(name, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("1048576", "10485760", 0)]
    [InlineData("10485760", "1048576", 1)]
    [InlineData("1048576", "99999999", 1)]
    public void The_default_of_another_server_is_no_difference(string ofHexad, string ofValkey, int findings)
    {
        _a.Replies["INFO"] = Bulk("redis_version:7.2.6\r\nhexad_version:0.2.0\r\n");
        _b.Replies["INFO"] = Bulk("redis_version:7.2.4\r\nvalkey_version:9.1.0\r\n");
        _a.Replies["CONFIG GET *"] = ArrayOf("repl-backlog-size", ofHexad);
        _b.Replies["CONFIG GET *"] = ArrayOf("repl-backlog-size", ofValkey);
        Assert.Equal(findings, Lines(Examine(), "The option").Length);
    }

    [Theory]
    [InlineData("secret", 0)]
    [InlineData("", 1)]
    public void A_hidden_secret_differs_only_from_none(string other, int findings)
    {
        (_a.Replies["CONFIG GET *"], _b.Replies["CONFIG GET *"]) = (ArrayOf("masterauth", "(redacted)"), ArrayOf("masterauth", other));
        Assert.Equal(findings, Lines(Examine(), "The option").Length);
    }

    private string Examine() => Run("doctor", _a.Address).Output;

    private static string[] Lines(string output, string part) =>
        [.. output.Split('\n').Where(line => line.Contains(part, StringComparison.Ordinal))];

    private static string ArrayOf(params string[] texts) => $"*{texts.Length}\r\n{string.Concat(texts.Select(Bulk))}";
}
