using System.Collections.Generic;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>Something that waits at the commit point.</summary>
internal interface ICommitWaiter
{
    /// <summary>Runs inside the commit point, and learns whether the writes are committed.</summary>
    void CommitEnded(bool isCommitted);
}

/// <summary>
/// Lets responses wait at the commit point as a read of all keys does. Each is one byte in the output of a link without a socket, so
/// whatever releases or withdraws the replies of clients does the same to them. They all wait for the end of the stream, and so none is
/// delayed by an earlier one.
/// </summary>
internal sealed class CommitHolds : ILinkCarrier
{
    private readonly Queue<ICommitWaiter> _waiting = new();
    private readonly ServingModule _serving;
    private readonly Link _link;

    public CommitHolds(NodeState node, ServingModule serving) =>
        (_serving, _link) = (serving, new Link(LinkKind.Client, node.Segments) { Carrier = this });

    public void Add(ICommitWaiter waiter)
    {
        _waiting.Enqueue(waiter);
        _link.Output.Write([0]);
        _serving.Commit.SendAsReadOfEverything(_link);
    }

    public void Released() => End(_link.Output.Sendable, isCommitted: true);

    public void Withdrawn(long from)
    {
        End(from - _link.Output.Sent, isCommitted: true);
        End(_waiting.Count, isCommitted: false);
    }

    private void End(long count, bool isCommitted)
    {
        if (count == 0) return;
        _link.Output.Consume(count);
        for (; count > 0; count--) _waiting.Dequeue().CommitEnded(isCommitted);
    }
}
