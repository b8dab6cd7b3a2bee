using Hexad.Core;

namespace Hexad.TransactionRules;

/// <summary>The data of a primary, as the rules need it.</summary>
public interface IShardData
{
    StepTime Now { get; }

    /// <summary>Whether it may add to its stream now: it is the primary, and writes are not paused.</summary>
    bool CanWrite { get; }

    /// <summary>The stamp for a record that is stored now; 0 while the log of changes is off.</summary>
    long Stamp => 0;

    bool Serves(int slot);

    /// <summary>Whether a slot gets no new locks, because it is about to move.</summary>
    bool IsLeaving(int slot);

    /// <summary>
    /// Why a part cannot run at <paramref name="time"/>, or null. It may replace the part by one that depends on nothing but the data.
    /// </summary>
    Response? Check(ref Part part, UnixMs time, bool storesRecord);

    /// <summary>Whether a key that a part has read or watched exists at the first time, and has expired at the second.</summary>
    bool ExpiresBetween(Part part, UnixMs earlier, UnixMs later);

    /// <summary>Runs a part and propagates the change of a record, as one step of the stream. Returns its result.</summary>
    byte[] Run(Part part, UnixMs time, RecordChange? change);

    /// <summary>Propagates the change of a record.</summary>
    void Store(RecordChange change);

    /// <summary>Propagates the deletion of a decision. Nobody waits for that, so it may be replicated with later writes.</summary>
    void Forget(PartId id) => Store(new RecordChange(id, null));
}

/// <summary>The messages of a primary. Nothing comes back within a call, or after the end of its term.</summary>
public interface IShardLinks
{
    /// <summary>Delivers a request at most once. <see cref="Participant.Responded"/> follows, also if it was lost.</summary>
    void Send(Request request);

    /// <summary>With <paramref name="onceReplicated"/>, it leaves only when all writes so far are replicated in this term.</summary>
    void Respond(Request request, Response response, bool onceReplicated);

    /// <summary><see cref="Participant.Replicated"/> follows when all writes so far are replicated in this term.</summary>
    void AwaitReplication(PartId id);
}
