using System;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Calls;

/// <summary>
/// Bytes that a handler sends while its RPC stays open (<see cref="RpcRequest.OnData"/>). They pass the commit point in order, together
/// with the replies to the writes that they report. If any is withdrawn, or the caller falls too far behind, the RPC is lost.
/// </summary>
public sealed class ResponseStream : ILinkCarrier
{
    private const int MaxWaitingBytes = 64 * 1024 * 1024;

    private readonly ServingModule _serving;
    private readonly IncomingRpc _call;
    private readonly Link _link;

    public ResponseStream(NodeState node, ServingModule serving, IncomingRpc call) =>
        (_serving, _call, _link) = (serving, call, new Link(LinkKind.Client, node.Segments) { Carrier = this });

    /// <summary>Sends bytes. It may be called inside a command.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (_link.Output.Length + _call.Connection.UnsentBytes > MaxWaitingBytes) _call.Lose();
        if (_call.IsCancelled) return;
        _link.Output.Write(bytes);
        _serving.Commit.SendAsReadOfEverything(_link);
    }

    void ILinkCarrier.Released()
    {
        while (_link.Output.Sendable > 0)
        {
            ReadOnlySpan<byte> part = _link.Output.FirstPart;
            part = part[..Math.Min(part.Length, Frame.MaxPayloadBytes)];
            if (!_call.IsCancelled) _call.Connection.Write(new Frame(FrameKind.Push, _call.Id), part);
            _link.Output.Consume(part.Length);
        }
    }

    void ILinkCarrier.Withdrawn(long from) => _call.Lose();
}
