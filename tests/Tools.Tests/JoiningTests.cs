using System;
using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class JoiningTests
{
    private const string OfHexad = "hexad_version:0.8.0\r\n";
    private const string A = "a 10.0.0.1:7000@17000 ", B = "b 10.0.0.2:7000@17000 ", Master = "master - 0 0 1 connected ";
    private const string Self = "myself," + Master;

    [Fact]
    public void Each_link_and_each_known_owner_is_progress_until_all_reach_all_and_agree()
    {
        Wait alone = Missing("", "")!, oneWay = Missing("", A + Master)!, linked = Missing(B + Master, A + Master)!;
        Wait halfKnown = Missing(B + Master + "6-9", A + Master)!;
        Assert.True(alone.Progress < oneWay.Progress && oneWay.Progress < linked.Progress && linked.Progress < halfKnown.Progress);
        Assert.Empty(halfKnown.BlockedNodes);
        Assert.Contains("do not agree on the slots", halfKnown.Text, StringComparison.Ordinal);
        Assert.Null(Missing(B + Master + "6-9", A + Master + "0-5"));
    }

    [Theory]
    [InlineData("x 10.0.0.1:7000@17000 handshake - 0 0 0 disconnected", "10.0.0.1", "10.0.0.2")]
    [InlineData("", "10.0.0.1", "10.0.0.2")]
    [InlineData(A + Master, "10.0.0.2", "10.0.0.1")]
    public void A_blocked_port_is_named_also_after_its_handshake_has_ended(string knownToSecond, string target, string source)
    {
        Wait wait = Missing("", knownToSecond)!;
        Assert.Equal(target, Assert.Single(wait.BlockedNodes).Host);
        Assert.Contains($"port 17000 of node {target}:7000 cannot be reached from:\n     {source}:", wait.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_does_not_answer_keeps_the_others_waiting() =>
        Assert.NotNull(Missing(B + Master + "6-9", A + Master + "0-5", secondAnswers: false));

    [Theory]
    [InlineData(6, OfHexad, 10_000)]
    [InlineData(6, "", 45_000)]
    [InlineData(100, OfHexad, 100_000)]
    [InlineData(100, "", 100_000)]
    public void The_gossip_of_a_large_cluster_or_of_Redis_may_pause_for_longer(int count, string info, int timeoutMs)
    {
        Step step = Joining.OfNewCluster([.. Enumerable.Range(1, count).Select(n => ObservedNode.Of($"10.0.0.{n}:7000", info, A + Self)!)]);
        Assert.Equal(timeoutMs, step.Orders[^1].TimeoutMs);
    }

    [Fact]
    public void A_node_waits_for_the_gossip_of_Redis_although_it_meets_one_of_Hexad()
    {
        ObservedNode hexad = ObservedNode.Of("10.0.0.1:7000", OfHexad, A + Self)!, redis = ObservedNode.Of("10.0.0.2:7000", "", B + Self)!;
        Assert.Equal(45_000, Joining.Of(hexad, [hexad, redis]).Orders[^1].TimeoutMs);
    }

    private static Wait? Missing(string knownToFirst, string knownToSecond, bool secondAnswers = true) => Joining.Missing(new(
    [
        ObservedNode.Of("10.0.0.1:7000", "", $"{A}{Self}0-5\n{knownToFirst}")!,
        ObservedNode.Of("10.0.0.2:7000", "", $"{B}{Self}6-9\n{knownToSecond}")! with { HasReported = secondAnswers },
    ]));
}
