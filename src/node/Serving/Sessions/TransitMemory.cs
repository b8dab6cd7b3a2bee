using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Serving;

/// <summary>
/// The memory of requests, replies and messages on their way between nodes. It is part of <c>used_memory</c>, and of the memory of the
/// client that owns it. Like the output for replicas it evicts no key, since each of its buffers has a limit of its own.
/// </summary>
public sealed class TransitMemory(ServingModule serving)
{
    private readonly List<OutputQueue> _longOutputs = [];

    /// <summary>All that has been charged. The output of connections is counted with that of clients.</summary>
    public long Bytes { get; private set; }

    /// <summary>The same with the output that other nodes are slow to take.</summary>
    public long BytesWithOutput
    {
        get
        {
            long bytes = Bytes;
            for (int i = 0; i < _longOutputs.Count; i++) bytes += _longOutputs[i].Capacity;
            return bytes;
        }
    }

    /// <summary>Whether the others take more than an eighth of the machine's memory, for one that has charged these bytes.</summary>
    public bool IsExhaustedBeside(long ownBytes) => Bytes - ownBytes > serving.Services.Propagation.AssuredBytes;

    /// <summary>Charges bytes to the node, and to a client if one owns them. A negative count returns them.</summary>
    public void Charge(long bytes, Session? owner = null)
    {
        Bytes += bytes;
        Invariant.That(Bytes >= 0);
        if (owner is null) return;
        owner.TransitBytes += bytes;
        serving.ClientMemory.Changed(owner);
    }

    /// <summary>The output for another node has grown.</summary>
    public void NoteOutput(OutputQueue output)
    {
        if (output.Length >= Link.LongOutputBytes && !_longOutputs.Contains(output)) _longOutputs.Add(output);
    }

    /// <summary>Forgets the outputs that have left, so that commands need not visit them.</summary>
    internal void Trim() => _longOutputs.RemoveAll(static output => output.IsEmpty);
}
