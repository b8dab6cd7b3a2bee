using System;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.TransactionRules;

/// <summary>How a request has ended. The numbers are sent.</summary>
public enum Verdict
{
    /// <summary>Locked, prepared, decided or committed.</summary>
    Yes,

    /// <summary>There is no decision, and there never will be.</summary>
    No,

    /// <summary>A resource is locked or waited for. Nothing has been done.</summary>
    Busy,

    /// <summary>Nothing has been done, for a reason that passes: a failover, a move, a pause, a timeout.</summary>
    Later,

    /// <summary>A watched key has changed.</summary>
    Changed,

    /// <summary>Nothing has been done, and the client gets the reason.</summary>
    Refused,

    /// <summary>The request may have been carried out. A coordinator adds the results of the parts that have committed.</summary>
    Unknown,
}

/// <summary>The response to a request, with the results of its parts, or with the reason why there are none.</summary>
public sealed record Response(Verdict Verdict, byte[][] Results, string Reason = "")
{
    /// <summary>The results in one response have at most this many bytes.</summary>
    public const int MaxResultBytes = 512 << 20;

    public static Response Yes { get; } = new(Verdict.Yes, []);

    /// <summary>When a part has got its locks; otherwise 0, which is not sent.</summary>
    public UnixMs LockTime { get; init; }

    /// <summary>Whether it is <see cref="Expiring"/>.</summary>
    public bool IsExpiring => Verdict == Verdict.Later && LockTime != default;

    public static Response Later(string reason) => new(Verdict.Later, [], reason);

    /// <summary>
    /// Later, because a key or a field expires between the times of two locks. Its time marks it.
    /// </summary>
    public static Response Expiring(string reason, UnixMs time) => Later(reason) with { LockTime = time };

    public static Response Refused(string error) => new(Verdict.Refused, [], error);

    public static Response Unknown(string reason) => new(Verdict.Unknown, [], reason);

    public static Response Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        (var verdict, byte[][] results) = ((Verdict)fields.Below((int)Verdict.Unknown + 1), new byte[fields.Count()][]);
        string reason = fields.Text();
        for (int i = 0; i < results.Length; i++) results[i] = fields.Bytes().ToArray();
        UnixMs lockTime = fields.IsComplete ? default : TransactionRecord.ReadTime(ref fields);
        return fields.IsComplete
            ? new Response(verdict, results, reason) { LockTime = lockTime }
            : Unknown("a node has sent a malformed response");
    }

    public byte[] Encode()
    {
        FieldWriter fields = new FieldWriter().Number((int)Verdict).Number(Results.Length).Text(Reason);
        foreach (byte[] result in Results) fields.Bytes(result);
        if (LockTime != default) fields.Number(LockTime.Value);
        return fields.ToArray();
    }

    /// <summary>The same failure for a transaction that has certainly not run.</summary>
    internal Response BeforeDecision() => Verdict is Verdict.Yes or Verdict.No or Verdict.Unknown ? Later(Reason) : this;
}
