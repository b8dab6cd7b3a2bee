using System;
using System.IO;
using System.Linq;
using System.Text;

namespace Hexad.Client;

/// <summary>
/// The last line of a terminal during long work: <c>[1:05] Restoring: 25%, 100 of 400 keys, 3 s left</c>. A thread of its own redraws it,
/// so its clock also runs while the tool is blocked. Other output erases it first, and an unfinished line, such as a question, hides it.
/// </summary>
public sealed class ProgressLine(Stream terminal) : IDisposable
{
    private const int FirstDrawMs = 1000, DrawEveryMs = 250;

    // A line that has wrapped could not be erased.
    private const string Erase = "\r\x1b[K", WrapOff = "\x1b[?7l", WrapOn = "\x1b[?7h";

    private readonly ToolLock _lock = new();
    private readonly long _startMs = Ambient.NowMs;
    private volatile string? _activity, _figures;
    private string? _drawn;
    private bool _isWithinLine, _hasEnded;

    /// <summary>Names the work from now on. Nothing is drawn before the first call, or in the second after it.</summary>
    public void Show(string activity)
    {
        bool isFirst = _activity is null;
        (_activity, _figures) = (activity, null);
        if (isFirst) Ambient.Spawn(KeepDrawing);
    }

    /// <summary>Shows how far the work has come; null if that is unknown.</summary>
    public void ShowFigures(string? figures)
    {
        if (_activity is null && figures is not null) Show("Working");
        _figures = figures;
    }

    /// <summary>Erases the line for good.</summary>
    public void Dispose()
    {
        using (GiveWay([])) _hasEnded = true;
    }

    /// <summary>Erases the line for other output, which the caller writes before it disposes the result.</summary>
    internal IDisposable GiveWay(ReadOnlySpan<byte> output)
    {
        IDisposable held = _lock.Enter();
        Draw(null);
        if (output is [.., var last]) _isWithinLine = last != '\n';
        return held;
    }

    private void KeepDrawing()
    {
        for (Ambient.Sleep(FirstDrawMs); ; Ambient.Sleep(DrawEveryMs))
        {
            using IDisposable held = _lock.Enter();
            if (_hasEnded) return;
            long seconds = (Ambient.NowMs - _startMs) / 1000;
            string text = $"[{seconds / 60}:{seconds % 60:00}] {_activity}{(_figures is { } figures ? $": {figures}" : "")}";
            if (!_isWithinLine) Draw(string.Concat(text.Select(static c => char.IsControl(c) ? ' ' : c)));
        }
    }

    private void Draw(string? text)
    {
        if (text == _drawn || _hasEnded) return;
        _drawn = text;
        try
        {
            terminal.Write(Encoding.UTF8.GetBytes(text is null ? Erase : Erase + WrapOff + text + WrapOn));
            terminal.Flush();
        }
        catch (IOException)
        {
            // The terminal has hung up, which must not end the work.
            _hasEnded = true;
        }
    }
}
