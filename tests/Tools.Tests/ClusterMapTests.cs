using Hexad.Client;
using Hexad.ClusterTool;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>A tool reads the nodes one after the other, while the cluster goes on.</summary>
public sealed class ClusterMapTests
{
    [Fact]
    public void A_shard_that_fails_over_between_two_reads_still_has_a_primary()
    {
        int[] ports = new int[2];
        int primary = 1;
        using ScriptedServer first = new(words => Answer(0, words)), second = new(words => Answer(1, words));
        (ports[0], ports[1]) = (first.Port, second.Port);
        using ClusterMap map = ClusterMap.Load(new Endpoint("127.0.0.1", first.Port), ClusterLog.Quiet(), new Credentials(null, null))!;
        Assert.Equal(first.Port, Assert.Single(map.Masters).Endpoint.Port);
        Assert.DoesNotContain(null, map.Owners());

        string Answer(int asked, string[] words)
        {
            if (asked == 1) primary = 0;
            string text = words is ["CLUSTER", "NODES"] ? Line(0, asked) + Line(1, asked) : "cluster_enabled:1\r\n";
            return $"${text.Length}\r\n{text}\r\n";
        }

        string Line(int node, int asked) => $"{node:D40} 127.0.0.1:{ports[node]}@1 {(node == asked ? "myself," : "")}"
            + (node == primary ? "master - 0 0 1 connected 0-16383\n" : $"slave {primary:D40} 0 0 1 connected\n");
    }
}
