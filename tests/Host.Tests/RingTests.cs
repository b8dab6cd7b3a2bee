using System;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Host.Threads;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The rings and bells between threads.</summary>
public sealed class RingTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public void What_does_not_fit_waits_in_order_until_the_consumer_has_released_room()
    {
        var ring = new Ring<int>(4);
        for (int i = 0; i < 6; i++) ring.Add(i);
        Assert.Equal((6L, 0L), (ring.Added, ring.Published));
        Assert.True(ring.Publish());
        Assert.Equal((4L, 0, 1), (ring.Published, ring.Take(), ring.Take()));
        Assert.False(ring.MayPublishMore || ring.Publish());

        Assert.True(ring.Release() && ring.MayPublishMore);
        ring.Add(6);
        Assert.True(ring.Publish() && ring.HasOverflow);
        Assert.Equal((6L, 2, 3, 4, 5), (ring.Published, ring.Take(), ring.Take(), ring.Take(), ring.Take()));
    }

    [Fact]
    public void A_bell_wakes_only_a_sleeper_once_and_only_for_what_it_waits_for()
    {
        int wakes = 0;
        var bell = new Doorbell(() => wakes++);
        bell.Ring(isUrgent: true);
        bell.Announce(awaitsProgress: false);
        bell.Ring(isUrgent: false);
        Assert.Equal(0, wakes);
        bell.Ring(isUrgent: true);
        bell.Ring(isUrgent: true);
        Assert.Equal(1, wakes);
        bell.Announce(awaitsProgress: true);
        bell.Ring(isUrgent: false);
        Assert.Equal(2, wakes);
    }

    // A torn item, a slot that is reused early or a lost wake-up fails this. The small ring makes both threads sleep all the time.
    [Theory]
    [InlineData(2, 10_000)]
    [InlineData(1024, 2_000_000)]
    public async Task Two_threads_that_sleep_whenever_they_can_pass_every_item_whole_and_in_order(int capacity, long count)
    {
        var ring = new Ring<(long Number, long Inverse, long Triple)>(capacity);
        using SemaphoreSlim producerWakes = new(0), consumerWakes = new(0);
        Doorbell producer = new(() => producerWakes.Release()), consumer = new(() => consumerWakes.Release());
        await Task.WhenAll(OnThread(Produce), OnThread(Consume));
        Assert.Equal(count, ring.Released);

        void Produce()
        {
            for (long next = 0; next < count || ring.HasOverflow;)
            {
                for (long batch = (next % 7) + 1; batch > 0 && next < count && !ring.HasOverflow; batch--, next++)
                    ring.Add((next, ~next, 3 * next));
                if (ring.Publish()) consumer.Ring(isUrgent: true);
                if (ring.HasOverflow) Sleep(producer, producerWakes, awaitsProgress: true, () => ring.MayPublishMore);
            }
        }

        void Consume()
        {
            while (ring.Taken < count)
            {
                Sleep(consumer, consumerWakes, awaitsProgress: false, () => ring.Published > ring.Taken);
                for (long end = ring.Published, next = ring.Taken; next < end; next++)
                    Assert.True(ring.Take() == (next, ~next, 3 * next));
                if (ring.Release()) producer.Ring(isUrgent: false);
            }
        }
    }

    private static Task OnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static void Sleep(Doorbell bell, SemaphoreSlim wakes, bool awaitsProgress, Func<bool> hasWork)
    {
        bell.Announce(awaitsProgress);
        if (!hasWork()) Assert.True(wakes.Wait(Patience), "A wake-up was lost");
        bell.Awake();
    }
}
