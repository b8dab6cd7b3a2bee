using System.Linq;
using Hexad.Core;

namespace Hexad.Durability;

/// <summary>
/// Carries the questions and answers of <see cref="MoveRule"/> between the primaries of two shards, and repeats them until a record makes
/// them needless. They go to the primary that the move names, and to all nodes if that one does not end the matter.
/// </summary>
internal sealed class MoveExchange(Tenure tenure, MoveRule moves, LocalNode local, IShardHost host)
{
    private MonotonicMs _repeatAt;
    private MonotonicMs _broadcastAt;
    private Stamp _sent;

    public void Receive(NodeId sender, MessageKind kind, Move move)
    {
        if (moves.Receive(kind, move) is var (answer, named)) Send(sender, answer, named);
    }

    public void Step()
    {
        moves.TryRecordReceiving();
        ShardRecord decided = tenure.Decided!;
        if (decided.Moves.IsEmpty || (host.Now < _repeatAt && _sent == decided.Stamp)) return;
        if (_sent != decided.Stamp) (_sent, _broadcastAt) = (decided.Stamp, host.Now + Waits.BroadcastMoveMs);
        bool isLate = host.Now >= _broadcastAt;
        _repeatAt = host.Now + (isLate ? Waits.BroadcastMoveMs : Waits.RepeatMoveMs);
        foreach (Move move in moves.Questions()) Send(isLate ? default : move.Id.Term.Node, MessageKind.Receiving, move);
        foreach (Move move in decided.Moves.Where(move => move.Source == decided.Shard))
            Send(isLate ? default : move.Received.Term.Node, MessageKind.Gave, move);
    }

    private void Send(NodeId node, MessageKind kind, Move move)
    {
        ShardId shard = move.Source == tenure.Proposed.Shard ? move.Target : move.Source;
        var message = new ShardMessage(kind, shard) { Move = move };
        if (node.IsNone) local.Broadcast(message);
        else local.Send(node, message);
    }
}
