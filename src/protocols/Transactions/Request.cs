using System;
using System.Linq;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.TransactionRules;

/// <summary>What a request asks of a primary. The numbers are sent. The first five carry parts.</summary>
public enum Verb
{
    /// <summary>Take the locks of a part in memory, and run its reads.</summary>
    Lock,

    /// <summary>Run more reads under these locks.</summary>
    Read,

    /// <summary>Run the last reads under these locks, release them, and confirm that they have been held.</summary>
    Confirm,

    /// <summary>Be the coordinator of these parts.</summary>
    Coordinate,

    /// <summary>The first phase: check a part, and store it as an intent.</summary>
    Prepare,

    /// <summary>Release locks that are only in memory.</summary>
    Release,

    /// <summary>The second phase: run the intent.</summary>
    Commit,

    /// <summary>Drop the intent: the coordinator will never decide.</summary>
    Abort,

    /// <summary>Say, as the coordinator, whether there is a decision.</summary>
    Inquire,

    /// <summary>Send, as the coordinator, the results of the parts that have committed so far.</summary>
    Report,
}

/// <summary>A message to the primary of the slot in <paramref name="Id"/>.</summary>
public sealed record Request(Verb Verb, PartId Id, Part[] Parts) : IMessage
{
    // Is added to the verb of a request that ends with a time. Every request with parts does.
    private const int Extended = 16, MaxMs = int.MaxValue / 8;

    // How it gets its locks, unless it takes all of them itself.
    private const int Locked = 1, Skipping = 2, SkippingAndAwaiting = 3, Succeeding = 4;

    /// <summary>The slot of the sender's own part, if that is a shard.</summary>
    public int FromSlot { get; init; }

    /// <summary>Whether an earlier <see cref="Verb.Lock"/> has taken the locks.</summary>
    public bool IsLocked { get; init; }

    /// <summary>With <see cref="Verb.Lock"/>: it takes only the locks that are free, and these are its result.</summary>
    public bool SkipsBusyLocks { get; init; }

    /// <summary>With <see cref="SkipsBusyLocks"/>: the response waits for the commit point, to show that the shard can commit.</summary>
    public bool AwaitsCommit { get; init; }

    /// <summary>With <see cref="Verb.Lock"/>: a part that its sender gives up, whose locks it must take over.</summary>
    public PartId? Predecessor { get; init; }

    /// <summary>How long it may wait for its locks; 0: not at all.</summary>
    public int WaitMs { get; init => field = Math.Min(value, MaxMs); }

    /// <summary>How long a step of its transaction may take while locks are held.</summary>
    public int StepTimeoutMs { get; init => field = Math.Min(value, MaxMs); }

    /// <summary>The time at which all parts run, which is that of the latest lock; 0 until all locks are granted.</summary>
    public UnixMs Time { get; init; }

    /// <summary>With <see cref="Verb.Commit"/>: the stamp of the decision. 0 is not sent.</summary>
    public long Stamp { get; init; }

    /// <summary>Where the receiver sends its response. It is not a part of the message.</summary>
    public object? Sender { get; init; }

    /// <summary>Whether it joins the queues of locks that are busy. Otherwise it is refused.</summary>
    public bool MayWait => WaitMs > 0;

    public bool HasParts => Verb < Verb.Release;

    /// <summary>The receiver's part.</summary>
    public Part Part => Parts.Length == 1 ? Parts[0] : Parts[IndexOf(Id.Slot)];

    /// <summary>Null if the bytes are no request. The work of its parts stays in them.</summary>
    public static Request? Decode(ReadOnlyMemory<byte> bytes, object sender)
    {
        var fields = new FieldReader(bytes.Span);
        (int extension, int verb) = Math.DivRem(fields.Below(2 * Extended), Extended);
        (PartId id, var parts) = (PartId.Read(ref fields), new Part[fields.Slot()]);
        (int fromSlot, int locking) = (fields.Slot(), fields.UpTo(verb == (int)Verb.Lock ? Succeeding : Locked));
        (int waitMs, int stepTimeoutMs) = (fields.Below(int.MaxValue), fields.Below(int.MaxValue));
        fields.Require(extension != 0 || parts.Length == 0);
        for (int i = 0; i < parts.Length; i++) parts[i] = Part.Read(ref fields, bytes);
        var request = new Request((Verb)verb, id, parts)
        {
            FromSlot = fromSlot,
            IsLocked = locking == Locked,
            SkipsBusyLocks = locking is Skipping or SkippingAndAwaiting,
            AwaitsCommit = locking == SkippingAndAwaiting,
            WaitMs = waitMs,
            StepTimeoutMs = stepTimeoutMs,
            Predecessor = locking == Succeeding ? PartId.Read(ref fields) : null,
            Time = extension == 0 ? default : TransactionRecord.ReadTime(ref fields),
            Stamp = extension != 0 && fields.HasMore ? TransactionRecord.ReadStamp(ref fields) : 0,
            Sender = sender,
        };
        if (!fields.IsComplete || request.Verb > Verb.Report || (request.HasParts && request.IndexOf(id.Slot) < 0)) return null;
        return parts.Length < 2 || parts.DistinctBy(static part => part.Slot).Count() == parts.Length ? request : null;
    }

    public FieldWriter Write()
    {
        const int HeadBytes = 64;
        int capacity = HeadBytes;
        foreach (Part part in Parts) capacity += part.BufferedBytes;
        bool isExtended = Parts.Length > 0 || Time != default || Stamp != 0;
        FieldWriter fields = Id.Write(new FieldWriter(capacity).Number((int)Verb + (isExtended ? Extended : 0)));
        int locking = IsLocked ? Locked : AwaitsCommit ? SkippingAndAwaiting : SkipsBusyLocks ? Skipping : 0;
        if (Predecessor is not null) locking = Succeeding;
        fields.Number(Parts.Length).Number(FromSlot).Number(locking).Number(WaitMs).Number(StepTimeoutMs);
        foreach (Part part in Parts) part.Write(fields);
        Predecessor?.Write(fields);
        if (isExtended) fields.Number(Time.Value);
        return Stamp == 0 ? fields : fields.Number(Stamp);
    }

    internal static int IndexOf(Part[] parts, int slot)
    {
        for (int i = 0; i < parts.Length; i++)
            if (parts[i].Slot == slot) return i;
        return -1;
    }

    internal int IndexOf(int slot) => IndexOf(Parts, slot);
}
