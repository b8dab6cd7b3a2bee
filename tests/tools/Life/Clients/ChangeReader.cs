using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The manual's reader of changes. It gets each write, or an error after which it begins anew at the source.</summary>
internal sealed class ChangeReader(ClusterLife life)
{
    private const int PauseMs = 400;

    private readonly HashSet<string> _seen = [];
    private volatile bool _isStopped;
    private Task<bool>? _thread;
    private (Side Side, string Stream, string Id)? _bookmark;
    private long _beganMs = long.MaxValue;
    private string _lastReply = "";

    public bool IsDown { get; set; }

    public void Start() => _thread = Ambient.Start(() =>
    {
        // TCP's keepalive would end a wait for a machine that is gone.
        (Machine?, int?) peer = default;
        using var caller = new Caller(life.World, "reader") { KeepsWaiting = () => !_isStopped && !IsDown && Peer() == peer };
        for (; !_isStopped; Ambient.Sleep(PauseMs))
        {
            if (Peer() != peer) caller.Dispose();
            peer = Peer();
            if (!IsDown) Read(caller);
        }

        return true;
    });

    public void Stop()
    {
        _isStopped = true;
        if (_thread is not null) Ambient.ResultOf(_thread);
    }

    /// <summary>Says which write it lacks; null if none.</summary>
    public string? Lack()
    {
        lock (_seen)
        {
            return life.Ledger.Writes.FirstOrDefault(write => write.IsOwed && write.BeganMs > _beganMs && !_seen.Contains(write.Name))
                is { } lacking ? $"the reader of changes lacks {lacking}, and gets {_lastReply}" : null;
        }
    }

    private (Machine?, int?) Peer() => (_bookmark?.Side ?? life.Source).Target is { } target ? (target, target.Starts) : default;

    private void Read(Caller caller)
    {
        Side source = life.Source;
        (Side side, string stream, string id) = _bookmark
            ?? (source, InfoText.Field(caller.Call(source.Balancer, "INFO", "changes").Text, "changes_stream") ?? "", "$");
        if (stream.Length == 0) return;
        _lastReply = "no reply";
        Reply reply = caller.Call(side.Balancer, "XREAD", "BLOCK", "0", "STREAMS", $"{stream}:arguments", id);
        _lastReply = reply.IsError ? reply.Text : "other entries";
        lock (_seen)
        {
            if (reply.IsError && (side != life.Source || reply.StartsWith("CHANGESLOST"u8)))
            {
                life.Tell($"The reader of changes begins anew: {reply.Text}");
                (_bookmark, _beganMs) = (null, long.MaxValue);
            }

            if (!reply.IsAggregate) return;
            if (_bookmark is null) _beganMs = Ambient.UnixMs;
            _seen.UnionWith(Caller.Words(reply).SelectMany(Key.WritesIn));
            _bookmark = (side, stream, reply.Elements[0].Elements[1].Elements[^1].Elements[0].Text);
        }
    }
}
