using System;
using System.Linq;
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

    // Two threads that really sleep hardly ever meet within the nanoseconds in which a load passes a store. These two walk in step.
    [Fact]
    public async Task When_one_falls_asleep_just_as_the_other_publishes_it_finds_the_item_or_is_woken()
    {
        const int Count = 10_000, Walks = 20;
        Ring<int>[] rings = [.. Enumerable.Range(0, Count).Select(static _ => new Ring<int>(1))];
        (var isWoken, var hasFound) = (new bool[Count], new bool[Count]);
        Doorbell[] bells = [.. Enumerable.Range(0, Count).Select(i => new Doorbell(() => isWoken[i] = true))];
        using var start = new Barrier(2);
        for (int walk = 0; walk < Walks; walk++)
        {
            var steps = new int[2];
            await Task.WhenAll(OnThread(() => Walk(steps, 0, FallAsleep)), OnThread(() => Walk(steps, 1, Publish)));
            for (int i = 0; i < Count; i++)
            {
                Assert.True(hasFound[i] || isWoken[i], "A wake-up was lost");
                isWoken[i] = false;
                bells[i].Awake();
                rings[i].Take();
                rings[i].Release();
            }
        }

        void FallAsleep(int i)
        {
            Ring<int> ring = rings[i];
            long taken = ring.Taken;
            bells[i].Announce(awaitsProgress: false);
            hasFound[i] = ring.Published > taken;
        }

        void Publish(int i)
        {
            rings[i].Add(i);
            if (rings[i].Publish()) bells[i].Ring(isUrgent: true);
        }

        // The wait for the other thread is short, because it may have no core.
        void Walk(int[] steps, int own, Action<int> step)
        {
            start.SignalAndWait(TestContext.Current.CancellationToken);
            for (int i = 0; i < Count; i++)
            {
                Volatile.Write(ref steps[own], i);
                for (int tries = 0; tries < 20 && Volatile.Read(ref steps[1 - own]) < i; tries++) Thread.SpinWait(1);
                step(i);
            }
        }
    }

    [Fact]
    public async Task A_block_is_not_filled_again_while_a_notice_about_it_is_read_or_while_it_is_pinned()
    {
        const int Count = 4096;
        var ring = new Ring<(byte[] Block, int Start, int Length, byte Value)>(Count);
        var blocks = new InputBlocks();
        using SemaphoreSlim producerWakes = new(0), consumerWakes = new(0);
        Doorbell producer = new(() => producerWakes.Release()), consumer = new(() => consumerWakes.Release());
        await Task.WhenAll(OnThread(Produce), OnThread(Consume));

        void Produce()
        {
            while (ring.Added < Count)
            {
                long released = ring.Released;
                if (!blocks.TryMakeRoom(released))
                {
                    Sleep(producer, producerWakes, awaitsProgress: true, () => ring.Released != released);
                    continue;
                }

                (int length, byte value) = (1 + (int)(ring.Added * 7919 % 60_000), (byte)ring.Added);
                blocks.Block.AsSpan(blocks.Used, length).Fill(value);
                ring.Add((blocks.Block, blocks.Used, length, value));
                blocks.Advance(length, ring.Added);
                if (ring.Publish()) consumer.Ring(isUrgent: true);
            }
        }

        // Every hundredth notice starts a script, which lasts for the next ninety.
        void Consume()
        {
            (byte[]? Block, int Start, int Length, byte Value) script = default;
            while (ring.Taken < Count)
            {
                while (ring.Published == ring.Taken) Sleep(consumer, consumerWakes, false, () => ring.Published > ring.Taken);
                (byte[] Block, int Start, int Length, byte Value) notice = ring.Take();
                Assert.False(notice.Block.AsSpan(notice.Start, notice.Length).ContainsAnyExcept(notice.Value));
                Assert.False(script.Block.AsSpan(script.Start, script.Length).ContainsAnyExcept(script.Value));
                script = (ring.Taken % 100) switch { 0 => notice, > 90 => default, _ => script };
                blocks.Pin(script.Block);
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
