using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>The application: single writes and transactions across shards on <c>primary-port</c>, each noted in the ledger.</summary>
internal sealed class Writer(ClusterLife life, Dice dice)
{
    private const int PauseMs = 200;

    private CancellationTokenSource _stop = new();
    private Task<bool>? _thread;

    /// <summary>Where it writes. During a switch it tries both sides, so a write is lost if the wrong one takes it.</summary>
    public Side[] Sides { get; set; } = [life.Source];

    public void Resume() => _thread ??= Ambient.Start(() =>
    {
        using var caller = new Caller(life.World, "app");
        for (; !_stop.IsCancellationRequested; Ambient.SleepUnlessCanceled(PauseMs, _stop.Token)) Write(caller);
        return true;
    });

    public void Stop()
    {
        _stop.Cancel();
        if (_thread is not null) Ambient.ResultOf(_thread);
        _stop.Dispose();
        (_thread, _stop) = (null, new CancellationTokenSource());
    }

    /// <summary>Stops the thread, and makes some more writes. Returns the first error, or null.</summary>
    public string? WriteLast(int count)
    {
        Stop();
        using var caller = new Caller(life.World, "app");
        return Enumerable.Range(0, count).Select(_ => Write(caller)).FirstOrDefault(static reply => reply.IsError)?.Text;
    }

    private Reply Write(Caller caller)
    {
        int database = dice.Of(0, 0, 1);
        Key[] keys = [.. Enumerable.Range(0, dice.Of(1, 1, 2, 3)).Select(_ => Key.Draw(dice, database, life.Episode.Number)).Distinct()];
        Write write = life.Ledger.Begin(keys);
        string[][] commands = [.. keys.Select(key => key.Write(write.Name))];
        if (dice.OneIn(8)) commands = [.. commands, ["SET", $"session:{dice.Below(10)}", "x", "PX", $"{dice.Between(10, 20_000)}"]];
        if (commands.Length > 1) commands = [["MULTI"], .. commands, ["EXEC"]];
        Endpoint endpoint = dice.Of(Sides).Balancer;
        Reply reply = caller.Call(endpoint, "SELECT", $"{database}");
        if (!reply.IsError) reply = caller.Pipeline(endpoint, commands);
        if (!reply.IsError && !reply.Elements[^1].IsNull) write.AcknowledgedMs = Ambient.UnixMs;
        return reply;
    }
}
