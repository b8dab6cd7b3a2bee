using System.Text;
using Hexad.Engine.Tests.Cluster;
using Hexad.Engine.Tests.CrossShard;
using Xunit;

namespace Hexad.Engine.Tests.Calls;

public sealed class CallOutcomeTests
{
    private const int TimeoutMs = 500;

    [Theory]
    [InlineData("SET {c} 1", "-TRYAGAIN The command has not run: ")]
    [InlineData("MULTI\r\nSET {c} 1\r\nEXEC", "+OK\r\n+QUEUED\r\n-EXECABORT Transaction discarded because of: TRYAGAIN ")]
    public void A_forwarded_write_that_times_out_at_a_lock_waits_once_and_ends_its_pipeline(string write, string error)
    {
        var scene = new TransactionScene(hasPort: true);
        NetClient client = scene.Cluster.Port(2);
        scene.Stall(4 * TimeoutMs, "INCR {b}", "INCR {c}");
        for (int node = 1; node < 3; node++) scene.Ask(node, $"CONFIG SET cluster-call-timeout {TimeoutMs}");
        client.Send(Encoding.Latin1.GetBytes(write + "\r\nSET {a} 1\r\n"));
        scene.Net.Run(3 * TimeoutMs);
        TransactionScene.Begins(error, client.ReadAll());
        Assert.Equal(1, scene[1].Node.State.Statistics.Transactions.LockTimeouts);
        Assert.Equal(":0", scene.Ask("EXISTS {a}"));
    }
}
