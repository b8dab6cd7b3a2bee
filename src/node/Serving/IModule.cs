using System;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>
/// A subsystem of the node: cluster, replication, persistence, periodic work. The node calls its modules in a fixed order, always within a
/// step; <see cref="Node.Now"/> is the time of the step.
/// </summary>
public interface IModule
{
    /// <summary>The node starts: the module may request files and listeners.</summary>
    void Start();

    /// <summary>When <see cref="Tick"/> has to be called at the latest.</summary>
    MonotonicMs NextWake { get; }

    /// <summary>Does what is due. May be called early.</summary>
    void Tick();
}

/// <summary>Handles the events of a link: see <see cref="Link.Owner"/>.</summary>
public interface ILinkOwner
{
    /// <summary>Whether a request has begun and its reply will follow. The link then outlasts the end of the peer's input.</summary>
    bool IsAnswering => false;

    /// <summary>Whether it would still run requests of a client that is gone, given whether the host may have more of them.</summary>
    bool HasRequestsLeft(bool hasInput) => false;

    /// <summary>A connection that the node requested is open.</summary>
    void Opened(Link link);

    /// <summary>Bytes have arrived. The span is valid during the call only.</summary>
    void Received(Link link, ReadOnlySpan<byte> bytes);

    /// <summary>All output has been sent (<see cref="Link.WantsDrained"/>).</summary>
    void Drained(Link link);

    /// <summary>The link is closed.</summary>
    void Closed(Link link, LinkFault fault);
}
