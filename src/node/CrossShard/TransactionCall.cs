using System;
using Hexad.Commands;
using Hexad.TransactionRules;
using Hexad.Wire.Resp;

namespace Hexad.CrossShard;

/// <summary>A call with keys, under the real name of its command, as a transaction keeps it.</summary>
/// <param name="Slot">That of its keys, or <see cref="SeveralSlots"/>.</param>
/// <param name="Database">The index of its database.</param>
/// <param name="Bytes">Contains its arguments.</param>
/// <param name="Ranges">Where they are.</param>
public readonly record struct TransactionCall(int Slot, int Database, ReadOnlyMemory<byte> Bytes, ReadOnlyMemory<ArgumentRange> Ranges)
{
    /// <summary>Only for a command that is split by its keys, such as MGET.</summary>
    public const int SeveralSlots = -2;

    /// <summary>Whether it is a step of a command that the user's permissions have allowed. It uses only the keys it names.</summary>
    public bool IsTrusted { get; init; }

    /// <summary>Whether its reply is in RESP2, whatever the client speaks.</summary>
    public bool IsResp2 { get; init; }

    /// <summary>Whether the messages of its script follow its reply, instead of being published.</summary>
    public bool ReturnsMessages { get; init; }

    /// <summary>Whether its part is refused unless a dry run stays in its slots.</summary>
    public bool IsPredicted { get; init; }

    /// <summary>Whether CLIENT NO-TOUCH is the opposite of that of its transaction.</summary>
    public bool InvertsNoTouch { get; init; }

    /// <summary>The <see cref="Serving.SessionUser.Reference"/> of another user than its transaction's.</summary>
    public string? User { get; init; }

    public Arguments Arguments => new(Bytes.Span, Ranges.Span);

    /// <summary>Copies a client's call. The spelling of its name stays, since some errors show it, unless the command is renamed.</summary>
    public static TransactionCall Of(int slot, int database, CommandRow row, in Arguments call)
    {
        ReadOnlySpan<byte> first = row.OriginalNameFor(call[0]);
        var ranges = new ArgumentRange[call.Count];
        int length = 0;
        for (int i = 0; i < ranges.Length; length += ranges[i++].Length)
            ranges[i] = new ArgumentRange(length, (i == 0 ? first : call[i]).Length);
        byte[] bytes = GC.AllocateUninitializedArray<byte>(length);
        for (int i = 0; i < ranges.Length; i++) (i == 0 ? first : call[i]).CopyTo(bytes.AsSpan(ranges[i].Start));
        return new TransactionCall(slot, database, bytes, ranges);
    }

    public static TransactionCall Of(int slot, int database, params ReadOnlySpan<byte[]> words)
    {
        var ranges = new ArgumentRange[words.Length];
        int length = 0;
        for (int i = 0; i < words.Length; length += words[i++].Length) ranges[i] = new ArgumentRange(length, words[i].Length);
        byte[] bytes = GC.AllocateUninitializedArray<byte>(length);
        for (int i = 0; i < words.Length; i++) words[i].CopyTo(bytes, ranges[i].Start);
        return new TransactionCall(slot, database, bytes, ranges);
    }

    /// <summary>In place of a record's own, which cannot print spans.</summary>
    public override string ToString() => $"{Ranges.Length} words for slot {Slot} of database {Database}";

    /// <summary>What has to be locked for one of its keys.</summary>
    internal Resource ResourceOf(CommandRow row, int slot, ReadOnlySpan<byte> key) =>
        IsTrusted ? Resource.OfKey(slot, key) : KeyLock.ResourceOf(row, slot, key);
}

public readonly record struct KeyName(int Database, byte[] Key);

/// <summary>A lock that a transaction takes before it knows its calls.</summary>
public readonly struct KeyLock(CommandRow row, int slot, ReadOnlySpan<byte> key, bool isExclusive)
{
    internal Resource Resource { get; } = ResourceOf(row, slot, key);

    internal bool IsExclusive => isExclusive;

    /// <summary>A key of a command, or its whole slot if the command may use other keys there.</summary>
    internal static Resource ResourceOf(CommandRow row, int slot, ReadOnlySpan<byte> key) =>
        row.NamesAllKeys ? Resource.OfKey(slot, key) : Resource.OfSlot(slot);

    /// <summary>Whether a command needs its keys for itself. Also a script that only reads may remove expired keys.</summary>
    internal static bool IsExclusiveFor(CommandRow row) => row.MayWrite || (row.Flags & Flags.RunsScript) != 0;
}
