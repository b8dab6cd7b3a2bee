using Xunit;

namespace Hexad.Commands.Tests;

/// <summary>
/// Keys that expire together are removed in short slices. Here a reading of the clock takes 10 µs, and there is one for 8 keys.
/// </summary>
public sealed class MassExpiryTests
{
    private const int Keys = 10_000, KeysInMs = 800;
    private readonly TestNode _node = new();

    public MassExpiryTests()
    {
        TestClient client = _node.Connect();
        for (int i = 0; i < Keys; i++) client.Run($"SET {i} v PX 50");
        _node.Host.TickNs = 10_000;
        _node.Jump(200);
    }

    private long Left => _node.Node.State.Databases.KeyCount;

    [Fact]
    public void No_slice_holds_the_clients_up_and_the_next_one_follows_at_once()
    {
        TestClient client = _node.Connect();
        for (int slices = 0; Left > 0; slices++)
        {
            Assert.InRange(slices, 0, 1000);
            client.Run("PING");
            Assert.InRange(RemovedAfter(1), 0, KeysInMs / 2);
            if (Left > 0) Assert.Equal(_node.Now.Monotonic, _node.Node.NextWake);
        }
    }

    [Fact]
    public void A_slice_that_commands_have_delayed_makes_up_for_that()
    {
        // Slices of a quarter of a millisecond would remove 4,000 keys at most.
        for (int slice = 0; slice < 20; slice++) Assert.InRange(RemovedAfter(9), 0, 4 * KeysInMs);
        Assert.Equal(0, Left);
    }

    [Fact]
    public void A_pause_of_writes_ends_the_slices_until_it_is_over()
    {
        while (Left == Keys) RemovedAfter(1);
        _node.Connect().Run("CLIENT PAUSE 1000 WRITE");
        Assert.Equal(0, RemovedAfter(1));
        _node.Pass(5000);
        Assert.Equal(0, Left);
    }

    [Theory]
    [InlineData(10_000, false)]
    [InlineData(100_000, true)]
    public void The_time_cap_is_reached_only_if_the_slices_of_a_period_are_not_enough(long tickNs, bool isReached)
    {
        _node.Host.TickNs = tickNs;
        for (int slice = 0; slice < 1000 && Left > 0; slice++) RemovedAfter(1);
        Assert.Equal(0, Left);
        Assert.Equal(isReached, _node.Node.State.Statistics.ExpireTimeCapReached > 0);
    }

    private long RemovedAfter(int milliseconds)
    {
        long before = Left;
        _node.Jump(milliseconds);
        _node.Host.Spend(milliseconds * 1_000_000L);
        _node.Tick();
        return before - Left;
    }
}
