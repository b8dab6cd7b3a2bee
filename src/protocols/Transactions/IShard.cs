using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The data of a primary, as the rules need it.</summary>
public interface IShardData
{
    StepTime Now { get; }

    /// <summary>Whether it may add to its stream now: it is the primary, and writes are not paused.</summary>
    bool CanWrite { get; }

    bool Serves(int slot);

    /// <summary>Whether a slot gets no new locks, because it is about to move.</summary>
    bool IsLeaving(int slot);

    /// <summary>
    /// Why a part cannot run as at <paramref name="time"/>, or null. It may replace the part by one that depends on nothing but the data.
    /// </summary>
    Reply? Check(ref Part part, UnixMs time, bool storesRecord);

    /// <summary>Runs a part and propagates the change of a record, as one step of the stream. Returns its result.</summary>
    byte[] Run(Part part, UnixMs time, RecordChange? change);

    /// <summary>Propagates the change of a record.</summary>
    void Store(RecordChange change);
}

/// <summary>The messages of a primary. Nothing comes back within a call, or after the end of its term.</summary>
public interface IShardLinks
{
    /// <summary>Delivers a request at most once. <see cref="Participant.Answered"/> follows, also if it was lost.</summary>
    void Send(Request request);

    /// <summary>Replies; with <paramref name="afterCommit"/> only when all writes so far are committed in this term.</summary>
    void Answer(Request request, Reply reply, bool afterCommit);

    /// <summary><see cref="Participant.Committed"/> follows when all writes so far are committed in this term.</summary>
    void AwaitCommit(PartId id);
}
