using System;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.SingleShard;

/// <summary>Owns a connection that only carries a <see cref="Preamble"/> about a broken client to the primary.</summary>
internal sealed class BreakReport(NodeState node, ServingModule serving, Preamble report) : ILinkOwner
{
    public void Opened(Link link)
    {
        link.Output.Write(report.ToBytes());
        serving.Commit.SendIndependent(link);
        link.Close(node.Host, CloseMode.AfterFlush);
    }

    public void Received(Link link, ReadOnlySpan<byte> bytes) { }

    public void Drained(Link link) { }

    public void Closed(Link link, LinkFault fault) { }
}
