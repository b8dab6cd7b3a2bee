using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.OneServer;

/// <summary>The expectation that a script of a <see cref="CopyPlan"/> needs another slot than that of its declared keys.</summary>
internal sealed class Prediction(OneServerModule port)
{
    private ClientCall? _lastConfirmed;

    public bool IsConfirmed => _lastConfirmed is not null;

    /// <summary>Takes each command that runs on the copies, with the client's call that it belongs to.</summary>
    public void Observe(ClientCall running, CommandRow row, in Arguments call)
    {
        if (ReferenceEquals(running, _lastConfirmed) || running is not { IsScript: true, Keys.Count: > 0 }) return;
        if (row.Keys.Length == 0 || !ScriptSlots.Leaves(running.Whole.Slot, row, call, port.Calls.KeySlots)) return;
        _lastConfirmed = running;
        port.ScriptFailures.Confirm(running);
    }
}
