using System;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The application: several writers of the same keys. They wake at the same instant, so that their writes meet.</summary>
internal sealed class Writers(ClusterLife life)
{
    private const int Count = 3, RoundsPerCycle = 16, CallsPerBurst = 4;

    private CancellationTokenSource? _stop;
    private Task<bool>[] _threads = [];
    private int _generation;

    /// <summary>Null for the source. In a switch they try both sides, so a write is lost if the wrong one takes it.</summary>
    public ICluster[]? Targets { get; set; }

    /// <summary>The time between two rounds. A long wait costs less with a longer one.</summary>
    public int PauseMs { get; set; } = 700;

    /// <summary>A part of the name of each key. Earlier generations get no more writes, so a restore has them whole.</summary>
    public int Generation => _generation;

    public void TakeNewKeys() => Interlocked.Increment(ref _generation);

    /// <summary>Starts them on new keys, unless they run.</summary>
    public void Resume()
    {
        if (_stop is not null) return;
        TakeNewKeys();
        _stop = new CancellationTokenSource();
        CancellationToken stop = _stop.Token;
        _threads = [.. Enumerable.Range(0, Count).Select(_ => life.Dice.Split()).Select(dice => Ambient.Start(() => Run(dice, stop)))];
    }

    public void Stop()
    {
        _stop?.Cancel();
        Array.ForEach(_threads, static thread => Ambient.ResultOf(thread));
        _stop?.Dispose();
        (_threads, _stop) = ([], null);
    }

    /// <summary>Stops them, and makes some more writes. Returns the first error, or null.</summary>
    public string? WriteLast(int count)
    {
        Stop();
        using var writer = new Writer(life, life.Dice.Split());
        return writer.Send(count);
    }

    private bool Run(Dice dice, CancellationToken stop)
    {
        using var writer = new Writer(life, dice);
        while (!stop.IsCancellationRequested)
        {
            string? error = (Ambient.NowMs / PauseMs % RoundsPerCycle) switch
            {
                0 => writer.Send(dice.Between(3, 16)),
                RoundsPerCycle / 2 => Burst(writer, dice),
                _ => writer.Send(1),
            };
            int pauseMs = error is null ? PauseMs : Math.Min(PauseMs, 1000);
            Ambient.SleepUnlessCanceled(pauseMs - (int)(Ambient.NowMs % pauseMs), stop);
        }

        return true;
    }

    private static string? Burst(Writer writer, Dice dice)
    {
        for (int call = 0; call < CallsPerBurst; call++)
            if (writer.SendPlain(dice.Of(1, 1, 4)) is { } error) return error;
        return null;
    }
}
