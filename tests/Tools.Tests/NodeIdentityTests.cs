using System;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>The cluster tool knows a node by its id and its machine, whatever address leads to it.</summary>
public sealed class NodeIdentityTests
{
    [Fact]
    public void Create_takes_a_host_name_and_its_address_for_one_machine()
    {
        ScriptedNode a = new('a', ""), b = new('b', ""), c = new('c', "");
        using ScriptedCluster first = new(a), second = new(b), third = new(c);
        (int code, string output) = ScriptedCluster.Run("create", "--dry-run", $"localhost:{a.Server.Port}", b.Address, c.Address);
        Assert.True(code == 0, output);
        Assert.DoesNotContain("two machines", output, StringComparison.Ordinal);
    }

    [Fact]
    public void Create_keeps_the_roles_of_an_earlier_run_that_has_seen_other_machines()
    {
        ScriptedNode a = new('a', "0-5460"), b = new('b', "5461-10922"), c = new('c', "10923-16383");
        ScriptedNode[] nodes = [a, new('d', "") { Primary = b }, b, new('e', "") { Primary = c }, c, new('f', "") { Primary = a }];
        using var cluster = new ScriptedCluster(nodes);
        (int code, string output) = ScriptedCluster.Run(["create", "--replicas", "1", .. Array.ConvertAll(nodes, static n => n.Address)]);
        Assert.Equal((0, "[OK] These nodes already form this cluster.\n"), (code, output));
    }

    [Fact]
    public void A_new_node_at_the_address_of_a_lost_one_is_not_taken_for_a_member()
    {
        var primary = new ScriptedNode('a', "0-16383");
        var lost = new ScriptedNode('b', "") { Primary = primary };
        using var cluster = new ScriptedCluster(primary, lost);
        string stranger = new('c', 40);
        lost.Replies["CLUSTER NODES"] = ScriptedCluster.Bulk($"{stranger} {lost.Address}@1 myself,master - 0 0 0 connected\n");
        string output = ScriptedCluster.Run("check", primary.Address).Output;
        Assert.Contains($"Another node, {stranger}, has the address {lost.Address} of node {lost.Id}", output, StringComparison.Ordinal);
        Assert.DoesNotContain($"M: {stranger}", output, StringComparison.Ordinal);
        Assert.Contains($"this address stands for the former node {lost.Id}",
            ScriptedCluster.Run("recover", "--dry-run", "--patience", "0", primary.Address).Output, StringComparison.Ordinal);
    }
}
