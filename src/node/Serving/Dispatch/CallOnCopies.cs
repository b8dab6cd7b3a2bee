using Hexad.Commands;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Serving;

/// <summary>
/// A client's script or transaction, while it runs on copies of keys that other nodes own. It changes no data here, but it is an
/// <see cref="AtomicRun"/> like any script: the cluster bus is served meanwhile, and its clock stands still.
/// </summary>
public sealed class CallOnCopies(NodeState node, ServingModule serving, IEngineCommands engineCommands)
{
    private Session? _client;
    private (StepTime Present, StepTime Own) _clock;
    private (OutputQueue? Queue, long RoomBytes) _output;

    /// <summary>Whether the present command runs on copies.</summary>
    public bool IsRunning => _client is not null;

    /// <summary>Begins it between two commands. A reply in <paramref name="output"/> is cut when it exceeds its room.</summary>
    public void Begin(Session client, UnixMs time, OutputQueue output, long roomBytes)
    {
        Invariant.That(serving.Dispatcher.Depth == 0);
        serving.Dispatcher.PropagatePending();
        serving.Dispatcher.Clock.Skip();
        (_client, _output, _clock) = (client, (output, roomBytes), (node.Now, node.Now with { WallUs = time.Value * 1000 }));
        node.SetClock(_clock.Own);
        serving.Dispatcher.Enter(client, client.LastCommand!);
        serving.Atomic.Begin(client);
    }

    /// <summary>Runs a command whose context has the copies. It is neither counted nor propagated.</summary>
    public void Run(Session session, ref CommandContext call)
    {
        Invariant.That(_client is not null);
        if (call.Row.IsDataCommand) call.Row.Run(ref call);
        else engineCommands.Run(call.Row, ref call, session);
        serving.Dispatcher.Clock.Skip();
    }

    public void End()
    {
        Invariant.That(_client is not null);
        serving.Atomic.End();
        serving.Dispatcher.Leave(null);
        serving.Dispatcher.Propagate(_client, serving.Transactions.Exec, default, changed: false);
        // After a long script, the clock has the time of its end.
        if (node.Now == _clock.Own) node.SetClock(_clock.Present);
        (_client, _output) = (null, default);
    }

    /// <summary>Whether a queue has a reply that has used up its room.</summary>
    internal bool IsFull(OutputQueue queue) => queue == _output.Queue && queue.Length >= _output.RoomBytes;
}
