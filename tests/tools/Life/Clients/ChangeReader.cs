using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The manual's reader of changes. It gets each write, or an error after which it begins anew at the source.</summary>
internal sealed class ChangeReader(ClusterLife life)
{
    private const int PauseMs = 400;

    private readonly HashSet<(string Key, string Write)> _seen = [];
    private volatile bool _isStopped;
    private Task<bool>? _thread;
    private (ICluster Side, string Stream, string Id)? _bookmark;
    private long _beganMs = long.MaxValue;
    private string _lastReply = "";
    private string? _loss;

    public bool IsDown { get; set; }

    public void Start() => _thread = Ambient.Start(() =>
    {
        // TCP's keepalive would end a wait for a machine that is gone.
        object? peer = null;
        using var caller = new Caller(life, Role.Reader) { KeepsWaiting = () => !_isStopped && !IsDown && Equals(Peer(), peer) };
        for (; !_isStopped; Ambient.Sleep(PauseMs))
        {
            if (!Equals(Peer(), peer)) caller.Dispose();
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
            if (_bookmark?.Side != life.Source) return $"the reader of changes cannot begin at the source, and gets {_lastReply}";
            Effect? lacking = life.Ledger.Writes.Where(write => write.IsOwed && write.BeganMs > _beganMs)
                .SelectMany(static write => write.Effects)
                .FirstOrDefault(effect => effect.Value is not null && !_seen.Contains((effect.Key.Name, effect.Write.Name)));
            return lacking is null ? null : $"the reader of changes lacks {lacking.Write.Name} in {lacking.Key}, and gets {_lastReply}";
        }
    }

    /// <summary>Returns the CHANGESLOST that the source has replied since the last call, or null.</summary>
    public string? TakeLoss() => Interlocked.Exchange(ref _loss, null);

    private object? Peer() => (_bookmark?.Side ?? life.Source).Route;

    private void Read(Caller caller)
    {
        ICluster source = life.Source;
        (ICluster side, string stream, string id) = _bookmark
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
                if (side != life.Source) return;
                _loss = reply.Text;
                life.Count(LifeEvent.ChangesLost);
            }

            if (!reply.IsAggregate) return;
            if (_bookmark is null) _beganMs = Ambient.UnixMs;
            foreach (Reply entry in reply.Elements[0].Elements[1].Elements) Note([.. Caller.Words(entry.Elements[1])]);
            _bookmark = (side, stream, reply.Elements[0].Elements[1].Elements[^1].Elements[0].Text);
        }
    }

    private void Note(string[] fields)
    {
        foreach (string[] field in fields.Chunk(2).Where(static field => field[0].StartsWith("key")))
            _seen.UnionWith(fields.SelectMany(Key.WritesIn).Select(name => (field[1], name)));
    }
}
