using System;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>
/// The progress of a long command, with the time left: on a terminal one line that is updated, otherwise a line now and then.
/// </summary>
public sealed class Progress(ClusterLog log, string unit, long total)
{
    private const int TerminalEveryMs = 200;
    private const int LineEveryMs = 10_000;
    private readonly long _start = Ambient.Timestamp;
    private long _shown = Ambient.Timestamp, _updated = Ambient.Timestamp;
    private long _finished;
    private long _done;

    /// <summary>Counts finished work, and shows it if it is time.</summary>
    public void Advance(long count)
    {
        _done = Math.Min(total, _done + count);
        if (Ambient.Elapsed(_updated).TotalMilliseconds < TerminalEveryMs) return;
        _updated = Ambient.Timestamp;
        string text = Text(_done, total, unit, Ambient.Elapsed(_start));
        log.Figures = text;
        if (!log.Console.OutputIsTerminal && Ambient.Elapsed(_shown).TotalMilliseconds < LineEveryMs) return;
        _shown = Ambient.Timestamp;
        log.Status(text);
    }

    /// <summary>Counts a whole step, of which parts have been counted before. Their sum may differ from its estimated size.</summary>
    public void Finish(long size)
    {
        _finished += size;
        _done = _finished;
        Advance(0);
    }

    /// <summary>Removes the line from the terminal.</summary>
    public void End() => log.ClearStatus();

    /// <summary>
    /// The progress as text: <c>25%, 100 of 400 slots, 1 min 30 s left</c>. The first percent says nothing about the time left.
    /// </summary>
    public static string Text(long done, long total, string unit, TimeSpan elapsed)
    {
        string text = $"{(total == 0 ? 100 : done * 100 / total)}%, {done} of {total} {unit}";
        if (done == 0 || done < total / 100) return text;
        var left = TimeSpan.FromSeconds(Math.Ceiling(elapsed.TotalSeconds * (total - done) / done));
        if (left.TotalHours >= 1) return $"{text}, {(long)left.TotalHours} h {left.Minutes} min left";
        return left.TotalMinutes >= 1 ? $"{text}, {left.Minutes} min {left.Seconds} s left" : $"{text}, {left.Seconds} s left";
    }
}
