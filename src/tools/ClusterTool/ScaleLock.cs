using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>
/// Keeps two runs of <c>scale</c> and <c>shrink</c> from undoing each other's steps. The lock is a named connection to the first node, so
/// it ends with the run that holds it.
/// </summary>
internal sealed class ScaleLock(Endpoint first, Credentials credentials) : IDisposable
{
    private const string Name = "hexad-scale";

    private ClusterNode? _holder;

    /// <summary>Takes or keeps the lock; false if another run has it. While the node is down, no run takes steps.</summary>
    public bool TryHold()
    {
        if (_holder?.TryRequest(out _, out _, "PING") == true) return true;
        Dispose();
        _holder = ClusterNode.Connect(first, ClusterLog.Quiet(), credentials);
        if (_holder is null || !_holder.Do("CLIENT", "SETNAME", Name) || !_holder.Ask(out Reply clients, "CLIENT", "LIST"))
        {
            Dispose();
            return true;
        }

        if (clients.Text.Split('\n').Count(static line => line.Contains($" name={Name} ", StringComparison.Ordinal)) > 1) Dispose();
        return _holder is not null;
    }

    /// <summary>Releases the lock.</summary>
    public void Dispose()
    {
        _holder?.Dispose();
        _holder = null;
    }
}
