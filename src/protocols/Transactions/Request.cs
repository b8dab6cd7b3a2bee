using System;
using System.Linq;

namespace Hexad.TransactionRules;

public enum Verb
{
    /// <summary>Locks the slots of a part in memory, and runs its reads.</summary>
    Lock,

    /// <summary>Runs more reads under that lock.</summary>
    Look,

    /// <summary>Runs the last reads under that lock, ends it, and vouches that it has been held.</summary>
    Confirm,

    /// <summary>Hands all parts to the home.</summary>
    Commit,

    /// <summary>The home asks a shard to store an intent.</summary>
    Prepare,

    /// <summary>Ends a lock that is only in memory.</summary>
    Release,

    /// <summary>The home has decided.</summary>
    Run,

    /// <summary>The home will never decide.</summary>
    Abort,

    /// <summary>Asks the home whether it has decided.</summary>
    Inquire,
}

/// <summary>A message to the primary of the slot in <paramref name="Id"/>.</summary>
public sealed record Request(Verb Verb, PartId Id, Part[] Parts)
{
    private const int MaxMs = int.MaxValue / 8;

    /// <summary>The slot of the sender's own part, if that is a shard.</summary>
    public int FromSlot { get; init; }

    /// <summary>Whether an earlier <see cref="Verb.Lock"/> has taken the locks.</summary>
    public bool IsLocked { get; init; }

    /// <summary>How long it may wait for its locks; 0: not at all.</summary>
    public int WaitMs { get; init => field = Math.Min(value, MaxMs); }

    /// <summary>How long a step of its transaction may take while locks are held.</summary>
    public int PatienceMs { get; init => field = Math.Min(value, MaxMs); }

    /// <summary>Where the receiver sends its reply. It is not a part of the message.</summary>
    public object? Sender { get; init; }

    /// <summary>The receiver's part.</summary>
    public Part Part => Parts.Length == 1 ? Parts[0] : Parts[IndexOf(Id.Slot)];

    /// <summary>Null if the bytes are no request.</summary>
    public static Request? Decode(ReadOnlySpan<byte> bytes, object sender)
    {
        var fields = new Unpacker(bytes);
        var request = new Request((Verb)fields.Below((int)Verb.Inquire + 1), PartId.Read(ref fields), new Part[fields.Slot()])
        {
            FromSlot = fields.Slot(),
            IsLocked = fields.Flag(),
            WaitMs = fields.Below(int.MaxValue),
            PatienceMs = fields.Below(int.MaxValue),
            Sender = sender,
        };
        Part[] parts = request.Parts;
        for (int i = 0; i < parts.Length; i++) parts[i] = Part.Read(ref fields);
        if (!fields.IsComplete || (request.Verb < Verb.Release && request.IndexOf(request.Id.Slot) < 0)) return null;
        return parts.Length < 2 || parts.DistinctBy(static part => part.Slot).Count() == parts.Length ? request : null;
    }

    public byte[] Encode()
    {
        Packer fields = Id.Write(new Packer().Number((int)Verb)).Number(Parts.Length);
        fields.Number(FromSlot).Flag(IsLocked).Number(WaitMs).Number(PatienceMs);
        foreach (Part part in Parts) part.Write(fields);
        return fields.ToArray();
    }

    internal int IndexOf(int slot) => Array.FindIndex(Parts, part => part.Slot == slot);
}
