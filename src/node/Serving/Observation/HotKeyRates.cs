using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>
/// The keys with most calls in the last complete window of <c>hotkey-window-seconds</c>, as in Valkey. Windows follow each other without
/// gaps; one without calls has no keys.
/// </summary>
public sealed class HotKeyRates(NodeState node)
{
    private readonly TopKeys _calls = new();
    private MonotonicMs _windowStart = node.Now.Monotonic;
    private TopKey[] _last = [];
    private int _lastSeconds = 1;

    /// <summary>The keys of the last complete window, and its length in seconds.</summary>
    public (TopKey[] Keys, int Seconds) Last
    {
        get
        {
            EndWindow();
            return (_last, _lastSeconds);
        }
    }

    /// <summary>A call has ended.</summary>
    public void Add(Session session, CommandRow row, in Arguments call)
    {
        EndWindow();
        for (var keys = new CallKeys(row, call); keys.MoveNext();)
            _calls.Add(call[keys.Position], session.Db.HashOf(call[keys.Position]), session.Db.Index, 1);
    }

    private void EndWindow()
    {
        int seconds = node.Options.HotKeyWindowSeconds;
        long windowMs = seconds * 1000L, passedMs = node.Now.Monotonic - _windowStart;
        if (passedMs < windowMs) return;
        (_last, _lastSeconds) = (passedMs < 2 * windowMs ? _calls.Top(node.Options.HotKeyTopK) : [], seconds);
        _calls.Clear();
        _windowStart += passedMs / windowMs * windowMs;
    }
}
