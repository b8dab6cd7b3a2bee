using Hexad.Replication;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Storage;

/// <summary>Ends each append with its place. A member of a durable shard also describes the stream since the last place.</summary>
internal sealed class AppendEnds(NodeState node, StorageModule storage)
{
    private readonly StreamNotes _notes = new();
    private ReplicationPlace _last;
    private bool _isLastDescribed;

    /// <summary>The next commands follow the present data, whatever has been written before.</summary>
    public void Begin() => (_last, _isLastDescribed) = (storage.DataHistory.Place, false);

    /// <summary>Adds the annotations to the commands of an append.</summary>
    public void Write(CommandEncoder append, in ReplicationPlace place, bool withId)
    {
        if (node.IsDurableMember)
        {
            Backlog? stream = storage.DataHistory.StreamAfter(_last);
            bool isDescribed = stream is not null && _notes.TryCompare(append.Bytes, stream, _last.Offset);
            withId |= !isDescribed || !_isLastDescribed;
            if (isDescribed && withId) append.AddEncoded(StreamNotes.Start(_last.Id, _last.Offset));
            if (isDescribed) append.AddEncoded(_notes.Differences);
            _isLastDescribed = isDescribed;
        }

        place.Write(append, withId);
        _last = place;
    }
}
