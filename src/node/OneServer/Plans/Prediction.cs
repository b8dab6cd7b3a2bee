using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The expectation that a script of a <see cref="CopyPlan"/> needs another slot than that of its declared keys.</summary>
internal sealed class Prediction(OneServerModule port)
{
    private ClientCall? _lastConfirmed;

    public bool IsConfirmed => _lastConfirmed is not null;

    /// <summary>Whether a command of a client's script uses another slot than that of the declared keys.</summary>
    public bool LeavesSlot(ClientCall running, CommandRow row, in Arguments call) => running is { IsScript: true, Keys.Count: > 0 }
        && row.Keys.Length > 0 && ScriptSlots.Leaves(running.Whole.Slot, row, call, port.Calls.KeySlots);

    /// <summary>Takes each command that runs on the copies, with the client's call that it belongs to.</summary>
    public void Observe(ClientCall running, CommandRow row, in Arguments call)
    {
        if (ReferenceEquals(running, _lastConfirmed) || !LeavesSlot(running, row, call)) return;
        _lastConfirmed = running;
        port.ScriptFailures.Confirm(running);
    }
}
