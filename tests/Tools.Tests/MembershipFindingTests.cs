using System;
using System.Linq;
using Xunit;
using static Hexad.Tools.Tests.ScriptedCluster;

namespace Hexad.Tools.Tests;

/// <summary>Whether a node belongs to its cluster, and has the users of the others.</summary>
public sealed class MembershipFindingTests : IDisposable
{
    private readonly ScriptedNode _a = new('a', "0-16383"), _b = new('b', "");
    private readonly ScriptedCluster _cluster;

    public MembershipFindingTests()
    {
        _cluster = new ScriptedCluster(_a, _b);
        _a.Replies["TIME"] = _b.Replies["TIME"] = ArrayOf("1", "0");
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Equal_default_users_do_not_differ_because_requirepass_does()
    {
        (_a.Replies["CONFIG GET *"], _b.Replies["CONFIG GET *"]) = (ArrayOf("requirepass", ""), ArrayOf("requirepass", "x"));
        _a.Replies["ACL LIST"] = _b.Replies["ACL LIST"] = ArrayOf("user default on #aa11");
        Assert.Contains("(options: requirepass)", Run("copy-config", "--dry-run", _a.Address).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tls-ca-cert-file", "/a", "/b", "keeps its own tls-ca-cert-file")]
    [InlineData("standby-password-file", "/a", "", "(options: standby-password-file)")]
    [InlineData("tls-ca-cert-dir", "", "/b", "(options: tls-ca-cert-dir ")]
    public void A_path_is_copied_unless_both_nodes_have_one(string name, string one, string other, string line)
    {
        (_a.Replies["CONFIG GET *"], _b.Replies["CONFIG GET *"]) = (ArrayOf(name, one), ArrayOf(name, other));
        _a.Replies["ACL LIST"] = _b.Replies["ACL LIST"] = ArrayOf("user default on #aa11");
        string output = Run("copy-config", "--dry-run", _a.Address).Output;
        Assert.Contains(line, output, StringComparison.Ordinal);
        Assert.Equal(one.Length == 0 || other.Length == 0, output.Contains("Change ", StringComparison.Ordinal));
        Assert.DoesNotContain("[ERR]", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-@all +@read", "-@all +strlen +get", true)]
    [InlineData("-@all +@read -get", "-@all -set +strlen", true)]
    [InlineData("+@all +get +config|get", "+@all", true)]
    [InlineData("-@all +config +config|get (~a -@all +@read +get)", "-@all +config (~a -@all +@read)", true)]
    [InlineData("-@all +@read -get", "-@all -get +@read", false)]
    [InlineData("-@all +config -config|set", "-@all +config", false)]
    [InlineData("+@all -config +config|get", "+@all -config", false)]
    [InlineData("-@all +@unlisted -get", "-@all +@unlisted", false)]
    public void Users_are_compared_by_the_commands_that_they_may_run(string one, string other, bool areEqual)
    {
        _a.Replies["ACL CAT read"] = _b.Replies["ACL CAT read"] = ArrayOf("get", "strlen");
        (_a.Replies["ACL LIST"], _b.Replies["ACL LIST"]) = (ArrayOf($"user u on {one}"), ArrayOf($"user u on {other}"));
        Assert.Equal(!areEqual, Run("doctor", _a.Address).Output.Contains("The ACL user u", StringComparison.Ordinal));
        Assert.Equal(!areEqual, Run("copy-config", "--dry-run", _a.Address).Output.Contains("users: u", StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_that_was_removed_while_it_was_down_is_told_the_way_back()
    {
        _a.Replies["CLUSTER NODES"] = Bulk($"{_a.Id} {_a.Address}@1 myself,master - 0 0 1 connected 0-16383\n");
        _a.Replies["CLUSTER INFO"] = Bulk("cluster_known_nodes:1\r\n");
        string found = Run("doctor", _b.Address).Output;
        Assert.Single(found.Split('\n'), static line => line.Contains("To fix it", StringComparison.Ordinal));
        Assert.Contains($"add-node {_b.Address} {_a.Address}", found, StringComparison.Ordinal);
        Assert.Contains("with an empty directory", Run("add-node", _b.Address, _a.Address).Output, StringComparison.Ordinal);
        Assert.Empty(_b.Changes);
    }

    private static string ArrayOf(params string[] items) => $"*{items.Length}\r\n{string.Concat(items.Select(Bulk))}";
}
