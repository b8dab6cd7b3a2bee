using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Hexad.Client;

namespace Hexad.Backup;

/// <summary>Work that a continuous backup repeats on a thread of its own, whatever has failed before.</summary>
internal abstract class BackupLoop(ServiceLog log)
{
    protected const int RetryMs = 500;

    private const int MaxTroubles = 100;

    private readonly ConcurrentDictionary<string, string> _troubles = [];

    /// <summary>What has failed since the last success.</summary>
    public IEnumerable<string> Troubles => _troubles.Values.Order(StringComparer.Ordinal);

    protected ServiceLog Log => log;

    /// <summary>Set by a step if there is no point in another.</summary>
    protected string? FatalError { get; set; }

    /// <summary>Returns null when it is stopped, or else the error that ends the backup.</summary>
    public string? Run(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested && FatalError is null)
        {
            int pauseMs = RetryMs;
            try
            {
                pauseMs = Step();
            }
            catch (Exception e) when (HistoryFolder.IsFault(e))
            {
                Trouble($"The backup cannot be written: {e.Message}");
            }

            Ambient.SleepUnlessCanceled(pauseMs, stop);
        }

        return FatalError;
    }

    /// <summary>Does the next piece of work, and returns the pause after it in milliseconds.</summary>
    protected abstract int Step();

    /// <summary>Prints each cause once, since the same step fails again twice a second, on one node after the other.</summary>
    protected void Trouble(string text, string? cause = null)
    {
        if (_troubles.Count < MaxTroubles && _troubles.TryAdd(cause ?? text, text)) log.Note($"{text}\nThe backup keeps trying.");
    }

    /// <summary>Like <see cref="Trouble"/>, for a failure that the caller prints.</summary>
    protected void NoteTrouble(string cause, string text) => _troubles[cause] = text;

    /// <summary>Ends the troubles, and prints a line if there were any.</summary>
    protected void Recover(string text)
    {
        if (_troubles.IsEmpty) return;
        _troubles.Clear();
        log.Line(text);
    }
}
